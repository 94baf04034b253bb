//! The state space: which events can happen next, and where exploration ends.
//!
//! **Time.** Every timeout expires immediately, so whatever a node waits for may happen now or later, as the checker
//! chooses. Clocks don't advance, so a state doesn't depend on when it was reached. Only [`Action::HearNothing`]
//! advances a clock, past every timeout.
//!
//! **Crashes** lose everything that isn't durable and can happen at any time. A node that stays down for a while is no
//! different from an idle one, so a crash and the restart are one step.

use super::{
    hashed::{Hashed, hash_of},
    history::Step,
    invariants::Violation,
    machine::{Action, Machine},
    network::{Envelope, is_carried},
    properties,
    state::{Milestone, State},
};
use bevy_quorum::raft::{BranchMutant, Config, Durable, Message, MessageBody, NodeId, Role};
use stateright::{Model, Property};
use std::{
    collections::HashMap,
    panic::{AssertUnwindSafe, catch_unwind},
    sync::{Arc, Mutex, PoisonError},
};

/// What the checker explores.
#[derive(Clone)]
pub struct Scope {
    pub nodes: Vec<(NodeId, Durable)>,
    pub config: Config,
    /// What happens before the first state.
    pub history: Vec<Step>,
    pub bounds: Bounds,
    pub cache: Cache,
}

/// The limits of a scope. Everything else is unbounded.
#[derive(Clone, Copy, Debug, Default)]
pub struct Bounds {
    /// The last term in which a node may campaign.
    pub terms: u64,
    /// The maximum number of entries in a log.
    pub entries: u64,
    /// Whether nodes can crash.
    pub crashes: bool,
    /// Whether other events may happen during a write. Otherwise every write is durable within its step.
    pub slow_disks: bool,
    /// Whether leaders may send heartbeats at any time.
    pub heartbeats: bool,
    /// Whether members may answer heartbeats at any time. They always may if `silences` isn't 0.
    pub heartbeat_replies: bool,
    /// Whether candidates fetch missing entries from voters.
    pub catch_up: bool,
    /// The number of times a leader hears nothing for longer than its timeouts.
    pub silences: u8,
    pub commands: u8,
    /// The number of reads at leaders. A deposed leader forwards its reads to its successor under new numbers, so a
    /// scope where that can happen is infinite.
    pub reads: u8,
    /// The number of configuration changes, not counting those that leaders make on their own.
    pub changes: u8,
    pub transfers: u8,
    /// The number of times that a node leaves for another branch.
    pub departures: u8,
    pub branch_mutant: Option<BranchMutant>,
}

/// An event. Machines are identified by their index.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    At(usize, Action),
    /// The first machine asks the second for a pre-vote and receives the reply.
    PreVote(usize, usize),
}

/// Outcomes, keyed by the hashes of machine and action. The same pair occurs in many states.
pub type Cache = Arc<Mutex<HashMap<(u64, u64), Outcome>>>;

#[derive(Clone)]
pub enum Outcome {
    Impossible,
    Panics,
    Succeeds(Arc<Success>),
}

pub struct Success {
    machine: Arc<Hashed<Machine>>,
    sent: Vec<Arc<Hashed<Envelope>>>,
    milestone: Option<Milestone>,
}

impl Model for Scope {
    type State = State;
    type Action = Event;

    fn init_states(&self) -> Vec<State> {
        let machines = self.nodes.iter().map(|(id, disk)| Hashed::new(Machine::new(*id, &self.config, disk.clone())));
        let mut state = State::new(machines.collect());
        for at in 0..self.nodes.len() {
            state.check(at);
        }
        let state = self.replay_history(state);
        assert_eq!(state.violation, None, "the history breaks no invariant");
        vec![state]
    }

