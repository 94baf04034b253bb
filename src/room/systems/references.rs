//! Keeps the blobs of a room whose game doesn't run here: what a witness does.
//!
//! Players' apps say which blobs the game's state refers to. A witness finds them in the snapshots that it stores. In
//! between, it keeps each blob that a member has announced in the log, because a command may refer to it.

use super::{blobs::Blobs, components::*};
use crate::{
    blobs::{BlobKey, Priority, Transfers},
    raft::{LogIndex, Moment, Node, Payload},
    wire::{Tally, bare},
};
use bevy_ecs::prelude::*;
use std::collections::{BTreeSet, VecDeque};

/// The space for a room's blobs on a witness, in bytes. They are kept in memory, and a host usually keeps several rooms.
pub const WITNESS_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The maximum number of blobs in a state that are kept, and of those that are only announced.
const REFERENCES_MAX: usize = 4_096;

/// Finds references to blobs in bytes that mean nothing to consensus.
#[derive(Clone, Copy)]
pub(crate) struct ReferenceReader {
    /// Returns up to a number of blobs to which the state in a snapshot refers, or `None` if it can't be decoded.
    pub in_state: fn(&[u8], usize) -> Option<BTreeSet<BlobKey>>,
    /// Returns the blob that a command announces.
    pub in_command: fn(&[u8]) -> Option<BlobKey>,
    /// Returns the verdicts in a snapshot's state.
    pub tally: fn(&[u8]) -> Option<Tally>,
    /// Applies patches to a snapshot's state, or to that of a new room. Returns the result, and the verdicts in it.
    #[cfg(feature = "webrtc")]
    pub patched: fn(Option<&[u8]>, &[super::Patch]) -> Option<(bytes::Bytes, Tally)>,
}

/// The blobs that a witness keeps.
#[derive(Component)]
pub struct References {
    reader: Option<ReferenceReader>,
    /// The last index that the newest snapshot covers, and the same of the one before it.
    snapshots: [LogIndex; 2],
    in_state: BTreeSet<BlobKey>,
    /// The announced blobs, in the order of the log.
    announced: VecDeque<(LogIndex, BlobKey)>,
    /// Everything up to here has been read.
    read: LogIndex,
    kept: BTreeSet<BlobKey>,
}

/// Keeps what the room refers to, if the app doesn't say so.
pub fn follow(clock: Res<Clock>, mut nodes: Query<(&ConsensusNode, &Blobs, &mut References)>) {
    for (node, blobs, mut references) in &mut nodes {
        if let Some(reader) = references.reader
            && references.read(&node.0, reader)
        {
            references.keep(clock.now, &mut blobs.lock().transfers, WITNESS_BYTES_MAX);
        }
    }
}

impl References {
    /// Reads the log from its start again. The blobs stay until that has said which are needed.
    pub fn start_over(&mut self) {
        *self = Self { kept: std::mem::take(&mut self.kept), ..Self::new(self.reader.take()) };
    }

    pub fn new(reader: Option<ReferenceReader>) -> Self {
        Self {
            reader,
            snapshots: [LogIndex(0); 2],
            in_state: BTreeSet::new(),
            announced: VecDeque::new(),
            read: LogIndex(0),
            kept: BTreeSet::new(),
        }
    }

    /// Reads what has been committed since the last call. Returns whether there are new references, or whether old ones
    /// may be gone.
    fn read(&mut self, node: &Node, reader: ReferenceReader) -> bool {
        let mut has_news = false;
        if let Some(snapshot) = node.snapshot().filter(|snapshot| snapshot.position.index > self.snapshots[0]) {
            // A state that can't be decoded is no reason to remove anything.
            let in_state = (reader.in_state)(&snapshot.state, REFERENCES_MAX);
            self.in_state = in_state.unwrap_or_else(|| std::mem::take(&mut self.in_state));
            self.forget_announcements(snapshot.position.index);
            has_news = true;
        }
        let (first, last) = (self.read.max(node.base().index).next(), node.commit());
        for entry in (first.0..=last.0).filter_map(|index| node.entry(LogIndex(index))) {
            // Leaders accept commands only from members who may edit.
            if let Payload::Command(command) = &entry.payload
                && let Some(blob) = (reader.in_command)(bare(&command.as_given(entry.term).body))
            {
                self.announced.push_back((entry.index, blob));
                has_news = true;
            }
        }
        self.read = last;
        has_news
    }

