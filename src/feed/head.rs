//! The head of a feed: the small record that says what is new. Also the server's answer to an upload.

use super::part::Extent;
use crate::raft::{Entry, NodeId};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use web_time::SystemTime;

/// The maximum size of a head's record, in bytes.
pub(super) const HEAD_BYTES_MAX: usize = 64 * 1024;
/// The number of heads that a server keeps for watchers that are slightly behind.
pub(super) const HEADS_MAX: usize = 16;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Head {
    /// If this is set, the other fields are empty.
    pub ending: Option<Ending>,
    /// When it was published, by the publisher's clock.
    pub unix_ms: u64,
    pub extent: Extent,
    /// The entries since the previous head, unless they are many.
    pub entries: Vec<Entry>,
    pub whispers: Vec<FeedWhisper>,
    /// The editors that are connected, beginning with the leader.
    pub present: Vec<NodeId>,
    pub count: Count,
}

/// Why a feed ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Ending {
    Stopped,
    Renewed,
}

/// An editor's whisper to everybody.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct FeedWhisper {
    /// How long after the previous one it has reached the publisher.
    pub pause_ms: u8,
    pub from: NodeId,
    pub kind: u64,
    pub body: Bytes,
}

/// The server's count of watchers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Count {
    pub watchers: u32,
    /// A watcher reports to the server if its random id ends in this many zero bits.
    pub level: u32,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Receipt {
    /// Changes when the server has lost the feed, or when another server answers.
    pub store: u64,
    pub count: Count,
    /// Whether the server has each part of the inventory, if there was one.
    pub held: Vec<bool>,
}

pub(super) fn unix_ms() -> u64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_or(0, |time| time.as_millis() as u64)
}
