//! Replaces a store of version 2 with one of the current version.

use super::store_2;
use crate::storage::{
    StorageError,
    disk::{check, file, lock::Lock, private},
};
use std::{fs::File, io, path::Path};

/// The folder inside a store's that keeps the old file. The first release can open it there.
const KEPT: &str = "version-2";

/// Upgrades the store in `dir`. The old file keeps its name and its contents until a rename replaces it, so the next
/// attempt starts over if this one is interrupted.
pub(crate) fn upgrade(dir: &Path, lock: &Lock) -> Result<(), StorageError> {
    let contents = check::check(&file::path(dir), lock, store_2::read)?;
    let kept = dir.join(KEPT);
    keep_copy(dir, &kept).map_err(|error| StorageError::io(&kept, error))?;
    // The new store belongs to the same node, but counts its transactions from the start.
    lock.forget_mark().map_err(|error| StorageError::io(dir, error))?;
    file::create(dir, &contents.identity, &contents.durable)?;
    tracing::warn!(
        "the room in {} was stored by an earlier version and continues under a new link, which the other members need; \
         the old store is now in {}",
        dir.display(),
        kept.display(),
    );
    Ok(())
}

fn keep_copy(dir: &Path, kept: &Path) -> io::Result<()> {
    private::create_folder(kept)?;
    file::remove_if_exists(&file::path(kept))?;
    let mut copy = private::create(&file::path(kept))?;
    io::copy(&mut File::open(file::path(dir))?, &mut copy)?;
    copy.sync_all()?;
    [kept, dir].into_iter().try_for_each(file::sync_folder)
}
