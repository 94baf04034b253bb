//! Follows a committed log without taking part in consensus.

use crate::raft::{
    Applied, ClientSessions, Decision, Entry, Ledger, LogIndex, LogTime, Membership, Payload, Rejection, Snapshot,
};
use std::sync::Arc;

/// A snapshot, or the start of a room, and entries of the log. The first ones may be older than the snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Stretch {
    pub snapshot: Option<Arc<Snapshot>>,
    pub entries: Vec<Entry>,
}

impl Stretch {
    /// Returns a replica at the snapshot.
    pub fn start(&self) -> Replica {
        self.snapshot.as_deref().map(Replica::at).unwrap_or_default()
    }

    /// Returns the commands that count after the snapshot.
    pub fn commands(&self) -> impl Iterator<Item = Applied> {
        let mut replica = self.start();
        let start = replica.index;
        self.entries
            .iter()
            .filter(move |entry| entry.index > start)
            .filter_map(move |entry| replica.apply(entry.clone()))
    }
}

#[cfg(feature = "webrtc")]
impl Stretch {
    /// Returns the position of the snapshot.
    pub fn base(&self) -> crate::raft::LogPosition {
        self.snapshot.as_ref().map(|snapshot| snapshot.position).unwrap_or_default()
    }

    /// Returns whether a leader of `term` could have these entries right after this snapshot.
    pub fn is_valid_in(&self, term: crate::raft::Term) -> bool {
        let entries = self.entries.iter().cloned().collect();
        self.base().index <= LogIndex::MAX && super::follower::are_consecutive(self.base(), &entries, term)
    }
}

impl Snapshot {
    pub(crate) fn ledger(&self) -> Option<&Ledger> {
        self.sessions.ledger.as_deref()
    }
}

/// The room's own part of the state, which decides what each command counts for.
#[derive(Debug, Default)]
pub(crate) struct Replica {
    pub index: LogIndex,
    pub time: LogTime,
    pub membership: Membership,
    sessions: ClientSessions,
}

impl Replica {
    pub fn at(snapshot: &Snapshot) -> Self {
        let (membership, sessions) = (snapshot.membership.clone(), snapshot.sessions.clone());
        Self { index: snapshot.position.index, time: snapshot.time, membership, sessions }
    }

    pub fn ledger(&self) -> Option<&Ledger> {
        self.sessions.ledger.as_deref()
    }

    /// Applies the next entry as a node does. Returns its command, unless that is a duplicate.
    pub fn apply(&mut self, entry: Entry) -> Option<Applied> {
        let Entry { term, index, time, .. } = entry;
        (self.index, self.time) = (index, time);
        match entry.payload {
            Payload::Command(ref command) if term.is_branching() => {
                let counts = self.sessions.decide_on_branch(&entry, command, &self.membership);
                counts.then(|| Applied { index, term, time, command: command.as_given(term), rejection: None })
            }
            Payload::Membership(membership) => {
                self.sessions.configure(&membership, time);
                self.membership = *membership;
                None
            }
            Payload::Command(command) => {
                let rejection = (!self.membership.may_edit(command.author)).then_some(Rejection::NotPermitted);
                let counts =
                    self.sessions.of_mut(command.author)?.decide(command.serial, time, Decision { index, rejection });
                counts.then_some(Applied { index, term, time, command, rejection })
            }
            Payload::Empty | Payload::Mark | Payload::Agreed { .. } => None,
        }
    }
}
