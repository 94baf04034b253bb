//! Fetches a large snapshot from everybody who has it, instead of only from the leader.
//!
//! The leader still decides which snapshot a follower needs, and names it in the first chunk. From then on the follower
//! reports in its heartbeat responses that it is fetching the snapshot, and the leader sends no more chunks. The driver
//! gets the bytes from wherever it can. If it makes no progress for a while, the leader continues.
//!
//! Fetched bytes only fill the buffer that chunks fill. The next chunk from the leader completes the transfer, so the
//! snapshot is checked and installed like any other.

use super::{shipment::Incoming, snapshot::SnapshotImage};
use crate::raft::{Digest, LogIndex, Node};
use bytes::Bytes;
use std::time::Duration;

/// How long a follower waits for more of a snapshot before it lets the leader send it. The connections to the other
/// members may take a moment.
const PATIENCE: Duration = Duration::from_secs(5);

/// A snapshot that a node needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct WantedSnapshot {
    /// The hash of the encoded snapshot.
    pub digest: Digest,
    /// Its size in bytes.
    pub length: u64,
}

impl Node {
    /// Returns the snapshot that this node would like to get from all members at once, if any.
    ///
    /// The driver answers with [`Input::SnapshotArriving`](crate::raft::Input::SnapshotArriving) while it makes progress, and
    /// with [`Input::SnapshotFetched`](crate::raft::Input::SnapshotFetched) in the end. It may also never answer. Look again
    /// after every input, because this node may need another snapshot, or none.
    pub fn wanted_snapshot(&self) -> Option<WantedSnapshot> {
        let incoming = self.incoming.as_ref().filter(|incoming| self.may_fetch(incoming))?;
        Some(WantedSnapshot { digest: incoming.digest(), length: incoming.total() })
    }

    /// Returns the stored snapshot in the form in which nodes exchange it.
    pub(crate) fn snapshot_image(&self) -> Option<&SnapshotImage> {
        self.snapshots.stored.as_ref()
    }

    fn may_fetch(&self, incoming: &Incoming) -> bool {
        incoming.total() >= self.config.fetch_bytes_min && !incoming.is_complete() && self.needs_snapshot(incoming.mark)
    }

    /// Starts to wait for a snapshot that the leader has named.
    pub(in crate::raft) fn begin_fetch(&mut self) {
        let until = self.now + PATIENCE;
        if let Some(incoming) = &mut self.incoming {
            incoming.fetched_until = until;
        }
    }

    /// Returns the mark of the snapshot that the leader needn't send at the moment.
    pub(in crate::raft) fn fetched_mark(&self) -> Option<LogIndex> {
        let is_fetched = |incoming: &&Incoming| self.now < incoming.fetched_until && self.may_fetch(incoming);
        self.incoming.as_ref().filter(is_fetched).map(|incoming| incoming.mark.index)
    }

    /// Continues to wait, because more of the snapshot has arrived.
    pub(in crate::raft) fn handle_arriving(&mut self, digest: Digest) {
        if self.wanted_snapshot().is_some_and(|wanted| wanted.digest == digest) {
            self.begin_fetch();
        }
    }

    /// Takes all bytes of the snapshot, unless it is no longer needed.
    pub(in crate::raft) fn handle_fetched(&mut self, digest: Digest, bytes: Bytes) {
        let fetched = Some(WantedSnapshot { digest, length: bytes.len() as u64 });
        if self.wanted_snapshot() == fetched
            && let Some(incoming) = &mut self.incoming
        {
            incoming.fill(bytes);
        }
    }
}
