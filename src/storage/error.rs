//! Storage errors.

use crate::raft::LogIndex;
use std::{
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::Arc,
};

/// Why a store can't be opened or written. The messages are shown to players.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StorageError {
    /// There is no store at the path.
    #[error("there is no room in {path}; open a new one there, or join one with its link")]
    NotFound {
        /// The path.
        path: PathBuf,
    },
    /// There is already a store at the path.
    #[error("there is already a room in {path}; resume that one, or choose another folder")]
    Occupied {
        /// The path.
        path: PathBuf,
    },
    /// Another program or page has the store open.
    #[error("another program has the room in {path} open; close it, or choose another folder")]
    InUse {
        /// The path.
        path: PathBuf,
    },
    /// The store is damaged. It was not changed.
    #[error(
        "the room in {path} is damaged: {damage}; its files were left unchanged, \
         join the room again in another folder, or restore a backup if nobody else has the room"
    )]
    Damaged {
        /// The damaged file.
        path: PathBuf,
        /// What is damaged.
        damage: Damage,
    },
    /// The store was written by a different version of the program. It was not changed.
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
    /// The store comes from the first release, and is too large to be upgraded. It was not changed.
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
    /// The browser doesn't let the page store data.
    #[error(
        "this browser doesn't let the page store data ({reason}); allow it for this site, or leave the private window, \
         then reload the page"
    )]
    Denied {
        /// The browser's error.
        reason: Arc<str>,
    },
    /// The disk or the browser's quota is full.
    #[error("no space is left to save the room in {path}; free some space, then start again ({source})")]
    Full {
        /// The store's file.
        path: PathBuf,
        /// The system's error.
        source: Arc<io::Error>,
    },
    /// Reading or writing failed.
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
    pub(super) fn io(path: &Path, source: io::Error) -> Self {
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
