//! Checks that every write follows from the ones before it.

use super::{Identity, job::Job};
use crate::{
    raft::{Durable, LogIndex, LogPosition, SNAPSHOT_BYTES_MAX, Serial, Write, WriteId},
    wire::{ClusterId, Invitation},
};

/// The ends of a store's log and outbox after all submitted writes.
#[derive(Debug)]
pub(super) struct Extent {
    cluster: ClusterId,
    base: LogIndex,
    snapshot: LogIndex,
    last: LogIndex,
    commit: LogIndex,
    session: Option<LogIndex>,
    last_serial: Serial,
    submitted: Option<WriteId>,
}

impl Extent {
    /// Returns the extent of a store that has just been opened.
    pub fn of(identity: &Identity, durable: &Durable) -> Self {
        Self::in_room(identity.invitation.cluster, durable)
    }

    fn in_room(cluster: ClusterId, durable: &Durable) -> Self {
        let base = durable.base.index;
        Self {
            cluster,
            base,
            snapshot: durable.snapshot.as_ref().map_or(LogIndex(0), |snapshot| snapshot.position.index),
            last: LogIndex(base.0 + durable.log.len() as u64),
            commit: durable.commit,
            session: durable.session,
            last_serial: durable.last_serial,
            submitted: None,
        }
    }

    /// Returns the write that turns an empty store into `founding`.
    ///
    /// # Panics
    /// Panics if `founding` is inconsistent.
    pub fn founding_write(identity: &Identity, founding: &Durable) -> Write {
        Self::first_write(identity.invitation.cluster, founding)
    }

    /// Returns the job that replaces the store's contents. Later writes are numbered from the start again.
    ///
    /// # Panics
    /// Panics if `durable` is inconsistent.
    pub fn replace(&mut self, id: WriteId, key: Option<&ed25519_dalek::SigningKey>, durable: &Durable) -> Job {
        *self = Self::in_room(self.cluster, durable);
        Job::Replace(id, Self::first_write(self.cluster, durable), durable.last_serial, key.cloned().map(Box::new))
    }

    fn first_write(cluster: ClusterId, founding: &Durable) -> Write {
        let write = Write {
            ballot: Some(founding.ballot),
            snapshot: founding.snapshot.clone(),
            compact: Some(founding.base).filter(|base| *base > LogPosition::default()),
            entries: founding.log.iter().cloned().collect(),
            commit: Some(founding.commit),
            session: founding.session,
            outbox_put: founding.outbox.clone().into_iter().collect(),
            ..Write::default()
        };
        let mut extent = Self::in_room(cluster, &Durable::default());
        extent.admit(WriteId(0), &write);
        assert!(extent.last_serial <= founding.last_serial, "serial {} is beyond the last one", extent.last_serial);
        write
    }

    /// Checks a write and updates the ends.
    ///
    /// # Panics
    /// Panics if the write doesn't follow from the ones before it.
    pub fn admit(&mut self, id: WriteId, write: &Write) {
        assert!(self.submitted < Some(id), "write {id} was submitted after write {:?}", self.submitted);
        self.submitted = Some(id);
        if let Some(from) = write.truncate_from {
            assert!(from > self.commit, "entry {from} is truncated, but {} is committed", self.commit);
            self.last = self.last.min(LogIndex(from.0 - 1));
        }
        if let Some(snapshot) = &write.snapshot {
            let index = snapshot.position.index;
            assert!(index > self.snapshot, "the snapshot at {index} replaces a newer one at {}", self.snapshot);
            assert!(snapshot.state.len() <= SNAPSHOT_BYTES_MAX, "a state of {} bytes", snapshot.state.len());
            self.snapshot = index;
        }
        if let Some(base) = write.compact.map(|base| base.index) {
            assert!(base > self.base, "the log is compacted to {base}, but begins after {}", self.base);
            self.base = base;
            self.last = self.last.max(base);
        }
        for entry in write.entries.iter() {
            assert_eq!(entry.index, self.last.next(), "the log has no gaps");
            self.last = entry.index;
        }
        if let Some(commit) = write.commit {
            assert!(commit <= self.last, "entry {commit} is committed, but the log ends at {}", self.last);
            self.commit = commit;
        }
        let is_covered = self.base <= self.snapshot && self.snapshot <= self.commit;
        assert!(is_covered, "the log begins after {}, the snapshot is at {}", self.base, self.snapshot);
        if let Some(session) = write.session {
            let may_move = write.ballot.is_some_and(|ballot| ballot.term.is_branching());
            assert!(may_move || self.session < Some(session), "session {session} replaces {:?}", self.session);
            self.session = Some(session);
        }
        for (serial, _) in &write.outbox_put {
            assert!(*serial > self.last_serial, "serial {serial} was used before");
            self.last_serial = *serial;
        }
    }

    /// Checks an invitation that is to replace the stored one.
    ///
    /// # Panics
    /// Panics if the invitation is for another room.
    pub fn admit_invitation(&self, invitation: &Invitation) {
        assert_eq!(invitation.cluster, self.cluster, "a store never moves to another room");
    }
}
