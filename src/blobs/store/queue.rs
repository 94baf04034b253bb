//! The queues between a room and the task that stores its blobs.

use super::{PartName, StoredPart};
use crate::{mutex::lock, storage::StorageError, wire::BlobKey};
use bytes::Bytes;
use std::{
    collections::VecDeque,
    sync::Mutex,
    task::{Context, Poll, Waker},
};

#[cfg_attr(any(not(feature = "disk"), target_arch = "wasm32"), allow(dead_code))]
pub(super) enum Job {
    Save(PartName, Bytes),
    Sync(BlobKey),
    Remove(BlobKey),
}

pub(super) struct Queue {
    state: Mutex<State>,
    /// Wakes the room.
    room: Waker,
}

#[derive(Default)]
struct State {
    jobs: VecDeque<Job>,
    loaded: Vec<StoredPart>,
    is_closed: bool,
    /// The number of [`Job::Sync`] that haven't succeeded.
    unsynced: usize,
    failure: Option<StorageError>,
    /// Wakes the task.
    task: Option<Waker>,
}

impl Queue {
    pub fn new(room: Waker) -> Self {
        Self { state: Mutex::default(), room }
    }

    pub fn add(&self, job: Job) {
        self.change(|state| {
            state.unsynced += usize::from(matches!(job, Job::Sync(_)));
            state.jobs.push_back(job);
        });
    }

    /// Tells the room how a job has ended.
    #[cfg_attr(not(feature = "disk"), allow(dead_code))]
    pub fn finish(&self, job: &Job, result: Result<(), StorageError>) {
        let mut state = lock(&self.state);
        match (job, result) {
            // The next start finds the blob unwanted again.
            (Job::Remove(_), Err(error)) => return tracing::warn!("can't remove a blob: {error}"),
            (_, Err(error)) => _ = state.failure.get_or_insert(error),
            (Job::Sync(_), Ok(())) if state.failure.is_none() => state.unsynced -= 1,
            (_, Ok(())) => return,
        }
        drop(state);
        self.room.wake_by_ref();
    }

    pub fn is_syncing(&self) -> bool {
        lock(&self.state).unsynced > 0
    }

    pub fn failure(&self) -> Option<StorageError> {
        lock(&self.state).failure.clone()
    }

    /// Ends the task after the remaining jobs.
    pub fn close(&self) {
        self.change(|state| state.is_closed = true);
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        let mut state = lock(&self.state);
        change(&mut state);
        if let Some(task) = state.task.take() {
            task.wake();
        }
    }

    /// Passes a stored part to the room.
    #[cfg_attr(not(feature = "disk"), allow(dead_code))]
    pub fn loaded(&self, PartName { blob, group }: PartName, bytes: Bytes) {
        lock(&self.state).loaded.push(StoredPart { blob, group, bytes });
        self.room.wake_by_ref();
    }

    pub fn take_loaded(&self) -> Vec<StoredPart> {
        std::mem::take(&mut lock(&self.state).loaded)
    }

    /// Returns the next job, or `None` once the queue is closed and empty.
    #[cfg_attr(not(feature = "disk"), allow(dead_code))]
    pub fn poll(&self, context: &Context) -> Poll<Option<Job>> {
        let mut state = lock(&self.state);
        match state.jobs.pop_front() {
            Some(job) => Poll::Ready(Some(job)),
            None if state.is_closed => Poll::Ready(None),
            None => {
                state.task = Some(context.waker().clone());
                Poll::Pending
            }
        }
    }
}