    fn actions(&self, state: &State, events: &mut Vec<Event>) {
        if state.violation.is_some() {
            return;
        }
        events.extend(state.network.envelopes().filter_map(|envelope| self.arrival(envelope)));
        for at in 0..state.machines.len() {
            events.extend(self.actions_at(state, at).into_iter().map(|action| Event::At(at, action)));
            if self.bounds.catch_up && state.node(at).role() == Role::Candidate {
                let others = (0..state.machines.len()).filter(|other| *other != at);
                events.extend(others.map(|other| Event::PreVote(at, other)));
            }
        }
    }

    fn next_state(&self, state: &State, event: Event) -> Option<State> {
        let mut next = State { milestone: None, ..state.clone() };
        self.apply(&mut next, &event)?;
        let changed = next.machines != state.machines || next.network != state.network || next.violation.is_some();
        changed.then_some(next)
    }

    fn within_boundary(&self, state: &State) -> bool {
        state.nodes().all(|node| node.last().0 <= self.bounds.entries)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties::all()
    }
}

impl Scope {
    pub fn new(nodes: Vec<(NodeId, Durable)>, config: Config, history: Vec<Step>, bounds: Bounds) -> Self {
        Self { nodes, config, history, bounds, cache: Cache::default() }
    }

    /// Returns the actions possible at a machine, except for receiving messages in flight.
    fn actions_at(&self, state: &State, at: usize) -> Vec<Action> {
        let (bounds, used, machine) = (&self.bounds, &state.used, &state.machines[at].value);
        let node = &machine.node;
        let (role, has_room) = (node.role(), node.last().0 < bounds.entries);
        let mut actions = super::welcome::actions_at(state, bounds, at);
        actions.extend(machine.writing.is_some().then_some(Action::Sync));
        actions.extend(bounds.crashes.then_some(Action::Crash));
        actions.extend((used.commands < bounds.commands && has_room).then_some(Action::Propose));
        if role == Role::Candidate {
            actions.push(Action::LoseVote);
        }
        if role != Role::Leader && node.term().in_branch() < bounds.terms {
            actions.extend([Action::Wake, Action::WinPreVote]);
        }
        let later = others(state, at).filter(|other| other.disk.ballot.term > node.term());
        actions.extend(later.map(|other| outdated(other, node.id())));
        if role == Role::Leader {
            self.add_leader_actions(state, at, &mut actions);
        }
        actions
    }

    fn add_leader_actions(&self, state: &State, at: usize, actions: &mut Vec<Action>) {
        let (bounds, used, machine) = (&self.bounds, &state.used, &state.machines[at].value);
        let node = &machine.node;
        actions.extend(bounds.heartbeats.then_some(Action::Wake));
        let reads = used.reads < bounds.reads && machine.reading.is_none();
        actions.extend(reads.then(|| Action::Read(state.record.value.committed())));
        if bounds.heartbeat_replies || bounds.silences > 0 {
            actions.extend(others(state, at).map(|other| Action::HearFrom(other.node.id())));
        }
        actions.extend((used.silences < bounds.silences).then_some(Action::HearNothing));
        let members = || node.membership().members.keys().copied();
        if used.changes < bounds.changes && node.last().0 < bounds.entries {
            actions.extend(members().map(Action::ToggleVote));
        }
        if used.transfers < bounds.transfers {
            actions.extend(members().filter(|member| *member != node.id()).map(Action::Transfer));
        }
        let strangers = others(state, at).map(|other| other.node.id());
        actions.extend(strangers.filter(|id| members().all(|member| member != *id)).map(Action::Link));
    }

    /// Applies an event to a state. Returns `None` if the event isn't possible.
    pub fn apply(&self, state: &mut State, event: &Event) -> Option<()> {
        match event {
            Event::At(at, action) => {
                let used = &mut state.used;
                match action {
                    Action::HearNothing => used.silences += 1,
                    Action::Propose => used.commands += 1,
                    Action::Read(_) => used.reads += 1,
                    Action::ToggleVote(_) => used.changes += 1,
                    Action::Transfer(_) => used.transfers += 1,
                    Action::Depart => used.departures += 1,
                    _ => {}
                }
                self.step(state, *at, action)
            }
            Event::PreVote(candidate, voter) => {
                let reply = self.pre_vote_reply(state, *candidate, *voter)?;
                self.step(state, *candidate, &Action::Receive(reply))
            }
        }
    }

