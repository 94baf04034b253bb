//! Storage errors.

use crate::raft::LogIndex;
use std::{
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::Arc,
};

/// Why a room's store can't be opened or written. Each message is one line that players can read.
///
/// A *store* is one member's data for one room, in a folder or in a browser's IndexedDB.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StorageError {
    /// There is no store to resume at the path. Open or join a room there first, or use `Room::or_resume`, which
    /// resumes only if a store exists.
    #[error("there is no room in {path}; open a new one there, or join one with its link")]
    NotFound {
        /// The path.
        path: PathBuf,
    },
    /// A new room can't be created at the path, because a store is already there. Resume that room, or choose another
    /// folder.
    #[error("there is already a room in {path}; resume that one, or choose another folder")]
    Occupied {
        /// The path.
        path: PathBuf,
    },
    /// Another program or browser tab has the store open. The player should close it. Two windows of a game on one
    /// machine need different folders.
    #[error("another program has the room in {path} open; close it, or choose another folder")]
    InUse {
        /// The path.
        path: PathBuf,
    },
    /// The store is damaged, and was left unchanged. The player can join the room again with another folder, or restore
    /// a backup if nobody else has the room.
    #[error(
        "the room in {path} is damaged: {damage}; its files were left unchanged, \
         join the room again in another folder, or restore a backup if nobody else has the room"
    )]
    Damaged {
        /// The damaged file.
        path: PathBuf,
        /// What is damaged.
        #[doc(hidden)]
        damage: Damage,
    },
    /// The store has a format that this build can't read, and was left unchanged. The player should open it with the
    /// version of the game that wrote it.
    #[error(
        "the room in {path} has version {found}, but this program reads version {expected}; \
         open it with the version of the program that made it"
    )]
    OtherVersion {
        /// The store's file.
        path: PathBuf,
        /// The store's version.
        found: u16,
        /// The version that this program reads.
        expected: u16,
    },
    /// The store has an older format, and is too large to be converted. It was left unchanged. The player should open
    /// it with the version of the game that wrote it, and wait until its commands are committed and in a snapshot.
    #[error(
        "the room in {path} has {bytes} bytes, but at most {limit} can be upgraded; open it with the version of the \
         program that made it, and wait until its commands are committed and in a snapshot"
    )]
    #[non_exhaustive]
    TooLargeToUpgrade {
        /// The store's file.
        path: PathBuf,
        /// The size of its state and its commands.
        bytes: usize,
        /// The limit.
        limit: usize,
    },
    /// The browser doesn't let the page store data. The player should allow that for the site, or leave the private
    /// window, and then reload the page.
    #[error(
        "this browser doesn't let the page store data ({reason}); allow it for this site, or leave the private window, \
         then reload the page"
    )]
    Denied {
        /// The browser's error.
        reason: Arc<str>,
    },
    /// The disk or the browser's quota is full. The player should free some space, and start the game again.
    #[error("no space is left to save the room in {path}; free some space, then start again ({source})")]
    Full {
        /// The store's file.
        path: PathBuf,
        /// The system's error.
        source: Arc<io::Error>,
    },
    /// The operating system or the browser has reported another error while reading or writing. `source` says which,
    /// for example a missing permission.
    #[error("the room in {path} cannot be read or written: {source}")]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The system's error.
        source: Arc<io::Error>,
    },
}

impl StorageError {
    #[cfg(feature = "disk")]
    pub(super) fn too_large_to_upgrade(path: &Path, bytes: usize) -> Self {
        Self::TooLargeToUpgrade { path: path.to_owned(), bytes, limit: crate::raft::SNAPSHOT_BYTES_MAX }
    }

    /// Creates the error for a failed operation on `path`.
    pub(crate) fn io(path: &Path, source: io::Error) -> Self {
        let (path, kind, source) = (path.to_owned(), source.kind(), Arc::new(source));
        match kind {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => Self::Full { path, source },
            _ => Self::Io { path, source },
        }
    }
}

/// What is damaged in a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Damage {
    /// The file isn't a store, or its beginning has been overwritten.
    #[error("the file is not a room, or its beginning has been overwritten")]
    NotARoom,
    /// The database's own checks failed.
    #[error("parts of the file have been overwritten or are missing")]
    Structure,
    /// A value is missing or differs from what was written.
    #[error("its {what} is missing or changed")]
    Value {
        /// The value.
        what: &'static str,
    },
    /// A log entry is missing or differs from what was written.
    #[error("entry {index} of its log is missing or changed")]
    Entry {
        /// The entry's index.
        index: LogIndex,
    },
    /// The file is intact but older than it should be.
    #[error("its last changes are missing ({found} of {expected} are present)")]
    LastChanges {
        /// The number of changes in the file.
        found: u64,
        /// The number of completed changes.
        expected: u64,
    },
}
