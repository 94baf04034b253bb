//! Stores in a browser, with one IndexedDB database for each room.
//!
//! All waiting writes share one transaction with strict durability: it completes once the data is on disk, not merely
//! in the system's cache. A page may be closed at any moment. Transactions stay atomic even in browsers that then
//! commit only part of them: see [`write_ahead`].
//!
//! Only one page at a time can use a store.

mod database;
mod lock;
mod quota;
mod worker;
mod write_ahead;

use super::{Identity, Opened, Shelf, Storage, StorageError, job::Job, progress::Progress, write_checks::Extent};
use crate::{
    raft::{Durable, Write, WriteId},
    wire::Invitation,
};
use bytes::Bytes;
use database::{Database, Loaded};
use ed25519_dalek::SigningKey;
use lock::StoreLock;
use std::{
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::Waker,
    time::Duration,
};
use wasm_bindgen_futures::spawn_local;
use worker::{Queue, Worker};
use write_ahead::Group;
pub(crate) use {database::write_error, quota::ask_to_keep};

/// A named location for a store in this browser, locked against other pages.
pub struct BrowserPlace {
    name: String,
    database: Database,
    lock: StoreLock,
    loaded: Loaded,
}

impl BrowserPlace {
    /// Locks the location with this name, waiting for it if necessary. A page that is closed or reloaded releases its
    /// locations after a short delay.
    ///
    /// # Errors
    /// Returns an error if another page keeps the location locked for longer than `timeout`, or if the browser doesn't
    /// let the page store data.
    pub async fn take(name: &str, timeout: Duration) -> Result<Self, StorageError> {
        let database = Database::open(name).await?;
        let lock = StoreLock::acquire(name, &database, timeout).await?;
        let loaded = database.load().await?;
        Ok(Self { name: name.to_owned(), database, lock, loaded })
    }

    /// Returns whether the location contains a store, intact or damaged.
    #[must_use]
    pub fn holds_a_room(&self) -> bool {
        self.loaded.holds_a_room()
    }

    /// Returns what to [create](Self::create) in another location if this one contains a store of version 2. That room
    /// continues under a new link, and its store isn't changed.
    ///
    /// # Errors
    /// Returns an error if such a store is damaged.
    pub fn upgraded(&self) -> Result<Option<(Identity, Durable)>, StorageError> {
        Ok(self.loaded.upgraded(&self.name)?.map(|contents| (contents.identity, contents.durable)))
    }

    /// Creates the store for a new node.
    ///
    /// # Errors
    /// Returns an error if the location already contains a store, or if the browser can't write one.
    ///
    /// # Panics
    /// Panics if the founding state is inconsistent.
    pub async fn create(mut self, identity: &Identity, founding: &Durable) -> Result<Opened, StorageError> {
        if self.holds_a_room() {
            return Err(StorageError::Occupied { path: path(&self.name) });
        }
        let group = Group::of(|writer| writer.create(identity, founding));
        self.lock.write(&self.database, group).await?;
        self.loaded = self.database.load().await?;
        self.open()
    }

    /// Opens the store.
    ///
    /// # Errors
    /// Returns an error if there is no store, or if it is damaged or has a different version. The store is left
    /// unchanged.
    pub fn open(self) -> Result<Opened, StorageError> {
        if !self.holds_a_room() {
            return Err(StorageError::NotFound { path: path(&self.name) });
        }
        let (contents, unfinished) = self.loaded.read(&self.name)?;
        let (identity, durable) = (contents.identity, contents.durable);
        let (queue, progress) = (Arc::new(Mutex::new(Queue::default())), Arc::new(Mutex::new(Progress::default())));
        let worker = Worker::new(self.database, self.lock, contents.groups, queue.clone(), progress.clone());
        spawn_local(worker.run(unfinished));
        let extent = Extent::of(&identity, &durable);
        Ok(Opened {
            storage: Box::new(BrowserStorage { extent, shelf: contents.shelf, queue, progress }),
            identity,
            durable,
        })
    }
}

/// Returns the path that errors show for a store.
fn path(name: &str) -> PathBuf {
    PathBuf::from(format!("this browser ({name})"))
}

/// A store in a browser. After it is dropped, submitted writes still complete as long as the page stays open.
#[derive(Debug)]
pub struct BrowserStorage {
    extent: Extent,
    shelf: Shelf,
    queue: Arc<Mutex<Queue>>,
    progress: Arc<Mutex<Progress>>,
}

impl BrowserStorage {
    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Storage for BrowserStorage {
    fn submit(&mut self, id: WriteId, write: Write) {
        self.extent.admit(id, &write);
        self.queue().add(Job::Write(id, write));
    }

    fn set_invitation(&mut self, invitation: &Invitation) {
        self.extent.admit_invitation(invitation);
        self.queue().add(Job::Invitation(invitation.clone()));
    }

    fn replace(&mut self, id: WriteId, durable: &Durable) -> Result<(), StorageError> {
        let job = self.extent.replace(id, None, durable);
        self.queue().add(job);
        Ok(())
    }

    fn replace_node(&mut self, id: WriteId, key: &SigningKey, durable: &Durable) -> Result<(), StorageError> {
        let job = self.extent.replace(id, Some(key), durable);
        self.queue().add(job);
        Ok(())
    }

    fn shelve(&mut self, number: u32, item: Option<Bytes>) {
        self.queue().add(Job::Shelve(number, item));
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

impl Drop for BrowserStorage {
    fn drop(&mut self) {
        self.queue().close();
    }
}
