//! A store in memory, for tests and simulations, and for programs without a disk.

use super::{Identity, Opened, Shelf, Storage, StorageError, job::Job, progress::Progress, write_checks::Extent};
use crate::{
    raft::{Durable, Serial, Write, WriteId},
    wire::Invitation,
};
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use std::{
    collections::VecDeque,
    io,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::Waker,
};

/// A simulated disk in memory. Clones share the same disk. As with a real disk, data outlives the [`MemoryStorage`]
/// that wrote it.
///
/// Writes complete immediately, unless the disk [holds](Self::hold) them.
///
/// ```
/// use bevy_quorum::{raft::{Durable, Permission}, storage::{Identity, MemoryDisk}, wire::Invitation};
///
/// let disk = MemoryDisk::new();
/// let identity = Identity::generate(Invitation::new(["ws://127.0.0.1:3536"], Permission::Editor)?);
/// drop(disk.create(&identity, &Durable::default())?);
/// assert_eq!(disk.open()?.identity.node(), identity.node());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default)]
pub struct MemoryDisk(Arc<Mutex<Platter>>);

impl MemoryDisk {
    /// Creates an empty disk.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns another disk with the writes that this one has completed, like a backup.
    #[must_use]
    pub fn backup(&self) -> Self {
        let Platter { store, shelf, .. } = &*self.platter();
        Self(Arc::new(Mutex::new(Platter { store: store.clone(), shelf: shelf.clone(), ..Platter::default() })))
    }

    /// Returns whether the disk contains a store.
    #[must_use]
    pub fn exists(&self) -> bool {
        self.platter().store.is_some()
    }

    /// Creates the store for a new node.
    ///
    /// # Errors
    /// Returns an error if the disk already contains a store.
    ///
    /// # Panics
    /// Panics if the founding state is inconsistent.
    pub fn create(&self, identity: &Identity, founding: &Durable) -> Result<Opened, StorageError> {
        let mut platter = self.platter();
        if platter.store.is_some() {
            return Err(StorageError::Occupied { path: path() });
        }
        let _checked = Extent::founding_write(identity, founding);
        platter.store = Some((identity.clone(), founding.clone()));
        drop(platter);
        self.open()
    }

    /// Opens the store.
    ///
    /// # Errors
    /// Returns an error if there is no store, or if it is already open.
    pub fn open(&self) -> Result<Opened, StorageError> {
        let mut platter = self.platter();
        if platter.in_use {
            return Err(StorageError::InUse { path: path() });
        }
        let (identity, durable) = platter.store.clone().ok_or_else(|| StorageError::NotFound { path: path() })?;
        platter.in_use = true;
        platter.boot += 1;
        platter.progress = Progress::default();
        let storage = MemoryStorage { disk: self.clone(), boot: platter.boot, extent: Extent::of(&identity, &durable) };
        Ok(Opened { storage: Box::new(storage), identity, durable })
    }

    /// Holds all writes from now on until they are [completed](Self::complete) or [released](Self::release).
    pub fn hold(&self) {
        self.platter().held = true;
    }

    /// Returns the number of held writes.
    #[must_use]
    pub fn waiting(&self) -> usize {
        self.platter().queue.len()
    }

    /// Completes the `count` oldest held writes.
    pub fn complete(&self, count: usize) {
        let waker = self.platter().complete(count);
        waker.into_iter().for_each(Waker::wake);
    }

    /// Completes all held writes and stops holding new ones.
    pub fn release(&self) {
        self.platter().held = false;
        self.complete(usize::MAX);
    }

    /// Simulates a crash: held writes are lost, and the open storage completes no more writes. The store can be opened
    /// again.
    pub fn crash(&self) {
        let mut platter = self.platter();
        platter.queue.clear();
        platter.boot += 1;
        platter.in_use = false;
    }

    /// Makes all writes fail until the store is opened again.
    pub fn fail(&self) {
        let failure = StorageError::io(&path(), io::Error::other("simulated disk failure"));
        let mut platter = self.platter();
        platter.queue.clear();
        let waker = platter.progress.fail(failure);
        drop(platter);
        waker.into_iter().for_each(Waker::wake);
    }

    fn platter(&self) -> MutexGuard<'_, Platter> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the path that errors show for the disk.
fn path() -> PathBuf {
    Path::new("memory").to_owned()
}

/// The state shared by all clones of a disk.
#[derive(Debug, Default)]
struct Platter {
    store: Option<(Identity, Durable)>,
    shelf: Shelf,
    queue: VecDeque<Job>,
    held: bool,
    in_use: bool,
    /// Increases with every start and crash. Only a storage opened during the current boot may write.
    boot: u64,
    progress: Progress,
}

impl Platter {
    fn complete(&mut self, count: usize) -> Option<Waker> {
        let mut last = None;
        let count = count.min(self.queue.len());
        let (identity, durable) = self.store.as_mut()?;
        for job in self.queue.drain(..count) {
            match job {
                Job::Write(id, write) => {
                    apply(durable, write);
                    last = Some(id);
                }
                Job::Invitation(invitation) => identity.invitation = invitation,
                Job::Shelve(number, Some(item)) => _ = self.shelf.insert(number, item),
                Job::Shelve(number, None) => _ = self.shelf.remove(&number),
                Job::Replace(id, write, last_serial, key) => {
                    if let Some(key) = key {
                        identity.key = *key;
                    }
                    *durable = Durable::default();
                    apply(durable, write);
                    (durable.last_serial, last) = (last_serial, Some(id));
                }
            }
        }
        self.progress.advance(last?)
    }
}

fn apply(durable: &mut Durable, write: Write) {
    durable.ballot = write.ballot.unwrap_or(durable.ballot);
    if let Some(from) = write.truncate_from {
        durable.log.retain(|entry| entry.index < from);
    }
    if let Some(base) = write.compact {
        durable.log.retain(|entry| entry.index > base.index);
        durable.base = base;
    }
    durable.snapshot = write.snapshot.or(durable.snapshot.take());
    durable.log.extend(write.entries.iter().cloned());
    durable.commit = write.commit.unwrap_or(durable.commit);
    durable.session = write.session.or(durable.session);
    if let Some(settled) = write.outbox_settled {
        durable.outbox = durable.outbox.split_off(&Serial(settled.0 + 1));
    }
    for (serial, body) in write.outbox_put {
        durable.last_serial = serial;
        durable.outbox.insert(serial, body);
    }
}

/// The open store of a [`MemoryDisk`].
#[derive(Debug)]
pub struct MemoryStorage {
    disk: MemoryDisk,
    boot: u64,
    extent: Extent,
}

impl MemoryStorage {
    fn queue(&self, job: Job) {
        let mut platter = self.disk.platter();
        if platter.boot != self.boot || platter.progress.has_failed() {
            return;
        }
        platter.queue.push_back(job);
        if !platter.held {
            drop(platter);
            self.disk.complete(usize::MAX);
        }
    }
}

impl Storage for MemoryStorage {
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
        self.disk.platter().shelf.clone()
    }

    fn poll(&mut self) -> Result<Option<WriteId>, StorageError> {
        let mut platter = self.disk.platter();
        if platter.boot == self.boot { platter.progress.poll() } else { Ok(None) }
    }

    fn wake(&mut self, waker: Waker) {
        let mut platter = self.disk.platter();
        if platter.boot == self.boot {
            platter.progress.wake(waker);
        }
    }
}

impl Drop for MemoryStorage {
    fn drop(&mut self) {
        let mut platter = self.disk.platter();
        if platter.boot == self.boot {
            let _waker = platter.complete(usize::MAX);
            platter.in_use = false;
        }
    }
}
