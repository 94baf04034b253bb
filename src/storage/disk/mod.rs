//! Stores on disk, each in its own folder.
//!
//! - `room.redb` is the database. Each redb transaction is atomic and durable.
//! - `room.lock` is locked while the room is open. It contains the number of completed transactions, which reveals
//!   whether the database was damaged or replaced by an older copy.
//! - `version-2/room.redb` is the database from before an upgrade, if there was one.
//!
//! Only the files' owner can read them, because they contain the room's secret and the node's key.
//!
//! Before a database is opened for writing, all of it is read and checked through an in-memory overlay. A damaged
//! database is therefore left unchanged. A database with much free space is compacted when it is closed.

pub(crate) mod check;
mod copy_on_write;
pub(crate) mod file;
pub(crate) mod lock;
mod match_profile;
pub(crate) mod private;
mod profile;
mod tables;
mod worker;

use super::{Identity, Opened, Shelf, Storage, StorageError, job::Job, load, progress::Progress, write_checks::Extent};
use crate::{
    migrate::{store_2::FORMER_VERSION, store_2_on_disk},
    raft::{Durable, Write, WriteId},
    wire::Invitation,
};
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use lock::Lock;
pub(crate) use match_profile::match_profile;
pub(crate) use profile::Profile;
use std::{
    path::Path,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        mpsc::{Sender, channel},
    },
    task::Waker,
    thread::{self, JoinHandle},
};
use worker::Worker;

/// A store on disk.
///
/// Writing happens on a dedicated thread. Writes that are waiting at the same time share one transaction and one fsync.
///
/// ```
/// use bevy_quorum::{raft::{Durable, Permission}, storage::{DiskStorage, Identity}, wire::Invitation};
/// # let folder = tempfile::tempdir()?;
/// # let dir = folder.path().join("board");
///
/// let identity = Identity::generate(Invitation::new(["ws://127.0.0.1:3536"], Permission::Editor)?);
/// drop(DiskStorage::create(&dir, &identity, &Durable::default())?);
///
/// let opened = DiskStorage::open(&dir)?;
/// assert_eq!(opened.identity.node(), identity.node());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug)]
pub struct DiskStorage {
    extent: Extent,
    shelf: Shelf,
    jobs: Option<Sender<Job>>,
    worker: Option<JoinHandle<()>>,
    progress: Arc<Mutex<Progress>>,
}

impl DiskStorage {
    /// Returns whether `dir` contains a store, intact or damaged.
    #[must_use]
    pub fn exists(dir: &Path) -> bool {
        file::path(dir).exists()
    }

    /// Creates the store for a new node in `dir`, creating the folder if it doesn't exist. The operation is atomic: a
    /// crash leaves either the whole store or nothing.
    ///
    /// # Errors
    /// Returns an error if `dir` already contains a store, another program is using it, or the disk fails.
    ///
    /// # Panics
    /// Panics if the founding state is inconsistent.
    pub fn create(dir: &Path, identity: &Identity, founding: &Durable) -> Result<Opened, StorageError> {
        private::create_folder(dir).map_err(|error| StorageError::io(dir, error))?;
        let lock = Lock::acquire(dir)?;
        if Self::exists(dir) {
            return Err(StorageError::Occupied { path: dir.to_owned() });
        }
        file::create(dir, identity, founding)?;
        Self::open_locked(dir, lock)
    }

    /// Opens the store in `dir`. A store of version 2 is upgraded first: its room continues under a new link.
    ///
    /// # Errors
    /// Returns an error if there is no store, if another program has it open, if it is damaged or has an unknown
    /// version, or if the disk fails. The store is left unchanged.
    pub fn open(dir: &Path) -> Result<Opened, StorageError> {
        if !Self::exists(dir) {
            return Err(StorageError::NotFound { path: dir.to_owned() });
        }
        Self::open_locked(dir, Lock::acquire(dir)?)
    }

    fn open_locked(dir: &Path, lock: Lock) -> Result<Opened, StorageError> {
        let path = file::path(dir);
        let contents = match check::check(&path, &lock, load::read) {
            Err(StorageError::OtherVersion { found: FORMER_VERSION, .. }) => {
                store_2_on_disk::upgrade(dir, &lock)?;
                check::check(&path, &lock, load::read)?
            }
            contents => contents?,
        };
        let database = file::open(&path)?;
        let (identity, durable) = (contents.identity, contents.durable);
        let progress = Arc::new(Mutex::new(Progress::default()));
        let (jobs, queue) = channel();
        let worker =
            Worker::new(path.clone(), database, lock, identity.node(), contents.groups, queue, progress.clone());
        let worker = thread::Builder::new()
            .name("quorum store".into())
            .spawn(|| worker.run())
            .map_err(|error| StorageError::io(&path, error))?;
        let extent = Extent::of(&identity, &durable);
        let storage =
            Box::new(Self { extent, shelf: contents.shelf, jobs: Some(jobs), worker: Some(worker), progress });
        Ok(Opened { storage, identity, durable })
    }

    fn queue(&self, job: Job) {
        let jobs = self.jobs.as_ref().expect("only `drop` closes the queue");
        // Sending fails once the worker has ended. `poll` then returns the reason.
        let _ = jobs.send(job);
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Storage for DiskStorage {
    fn submit(&mut self, id: WriteId, write: Write) {
        self.extent.admit(id, &write);
        self.queue(Job::Write(id, write));
    }

    fn set_invitation(&mut self, invitation: &Invitation) {
        self.extent.admit_invitation(invitation);
        self.queue(Job::Invitation(invitation.clone()));
    }

    fn replace(&mut self, id: WriteId, durable: &Durable) -> Result<(), StorageError> {
        let job = self.extent.replace(id, None, durable);
        self.queue(job);
        Ok(())
    }

    fn replace_node(&mut self, id: WriteId, key: &SigningKey, durable: &Durable) -> Result<(), StorageError> {
        let job = self.extent.replace(id, Some(key), durable);
        self.queue(job);
        Ok(())
    }

    fn shelve(&mut self, number: u32, item: Option<Bytes>) {
        self.queue(Job::Shelve(number, item));
    }

    fn take_shelf(&mut self) -> Shelf {
        std::mem::take(&mut self.shelf)
    }

    fn poll(&mut self) -> Result<Option<WriteId>, StorageError> {
        self.progress().poll()
    }

    fn wake(&mut self, waker: Waker) {
        self.progress().wake(waker);
    }
}

impl Drop for DiskStorage {
    /// Waits until all submitted writes are durable.
    fn drop(&mut self) {
        drop(self.jobs.take());
        if let Some(worker) = self.worker.take() {
            // The worker catches panics itself.
            let _ = worker.join();
        }
    }
}
