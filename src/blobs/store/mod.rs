//! Keeps a room's blobs for its next visit.
//!
//! Blobs are stored in parts, as they arrive. A damaged part is downloaded again. A write that fails ends the room, as it
//! does for a command, because this may be the only device with the blob.

#[cfg(all(feature = "disk", target_arch = "wasm32"))]
mod browser;
#[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
mod disk;
mod part_name;
mod queue;

use crate::{
    storage::StorageError,
    wire::{BlobKey, ClusterId},
};
use bytes::Bytes;
use part_name::PartName;
use queue::{Job, Queue};
#[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
use std::thread::JoinHandle;
use std::{path::Path, sync::Arc, task::Waker};

/// A part of a blob that was stored earlier. It may be damaged.
pub(crate) struct StoredPart {
    pub blob: BlobKey,
    /// The part's number, or `None` for the hashes of all parts.
    pub group: Option<u8>,
    pub bytes: Bytes,
}

/// A store for blobs. It works in the background.
pub(crate) struct BlobStore {
    queue: Arc<Queue>,
    #[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
    worker: Option<JoinHandle<()>>,
}

impl BlobStore {
    /// Opens the store in a folder, or under a name in a browser, and begins to load everything in it.
    pub fn open(folder: &Path, room: ClusterId, waker: &Waker) -> Option<Self> {
        let queue = Arc::new(Queue::new(waker.clone()));
        #[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
        {
            let _ = room;
            let worker = disk::serve(folder.to_owned(), queue.clone()).ok()?;
            Some(Self { queue, worker: Some(worker) })
        }
        #[cfg(all(feature = "disk", target_arch = "wasm32"))]
        {
            wasm_bindgen_futures::spawn_local(browser::serve(format!("{}/{room}", folder.display()), queue.clone()));
            Some(Self { queue })
        }
        #[cfg(not(feature = "disk"))]
        {
            let _ = (folder, room, queue);
            None
        }
    }

    pub fn save(&mut self, blob: BlobKey, group: Option<u8>, bytes: Bytes) {
        self.queue.add(Job::Save(PartName { blob, group }, bytes));
    }

    /// Makes the parts that have been saved of a blob outlast a power cut.
    pub fn sync(&mut self, blob: BlobKey) {
        self.queue.add(Job::Sync(blob));
    }

    /// Returns whether a call of [`sync`](Self::sync) has yet to take effect. After a failure, it never does.
    pub fn is_syncing(&self) -> bool {
        self.queue.is_syncing()
    }

    pub fn failure(&self) -> Option<StorageError> {
        self.queue.failure()
    }

    pub fn remove(&mut self, blob: BlobKey) {
        self.queue.add(Job::Remove(blob));
    }

    /// Returns the parts that have been loaded since the last call.
    pub fn take_loaded(&mut self) -> Vec<StoredPart> {
        self.queue.take_loaded()
    }
}

impl Drop for BlobStore {
    /// Natively, waits until everything is written.
    fn drop(&mut self) {
        self.queue.close();
        #[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
        if let Some(worker) = self.worker.take() {
            // If it has panicked, the blobs are downloaded again.
            let _ = worker.join();
        }
    }
}

#[cfg(all(test, feature = "disk", not(target_arch = "wasm32")))]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::wire::BlobId;
    use std::{
        task::Wake,
        thread::{self, Thread},
    };

    struct Unpark(Thread);

    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }

    /// Opens the store and waits for a number of parts.
    fn load(folder: &Path, count: usize) -> (BlobStore, Vec<(BlobKey, Option<u8>, Bytes)>) {
        let waker = Waker::from(Arc::new(Unpark(thread::current())));
        let mut store = BlobStore::open(folder, ClusterId([0; 16]), &waker).unwrap();
        let mut parts = Vec::new();
        while parts.len() < count {
            parts.extend(store.take_loaded().into_iter().map(|part| (part.blob, part.group, part.bytes)));
            if parts.len() < count {
                thread::park();
            }
        }
        (store, parts)
    }

    #[test]
    fn parts_are_there_after_a_restart_until_they_are_removed() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path().join("room/blobs");
        let key = |bytes: &[u8], length| BlobKey { id: BlobId::of(bytes), length };
        let (one, two) = (key(b"one", 2_000_000), key(b"two", 3));
        let (mut store, _) = load(&folder, 0);
        store.save(one, Some(0), "first".into());
        store.save(two, Some(0), "two".into());
        store.save(one, None, "hashes".into());
        drop(store);
        std::fs::write(folder.join("notes.txt"), "not a part").unwrap();
        let (mut store, mut parts) = load(&folder, 3);
        assert_eq!(parts.remove(0), (one, None, "hashes".into()), "the hashes come first");
        parts.sort();
        let mut others = [(one, Some(0), "first".into()), (two, Some(0), "two".into())];
        others.sort();
        assert_eq!(parts, others);
        store.remove(one);
        drop(store);
        assert_eq!(load(&folder, 1).1, [(two, Some(0), "two".into())]);
    }
}
