//! What comes out of [`Transfers`](super::Transfers), and what goes in.

use crate::{
    raft::NodeId,
    wire::{BlobKey, BlobMessage},
};
use bytes::Bytes;

/// How urgently a blob is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// A snapshot of the room, without which this node can't take part.
    Snapshot,
    /// Somebody is waiting for it.
    Urgent,
    /// The room refers to it.
    Normal,
}

/// What the owner of [`Transfers`](super::Transfers) has to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BlobEffect {
    /// Send a message. It may be lost.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: BlobMessage,
    },
    /// Store a part of a blob.
    Store {
        /// The blob.
        blob: BlobKey,
        /// The part's number, or `None` for the hashes of all parts.
        group: Option<u8>,
        /// The part.
        bytes: Bytes,
    },
    /// Remove a blob from the store, because its space is needed.
    Remove(BlobKey),
    /// A blob is complete.
    Complete(BlobKey),
    /// A blob doesn't arrive for now.
    Unavailable(BlobKey, BlobProblem),
}

/// Why a blob can't be downloaded at the moment. If the cause goes away, the blob still arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BlobProblem {
    /// No connected peer has the blob. It arrives when a player who has it comes online.
    #[error("nobody who is connected has it")]
    Missing,
    /// The blob doesn't fit into this app's space for blobs, together with the other blobs that the room needs. The
    /// game has to use fewer or smaller blobs.
    #[error("there is no space for it, because the room needs the others")]
    NoSpace,
}

/// How much of a blob this app has downloaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BlobProgress {
    /// The number of bytes that this app has.
    pub received: usize,
    /// The size of the whole blob, in bytes.
    pub length: usize,
}
