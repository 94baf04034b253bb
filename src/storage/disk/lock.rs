//! A store's lock file. It also contains a mark: the number of transactions that the store must contain.

use super::private;
use crate::{raft::NodeId, storage::StorageError};
use std::{
    fs::{File, TryLockError},
    io::{self, Read, Seek, Write},
    path::Path,
    sync::RwLock,
};

const NAME: &str = "room.lock";
const MARK_BYTES: usize = 24;
const CHECKSUM_CONTEXT: &str = "bevy_quorum 2026-11 mark of a store";

/// Each store of this process has a read lock on this while it is being closed.
static CLOSING: RwLock<()> = RwLock::new(());

/// The lock on a store's folder. The system releases it when the program ends.
#[derive(Debug)]
pub(crate) struct Lock {
    file: File,
}

impl Lock {
    pub fn acquire(dir: &Path) -> Result<Self, StorageError> {
        let path = dir.join(NAME);
        // A symbolic link could direct the mark into another file.
        let file = private::open_or_create(&path).map_err(|error| StorageError::io(&path, error))?;
        let locked = file.try_lock().or_else(|_| {
            // This process may be closing the store, which can take a while on a slow disk.
            drop(CLOSING.write());
            file.try_lock()
        });
        match locked {
            Ok(()) => Ok(Self { file }),
            Err(TryLockError::WouldBlock) => Err(StorageError::InUse { path: dir.to_owned() }),
            Err(TryLockError::Error(error)) => Err(StorageError::io(&path, error)),
        }
    }

    /// Makes others in this process wait for a store, instead of finding it in use, until the result is dropped.
    pub fn announce_release() -> impl Sized {
        CLOSING.read()
    }

    /// Records that `node`'s store has completed `groups` transactions.
    ///
    /// The mark is written after each transaction, without an fsync. After a power failure it may be behind the store,
    /// but never ahead of it.
    pub fn mark(&self, node: NodeId, groups: u64) -> io::Result<()> {
        let mut file = &self.file;
        file.rewind()?;
        file.write_all(&mark(node, groups))
    }

    /// Removes the mark durably.
    pub fn forget_mark(&self) -> io::Result<()> {
        self.file.set_len(0)?;
        self.file.sync_all()
    }

    /// Returns the minimum number of transactions that `node`'s store must contain, or zero if there is no valid mark.
    pub fn marked(&self, node: NodeId) -> u64 {
        let (mut file, mut bytes) = (&self.file, [0; MARK_BYTES]);
        if file.rewind().and_then(|()| file.read_exact(&mut bytes)).is_err() {
            return 0;
        }
        let [.., a, b, c, d, e, f, g, h] = *bytes.first_chunk::<16>().expect("a mark has 24 bytes");
        let groups = u64::from_le_bytes([a, b, c, d, e, f, g, h]);
        if bytes == mark(node, groups) { groups } else { 0 }
    }
}

/// Encodes the node, the count, and a checksum over both.
fn mark(node: NodeId, groups: u64) -> [u8; MARK_BYTES] {
    let mut bytes = [0; MARK_BYTES];
    bytes[..8].copy_from_slice(&node.0.to_le_bytes());
    bytes[8..16].copy_from_slice(&groups.to_le_bytes());
    let sum = blake3::derive_key(CHECKSUM_CONTEXT, &bytes[..16]);
    bytes[16..].copy_from_slice(&sum[..8]);
    bytes
}
