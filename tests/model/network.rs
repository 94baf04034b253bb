//! The messages in flight.
//!
//! Once sent, a message stays in flight and may arrive any number of times, in any order, or never. So loss,
//! duplication, delay and reordering are unbounded and don't need their own events. A message is dropped once it can no
//! longer have an effect.
//!
//! Replies that promise nothing are not carried: replies to pre-votes, refused votes, `Outdated`, and plain heartbeat
//! replies. Instead, the model may produce any of them at any time, which allows more than a real network would.

use super::{hashed::Hashed, machine::Machine, model::Scope};
use bevy_quorum::raft::{Marked, Message, MessageBody, Mutant, NodeId, Role};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Envelope {
    pub from: NodeId,
    pub to: NodeId,
    pub message: Message,
}

/// All messages that may still arrive, ordered by hash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Network(Vec<Arc<Hashed<Envelope>>>);

impl Network {
    pub fn envelopes(&self) -> impl Iterator<Item = &Arc<Hashed<Envelope>>> {
        self.0.iter()
    }

    /// Adds a message, unless an equal one is in flight.
    pub fn send(&mut self, envelope: &Arc<Hashed<Envelope>>) {
        if let Err(index) = self.0.binary_search_by_key(&envelope.hash, |other| other.hash) {
            self.0.insert(index, envelope.clone());
        }
    }

    pub fn lose_everything(&mut self) {
        self.0.clear();
    }

    /// Drops messages that can no longer affect their receiver.
    pub fn drop_spent(&mut self, receiver: &Machine, scope: &Scope) {
        let id = receiver.node.id();
        self.0.retain(|envelope| envelope.value.to != id || !is_spent(&envelope.value.message, receiver, scope));
    }
}

/// Returns whether a message promises something, so the network has to carry it.
pub fn is_carried(message: &Message) -> bool {
    match &message.body {
        MessageBody::PreVote { .. } | MessageBody::PreVoteReply { .. } | MessageBody::Outdated => false,
        MessageBody::VoteReply { granted } => *granted,
        // It vouches for a round or for a snapshot.
        MessageBody::HeartbeatReply { round, marked, .. } => {
            *round > 0 || !matches!(marked, Marked { made: None, wants: None, .. })
        }
        _ => true,
    }
}

/// Returns whether a message can no longer have an effect, given what is durable at its receiver.
fn is_spent(message: &Message, receiver: &Machine, scope: &Scope) -> bool {
    let Machine { node, disk, .. } = receiver;
    // A node that returns from another branch has forgotten what is on its disk now.
    let is_request = matches!(message.body, MessageBody::Vote { .. } | MessageBody::Append { .. });
    if scope.bounds.departures > 0 && is_request && super::welcome::may_return(receiver) {
        return false;
    }
    let is_past = message.term < disk.ballot.term;
    let is_current = message.term == disk.ballot.term;
    // The commit index that would survive a crash.
    let commit = if scope.bounds.crashes { disk.commit } else { node.commit() };
    // Once its term is durable, a node that isn't leader or candidate of that term never becomes one again.
    let role = node.role();
    match &message.body {
        // An entry that an earlier leader committed stays committed.
        MessageBody::Heartbeat { commit: theirs, .. } => is_past && theirs.index <= commit,
        MessageBody::VoteReply { .. } | MessageBody::Appended { .. }
            if is_past && scope.config.mutant == Some(Mutant::CountLateAnswers) =>
        {
            false
        }
        // The only effect is an `Outdated` reply, which the model may produce at any time.
        _ if is_past => true,
        // The vote is durable, and if it was granted, the reply is in flight.
        MessageBody::Vote { .. } => is_current && disk.ballot.vote.is_some(),
        MessageBody::VoteReply { .. } | MessageBody::CatchUpReply { .. } => is_current && role != Role::Candidate,
        MessageBody::Appended { .. }
        | MessageBody::Mismatch { .. }
        | MessageBody::HeartbeatReply { .. }
        | MessageBody::SnapshotReceived { .. }
        | MessageBody::Forward { .. }
        | MessageBody::ReadIndex { .. } => is_current && role != Role::Leader,
        // A node never reuses a request's number, not even after a restart.
        MessageBody::ReadIndexReply { .. } => receiver.reading.is_none(),
        _ => false,
    }
}
