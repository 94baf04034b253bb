//! One node under test: hand it messages one at a time and check what it sends, writes and applies.
//!
//! `Setup` describes what the node finds on its disk, and `start` returns the [`Lab`]:
//!
//! ```ignore
//! let mut lab = Setup::three_voters().log(&[2]).term(3).start().elected();
//! lab.receive(A, 4, appended(2));
//! assert_eq!(lab.node.commit(), LogIndex(1));
//! ```
//!
//! [`cluster`] has helpers for tests of whole clusters.
// Each test binary uses part of this module.
#![allow(dead_code, unused_imports)]

#[cfg(feature = "playtest")]
pub mod cluster;
mod entries;
mod messages;
mod setup;

pub use entries::*;
pub use messages::*;
pub use setup::Setup;

use bevy_quorum::raft::{
    Batch, Blocked, Decision, Effect, Input, LogIndex, LogPosition, Message, MessageBody, Moment, Node, NodeId,
    Payload, Permission, ReadId, Role, Serial, Snapshot, Write, WriteId,
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::Duration,
};

/// The node under test.
pub const ME: NodeId = NodeId(1);
pub const A: NodeId = NodeId(2);
pub const B: NodeId = NodeId(3);
pub const C: NodeId = NodeId(4);
pub const D: NodeId = NodeId(5);

/// A running node with its clock, its disk and its game.
pub struct Lab {
    pub node: Node,
    pub now: Moment,
    /// Whether writes stay in progress until [`finish_write`](Self::finish_write).
    pub slow_disk: bool,
    /// The writes in progress, oldest first.
    pub writing: VecDeque<WriteId>,
    /// Every write the node has requested.
    pub writes: Vec<Write>,
    pub sent: Vec<(NodeId, Message)>,
    pub batches: Vec<Batch>,
    pub restored: Vec<Arc<Snapshot>>,
    pub reads: BTreeMap<ReadId, Result<LogIndex, Blocked>>,
    /// The commands settled without being applied, and how.
    pub settled: Vec<(Serial, Option<Decision>)>,
    /// The nodes whose links had to be closed.
    pub unlinked: Vec<NodeId>,
    /// The state that the game puts into its snapshots.
    pub state: Bytes,
    /// The indexes at which the game took snapshots.
    pub snapshots: Vec<LogIndex>,
    /// The index of each command applied and each snapshot taken, in the order the game saw them.
    pub game_steps: Vec<LogIndex>,
}

impl Lab {
    fn new(node: Node, now: Moment) -> Self {
        Self {
            node,
            now,
            slow_disk: false,
            writing: VecDeque::new(),
            writes: Vec::new(),
            sent: Vec::new(),
            batches: Vec::new(),
            restored: Vec::new(),
            reads: BTreeMap::new(),
            settled: Vec::new(),
            unlinked: Vec::new(),
            state: "state".into(),
            snapshots: Vec::new(),
            game_steps: Vec::new(),
        }
    }

    pub fn input(&mut self, input: Input) {
        self.node.handle(self.now, input);
        self.drain();
    }

    pub fn wake(&mut self) {
        self.input(Input::Wake);
    }

    /// Wakes the node at its next deadline.
    pub fn wake_at_deadline(&mut self) {
        self.now = self.node.deadline();
        self.wake();
    }

    /// Delivers a message. What the node sends in response is added to `sent`.
    pub fn receive(&mut self, from: NodeId, term: u64, body: MessageBody) {
        self.receive_as(from, Permission::Editor, term, body);
    }

    /// Delivers a message from a peer with this permission.
    pub fn receive_as(&mut self, from: NodeId, permission: Permission, term: u64, body: MessageBody) {
        self.input(Input::Receive { from, permission, message: message(term, body) });
    }

    /// Delivers a message and returns everything that the node sends in response. Afterwards, `sent` contains only
    /// those messages.
    pub fn respond(&mut self, from: NodeId, term: u64, body: MessageBody) -> Vec<(NodeId, Message)> {
        self.sent.clear();
        self.receive(from, term, body);
        self.sent.clone()
    }

    /// Like [`respond`](Self::respond), but returns only the bodies of the messages.
    pub fn replies_to(&mut self, from: NodeId, term: u64, body: MessageBody) -> Vec<MessageBody> {
        self.respond(from, term, body).into_iter().map(|(_, message)| message.body).collect()
    }

    pub fn propose(&mut self, body: &'static str) -> Serial {
        let serial = self.node.propose(self.now, body.into()).expect("the outbox has room");
        self.drain();
        serial
    }