    /// Returns the event that delivers a message.
    pub fn arrival(&self, envelope: &Arc<Hashed<Envelope>>) -> Option<Event> {
        let at = self.nodes.iter().position(|(node, _)| *node == envelope.value.to)?;
        Some(Event::At(at, Action::Receive(envelope.clone())))
    }

    fn pre_vote_reply(&self, state: &State, candidate: usize, voter: usize) -> Option<Arc<Hashed<Envelope>>> {
        let (node, to) = (state.node(candidate), state.id(voter));
        let body = MessageBody::PreVote { last: node.position_at(node.last())? };
        let envelope = Envelope { from: node.id(), to, message: Message { term: node.term().next(), body } };
        match self.outcome(&state.machines[voter], &Action::Receive(Hashed::new(envelope))) {
            Outcome::Succeeds(success) => success.sent.first().cloned(),
            _ => None,
        }
    }

    /// Performs an action at one machine, sends the resulting messages, and checks the invariants. Returns `None` if
    /// the action isn't possible.
    fn step(&self, state: &mut State, at: usize, action: &Action) -> Option<()> {
        let success = match self.outcome(&state.machines[at], action) {
            Outcome::Impossible => return None,
            Outcome::Panics => {
                state.violation = Some(Violation::Assertion);
                return Some(());
            }
            Outcome::Succeeds(success) => success,
        };
        let carried = success.sent.iter().filter(|envelope| is_carried(&envelope.value.message));
        carried.for_each(|envelope| state.network.send(envelope));
        state.milestone = success.milestone;
        if state.machines[at] != success.machine {
            state.machines[at] = success.machine.clone();
            state.check(at);
        }
        for machine in &state.machines {
            state.network.drop_spent(&machine.value, self);
        }
        Some(())
    }

    /// Returns the outcome of an action at a machine, from the cache if possible.
    fn outcome(&self, machine: &Arc<Hashed<Machine>>, action: &Action) -> Outcome {
        let key = (machine.hash, hash_of(action));
        let cache = || self.cache.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(outcome) = cache().get(&key) {
            return outcome.clone();
        }
        let perform = AssertUnwindSafe(|| self.perform(&machine.value, action));
        let outcome = catch_unwind(perform).unwrap_or(Outcome::Panics);
        cache().insert(key, outcome.clone());
        outcome
    }

    fn perform(&self, before: &Machine, action: &Action) -> Outcome {
        let (mut machine, from) = (before.clone(), before.node.id());
        machine.read = None;
        let Some(mut sent) = machine.perform(action, &self.config) else { return Outcome::Impossible };
        while !self.bounds.slow_disks
            && let Some(more) = machine.perform(&Action::Sync, &self.config)
        {
            sent.extend(more);
        }
        let sent = sent.into_iter().map(|(to, message)| Hashed::new(Envelope { from, to, message }));
        let milestone = Milestone::of(action, &before.node, &machine.node);
        Outcome::Succeeds(Arc::new(Success { sent: sent.collect(), milestone, machine: Hashed::new(machine) }))
    }
}

/// Returns all machines but this one.
fn others(state: &State, at: usize) -> impl Iterator<Item = &Machine> {
    state.machines.iter().enumerate().filter(move |(index, _)| *index != at).map(|(_, other)| &other.value)
}

/// Returns the action that tells a node that `other` is in a later term.
pub fn outdated(other: &Machine, to: NodeId) -> Action {
    let message = Message { term: other.disk.ballot.term, body: MessageBody::Outdated };
    Action::Receive(Hashed::new(Envelope { from: other.node.id(), to, message }))
}
