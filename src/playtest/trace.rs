//! The last events of a run, printed when a test fails.

use super::{
    machine::{Machine, end},
    stepping::Observer,
};
use crate::raft::{Input, LogIndex, Message, MessageBody, Moment, Node, Step};
use std::collections::{BTreeMap, VecDeque};

/// The maximum number of snapshot bytes to print.
const BYTES_SHOWN_MAX: usize = 16;
/// The number of events to keep.
const EVENTS_MAX: usize = 120;

#[derive(Default)]
pub(super) struct Trace {
    pub detail: Detail,
    pub observer: Option<Observer>,
    events: VecDeque<(Moment, u64, Event)>,
}

/// How much the trace records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Detail {
    /// Nothing. A failed run can be repeated with its seed.
    Off,
    /// The nodes' inputs, except routine ones.
    #[default]
    Inputs,
    /// Also the nodes' decisions.
    Decisions,
}

enum Event {
    Input(Input),
    Decision(Step),
    Fault(String),
}

impl Trace {
    pub fn input(&mut self, now: Moment, node: u64, input: &Input) {
        if let Some(observer) = &mut self.observer {
            observer.next.input = Some(input.clone());
        } else if self.detail != Detail::Off && !is_routine(input) {
            self.record(now, node, Event::Input(shortened(input.clone())));
        }
    }

    /// Records the decisions that a node has made since the last call.
    pub fn decisions(&mut self, now: Moment, number: u64, node: &mut Node) {
        if self.detail == Detail::Decisions {
            node.watch();
            for step in node.take_steps() {
                self.record(now, number, Event::Decision(step));
            }
        }
    }

    pub fn fault(&mut self, now: Moment, description: impl FnOnce() -> String) {
        if let Some(observer) = &mut self.observer {
            observer.next.faults.push(description());
        } else if self.detail != Detail::Off {
            self.record(now, 0, Event::Fault(description()));
        }
    }

    fn record(&mut self, now: Moment, node: u64, event: Event) {
        if self.events.len() == EVENTS_MAX {
            self.events.pop_front();
        }
        self.events.push_back((now, node, event));
    }

    /// Prints the events and the state of every machine.
    pub fn print(&self, machines: &BTreeMap<u64, Machine>) {
        for (at, node, event) in &self.events {
            let at = at.0 as f64 / 1e6;
            match event {
                Event::Input(Input::Receive { from, message: Message { term, body }, .. }) => {
                    eprintln!("{at:>14.3} ms  node {node} receives from {} in term {term}: {body:?}", from.0);
                }
                Event::Input(input) => eprintln!("{at:>14.3} ms  node {node} {input:?}"),
                Event::Decision(step) => eprintln!("{at:>14.3} ms    node {node}, {step}"),
                Event::Fault(description) => eprintln!("{at:>14.3} ms  {description}"),
            }
        }
        machines.values().for_each(print_machine);
    }
}

fn print_machine(machine: &Machine) {
    let disk = &machine.disk.image;
    let stored = format!("stored: ballot {:?}, log to {}, commit {}", disk.ballot, end(disk), disk.commit);
    match &machine.node {
        Some(node) => eprintln!(
            "node {}: {:?} in {:?}, leader {:?}, log to {} (durable to {}), commit {}, applied {}, snapshot {}, trouble {:?}, voters {:?}, learners {:?}; {stored}",
            machine.id,
            node.role(),
            node.ballot(),
            node.leader(),
            node.last(),
            node.durable(),
            node.commit(),
            node.applied(),
            node.snapshot().map_or(LogIndex(0), |snapshot| snapshot.position.index),
            node.status().trouble,
            node.membership().voters().map(|id| id.0).collect::<Vec<_>>(),
            node.membership().learners().map(|id| id.0).collect::<Vec<_>>(),
        ),
        None if machine.disk.ruined => eprintln!("node {}: its store is lost", machine.id),
        None => eprintln!("node {}: stopped; {stored}", machine.id),
    }
}

/// Keeps only the beginning of a snapshot.
fn shortened(mut input: Input) -> Input {
    let bytes = match &mut input {
        Input::Receive { message: Message { body: MessageBody::Snapshot { bytes, .. }, .. }, .. } => bytes,
        Input::Snapshotted { state, .. } => state,
        Input::SnapshotFetched { bytes, .. } => bytes,
        _ => return input,
    };
    bytes.truncate(BYTES_SHOWN_MAX);
    input
}

/// Returns whether an input is so frequent that it would crowd out the interesting ones.
fn is_routine(input: &Input) -> bool {
    match input {
        Input::Wake | Input::Persisted(_) => true,
        Input::Receive { message: Message { body, .. }, .. } => {
            matches!(
                body,
                MessageBody::Heartbeat { .. }
                    | MessageBody::HeartbeatReply { .. }
                    | MessageBody::Snapshot { offset: 1.., .. }
                    | MessageBody::SnapshotReceived { .. }
            )
        }
        _ => false,
    }
}
