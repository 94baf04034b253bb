//! Jobs for a store's worker.

#[cfg(feature = "disk")]
use crate::raft::LogIndex;
use crate::{
    raft::{Serial, Write, WriteId},
    wire::Invitation,
};

/// The maximum number of jobs in one transaction.
#[cfg(feature = "disk")]
pub(super) const GROUP_JOBS_MAX: usize = 1_024;
/// How long a commit index waits for another write before it is written on its own.
#[cfg(feature = "disk")]
pub(super) const HINT_DELAY: std::time::Duration = std::time::Duration::from_millis(500);

/// Something to write.
#[derive(Debug)]
pub(super) enum Job {
    Write(WriteId, Write),
    Invitation(Invitation),
    /// Empties the store except for its identity, then makes the write and sets the last serial, and the key if there is one.
    Replace(WriteId, Write, Serial, Option<Box<ed25519_dalek::SigningKey>>),
    Shelve(u32, Option<bytes::Bytes>),
}

#[cfg(feature = "disk")]
impl Job {
    pub fn id(&self) -> Option<WriteId> {
        match self {
            Self::Write(id, _) | Self::Replace(id, ..) => Some(*id),
            Self::Invitation(_) | Self::Shelve(..) => None,
        }
    }

    /// Returns the write's approximate size, in bytes.
    #[cfg(target_arch = "wasm32")]
    pub fn bytes(&self) -> usize {
        if let Self::Shelve(_, Some(item)) = self {
            return item.len();
        }
        let (Self::Write(_, write) | Self::Replace(_, write, ..)) = self else { return 0 };
        let snapshot = write.snapshot.as_ref().map_or(0, |snapshot| snapshot.state.len());
        let entries: usize = write.entries.iter().map(crate::raft::Entry::bytes).sum();
        let outbox: usize = write.outbox_put.iter().map(|(_, body)| body.len()).sum();
        snapshot + entries + outbox
    }

    /// Returns the commit index if the write contains nothing else.
    pub fn hint(&self) -> Option<LogIndex> {
        let Self::Write(_, write) = self else { return None };
        let Write {
            ballot: None,
            truncate_from: None,
            snapshot: None,
            compact: None,
            entries,
            commit,
            session: None,
            outbox_put,
            outbox_settled: None,
        } = write
        else {
            return None;
        };
        commit.filter(|_| entries.is_empty() && outbox_put.is_empty())
    }
}

/// Returns a group's last commit index if the group contains nothing else.
#[cfg(feature = "disk")]
pub(super) fn hints_only(group: &[Job]) -> Option<LogIndex> {
    let last = group.last()?.hint();
    last.filter(|_| group.iter().all(|job| job.hint().is_some()))
}
