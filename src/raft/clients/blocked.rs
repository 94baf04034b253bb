//! Why requests have to wait.

use serde::{Deserialize, Serialize};

/// Why a node's commands or reads have to wait. Commands are stored in the meantime and continue on their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Blocked {
    /// This node doesn't know of a leader.
    #[error("the room has no leader; it needs a majority of its voters online")]
    NoLeader,
    /// This node may only view the room, and nobody who may edit it is connected.
    #[error("everybody who can edit this room is away; it continues when one of them returns")]
    NoEditor,
    /// This node isn't a member yet or doesn't know that it is.
    #[error("this node is not a member yet; it joins once the leader is connected")]
    NotMember,
    /// The room removed this node and hasn't readmitted it yet.
    #[error("the room removed this node while it was away; it joins again once the leader is connected")]
    Forgotten,
    /// The leader doesn't answer.
    #[error("the leader does not answer; check the connection")]
    NoAnswer,
    /// Too few voters answer the leader.
    #[error("too few voters answer the leader; the room needs a majority of them online")]
    NoMajority,
    /// The leader's log has reached its limit on uncommitted bytes.
    #[error("the room receives more commands than it can commit; send fewer")]
    Full,
    /// The log is full: no member is taking the snapshot that would let the leader compact it.
    #[error("the log is full, and no member is taking snapshots; bring the app to the foreground on one device")]
    SnapshotMissing,
    /// The leader is transferring its leadership.
    #[error("the room is changing its leader; this takes a moment")]
    Transferring,
    /// This node lacks some of the committed entries.
    #[error("this node has not received all committed changes yet; wait until it has caught up")]
    Behind,
}