    pub fn read(&mut self, id: u64) {
        self.node.read(self.now, ReadId(id)).expect("few reads wait");
        self.drain();
    }

    /// Makes the oldest write in progress durable.
    pub fn finish_write(&mut self) {
        let write = self.writing.pop_front().expect("a write is in progress");
        self.input(Input::Persisted(write));
    }

    /// Makes all writes durable, including any that they trigger.
    pub fn finish_writes(&mut self) {
        while !self.writing.is_empty() {
            self.finish_write();
        }
    }

    /// Carries out the node's effects.
    pub fn drain(&mut self) {
        while let Some(effect) = self.node.poll() {
            match effect {
                Effect::Persist { id, write } => {
                    self.writes.push(write);
                    if self.slow_disk {
                        self.writing.push_back(id);
                    } else {
                        self.node.handle(self.now, Input::Persisted(id));
                    }
                }
                Effect::Send { to, message } => self.sent.push((to, message)),
                Effect::Apply(batch) => {
                    self.game_steps.extend(batch.applied().map(|applied| applied.index));
                    self.batches.push(batch);
                }
                Effect::Snapshot { position } => self.take_snapshot(position.index),
                Effect::Restore(snapshot) => self.restored.push(snapshot),
                Effect::Read { id, outcome } => assert_eq!(self.reads.insert(id, outcome), None, "{id} ends twice"),
                Effect::Settled { serial, decision } => self.settled.push((serial, decision)),
                Effect::Unlink(node) => self.unlinked.push(node),
            }
        }
    }

    fn take_snapshot(&mut self, index: LogIndex) {
        let marked = self.node.entry(index).map(|entry| &entry.payload);
        assert_eq!(marked, Some(&Payload::Mark), "the game takes its snapshots at marks");
        self.game_steps.push(index);
        self.snapshots.push(index);
        self.node.handle(self.now, Input::Snapshotted { index, state: self.state.clone() });
    }

    /// Keeps leaders silent until the node campaigns in the next term. `supporters` grant its pre-votes.
    pub fn campaign(&mut self, supporters: &[NodeId]) {
        let replies: Vec<_> = supporters.iter().map(|voter| (*voter, None)).collect();
        self.miss_leader(Duration::MAX, &replies);
    }

    /// Keeps leaders silent for `duration`, or until the node campaigns in the next term.
    ///
    /// Every voter in `replies` answers the node's pre-votes. A voter with a position refuses, because its own log is
    /// newer and ends there.
    pub fn miss_leader(&mut self, duration: Duration, replies: &[(NodeId, Option<LogPosition>)]) {
        let (end, term) = (self.now + duration, self.node.term());
        while self.node.deadline() <= end && self.node.term() == term {
            self.wake_at_deadline();
            for (voter, ahead) in replies {
                let (asked, granted) = (term.next(), ahead.is_none());
                let reply = MessageBody::PreVoteReply { asked, granted, ahead: *ahead };
                self.receive(*voter, if granted { asked.0 } else { term.0 }, reply);
            }
        }
    }

    /// Wins the election of the next term with A's vote.
    pub fn elected(mut self) -> Self {
        self.campaign(&[A]);
        self.receive(A, self.node.term().0, vote_granted());
        assert_eq!(self.node.role(), Role::Leader);
        self
    }

    /// Wins the election of the next term and commits the first entry of its term.
    pub fn established(mut self) -> Self {
        self = self.elected();
        let last = self.node.last();
        self.receive(A, self.node.term().0, appended(last.0));
        assert_eq!(self.node.commit(), last);
        self
    }

    /// Wakes the node once a second, as a browser does in a hidden tab.
    pub fn tick_seconds(&mut self, count: u32) {
        for _ in 0..count {
            self.now = self.now + Duration::from_secs(1);
            self.wake();
        }
    }

    /// Returns the offsets of the snapshot chunks that the node sent to a peer.
    pub fn chunk_offsets(&self, to: NodeId) -> Vec<u64> {
        let offset = |(receiver, message): &(NodeId, Message)| match &message.body {
            MessageBody::Snapshot { offset, .. } if *receiver == to => Some(*offset),
            _ => None,
        };
        self.sent.iter().filter_map(offset).collect()
    }

    /// Returns the serials of all applied commands, in order.
    pub fn serials(&self) -> Vec<u64> {
        self.batches.iter().flat_map(|batch| batch.commands().map(|command| command.serial.0)).collect()
    }
}
