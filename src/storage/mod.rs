//! Why a room's store can't be opened or written.
//!
//! # Internals
//!
//! Games need nothing of what follows.
//!
//! Durable storage for the state that Raft must not lose.
//!
//! A store belongs to one node of one room. It contains the node's [`Identity`], its ballot, its latest snapshot, the
//! log since then, the last known commit index, and the outbox of commands that aren't settled yet. Writes complete
//! asynchronously and in order. The consensus core holds back every message that depends on an unfinished write.

#[cfg(all(feature = "disk", target_arch = "wasm32"))]
mod browser;
#[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
pub(crate) mod disk;
mod error;
mod identity;
mod job;
#[cfg(feature = "disk")]
pub(crate) mod load;
mod memory;
mod progress;
#[cfg(feature = "disk")]
pub(crate) mod record;
#[cfg(feature = "disk")]
mod table_changes;
mod write_checks;

#[cfg(all(feature = "disk", target_arch = "wasm32"))]
#[doc(hidden)]
pub use browser::{BrowserPlace, BrowserStorage};
#[cfg(all(feature = "disk", target_arch = "wasm32"))]
pub(crate) use browser::{ask_to_keep, write_error};
#[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
#[doc(hidden)]
pub use disk::DiskStorage;
#[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
pub(crate) use disk::{Profile, match_profile};
#[doc(hidden)]
pub use error::Damage;
pub use error::StorageError;
#[doc(hidden)]
pub use identity::Identity;
#[doc(hidden)]
pub use memory::{MemoryDisk, MemoryStorage};
#[cfg(feature = "disk")]
#[doc(hidden)]
pub use record::STORE_VERSION;

use crate::{
    raft::{Durable, Write, WriteId},
    wire::Invitation,
};
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use std::{fmt, task::Waker};

/// Numbered items that a store keeps beside its log, even if that is replaced.
#[doc(hidden)]
pub type Shelf = std::collections::BTreeMap<u32, Bytes>;

/// A node's store.
#[doc(hidden)]
pub trait Storage: Send + 'static {
    /// Queues `write`. Never blocks. Each write becomes durable atomically, in the order of submission.
    ///
    /// A write that contains only a commit index is a hint: it completes in order, but may become durable later,
    /// together with the next write.
    ///
    /// # Panics
    /// Panics if the write contradicts earlier ones: it leaves a gap in the log, commits entries beyond its end,
    /// compacts it beyond the snapshot, or reuses a serial. The core never submits such a write.
    fn submit(&mut self, id: WriteId, write: Write);

    /// Queues a replacement for the stored invitation, in order with the writes.
    ///
    /// # Panics
    /// Panics if the invitation is for another room.
    fn set_invitation(&mut self, invitation: &Invitation);

    /// Queues a write that replaces everything but the identity, atomically. Submit nothing else until it has completed.
    /// After that, the ids of writes start over.
    ///
    /// # Errors
    /// Returns an error if the store can't do this. All of this crate's stores can.
    ///
    /// # Panics
    /// Panics if `durable` is inconsistent.
    fn replace(&mut self, _id: WriteId, _durable: &Durable) -> Result<(), StorageError> {
        Err(StorageError::io("this store".as_ref(), std::io::ErrorKind::Unsupported.into()))
    }

    /// Queues a [replacement](Self::replace) that also gives the node another key.
    ///
    /// # Errors
    /// Returns an error if the store can't do this. All of this crate's stores can.
    fn replace_node(&mut self, _id: WriteId, _key: &SigningKey, _durable: &Durable) -> Result<(), StorageError> {
        Err(StorageError::io("this store".as_ref(), std::io::ErrorKind::Unsupported.into()))
    }

    /// Queues a change to the [`Shelf`], in order with the writes: sets an item, or removes it. All of this crate's
    /// stores have a shelf.
    fn shelve(&mut self, _number: u32, _item: Option<Bytes>) {}

    /// Returns what was on the shelf when the store was opened. Call it once.
    fn take_shelf(&mut self) -> Shelf {
        Shelf::new()
    }

    /// Returns the last completed write, if any have completed since the previous call.
    ///
    /// # Errors
    /// Returns an error on every call after a write has failed. The node must then stop voting and acknowledging
    /// entries.
    fn poll(&mut self) -> Result<Option<WriteId>, StorageError>;

    /// Sets the waker to call when [`poll`](Self::poll) has a result.
    fn wake(&mut self, waker: Waker);
}

/// An open store and its contents. Dropping the storage completes all submitted writes.
#[doc(hidden)]
pub struct Opened {
    /// The store to write to.
    pub storage: Box<dyn Storage>,
    /// The node that owns the store.
    pub identity: Identity,
    /// The state from which the consensus core starts.
    pub durable: Durable,
}

impl fmt::Debug for Opened {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Opened")
            .field("identity", &self.identity)
            .field("durable", &self.durable)
            .finish_non_exhaustive()
    }
}
