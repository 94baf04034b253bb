//! The simulation's event loop: it advances the virtual time from event to event and drives the nodes.

use super::{
    Cluster,
    machine::{Answer, Outcome, Request},
    referee::Check,
    registers::Registers,
    sim::Reply,
    state::State,
};
use crate::raft::{
    Applied, Blocked, Decision, Effect, Input, Joiner, LogIndex, Message, Moment, Node, NodeId, Permission, ReadId,
    Serial, Write, WriteId,
};
use std::time::Duration;

/// How long a store waits for another write before it syncs a hint on its own.
const HINT_DELAY: Duration = Duration::from_millis(500);
/// The longest time between two parts of a snapshot. It is longer than a node waits.
const FETCH_PAUSE_MAX: Duration = Duration::from_secs(8);

pub(super) enum Event {
    /// A message arrives, unless the connection it was sent on is gone.
    Arrive { to: u64, from: u64, connection: u64, message: Message },
    /// A machine passes an input to its own node.
    Tell { to: u64, life: u64, input: Input },
    /// A write becomes durable.
    Sync { at: u64, life: u64, id: WriteId },
    /// Hints become durable without another write.
    SyncHints { at: u64, life: u64 },
}

impl Cluster {
    /// Advances the virtual time.
    pub fn run_for(&mut self, duration: Duration) {
        self.run_to(self.now + duration);
    }

    pub(super) fn run_to(&mut self, end: Moment) {
        while self.step(end) {}
        self.now = self.now.max(end);
    }

    /// Advances the virtual time until a condition is met. Returns how long that took.
    ///
    /// # Panics
    /// Panics if it takes longer than `limit`.
    pub fn run_until(&mut self, limit: Duration, condition: impl Fn(&Self) -> bool) -> Duration {
        let start = self.now;
        while !condition(self) {
            assert!(self.step(start + limit), "the condition was not met within {limit:?}");
        }
        self.now - start
    }

    /// Handles the next event or timer. Returns `false` if there is none by `end`. Events come before timers that are
    /// due at the same time.
    pub(super) fn step(&mut self, end: Moment) -> bool {
        let event = self.queue.first_key_value().map_or(Moment::NEVER, |((at, _), _)| *at);
        let wake = self.machines.values().map(|machine| (machine.wake_at, machine.id)).min();
        let (wake, sleeper) = wake.unwrap_or((Moment::NEVER, 0));
        if event.min(wake) > end || event.min(wake) == Moment::NEVER {
            return false;
        }
        self.now = self.now.max(event.min(wake));
        if event <= wake {
            if let Some((_, event)) = self.queue.pop_first() {
                self.dispatch(event);
            }
        } else {
            self.wake(sleeper);
        }
        true
    }

    /// Runs a driver: it handles the events that arrived in the meantime, then expired timers.
    fn wake(&mut self, node: u64) {
        for event in std::mem::take(&mut self.machine_mut(node).inbox) {
            self.hand_over(node, event);
        }
        let now = self.now;
        if self.machine_mut(node).is_due(now) {
            self.input(node, Input::Wake);
        }
        self.machine_mut(node).plan_wake(now);
    }

    fn dispatch(&mut self, event: Event) {
        match event {
            Event::Arrive { to, from, connection, .. } => {
                if self.network.connection(from, to) == connection {
                    self.deliver(to, event);
                }
            }
            Event::Tell { to, .. } => self.deliver(to, event),
            Event::Sync { at, life, id } => {
                if self.machines.get(&at).is_some_and(|machine| machine.is_alive(life)) && self.sync(at, id) {
                    self.tell(at, Input::Persisted(id));
                }
            }
            Event::SyncHints { at, life } => {
                if let Some(machine) = self.machines.get_mut(&at).filter(|machine| machine.is_alive(life)) {
                    machine.disk.sync_hints();
                }
            }
        }
    }

    /// Passes an input to a running node as soon as its driver runs.
    pub fn tell(&mut self, to: u64, input: Input) {
        let life = self.machines.get(&to).map_or(0, |machine| machine.life);
        self.deliver(to, Event::Tell { to, life, input });
    }

    /// Delivers an event, or keeps it in the machine's inbox until its driver runs.
    fn deliver(&mut self, to: u64, event: Event) {
        let now = self.now;
        let Some(machine) = self.machines.get_mut(&to).filter(|machine| machine.node.is_some()) else { return };
        if machine.handles_at(now) > now {
            machine.inbox.push(event);
            return machine.plan_wake(now);
        }
        self.hand_over(to, event);
    }

    fn hand_over(&mut self, to: u64, event: Event) {
        match event {
            Event::Arrive { from, message, .. } => {
                let permission = self.permission(from, to);
                self.input(to, Input::Receive { from: NodeId(from), permission, message });
            }
            Event::Tell { life, input, .. } if self.machines[&to].is_alive(life) => self.input(to, input),
            _ => {}
        }
    }

