//! What players and hosts send each other, and what a host can read of the files.

use super::{FileId, Pass, SavingError};
use crate::{
    feed::{FeedName, record::Record},
    wire,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::collections::BTreeSet;

/// Begins every answer, so that no other server's page is taken for one.
pub(super) const GREETING: &[u8] = b"bevy_quorum saves 1\n";
/// The maximum size of a request's body, in bytes.
pub const REQUEST_BYTES_MAX: usize = 4 * 1024 * 1024;
/// The maximum size of a file. The largest part fits, even if it doesn't compress.
pub(super) const FILE_BYTES_MAX: usize = 1_100 * 1024;
/// The same for a forward. One for the most members fits.
pub(super) const FORWARD_BYTES_MAX: usize = 64 * 1024;
/// The maximum number of a room's heads, and of its forwards.
pub(super) const HEADS_MAX: usize = 16;
pub(super) const ANSWER_BYTES_MAX: usize = (2 * HEADS_MAX + 1) * FILE_BYTES_MAX;
/// The maximum number of parts in one request or answer.
pub(super) const BATCH_PARTS_MAX: usize = 64;
/// The maximum number of a room's files.
pub(super) const FILES_MAX: usize = 16_384;

/// What a request asks of a saved room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Route {
    /// `GET …/saves/NAME/heads` lists what is saved.
    Heads,
    /// `POST …/saves/NAME/parts` downloads parts.
    Parts,
    /// `POST …/saves/NAME/order` changes files.
    Order,
}

impl Route {
    /// Reads a request's path. A room's name is a public key, like a feed's.
    pub fn parse(path: &str) -> Option<(FeedName, Self)> {
        let (name, word) = path.rsplit_once("/saves/")?.1.split_once('/')?;
        let route = [Self::Heads, Self::Parts, Self::Order].into_iter().find(|route| route.word() == word)?;
        Some((FeedName::from_hex(name)?, route))
    }

    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Heads => "heads",
            Self::Parts => "parts",
            Self::Order => "order",
        }
    }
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
}

/// The answer to an order.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Receipt {
    /// What the host lacks of the head's inventory.
    pub missing: BTreeSet<FileId>,
    /// All heads that it has now.
    pub heads: BTreeSet<FileId>,
}

/// The answer to [`Route::Heads`].
#[derive(Serialize, Deserialize)]
pub(super) struct Index {
    pub files: Vec<Bytes>,
    /// Whether the host has left out a damaged file.
    pub has_damage: bool,
    pub is_locked: bool,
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
