//! The thread that writes to the database.

use super::{file, lock::Lock, tables::OpenTables};
use crate::{
    raft::{LogIndex, NodeId},
    storage::{
        StorageError,
        job::{GROUP_JOBS_MAX, HINT_DELAY, Job, hints_only},
        progress::Progress,
        table_changes::Writer,
    },
};
use redb::{Database, Error};
use std::{
    io,
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        mpsc::{Receiver, RecvTimeoutError},
    },
    task::Waker,
};

/// Owns the open database. When the queue is closed, it writes all remaining jobs and ends.
pub(super) struct Worker {
    path: PathBuf,
    database: Database,
    // Declared after `database`, so that the lock is released last.
    lock: Lock,
    node: NodeId,
    groups: u64,
    jobs: Receiver<Job>,
    progress: Arc<Mutex<Progress>>,
    /// A commit index that has been submitted but not written yet.
    hint: Option<LogIndex>,
}

impl Worker {
    pub fn new(
        path: PathBuf,
        database: Database,
        lock: Lock,
        node: NodeId,
        groups: u64,
        jobs: Receiver<Job>,
        progress: Arc<Mutex<Progress>>,
    ) -> Self {
        Self { path, database, lock, node, groups, jobs, progress, hint: None }
    }

    /// Writes until the queue is closed and empty.
    pub fn run(mut self) {
        while let Some(group) = self.next_group() {
            self.handle_group(group);
        }
        self.handle_group(Vec::new());
        let _closing = Lock::announce_release();
        if !self.progress().has_failed() {
            self.compact();
        }
        drop(self);
    }

    /// All writes are durable by now, so a failure only leaves the file larger.
    fn compact(&mut self) {
        let compacted = catch_unwind(AssertUnwindSafe(|| file::compact(&self.path, &mut self.database)));
        if let Ok(Err(error)) = compacted {
            tracing::debug!(%error, "the store wasn't compacted");
        }
    }

    /// Waits for jobs and returns all that are queued. Returns an empty group when the hint is due on its own.
    fn next_group(&self) -> Option<Vec<Job>> {
        let first = match self.hint {
            None => self.jobs.recv().map_err(|_| RecvTimeoutError::Disconnected),
            Some(_) => self.jobs.recv_timeout(HINT_DELAY),
        };
        match first {
            Ok(first) => Some(std::iter::once(first).chain(self.jobs.try_iter().take(GROUP_JOBS_MAX - 1)).collect()),
            Err(RecvTimeoutError::Timeout) => Some(Vec::new()),
            Err(RecvTimeoutError::Disconnected) => None,
        }
    }

    fn handle_group(&mut self, group: Vec<Job>) {
        if self.progress().has_failed() {
            return;
        }
        let last = group.iter().rev().find_map(Job::id);
        if let Some(hint) = hints_only(&group) {
            self.hint = Some(hint);
        } else if let Err(failure) = self.write(&group) {
            let waker = self.progress().fail(failure);
            return waker.into_iter().for_each(Waker::wake);
        }
        let waker = last.and_then(|id| self.progress().advance(id));
        waker.into_iter().for_each(Waker::wake);
    }

    /// Makes the hint and the group durable.
    fn write(&mut self, group: &[Job]) -> Result<(), StorageError> {
        if group.is_empty() && self.hint.is_none() {
            return Ok(());
        }
        let written = catch_unwind(AssertUnwindSafe(|| self.transact(group)));
        let written = written.unwrap_or_else(|_| Err(Error::Io(io::Error::other("the database panicked"))));
        written.map_err(|error| file::storage_error(&self.path, error))
    }

    fn transact(&mut self, group: &[Job]) -> Result<(), Error> {
        let transaction = self.database.begin_write()?;
        self.groups += 1;
        Writer(OpenTables::open(&transaction)?).write_group(group, self.hint.take(), self.groups)?;
        // By default, a redb transaction is durable when `commit` returns.
        transaction.commit()?;
        Ok(self.lock.mark(self.node, self.groups)?)
    }

    fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
