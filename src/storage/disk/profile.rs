//! A player's profile: a folder with its key and the stores of its rooms.
//!
//! - `player.key` is the key, followed by a checksum.
//! - `rooms/ID/` is the store of a room.
//! - `entered/ID` is an empty file for each room that the key was used in. It outlives the room's store.
//! - `last-room` contains the id of the room that was entered last.

use super::private;
use crate::{
    storage::StorageError,
    wire::{ClusterId, random_bytes},
};
use ed25519_dalek::SigningKey;
use std::{
    fs::{self, File},
    io::{self, ErrorKind, Read, Write},
    path::{Path, PathBuf},
};
use zeroize::Zeroizing;

const KEY: &str = "player.key";
const LAST_ROOM: &str = "last-room";
const CHECKSUM_BYTES: usize = 8;
/// The number of bytes that are read from a file. Both files are shorter.
const FILE_BYTES_MAX: u64 = 64;

/// The folder of a profile, which may not exist yet.
pub(crate) struct Profile<'a>(pub &'a Path);

impl Profile<'_> {
    /// Returns the folder of a room's store.
    pub fn room(&self, room: ClusterId) -> PathBuf {
        self.0.join("rooms").join(room.to_string())
    }

    /// Returns the player's key, and creates it the first time.
    ///
    /// # Errors
    /// Returns an error if the file is damaged, which is then left as it is, or if the disk fails.
    pub fn key(&self) -> Result<SigningKey, StorageError> {
        let Some(bytes) = self.read(KEY)? else {
            let key = SigningKey::from_bytes(&random_bytes());
            self.write(KEY, &Zeroizing::new([key.as_bytes().as_slice(), &checksum(key.as_bytes())].concat()))?;
            return Ok(key);
        };
        match bytes.split_first_chunk() {
            Some((key, sum)) if *sum == checksum(key) => Ok(SigningKey::from_bytes(key)),
            _ => Err(self.damaged(KEY, "restore it, or delete it to play as somebody new")),
        }
    }

    /// Returns the room that was entered last.
    ///
    /// # Errors
    /// Returns an error if the file is damaged, or if the disk fails.
    pub fn last_room(&self) -> Result<Option<ClusterId>, StorageError> {
        let parse = |bytes: &[u8]| {
            let digits = str::from_utf8(bytes).ok().map(str::trim).filter(|digits| digits.len() == 32)?;
            u128::from_str_radix(digits, 16).ok().map(|id| ClusterId(id.to_be_bytes()))
        };
        let damaged = || self.damaged(LAST_ROOM, "delete it, and enter the room with its link");
        self.read(LAST_ROOM)?.map(|bytes| parse(&bytes).ok_or_else(damaged)).transpose()
    }

    /// Returns whether the player has been in a room before.
    pub fn has_entered(&self, room: ClusterId) -> bool {
        self.0.join("entered").join(room.to_string()).exists()
    }

    /// Records that the player is in a room.
    ///
    /// # Errors
    /// Returns an error if the disk fails.
    pub fn enter(&self, room: ClusterId) -> Result<(), StorageError> {
        let folder = self.0.join("entered");
        let created =
            private::create_folder(&folder).and_then(|()| private::open_or_create(&folder.join(room.to_string())));
        created.map_err(|error| StorageError::io(&folder, error))?;
        self.write(LAST_ROOM, room.to_string().as_bytes())
    }

    /// Deletes the stores of all but the rooms that were entered last. What can't be deleted stays for the next time.
    pub fn keep_latest_rooms(&self, count: usize) {
        let stores = fs::read_dir(self.0.join("rooms")).into_iter().flatten().flatten();
        let mut by_time = Vec::from_iter(stores.filter_map(|store| {
            let mark = self.0.join("entered").join(store.file_name());
            Some((mark.metadata().ok()?.modified().ok()?, store.path()))
        }));
        by_time.sort();
        for (_, store) in by_time.iter().rev().skip(count) {
            let _ = fs::remove_dir_all(store);
        }
    }

    fn read(&self, name: &str) -> Result<Option<Zeroizing<Vec<u8>>>, StorageError> {
        let (path, mut bytes) = (self.0.join(name), Zeroizing::new(Vec::with_capacity(2 * FILE_BYTES_MAX as usize)));
        match File::open(&path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut bytes)) {
            Ok(_) => Ok(Some(bytes)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(StorageError::io(&path, error)),
        }
    }

    /// Replaces a file. A crash leaves either the old one or the new one.
    fn write(&self, name: &str, bytes: &[u8]) -> Result<(), StorageError> {
        let (path, unfinished) = (self.0.join(name), self.0.join(format!("{name}.{}", ClusterId::random())));
        let write = || {
            private::create_folder(self.0)?;
            let mut file = private::create(&unfinished)?;
            file.write_all(bytes)?;
            file.sync_all()?;
            drop(file);
            fs::rename(&unfinished, &path)
        };
        write().map_err(|error| StorageError::io(&path, error))
    }

    fn damaged(&self, name: &str, advice: &str) -> StorageError {
        let reason = io::Error::new(ErrorKind::InvalidData, format!("the file is damaged; {advice}"));
        StorageError::io(&self.0.join(name), reason)
    }
}

fn checksum(key: &[u8; 32]) -> [u8; CHECKSUM_BYTES] {
    let hash = blake3::derive_key("bevy_quorum 2026-12 checksum of a profile's key", key);
    *hash.first_chunk().expect("a hash has 32 bytes")
}
