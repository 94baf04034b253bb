//! A store's database file.

use super::{private, tables::OpenTables};
use crate::{
    raft::Durable,
    storage::{Identity, StorageError, table_changes::Writer},
};
use redb::{Builder, CompactionMode, Database, Error};
use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

const NAME: &str = "room.redb";
const UNFINISHED_NAME: &str = "room.redb.new";
/// The size of redb's cache.
const CACHE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// A file is compacted if at least this much of it is free, and also a tenth.
const FREE_BYTES_MIN: u64 = 128 * 1024;
/// Compacting a file with more contents would delay the end of the program.
const COMPACTED_BYTES_MAX: u64 = 32 * 1024 * 1024;

pub(crate) fn path(dir: &Path) -> PathBuf {
    dir.join(NAME)
}

/// Returns a builder that checks every page when opening a database, not only after a crash.
pub(super) fn builder() -> Builder {
    let mut builder = Builder::new();
    builder.set_cache_size(CACHE_BYTES_MAX).set_check_integrity_on_open(true);
    builder
}

/// Creates the file atomically: it gets its name only once it is complete. The folder must be locked.
pub(crate) fn create(dir: &Path, identity: &Identity, founding: &Durable) -> Result<(), StorageError> {
    let (unfinished, finished) = (dir.join(UNFINISHED_NAME), path(dir));
    remove_if_exists(&unfinished)
        .map_err(Error::Io)
        .and_then(|()| fill(&unfinished, identity, founding))
        .and_then(|()| fs::rename(&unfinished, &finished).map_err(Error::Io))
        .and_then(|()| sync_folder(dir).map_err(Error::Io))
        .map_err(|error| storage_error(&finished, error))
}

/// Opens a file that has already been checked.
pub(super) fn open(path: &Path) -> Result<Database, StorageError> {
    // This must happen before redb locks the file: on some systems, closing a file releases all locks that the process
    // has on it.
    private::restrict(&File::open(path).map_err(|error| StorageError::io(path, error))?);
    builder().open(path).map_err(|error| storage_error(path, error.into()))
}

/// Gives free pages back to the system. redb doubles a file that is full, and by itself only cuts off a free end.
///
/// The pages move in transactions, so a crash or a full disk loses nothing.
pub(super) fn compact(path: &Path, database: &mut Database) -> Result<(), Error> {
    let transaction = database.begin_write()?;
    let stats = transaction.stats()?;
    transaction.abort()?;
    let used = stats.allocated_pages() * stats.page_size() as u64;
    let length = fs::metadata(path)?.len();
    if used <= COMPACTED_BYTES_MAX && length.saturating_sub(used) >= FREE_BYTES_MIN.max(length / 10) {
        database.compact(CompactionMode::Balanced)?;
    }
    Ok(())
}

pub(super) fn storage_error(path: &Path, error: Error) -> StorageError {
    match error {
        Error::Io(error) => StorageError::io(path, error),
        Error::DatabaseAlreadyOpen => StorageError::InUse { path: path.to_owned() },
        other => StorageError::io(path, io::Error::other(other)),
    }
}

fn fill(path: &Path, identity: &Identity, founding: &Durable) -> Result<(), Error> {
    drop(private::create(path)?);
    let database = builder().create(path)?;
    let transaction = database.begin_write()?;
    Writer(OpenTables::open(&transaction)?).create(identity, founding)?;
    transaction.commit()?;
    drop(database);
    Ok(open_for_sync(path)?.sync_all()?)
}

/// Windows flushes a file only through a handle that may write to it.
fn open_for_sync(path: &Path) -> io::Result<File> {
    File::options().write(true).open(path)
}

pub(crate) fn remove_if_exists(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Makes the file's name durable, on systems that support fsync for folders. On Windows, `File::open` refuses them.
pub(crate) fn sync_folder(dir: &Path) -> io::Result<()> {
    if cfg!(unix) { File::open(dir)?.sync_all() } else { Ok(()) }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::io::Write;

    /// Unix also flushes through read-only handles, so no other test notices there. On Windows, no store could be created.
    #[test]
    fn a_file_is_synced_through_a_handle_that_may_write() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, "a store").unwrap();
        open_for_sync(file.path()).unwrap().write_all(b"A").unwrap();
        assert_eq!(fs::read(&file).unwrap(), b"A store");
    }
}
