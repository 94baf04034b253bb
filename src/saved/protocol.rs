//! What players and hosts send each other, and what a host can read of the files.

use super::{FileId, Pass, SavingError};
use crate::{
    feed::{FeedName, record::Record},
    wire,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::collections::BTreeSet;

/// Begins every request and every answer, so that neither a proxy's page nor its error is taken for the host's.
pub(super) const GREETING: &[u8] = b"bevy_quorum saves 2\n";
/// The maximum size of a request's body, in bytes.
pub const REQUEST_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The maximum size of a file. The largest part fits, even if it doesn't compress.
pub(super) const FILE_BYTES_MAX: usize = 1_100 * 1024;
/// The same for a forward. One for the most members fits.
pub(super) const FORWARD_BYTES_MAX: usize = 64 * 1024;
/// A room with this many heads takes another one only in exchange. Restored backups can add more.
pub(super) const HEADS_MAX: usize = 64;
/// The maximum number of heads in one answer.
pub(super) const PAGE_HEADS_MAX: usize = 16;
/// The maximum number of a room's forwards.
pub(super) const FORWARDS_MAX: usize = 16;
pub(super) const ANSWER_BYTES_MAX: usize = 2 * PAGE_HEADS_MAX * FILE_BYTES_MAX;
/// The maximum number of parts in one request or answer.
pub(super) const BATCH_PARTS_MAX: usize = 64;
/// The maximum number of a room's files.
pub(super) const FILES_MAX: usize = 16_384;

/// What a request asks of a saved room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Route {
    /// `POST …/saves/NAME/parts` downloads parts.
    Parts,
    /// `POST …/saves/NAME/order` changes files.
    Order,
    /// `POST …/saves/NAME/watch` lists what is saved, if that has changed. Every open room asks every few seconds.
    Watch,
}

impl Route {
    /// Reads a request's path. A room's name is a public key, like a feed's.
    pub fn parse(path: &str) -> Option<(FeedName, Self)> {
        let (name, word) = path.rsplit_once("/saves/")?.1.split_once('/')?;
        let routes = [Self::Parts, Self::Order, Self::Watch];
        let route = routes.into_iter().find(|route| route.word() == word)?;
        Some((FeedName::from_hex(name)?, route))
    }

    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Parts => "parts",
            Self::Order => "order",
            Self::Watch => "watch",
        }
    }
}

/// Follows the greeting in an answer.
#[derive(Serialize, Deserialize)]
pub(super) struct Response<T> {
    /// The id for the next order. A host takes each id once, so a replayed order changes nothing.
    pub ticket: FileId,
    pub outcome: Outcome<T>,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Outcome<T> {
    Done(T),
    Refused(SavingError),
    /// The order's id has been used, or isn't from this run of the host.
    StaleTicket,
}

/// A hash of the names of a room's files. It changes whenever something is saved, lost or restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary(pub(super) FileId);

/// The request of [`Route::Watch`].
#[derive(Serialize, Deserialize)]
pub(super) struct Watch {
    /// If the room still has this summary, the answer has no [`Overview`].
    pub summary: Option<Summary>,
    /// The heads that the player doesn't need again.
    pub known_heads: BTreeSet<FileId>,
}

/// What a host has under one name.
#[derive(Serialize, Deserialize)]
pub(super) struct Overview {
    pub summary: Summary,
    pub heads: BTreeSet<FileId>,
    pub parts: BTreeSet<FileId>,
    /// The next few heads that the player doesn't know. A damaged one is empty.
    pub head_files: Vec<(FileId, Bytes)>,
    pub forwards: Vec<Bytes>,
    pub is_locked: bool,
    pub is_removed: bool,
}

/// A change to a room's files. It is signed as a whole, so a viewer can't upload old files again.
#[derive(Serialize, Deserialize)]
pub(super) enum Order {
    /// Stores the parts. Once the head has all that it needs, stores it too, and deletes those that it replaces.
    Save {
        pass: Option<Pass>,
        head: Bytes,
        parts: Vec<Bytes>,
        replaces: BTreeSet<FileId>,
        /// Whether the parts that no head lists go at once, because saving was turned off.
        purges: bool,
    },
    /// Stores a forward. The first one also locks the name: nothing is saved under it any more.
    Forward { file: Bytes, lock: FileId },
    /// Deletes a locked name's heads and parts, if the lock is the hash of one of these keys.
    Clear { keys: Vec<[u8; 32]> },
    /// Locks the name without a forward.
    Lock { lock: FileId },
}

/// The answer to an order. The room's new [`Summary`] follows it.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Receipt {
    /// What the host lacks of the head's inventory.
    pub missing: BTreeSet<FileId>,
    /// All heads that it has now.
    pub heads: BTreeSet<FileId>,
}

/// The unencrypted beginning of a head: the parts that a host has to keep.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Inventory {
    pub needed: BTreeSet<FileId>,
    /// These may arrive after the head.
    pub of_blobs: BTreeSet<FileId>,
}

impl Inventory {
    pub fn of(head: &Record) -> Result<Self, SavingError> {
        let inventory = wire::decode_prefix::<Self>(head.body()).ok_or(SavingError::Damaged)?;
        if inventory.all().count() > FILES_MAX { Err(SavingError::RoomFull) } else { Ok(inventory) }
    }

    pub fn all(&self) -> impl Iterator<Item = FileId> {
        self.needed.iter().chain(&self.of_blobs).copied()
    }
}

pub(super) fn encode(value: &impl Serialize) -> Vec<u8> {
    wire::encode(value).expect("numbers and bytes always have an encoding")
}

pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, SavingError> {
    wire::decode(bytes, ANSWER_BYTES_MAX).map_err(|_| SavingError::Damaged)
}

/// Checks that bytes are one record, which an editor of the room has signed.
pub(super) fn verify(name: FeedName, bytes: Bytes) -> Result<Record, SavingError> {
    Record::verify(name, bytes).ok_or(SavingError::Damaged)
}