    /// Returns what `at` lets another node do: whatever its committed configuration or the node's invitation permits.
    fn permission(&self, node: u64, at: u64) -> Permission {
        let receiver = self.machines.get(&at).and_then(|machine| machine.node.as_ref());
        let membership = receiver.map(|receiver| receiver.committed_membership().1);
        let member = membership.and_then(|membership| membership.members.get(&NodeId(node)));
        self.invitation(node).0.max(member.map_or(Permission::Viewer, |member| member.permission))
    }

    /// Returns what a node's invitation permits, and its epoch. Everybody has the latest invitation, and a member's
    /// permits what the member may do.
    fn invitation(&self, node: u64) -> (Permission, u32) {
        let membership = self.referee.membership().map(|(_, membership)| membership);
        let member = membership.and_then(|membership| membership.members.get(&NodeId(node)));
        let permission = member.map_or(self.machines[&node].permission, |member| member.permission);
        (permission, membership.map_or(0, |membership| membership.invitations.epoch))
    }

    /// Passes an input to a running node and carries out its effects.
    pub(super) fn input(&mut self, to: u64, input: Input) {
        let now = self.now;
        let Some(machine) = self.machines.get_mut(&to).filter(|machine| machine.node.is_some()) else { return };
        self.trace.input(now, to, &input);
        if let Input::Receive { from, .. } = &input {
            self.referee.inspect_received(now, machine, *from);
        }
        if let (Input::SnapshotFetched { digest, .. }, Some(node)) = (&input, &machine.node) {
            self.fetches += u64::from(node.wanted_snapshot().is_some_and(|wanted| wanted.digest == *digest));
        }
        machine.handle(now, input);
        self.settle(to);
    }

    /// Carries out a node's effects until there are none left.
    pub(super) fn settle(&mut self, at: u64) {
        while let Some(effect) = self.machine_mut(at).node.as_mut().and_then(Node::poll) {
            self.carry_out(at, effect);
        }
        let now = self.now;
        let machine = self.machines.get_mut(&at).expect("machines are never removed");
        let Some(node) = &mut machine.node else { return };
        self.trace.decisions(now, at, node);
        machine.plan_wake(now);
        self.fetch_snapshot(at);
        self.tell_observer(at);
        self.referee.inspect(now, &self.machines[&at], &self.machines);
    }

    fn apply(&mut self, at: u64, applied: Applied) {
        let (now, machine) = (self.now, self.machine_mut(at));
        let reply = Reply::Found(machine.registers.apply(&applied));
        let serial = applied.command.serial;
        let (request, refused) = (Request::Command(serial), applied.rejection.is_some());
        let is_own = applied.command.author == NodeId(at);
        let once = !is_own || !machine.settled.contains_key(&serial);
        Check::ExactlyOnce.require(once, || format!("{at} applies {serial} after it was settled"));
        machine.state.apply(&applied);
        machine.applied.push(applied);
        if is_own {
            self.outcomes.push(Outcome { node: at, request, at: now, reply, refused });
        }
        self.referee.inspect_applied(&self.machines[&at]);
    }

    fn carry_out(&mut self, at: u64, effect: Effect) {
        match effect {
            Effect::Persist { id, write } => {
                self.referee.inspect_write(&self.machines[&at], &write);
                self.persist(at, id, write);
            }
            Effect::Send { to, message } => {
                self.referee.inspect_message(&self.machines[&at], to, &message, &self.machines);
                self.send(at, to.0, message);
            }
            Effect::Unlink(node) => {
                // The links would find each other again.
                self.disconnect(at, node.0);
                self.reconnect(at, node.0);
            }
            Effect::Apply(batch) => batch.applied().for_each(|applied| self.apply(at, applied)),
            Effect::Settled { serial, decision } => self.finish_command(at, serial, decision),
            Effect::Snapshot { position } => {
                self.snapshots += 1;
                let ballast = self.ballast;
                let machine = self.machine_mut(at);
                machine.requested_snapshot = Some((position.index, machine.state.bytes(ballast)));
                if !machine.dozes {
                    self.deliver_snapshot(at);
                }
            }
            Effect::Restore(snapshot) => {
                self.restores += 1;
                let is_own = std::mem::take(&mut self.machine_mut(at).restores_own_snapshot);
                self.installs += u64::from(!is_own);
                let state = State::restore(&snapshot.state);
                let applied = self.referee.inspect_restored(&self.machines[&at], &state).to_vec();
                let machine = self.machine_mut(at);
                machine.registers = Registers::of(&applied);
                (machine.state, machine.applied) = (state, applied);
            }
            Effect::Read { id, outcome } => self.finish_read(at, id, outcome),
        }
    }

    /// Reports the outcome of a command that its author didn't apply itself.
    fn finish_command(&mut self, at: u64, serial: Serial, decision: Option<Decision>) {
        let (now, machine) = (self.now, self.machine_mut(at));
        let once = machine.settled.insert(serial, decision).is_none();
        Check::ExactlyOnce.require(once, || format!("{at} settles {serial} twice"));
        self.referee.inspect_settled(&self.machines[&at], serial);
        match decision {
            Some(Decision { rejection, .. }) => {
                let (request, refused) = (Request::Command(serial), rejection.is_some());
                self.outcomes.push(Outcome { node: at, request, at: now, reply: Reply::Done, refused });
            }
            None => self.unknown_outcomes += 1,
        }
    }

