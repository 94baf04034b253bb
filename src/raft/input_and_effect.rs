//! The inputs and effects of a node.

use super::{
    Blocked, Command, Decision, Digest, Entries, LogIndex, LogPosition, LogTime, Message, NodeId, Payload, Permission,
    ReadId, Rejection, Serial, Snapshot, Term, Trouble, Write, WriteId,
};
use bytes::Bytes;
use std::sync::Arc;

/// Something that happened to a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Input {
    /// The [deadline](super::Node::deadline) has been reached.
    Wake,
    /// A message from another node of the same cluster arrived.
    Receive {
        /// The sender, as authenticated by its link.
        from: NodeId,
        /// What the sender may do. A viewer can't influence the room.
        permission: Permission,
        /// The message.
        message: Message,
    },
    /// This write and all earlier ones are durable.
    Persisted(WriteId),
    /// A node with a valid invitation is linked to this one.
    Linked(Joiner),
    /// The link to a node is gone. This is only a hint: a node counts as absent when it is silent.
    Unlinked(NodeId),
    /// The game's state at an [`Effect::Snapshot`], in canonical bytes that are the same on every replica.
    ///
    /// It may arrive at any time afterwards, but is ignored once a newer snapshot has been requested or agreed on.
    Snapshotted {
        /// The index from the effect.
        index: LogIndex,
        /// The state: at most [`SNAPSHOT_BYTES_MAX`](super::SNAPSHOT_BYTES_MAX) bytes.
        state: Bytes,
    },
    /// More of the [wanted snapshot](super::Node::wanted_snapshot) with this hash has arrived.
    SnapshotArriving(Digest),
    /// All of the [wanted snapshot](super::Node::wanted_snapshot) has arrived.
    SnapshotFetched {
        /// Its hash.
        digest: Digest,
        /// Its bytes.
        bytes: Bytes,
    },
    /// Sets how suitable this node is to lead. The default is [`PRIORITY_DEFAULT`](super::PRIORITY_DEFAULT). Use a
    /// lower value on a poor link or in a hidden tab, and zero for a node that should lead only until another can.
    Priority(u8),
    /// Transfers leadership to this voter, or to the best one. Ignored unless this node leads.
    Transfer {
        /// The next leader.
        to: Option<NodeId>,
    },
    /// This node is about to close. It transfers its leadership and gives up its vote, but stays a member.
    Leave,
}

/// A linked node whose invitation has been verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Joiner {
    /// Its id.
    pub node: NodeId,
    /// The public key that the id is derived from.
    pub key: [u8; 32],
    /// What its invitation permits.
    pub permission: Permission,
    /// The [epoch](super::InvitationKeys::epoch) of its invitation.
    pub epoch: u32,
}

/// Something that a node's driver has to do. Effects must be carried out in order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Effect {
    /// Make this write durable, then answer with [`Input::Persisted`].
    Persist {
        /// The number of the write.
        id: WriteId,
        /// The changes, to be applied atomically.
        write: Write,
    },
    /// Send a message. Everything that it promises is already durable.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: Message,
    },
    /// Close the link to this node. It keeps sending messages that it may not send.
    Unlink(NodeId),
    /// Apply these committed commands to the state machine.
    Apply(Batch),
    /// Copy the game's state as it is between the commands before and after this effect. Answer with
    /// [`Input::Snapshotted`] once the copy is encoded.
    Snapshot {
        /// The last log position that the snapshot covers.
        position: LogPosition,
    },
    /// Replace the state machine's state with this one. Later commands apply to it.
    Restore(Arc<Snapshot>),
    /// One of this node's commands is settled without being applied here: its session is over, or a snapshot replaced
    /// the entries that decided it. Each command is settled exactly once, either by this effect or by
    /// [`Effect::Apply`].
    Settled {
        /// The command's serial.
        serial: Serial,
        /// The command's outcome, or `None` if it is unknown whether the log contains the command.
        decision: Option<Decision>,
    },
    /// A [read](super::Node::read) can take place now, between the commands before and after this effect, or has
    /// failed.
    Read {
        /// The number that the caller gave the read.
        id: ReadId,
        /// The index that the state machine has reached, which covers everything committed when the read was requested.
        /// If the read timed out, this says why, and the read may be requested again.
        outcome: Result<LogIndex, Blocked>,
    },
}