    /// Forgets announcements that a new snapshot replaces. The command that refers to an announced blob may come after
    /// the snapshot, so each announcement counts until the next one.
    fn forget_announcements(&mut self, snapshot: LogIndex) {
        self.snapshots = [snapshot, self.snapshots[0]];
        self.announced.retain(|(announced, _)| *announced > self.snapshots[1]);
    }

    /// Downloads and keeps all blobs in the state, and the latest announced ones for which there is space.
    fn keep(&mut self, now: Moment, transfers: &mut Transfers, bytes_max: usize) {
        let in_state: usize = self.in_state.iter().map(|blob| blob.length as usize).sum();
        let mut bytes = in_state;
        let fits = |(_, blob): &&(LogIndex, BlobKey)| {
            bytes += if self.in_state.contains(blob) { 0 } else { blob.length as usize };
            bytes <= bytes_max.max(in_state)
        };
        let count = self.announced.iter().rev().take(REFERENCES_MAX).take_while(fits).count();
        self.announced.drain(..self.announced.len() - count);
        let kept: BTreeSet<BlobKey> =
            self.in_state.iter().copied().chain(self.announced.iter().map(|(_, blob)| *blob)).collect();
        self.kept.difference(&kept).for_each(|blob| transfers.release(*blob));
        kept.difference(&self.kept).for_each(|blob| transfers.want(now, *blob, Priority::Normal));
        self.kept = kept;
        transfers.set_knows_references();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{blobs::Content, raft::NodeId};

    const NOW: Moment = Moment::ZERO;

    fn content(byte: u8) -> Content {
        Content::new(vec![byte; 1_000].into()).expect("it is small")
    }

    #[test]
    fn what_the_room_no_longer_refers_to_makes_space() {
        let (mut references, mut transfers) = (References::new(None), Transfers::new(1, 2_500));
        let [old, new, newest] = [1, 2, 3].map(content);
        references.in_state = [old.key()].into();
        references.announced.push_back((LogIndex(30), new.key()));
        references.keep(NOW, &mut transfers, 2_500);
        [&old, &new, &newest].into_iter().for_each(|content| transfers.add(NOW, content));
        let later = NOW + std::time::Duration::from_secs(100);
        let held = |transfers: &mut Transfers| [&old, &new, &newest].map(|it| transfers.content(it.key()).is_some());
        assert_eq!(held(&mut transfers), [true, true, false], "the room needs the others");

        references.in_state = [new.key()].into();
        references.keep(later, &mut transfers, 2_500);
        assert_eq!(held(&mut transfers), [true, true, false], "the space isn't needed yet");
        transfers.add(later, &newest);
        assert_eq!(held(&mut transfers), [false, true, true]);
    }

    #[test]
    fn an_announcement_counts_until_the_second_snapshot_after_it() {
        let mut references = References::new(None);
        references.announced.push_back((LogIndex(30), content(1).key()));
        references.forget_announcements(LogIndex(40));
        assert_eq!(references.announced.len(), 1);
        references.forget_announcements(LogIndex(50));
        assert_eq!(references.announced.len(), 0);
    }

    #[test]
    fn announcements_have_limited_space_and_the_latest_count() {
        let (mut references, mut transfers) = (References::new(None), Transfers::new(1, 5_000));
        references.in_state = (0..3).map(|byte| content(byte).key()).collect();
        references.announced.extend((10..20).map(|byte| (LogIndex(byte.into()), content(byte).key())));
        transfers.set_peers(NOW, &[NodeId(2)].into());
        references.keep(NOW, &mut transfers, 5_000);
        let kept = [0, 1, 2, 18, 19].map(|byte| content(byte).key());
        assert!(transfers.downloads().into_keys().eq(BTreeSet::from(kept)));
    }
}
