//! Lets a program watch a cluster event by event, and meddle with single messages and timers.

use super::{Cluster, event_loop::Event};
use crate::{
    mutex::lock,
    raft::{Input, Message, Moment, Node, Step},
};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

/// What a node has just done.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Observation {
    /// The node's number.
    pub node: u64,
    /// Its input. `None` after a start, a proposal or another direct call.
    pub input: Option<Input>,
    /// Its decisions, from its own trace.
    pub steps: Vec<Step>,
    /// The faults that a [`Simulation`](super::Simulation) has injected or ended since the last observation.
    pub faults: Vec<String>,
}

/// A message on its way.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct InFlight<'a> {
    /// Counts up in the order of sending, and is the same in each run with the same seed and the same calls.
    pub id: u64,
    /// The sender's number.
    pub from: u64,
    /// The receiver's number.
    pub to: u64,
    /// The [elapsed time](Cluster::elapsed) at which it arrives.
    pub arrives: Duration,
    /// The message.
    pub message: &'a Message,
}

/// An observer, and what it learns next.
pub(super) struct Observer {
    observe: Arc<Mutex<dyn FnMut(&Cluster, Observation) + Send>>,
    pub next: Observation,
}

impl Cluster {
    /// Calls `observe` whenever a node has acted, before the referee checks its state. A failure then prints no trace.
    ///
    /// ```
    /// use bevy_quorum::playtest::Cluster;
    ///
    /// let mut cluster = Cluster::of(3);
    /// cluster.observe(|_, seen| seen.steps.iter().for_each(|step| println!("node {}, {step}", seen.node)));
    /// cluster.time_out(2);
    /// let first = cluster.in_flight().next().expect("node 2 asks the others").id;
    /// cluster.drop_message(first);
    /// while cluster.leader().is_none() && cluster.advance() {}
    /// assert_eq!(cluster.leader(), Some(2));
    /// ```
    pub fn observe(&mut self, observe: impl FnMut(&Self, Observation) + Send + 'static) {
        self.trace.detail = super::trace::Detail::Off;
        self.trace.observer = Some(Observer { observe: Arc::new(Mutex::new(observe)), next: Observation::default() });
        self.machines.values_mut().filter_map(|machine| machine.node.as_mut()).for_each(Node::watch);
    }

    /// Handles the next message, write or timer. Returns `false` if nothing is ever going to happen.
    pub fn advance(&mut self) -> bool {
        self.step(Moment::NEVER)
    }

    /// Returns the messages that are on their way, in the order of arrival.
    pub fn in_flight(&self) -> impl Iterator<Item = InFlight<'_>> {
        self.queue.iter().filter_map(|(&(at, id), event)| match *event {
            Event::Arrive { to, from, connection, ref message } if self.network.connection(from, to) == connection => {
                Some(InFlight { id, from, to, arrives: at - Moment::ZERO, message })
            }
            _ => None,
        })
    }

    /// Loses a message. Returns whether it was on its way.
    pub fn drop_message(&mut self, id: u64) -> bool {
        self.take_message(id).is_some()
    }

    /// Makes a message arrive later. Returns whether it was on its way.
    pub fn delay_message(&mut self, id: u64, delay: Duration) -> bool {
        self.take_message(id).map(|(at, event)| self.queue.insert((at + delay, id), event)).is_some()
    }

    /// Lets a node's election timer run out now. Does nothing if it [has none](Self::election_timer).
    pub fn time_out(&mut self, node: u64) {
        let now = self.machines[&node].clock.read(self.now);
        if self.election_timer(node).is_some() {
            self.machine_mut(node).node.iter_mut().for_each(|node| node.set_election_deadline(now));
            self.tell(node, Input::Wake);
        }
    }

    /// Returns how long a node still waits for a leader, by its own clock. Returns `None` if it leads, is stopped, or
    /// has given up waiting because it may not campaign.
    pub fn election_timer(&self, node: u64) -> Option<Duration> {
        let machine = &self.machines[&node];
        Some(machine.node.as_ref()?.election_deadline()? - machine.clock.read(self.now))
    }

    /// Returns whether messages from one node to another are lost because of a cut or a broken connection.
    pub fn is_cut(&self, from: u64, to: u64) -> bool {
        self.network.cuts.contains(&(from, to)) || !self.network.connects(from, to)
    }

    fn take_message(&mut self, id: u64) -> Option<(Moment, Event)> {
        let at = Moment::ZERO + self.in_flight().find(|message| message.id == id)?.arrives;
        Some((at, self.queue.remove(&(at, id))?))
    }

    pub(super) fn tell_observer(&mut self, number: u64) {
        let Some(Observer { observe, next }) = &mut self.trace.observer else { return };
        let (observe, next) = (observe.clone(), std::mem::take(next));
        let Some(node) = &mut self.machine_mut(number).node else { return };
        node.watch();
        let observation = Observation { node: number, steps: node.take_steps().collect(), ..next };
        lock(&observe)(self, observation);
    }
}
