//! Checks a store before it is opened for writing.

use super::{copy_on_write::Overlay, file, lock::Lock, tables::ReadTables};
use crate::storage::{
    Damage, STORE_VERSION, StorageError,
    load::{Contents, Refusal},
};
use redb::{Error, StorageBackend};
use std::{
    fs::File,
    io::ErrorKind,
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
};

/// Reads the tables of one version.
type Read = fn(&ReadTables) -> Result<Contents, Refusal<Error>>;

/// Reads and checks the store at `path`, including against the lock file's mark. Doesn't change the file.
pub(crate) fn check(path: &Path, lock: &Lock, read: Read) -> Result<Contents, StorageError> {
    let file = File::open(path).map_err(|error| StorageError::io(path, error))?;
    let overlay = Overlay::new(file).map_err(|error| StorageError::io(path, error))?;
    // redb panics on some kinds of damage.
    let read = catch_unwind(AssertUnwindSafe(|| read_overlay(overlay, read)));
    let contents = read.unwrap_or(Err(Damage::Structure.into())).map_err(|refusal| storage_error(path, refusal))?;
    let (found, expected) = (contents.groups, lock.marked(contents.identity.node()));
    if found < expected {
        let damage = Damage::LastChanges { found, expected };
        return Err(StorageError::Damaged { path: path.to_owned(), damage });
    }
    Ok(contents)
}

fn read_overlay(overlay: Overlay, read: Read) -> Result<Contents, Refusal<Error>> {
    // redb would create a new database in an empty file.
    if overlay.len().map_err(|error| Refusal::Database(error.into()))? == 0 {
        return Err(Damage::NotARoom.into());
    }
    let database = file::builder().create_with_backend(overlay).map_err(|error| Refusal::Database(error.into()))?;
    read(&ReadTables::open(&database).map_err(Refusal::Database)?)
}

fn storage_error(path: &Path, refusal: Refusal<Error>) -> StorageError {
    let damage = match refusal {
        Refusal::Version(found) => {
            return StorageError::OtherVersion { path: path.to_owned(), found, expected: STORE_VERSION };
        }
        Refusal::TooLarge(bytes) => return StorageError::too_large_to_upgrade(path, bytes),
        Refusal::Damage(damage) => damage,
        Refusal::Database(error) => match error {
            Error::Io(error) if error.kind() == ErrorKind::InvalidData => Damage::NotARoom,
            Error::Io(error) if error.kind() != ErrorKind::UnexpectedEof => {
                return StorageError::io(path, error);
            }
            _ => Damage::Structure,
        },
    };
    StorageError::Damaged { path: path.to_owned(), damage }
}
