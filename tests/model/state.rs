//! A state of the model: all machines, the messages between them, and what the invariants need to remember.

use super::{
    hashed::Hashed,
    invariants::{Record, Violation},
    machine::{Action, Machine},
    network::Network,
};
use bevy_quorum::raft::{LogIndex, MessageBody, Node, NodeId, Payload, Role};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    pub machines: Vec<Arc<Hashed<Machine>>>,
    pub network: Network,
    pub record: Arc<Hashed<Record>>,
    pub violation: Option<Violation>,
    pub used: Used,
    /// What the last event achieved.
    pub milestone: Option<Milestone>,
}

/// How much of each bound is used up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Used {
    pub silences: u8,
    pub commands: u8,
    pub reads: u8,
    pub changes: u8,
    pub transfers: u8,
    pub departures: u8,
}

/// An event that a scope should reach but that leaves no trace in the state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Milestone {
    /// A leader overwrote entries of a follower.
    Truncate,
    /// One of those entries was a configuration.
    RollBackConfiguration,
    InstallSnapshot,
    /// A candidate fetched entries from a voter.
    CatchUp,
    /// A follower campaigned because its leader asked it to.
    TakeOver,
}

impl Milestone {
    /// Returns what an action achieved at a node.
    pub fn of(action: &Action, before: &Node, after: &Node) -> Option<Self> {
        let Action::Receive(envelope) = action else { return None };
        match &envelope.value.message.body {
            MessageBody::Snapshot { .. } if after.base() > before.base() => Some(Self::InstallSnapshot),
            MessageBody::CatchUpReply { .. } if after.position_at(after.last()) > before.position_at(before.last()) => {
                Some(Self::CatchUp)
            }
            MessageBody::TimeoutNow { .. } if after.role() == Role::Candidate => Some(Self::TakeOver),
            _ => truncation(before, after),
        }
    }
}

/// Returns a milestone if the log lost entries other than by compaction.
fn truncation(before: &Node, after: &Node) -> Option<Milestone> {
    let entries = (after.base().index.0 + 1..=before.last().0).filter_map(|index| before.entry(LogIndex(index)));
    let mut dropped = entries.filter(|entry| after.entry(entry.index) != Some(*entry)).peekable();
    dropped.peek()?;
    let configuration = dropped.any(|entry| matches!(entry.payload, Payload::Membership(_)));
    Some(if configuration { Milestone::RollBackConfiguration } else { Milestone::Truncate })
}

impl State {
    pub fn new(machines: Vec<Arc<Hashed<Machine>>>) -> Self {
        Self {
            machines,
            network: Network::default(),
            record: Hashed::new(Record::default()),
            violation: None,
            used: Used::default(),
            milestone: None,
        }
    }

    /// Ends the history that leads to the first state: no message is in flight, and no bound is used up.
    pub fn end_history(&mut self) {
        self.network.lose_everything();
        self.used = Used::default();
        self.milestone = None;
    }

    /// Checks the invariants after something happened at one machine.
    pub fn check(&mut self, at: usize) {
        let mut record = self.record.value.clone();
        let machines: Vec<&Machine> = self.machines.iter().map(|machine| &machine.value).collect();
        self.violation = record.check(&machines, at).err();
        if record != self.record.value {
            self.record = Hashed::new(record);
        }
    }

    pub fn id(&self, at: usize) -> NodeId {
        self.node(at).id()
    }

    pub fn node(&self, at: usize) -> &Node {
        &self.machines[at].value.node
    }

    pub fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.machines.iter().map(|machine| &machine.value.node)
    }

    pub fn leaders(&self) -> impl Iterator<Item = &Node> {
        self.nodes().filter(|node| node.role() == Role::Leader)
    }
}