    fn finish_read(&mut self, at: u64, id: ReadId, outcome: Result<LogIndex, Blocked>) {
        let (now, machine) = (self.now, self.machine_mut(at));
        let applied = machine.applied.len();
        let read = machine.pending_reads.remove(&id).expect("a read ends once");
        let (reply, refused) = (Reply::Found(machine.registers.get(read.key)), outcome.is_err());
        let fresh = refused || applied >= read.before;
        Check::FreshReads.require(fresh, || format!("{at} reads after {applied} of {} commands", read.before));
        machine.answers.insert(id, Answer { outcome, applied });
        self.outcomes.push(Outcome { node: at, request: Request::Read(id), at: now, reply, refused });
    }

    /// Delivers the latest requested snapshot from a machine's game.
    pub(super) fn deliver_snapshot(&mut self, to: u64) {
        let (now, latency) = (self.now, self.game_latency);
        let machine = self.machine_mut(to);
        let Some((index, state)) = machine.requested_snapshot.take().filter(|_| machine.node.is_some()) else { return };
        if latency.is_zero() {
            machine.handle(now, Input::Snapshotted { index, state });
        } else {
            let life = machine.life;
            let input = Input::Snapshotted { index, state };
            self.schedule(now + latency, Event::Tell { to, life, input });
        }
    }

    /// Looks for the snapshot that a node wants to get from all members. It may arrive late, in parts that arrive long
    /// after one another, or not at all, and somebody may send a different one.
    fn fetch_snapshot(&mut self, to: u64) {
        let machine = self.machine_mut(to);
        let wanted = machine.node.as_ref().and_then(Node::wanted_snapshot);
        if std::mem::replace(&mut machine.wanted_snapshot, wanted) == wanted {
            return;
        }
        let (life, Some(wanted)) = (machine.life, wanted) else { return };
        let is_other = self.dice.roll().is_multiple_of(8);
        let mut images = self.machines.values().filter_map(|machine| machine.node.as_ref()?.snapshot_image());
        let found = images.rfind(|image| (image.digest == wanted.digest) != is_other).cloned();
        let Some(image) = found.filter(|_| !self.dice.roll().is_multiple_of(4)) else { return };
        let mut at = self.now;
        for _ in 0..self.dice.roll() % 4 {
            at = at + self.dice.between(Duration::ZERO, FETCH_PAUSE_MAX);
            self.schedule(at, Event::Tell { to, life, input: Input::SnapshotArriving(image.digest) });
        }
        at = at + self.dice.between(Duration::ZERO, FETCH_PAUSE_MAX);
        let input = Input::SnapshotFetched { digest: image.digest, bytes: image.chunk(0, image.len()) };
        self.schedule(at, Event::Tell { to, life, input });
    }

    /// Submits a write to the disk. Without latency, it completes immediately.
    fn persist(&mut self, at: u64, id: WriteId, write: Write) {
        let now = self.now;
        let machine = self.machines.get_mut(&at).expect("machines are never removed");
        let duration = machine.disk.sync_duration(&mut self.dice);
        machine.disk.submit(id, write);
        if !duration.is_zero() {
            let life = machine.life;
            self.schedule(now + duration, Event::Sync { at, life, id });
        } else if self.sync(at, id) {
            self.machine_mut(at).handle(now, Input::Persisted(id));
        }
    }

    /// Syncs a write. Returns `false` if that fails.
    fn sync(&mut self, at: u64, id: WriteId) -> bool {
        let later = self.now + HINT_DELAY;
        let machine = self.machine_mut(at);
        let (synced, life) = (machine.disk.sync(id), machine.life);
        if machine.disk.has_hints() {
            self.schedule(later, Event::SyncHints { at, life });
        }
        synced
    }

    fn send(&mut self, from: u64, to: u64, message: Message) {
        self.sent += 1;
        let connection = self.network.connection(from, to);
        for at in self.network.arrivals(self.now, from, to, &mut self.dice) {
            self.schedule(at, Event::Arrive { to, from, connection, message: message.clone() });
        }
    }

    pub(super) fn schedule(&mut self, at: Moment, event: Event) {
        self.scheduled += 1;
        self.queue.insert((at, self.scheduled), event);
    }

    /// Tells two running nodes that they are linked.
    pub(super) fn link(&mut self, a: u64, b: u64) {
        for (to, other) in [(a, b), (b, a)] {
            if !self.machines.contains_key(&other) {
                continue;
            }
            let (permission, epoch) = self.invitation(other);
            let joiner = Joiner { node: NodeId(other), key: [0; 32], permission, epoch };
            self.tell(to, Input::Linked(joiner));
        }
    }
}