/// Committed commands in log order, to be applied together. A batch shares the log's entries, and no command appears
/// twice.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Batch {
    pub(super) entries: Entries,
    pub(super) rejection: Option<Rejection>,
}

impl Batch {
    /// Returns the commands in log order.
    pub fn commands(&self) -> impl Iterator<Item = &Command> {
        self.entries.iter().filter_map(|entry| match &entry.payload {
            Payload::Command(command) => Some(command),
            _ => None,
        })
    }

    /// Returns the commands in log order, each with its metadata.
    pub fn applied(&self) -> impl Iterator<Item = Applied> {
        self.entries.iter().zip(self.commands()).map(|(entry, command)| Applied {
            index: entry.index,
            term: entry.term,
            time: entry.time,
            command: command.as_given(entry.term),
            rejection: self.rejection,
        })
    }

    /// Returns why this batch's commands don't take effect, or `None` if they do.
    pub fn rejection(&self) -> Option<Rejection> {
        self.rejection
    }
}

/// A committed command with its metadata, for the state machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Applied {
    /// Its index in the log.
    pub index: LogIndex,
    /// The term of the leader that appended it.
    pub term: Term,
    /// The log time at which the leader appended it.
    pub time: LogTime,
    /// The command.
    pub command: Command,
    /// Why the command doesn't take effect, or `None` if it does. Its author receives this as the outcome.
    pub rejection: Option<Rejection>,
}

/// Why a room doesn't accept a command or a read from this app. A refused command isn't sent later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum NotAccepted {
    /// The encoded command is larger than [`COMMAND_BYTES_MAX`](super::COMMAND_BYTES_MAX), which is 4 KiB. Share large
    /// data as a blob, and put only the blob's reference into the command.
    #[error(
        "the command has {bytes} bytes, which is larger than the limit of {limit}; keep large data outside the log"
    )]
    TooLarge {
        /// The size of the encoded command, in bytes.
        bytes: usize,
        /// The maximum size, in bytes.
        limit: usize,
    },
    /// Too many of this app's commands are waiting to be committed. Propose again when some of them have settled.
    #[error("{waiting} commands are waiting already: {}", blocked.unwrap_or(Blocked::Full))]
    OutboxFull {
        /// The number of waiting commands.
        waiting: usize,
        /// Why the waiting commands aren't committed, or `None` if there are simply too many of them.
        blocked: Option<Blocked>,
    },
    /// The room's log is full, and no member is taking the snapshot that would replace its old entries. A player should
    /// bring the game to the foreground on one device.
    #[error("the log has grown by {bytes} bytes since its last snapshot, and {}", Trouble::SnapshotMissing)]
    LogFull {
        /// The size of the entries since the last snapshot.
        bytes: usize,
    },
    /// Too many of this app's reads are waiting for an answer, because the room has no majority or can't keep up. Read
    /// again when some of them have finished.
    #[error("{waiting} reads are waiting already; the room has no majority online, or can't keep up")]
    ReadsFull {
        /// The number of waiting reads.
        waiting: usize,
    },
    /// This app is leaving the room, and can no longer propose or read.
    #[error("this node is leaving the room")]
    Leaving,
    /// This app is a witness, which only votes and stores the room. A witness can neither propose nor read.
    #[error("this node is a witness, which can neither send commands nor read")]
    Witness,
    /// This player is a viewer, and can't propose commands. An editor can give the player permission to edit.
    #[error("you can only view this room; ask somebody who can edit it for permission")]
    ViewOnly,
    /// This app's store has lost some of its data, and the app is fetching that data from the others. Try again in a
    /// moment.
    #[error("this device has lost some of its data and is restoring it; try again in a moment")]
    Restoring,
}
