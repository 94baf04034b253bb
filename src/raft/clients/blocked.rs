//! Why requests have to wait.

use serde::{Deserialize, Serialize};

/// Why this app's commands or reads have to wait. It displays as a sentence for the player.
///
/// Waiting commands are stored, and are sent automatically when the cause is gone. Don't propose them again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Blocked {
    /// This app knows of no leader. An election needs a majority of the room's voters online.
    #[error("the room has no leader; it needs a majority of its voters online")]
    NoLeader,
    /// This player is a viewer, and no editor is connected. The room continues when an editor returns.
    #[error("everybody who can edit this room is away; it continues when one of them returns")]
    NoEditor,
    /// This app isn't a member of the room yet, or hasn't learned that it is. It joins once it is connected to the
    /// leader.
    #[error("this node is not a member yet; it joins once the leader is connected")]
    NotMember,
    /// The room dropped this member while it was away. The app joins again once it is connected to the leader.
    #[error("the room removed this node while it was away; it joins again once the leader is connected")]
    Forgotten,
    /// The leader doesn't answer. The player should check the connection.
    #[error("the leader does not answer; check the connection")]
    NoAnswer,
    /// Too few voters answer the leader. The room continues when a majority of them is online.
    #[error("too few voters answer the leader; the room needs a majority of them online")]
    NoMajority,
    /// The room receives commands faster than it can commit them. The game should propose fewer or smaller commands.
    #[error("the room receives more commands than it can commit; send fewer")]
    Full,
    /// The room's log is full, and no member is taking the snapshot that would replace its old entries. A player should
    /// bring the game to the foreground on one device.
    #[error("the log is full, and no member is taking snapshots; bring the app to the foreground on one device")]
    SnapshotMissing,
    /// The leader is handing its job to another member. This takes only a moment.
    #[error("the room is changing its leader; this takes a moment")]
    Transferring,
    /// This app hasn't received all committed changes yet. Wait until it has caught up.
    #[error("this node has not received all committed changes yet; wait until it has caught up")]
    Behind,
}
