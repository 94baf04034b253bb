//! A room's world apart from the room: the format of saved files, and of the copies in a store.
//!
//! ```text
//! "bevy_quorum save"   16 bytes
//! version              2 bytes
//! checksum             32 bytes: the BLAKE3 hash of all that follows
//! index, log time      8 bytes each
//! sections             each with its length in 4 bytes: the state, the latest archive, and then the blobs
//! ```
//! Numbers are little-endian. Every version has to keep the first three rows, so that a program can tell a later file from a
//! damaged one.

use super::StateError;
use crate::{
    raft::{LogIndex, LogTime, SNAPSHOT_BYTES_MAX},
    wire::BLOB_BYTES_MAX,
};
use bytes::{Buf, BufMut, Bytes};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use std::fmt;

const MAGIC: &[u8] = b"bevy_quorum save";
/// Version 2 has descriptions of the types, which a program of version 1 would take for damage.
const VERSION: u16 = 2;
const VERSION_MIN: u16 = 1;
const HEAD_BYTES: usize = MAGIC.len() + 2 + blake3::OUT_LEN;
/// A room that began at a later index or time would soon run out of them.
const POSITION_MAX: u64 = 1 << 59;

/// A saved game: a room's shared state with its blobs. It contains no key and no invitation, so sharing it doesn't let
/// anybody into the room.
///
/// [`Room::save`](crate::replicate::Room::save) makes a save. [`Room::load`](crate::replicate::Room::load) loads one
/// into a running room, and [`Room::starting_from`](crate::replicate::Room::starting_from) into a new room.
///
/// Natively, `write` and `read` keep a save in a file. In a browser, use [`to_bytes`](Self::to_bytes) and
/// [`from_bytes`](Self::from_bytes).
///
/// ```no_run
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::game::*;
///
/// /// An observer, which runs when `Room::save` has finished.
/// fn write_file(saved: On<Saved>) -> Result {
///     Ok(saved.save.write("farm.save")?)
/// }
///
/// fn open_file(mut commands: Commands) -> Result {
///     commands.spawn(Room::solo().starting_from(RoomSave::read("farm.save")?));
///     Ok(())
/// }
/// ```
#[derive(Clone, PartialEq, Eq)]
pub struct RoomSave {
    pub(crate) index: LogIndex,
    pub(crate) time: LogTime,
    pub(crate) state: Bytes,
    /// The commands since the last snapshot. Empty unless the game keeps them.
    pub(crate) archive: Bytes,
    pub(crate) blobs: Vec<Bytes>,
}

/// Why a [`RoomSave`] can't be made, read, written or loaded. The room's world is unchanged after any of these errors.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SaveError {
    /// The file isn't a save. The player should choose another file.
    #[error("this file isn't a saved world; choose another one")]
    NotASave,
    /// A later version of this library has written the file. The player has to update the game.
    #[error("this save has version {version}, but this program reads version {VERSION}; update the game")]
    #[non_exhaustive]
    OtherVersion {
        /// The file's version.
        version: u16,
    },
    /// The file was changed or cut off after it was written. The player should use a backup.
    #[error("this save is damaged or incomplete; use a backup")]
    Damaged,
    /// The file is larger than [`RoomSave::BYTES_MAX`], so it can't be a save. The player should choose another file.
    #[error("this file has more than the {} bytes that a save can have; choose another one", RoomSave::BYTES_MAX)]
    TooLarge,
    /// The saved state is too large to be loaded into a running room. Open it as a new room with
    /// [`Room::starting_from`](crate::replicate::Room::starting_from).
    #[error("this world has {bytes} bytes, but this room can load at most {limit}; open it as a new room")]
    #[non_exhaustive]
    NoSpace {
        /// The size of the state, in bytes.
        bytes: usize,
        /// The most that this room can load, in bytes.
        limit: usize,
    },
    /// The save is from another game, or from a version of the game whose state this build can't read. The
    /// [`StateError`] says what differs, and what helps.
    #[error("this save is from another game or another version of it: {0}")]
    State(#[from] StateError),
    /// The file can't be read or written. Check the path, its permissions and the free space.
    #[error("can't use the file {path}: {}", in_plain_words(*kind))]
    #[non_exhaustive]
    File {
        /// The file's path.
        path: String,
        /// What the operating system has reported.
        kind: std::io::ErrorKind,
    },
    /// Only an owner of the room may replace its world. Other players can open the save as a new room, with
    /// [`Room::starting_from`](crate::replicate::Room::starting_from).
    #[error("only an owner of the room can load a world into it; open it as a new room instead")]
    NotOwner,
    /// The room has no state yet, is replacing its state with another, or has ended. Try again when the room has
    /// [caught up](crate::replicate::Room::is_caught_up).
    #[error("the room isn't ready; wait until it shows its world")]
    NotReady,
    /// This app can't save or load. Either it isn't a player, but a witness, the watcher of a broadcast or a replay. Or
    /// the game has no shared state, or has a handler that doesn't take `In<Decided<T>>`.
    #[error("only players can save and load, in a game with shared state whose handlers all take `In<Decided<T>>`")]
    Unsupported,
}

/// Rust calls a missing file "entity not found", which a Bevy developer would misread.
fn in_plain_words(kind: std::io::ErrorKind) -> String {
    match kind {
        std::io::ErrorKind::NotFound => "it or its folder doesn't exist".to_owned(),
        _ => kind.to_string(),
    }
}

