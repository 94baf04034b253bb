//! What a node keeps in its store.

use crate::raft::{
    ClientSessions, Entries, Entry, InvitationKeys, LogIndex, LogPosition, LogTime, Member, Membership, NodeId,
    Payload, Permission, Serial, Snapshot, Standing, Term,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};

/// A node's term, and its vote in that term. It is durable before any other node learns of it (§3.8).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Ballot {
    /// The latest term that this node has seen.
    pub term: Term,
    /// The candidate that it voted for in that term.
    pub vote: Option<NodeId>,
}

/// One atomic change to a store. Empty fields change nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Write {
    /// The new term and vote.
    pub ballot: Option<Ballot>,
    /// Remove every entry from this index on. This comes before all other changes to the log.
    pub truncate_from: Option<LogIndex>,
    /// Replace the stored snapshot with this one.
    pub snapshot: Option<Arc<Snapshot>>,
    /// Remove every entry up to and including this one; the snapshot covers them. A log that ends before this position
    /// continues after it.
    pub compact: Option<LogPosition>,
    /// Consecutive entries to append to the log.
    pub entries: Entries,
    /// The last known commit index. It is a hint that lets a restarted node show its state sooner.
    pub commit: Option<LogIndex>,
    /// The session that the outbox belongs to from now on.
    pub session: Option<LogIndex>,
    /// This node's commands to store until they are settled.
    pub outbox_put: Vec<(Serial, Bytes)>,
    /// Remove every command from the outbox up to and including this one.
    pub outbox_settled: Option<Serial>,
}

/// A node's durable state, as returned by its store at startup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Durable {
    /// The term, and the vote in it.
    pub ballot: Ballot,
    /// The newest snapshot.
    pub snapshot: Option<Arc<Snapshot>>,
    /// The position before the first entry of the log; never after the snapshot.
    pub base: LogPosition,
    /// The log after `base`, without gaps.
    pub log: Vec<Entry>,
    /// An index that is known to be committed; never after the log's end.
    pub commit: LogIndex,
    /// The session that the outbox belongs to, once there is one.
    pub session: Option<LogIndex>,
    /// This node's unsettled commands.
    pub outbox: BTreeMap<Serial, Bytes>,
    /// The last serial that this node has used.
    pub last_serial: Serial,
}

impl Durable {
    /// Returns the initial state of the node that opens a room: a log with one committed entry that makes the node a
    /// voter and the owner.
    pub fn founding(node: NodeId, key: [u8; 32], invitations: InvitationKeys) -> Self {
        let member = Member { standing: Standing::Voter, permission: Permission::Owner, key, session: LogIndex(1) };
        let membership = Membership { members: BTreeMap::from([(node, member)]), invitations };
        let entry = Entry {
            term: Term(1),
            index: LogIndex(1),
            time: LogTime(0),
            payload: Payload::Membership(membership.into()),
        };
        Self {
            ballot: Ballot { term: Term(1), vote: Some(node) },
            log: vec![entry],
            commit: LogIndex(1),
            session: Some(LogIndex(1)),
            ..Self::default()
        }
    }

    /// Returns the initial state of a node that continues a room as a new one. It consists of a snapshot of the state
    /// at `index`, with this node as the only member. The index and the log time continue, because the state may refer
    /// to them.
    pub fn continuing(
        node: NodeId,
        key: [u8; 32],
        invitations: InvitationKeys,
        (index, time): (LogIndex, LogTime),
        state: Bytes,
    ) -> Self {
        let member = Member { standing: Standing::Voter, permission: Permission::Owner, key, session: index };
        let membership = Membership { members: BTreeMap::from([(node, member)]), invitations };
        let position = LogPosition { term: Term(1), index };
        let mut sessions = ClientSessions::default();
        sessions.configure(&membership, time);
        let snapshot = Snapshot { position, time, membership, membership_index: index, sessions, state };
        Self {
            ballot: Ballot { term: Term(1), vote: Some(node) },
            snapshot: Some(Arc::new(snapshot)),
            base: position,
            commit: index,
            session: Some(index),
            ..Self::default()
        }
    }
}