impl RoomSave {
    /// The maximum size of a save file: 1,200 MiB. The largest state fits, with as many blobs as a room can have.
    pub const BYTES_MAX: usize = 1_200 * 1024 * 1024;
    pub(crate) const BLOBS_MAX: usize = 65_536;

    /// Encodes the save as the contents of a file, which [`from_bytes`](Self::from_bytes) can read.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut file = MAGIC.to_vec();
        file.put_u16_le(VERSION);
        file.resize(HEAD_BYTES, 0);
        file.put_u64_le(self.index.0);
        file.put_u64_le(self.time.0);
        for section in [&self.state, &self.archive].into_iter().chain(&self.blobs) {
            file.put_u32_le(section.len() as u32);
            file.put_slice(section);
        }
        let checksum = blake3::hash(&file[HEAD_BYTES..]);
        file[HEAD_BYTES - blake3::OUT_LEN..HEAD_BYTES].copy_from_slice(checksum.as_bytes());
        file
    }

    /// Decodes a save from the contents of a file. Whether the save fits this game is checked only when a room loads
    /// it.
    ///
    /// # Errors
    /// Returns an error if the file isn't a save, or is damaged, too large or from a later version of this library.
    pub fn from_bytes(file: impl Into<Bytes>) -> Result<Self, SaveError> {
        let file = file.into();
        if file.len() > Self::BYTES_MAX {
            return Err(SaveError::TooLarge);
        }
        // An interrupted copy may have left only the first bytes, or none.
        if MAGIC.starts_with(&file) {
            return Err(SaveError::Damaged);
        }
        let mut rest = file.strip_prefix(MAGIC).ok_or(SaveError::NotASave)?;
        let version = rest.try_get_u16_le().map_err(|_| SaveError::Damaged)?;
        let is_intact = rest.split_first_chunk().is_some_and(|(sum, body)| blake3::hash(body).as_bytes() == sum);
        if !is_intact || version < VERSION_MIN {
            return Err(SaveError::Damaged);
        }
        if version > VERSION {
            return Err(SaveError::OtherVersion { version });
        }
        Self::from_body(file.slice(HEAD_BYTES..)).ok_or(SaveError::Damaged)
    }

    fn from_body(mut body: Bytes) -> Option<Self> {
        let index = LogIndex(body.try_get_u64_le().ok().filter(|index| *index < POSITION_MAX)?);
        let time = LogTime(body.try_get_u64_le().ok().filter(|time| *time < POSITION_MAX)?);
        let state = take_section(&mut body, SNAPSHOT_BYTES_MAX)?;
        let archive = take_section(&mut body, BLOB_BYTES_MAX)?;
        let mut blobs = Vec::new();
        while !body.is_empty() && blobs.len() < Self::BLOBS_MAX {
            blobs.push(take_section(&mut body, BLOB_BYTES_MAX)?);
        }
        body.is_empty().then_some(Self { index, time, state, archive, blobs })
    }
}

fn take_section(rest: &mut Bytes, bytes_max: usize) -> Option<Bytes> {
    let length = rest.try_get_u32_le().ok()? as usize;
    (length <= rest.len().min(bytes_max)).then(|| rest.split_to(length))
}

#[cfg(not(target_arch = "wasm32"))]
mod files {
    use super::{RoomSave, SaveError};
    use std::{
        fs::{self, File},
        io::{self, Read, Write},
        path::Path,
    };

    impl RoomSave {
        /// Reads a save from a file. This method doesn't exist in browsers.
        ///
        /// # Errors
        /// Returns an error if the file can't be read, and those of [`from_bytes`](Self::from_bytes).
        pub fn read(path: impl AsRef<Path>) -> Result<Self, SaveError> {
            let path = path.as_ref();
            let limit = Self::BYTES_MAX as u64;
            let file = File::open(path).map_err(about(path))?;
            if file.metadata().map_err(about(path))?.len() > limit {
                return Err(SaveError::TooLarge);
            }
            let mut bytes = Vec::new();
            file.take(limit + 1).read_to_end(&mut bytes).map_err(about(path))?;
            Self::from_bytes(bytes)
        }

        /// Writes the save to a file. An existing file is replaced only when the new one is complete. This method
        /// doesn't exist in browsers.
        ///
        /// # Errors
        /// Returns an error if the file can't be written.
        pub fn write(&self, path: impl AsRef<Path>) -> Result<(), SaveError> {
            let path = path.as_ref();
            let partial = path.with_added_extension("partial");
            let mut file = File::create(&partial).map_err(about(path))?;
            let written = file.write_all(&self.to_bytes()).and_then(|()| file.sync_all());
            drop(file);
            let replaced = written.and_then(|()| fs::rename(&partial, path));
            replaced.inspect_err(|_| _ = fs::remove_file(&partial)).map_err(about(path))
        }
    }

    fn about(path: &Path) -> impl Fn(io::Error) -> SaveError {
        |error| SaveError::File { path: path.display().to_string(), kind: error.kind() }
    }
}

/// A save is serialised as the bytes of its file, so a game can put it into a file of its own.
impl Serialize for RoomSave {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.to_bytes())
    }
}

impl<'de> Deserialize<'de> for RoomSave {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::from_bytes(Bytes::deserialize(deserializer)?).map_err(D::Error::custom)
    }
}

impl fmt::Debug for RoomSave {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RoomSave").field("index", &self.index).field("blobs", &self.blobs.len()).finish_non_exhaustive()
    }
}
