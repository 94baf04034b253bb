//! Snapshots and log compaction (§5).
//!
//! The leader appends a mark once enough entries have accumulated. Every replica takes a snapshot exactly there and
//! reports its digest. When a majority reports the same digest, the leader appends an agreement. Each replica that has
//! the agreed snapshot stores it and compacts its log in one write. So every snapshot that is stored or sent has been
//! agreed on, and at most one mark waits for an agreement.

use super::{cutoff::Cutoffs, snapshot::SnapshotImage};
use crate::raft::{
    Action, Digest, Effect, LogIndex, LogPosition, LogTime, Marked, Node, NodeId, Payload, SNAPSHOT_BYTES_MAX,
    Snapshot, Trouble,
    log_replication::{progress::Progress, quorum::majority},
    role::RoleState,
};
use bytes::Bytes;
use std::{collections::BTreeMap, sync::Arc};

/// A log of this size takes a newcomer about as long as a snapshot of `LONG_LOG_COST` times the size, because that is
/// compressed and comes from all members.
const LONG_LOG_BYTES: u64 = 256 * 1024;
const LONG_LOG_COST: u64 = 4;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Snapshots {
    /// The snapshot at the newest mark, while the game's state is still missing.
    draft: Option<Snapshot>,
    /// The snapshot that this node took at the newest mark.
    pub made: Option<SnapshotImage>,
    /// The last mark with an agreement, and the agreed digest.
    agreed: Option<(LogIndex, Digest)>,
    /// The agreed snapshot that is stored or is being written.
    pub stored: Option<SnapshotImage>,
    /// This node's snapshot differs from the agreed one.
    diverged: bool,
    /// The size of a state that was too large.
    too_large: Option<usize>,
    /// Whether the driver wants a mark before it is due.
    is_requested: bool,
    /// Entries up to here had other effects before the game was updated. Set until a later snapshot is stored.
    outdated_until: Option<LogIndex>,
    pub cutoffs: Cutoffs,
}

impl Snapshots {
    pub fn new(stored: Option<SnapshotImage>) -> Self {
        let agreed = stored.as_ref().map(|image| (image.index(), image.digest));
        Self { agreed, stored, ..Self::default() }
    }

    /// Returns the last mark with an agreement.
    pub fn agreed(&self) -> LogIndex {
        self.agreed.map_or(LogIndex(0), |(mark, _)| mark)
    }

    /// Returns the last index that the stored snapshot covers.
    pub fn stored_index(&self) -> LogIndex {
        self.stored.as_ref().map_or(LogIndex(0), SnapshotImage::index)
    }

    /// Returns whether this node's state is known to differ from the agreed one.
    pub fn is_diverged(&self) -> bool {
        self.diverged
    }
}

impl Node {
    /// Returns what this node reports to the leader about its snapshots.
    pub(in crate::raft) fn marked(&self) -> Marked {
        let newest = self.snapshots.made.as_ref().or(self.snapshots.stored.as_ref());
        Marked {
            makes: self.config.makes_snapshots,
            made: newest.map(|image| (image.index(), image.digest)),
            wants: self.wanted_mark(),
            fetches: self.fetched_mark(),
        }
    }

    /// Returns the agreed mark whose snapshot this node needs from the leader. It needs one if it doesn't take
    /// snapshots, has taken a different one, or doesn't reach the mark while its log grows.
    pub(in crate::raft) fn wanted_mark(&self) -> Option<LogIndex> {
        let agreed = self.snapshots.agreed();
        let is_long = || self.log.bytes() > self.config.log_bytes_max as u64;
        let lacks = agreed > self.snapshots.stored_index();
        (lacks && (self.snapshots.diverged || !self.config.makes_snapshots || is_long())).then_some(agreed)
    }

    /// Makes this leader mark a snapshot now, unless the last one isn't agreed on yet.
    pub(crate) fn request_mark(&mut self) {
        self.snapshots.is_requested = self.role.leadership().is_some();
        self.dirty = true;
    }

    /// Replaces the entries up to `index` with a snapshot, because running them again gives another state than they had.
    /// The leader's digest decides alone then: a majority may have run them again.
    pub(crate) fn outdate_entries(&mut self, index: LogIndex) {
        if index > self.snapshots.stored_index() && index <= self.last() {
            self.snapshots.outdated_until = self.snapshots.outdated_until.max(Some(index));
            self.dirty = true;
        }
    }

    /// Returns the last of those entries, until they are replaced.
    pub(crate) fn outdated_until(&self) -> Option<LogIndex> {
        self.snapshots.outdated_until
    }

    /// Returns the last index that the stored snapshot covers.
    pub(crate) fn snapshot_index(&self) -> LogIndex {
        self.snapshots.stored_index()
    }

    /// Returns the agreed mark at which this node's state has yet to be confirmed or replaced.
    pub(crate) fn unconfirmed_mark(&self) -> Option<LogIndex> {
        Some(self.snapshots.agreed())
            .filter(|mark| self.config.makes_snapshots && *mark > self.snapshots.stored_index())
    }

    /// Returns the witnesses that this leader hears, each with the index of its snapshot.
    pub(crate) fn heard_witnesses(&self) -> impl Iterator<Item = (NodeId, Option<LogIndex>)> {
        let peers = self.role.leadership().into_iter().flat_map(|leadership| &leadership.peers);
        peers.filter_map(|(peer, progress)| {
            let marked = progress.marked.filter(|marked| !marked.makes && self.hears(*peer))?;
            Some((*peer, marked.made.map(|(made, _)| made)))
        })
    }

    /// Returns whether one of them has no snapshot from `index` on.
    pub(crate) fn witness_lacks_snapshot(&self, index: LogIndex) -> bool {
        self.heard_witnesses().any(|(_, made)| made < Some(index))
    }

    /// Returns whether the others could agree on a snapshot although this leader and `peer` have different states.
    pub(crate) fn can_settle_difference(&self, peer: NodeId) -> bool {
        let (makers, _) = self.count_digests(LogIndex(0));
        makers > 2 || !self.membership().is_voter(peer)
    }

    /// Returns the number of entries since the last mark, and their size in bytes.
    pub(crate) fn since_last_mark(&self) -> (u64, u64) {
        let (mark, bytes) = self.log.last_mark();
        (self.last().0 - mark.0, bytes)
    }

    /// Appends a mark once enough entries have accumulated and the last mark is agreed on.
    pub(in crate::raft) fn append_mark(&mut self) {
        let (mark, bytes) = self.log.last_mark();
        let entries = self.last().0 - mark.0;
        // A small log limit requires marks at shorter intervals.
        let bytes_max = self.config.mark_bytes.min(self.config.log_bytes_max / 2) as u64;
        let is_requested = std::mem::take(&mut self.snapshots.is_requested)
            || Some(mark) < self.snapshots.outdated_until
            || mark.max(self.snapshots.stored_index()) < self.cutoff();
        let is_due = is_requested || bytes >= bytes_max || entries >= self.config.mark_entries;
        let RoleState::Leader(leadership) = &self.role else { return };
        let is_free = self.config.makes_snapshots && mark <= self.snapshots.agreed() && leadership.transfer.is_none();
        if is_due && is_free {
            self.append(Payload::Mark);
        }
    }

    /// Appends an agreement once a majority of the voters that take snapshots reports the same digest.
    pub(in crate::raft) fn append_agreement(&mut self) {
        let RoleState::Leader(leadership) = &self.role else { return };
        let (mark, _) = self.log.last_mark();
        if mark <= self.snapshots.agreed().max(leadership.agreed) || mark > self.commit {
            return;
        }
        let (makers, counts) = self.count_digests(mark);
        let digest = match self.snapshots.outdated_until {
            Some(_) => self.marked().made.filter(|(made, _)| *made == mark).map(|(_, digest)| digest),
            None => counts.iter().find(|(_, count)| **count >= majority(makers)).map(|(digest, _)| *digest),
        };
        let Some(digest) = digest else { return };
        self.append(Payload::Agreed { mark, digest });
        if let Some(leadership) = self.role.leadership_mut() {
            leadership.agreed = mark;
        }
    }

    /// Returns the number of voters that take snapshots, as far as this leader knows, and the number that reported each
    /// digest at `mark`.
    fn count_digests(&self, mark: LogIndex) -> (usize, BTreeMap<Digest, usize>) {
        let (mut makers, mut counts) = (0, BTreeMap::new());
        for voter in self.membership().voters() {
            let marked = self.marked_by(voter);
            makers += usize::from(marked.is_none_or(|marked| marked.makes));
            if let Some((_, digest)) = marked.and_then(|marked| marked.made).filter(|(made, _)| *made == mark) {
                *counts.entry(digest).or_default() += 1;
            }
        }
        (makers, counts)
    }

    fn marked_by(&self, voter: NodeId) -> Option<Marked> {
        if voter == self.id {
            return Some(self.marked());
        }
        self.role.leadership().and_then(|leadership| leadership.peers.get(&voter)).and_then(|peer| peer.marked)
    }

    /// Starts a snapshot at a mark. The room's part is copied here; the effect makes the game copy its state.
    ///
    /// The game stops at every mark, because it may archive its commands there. But a later committed mark means that
    /// this one is agreed on, so a node that is behind needn't store both snapshots.
    pub(in crate::raft) fn apply_mark(&mut self, position: LogPosition, time: LogTime) -> Option<Effect> {
        if !self.config.makes_snapshots {
            return None;
        }
        let is_last = self.log.last_mark().0 == position.index || self.log.last_mark().0 > self.commit;
        if is_last {
            let draft = Snapshot {
                position,
                time,
                membership: self.log.membership_at(position.index).clone(),
                membership_index: self.log.membership_index_at(position.index),
                sessions: self.sessions.clone(),
                state: Bytes::new(),
            };
            self.snapshots.draft = Some(self.mistaken_draft(draft));
        }
        Some(Effect::Snapshot { position })
    }

    /// Completes the snapshot of `mark` with the game's state.
    pub(in crate::raft) fn handle_snapshotted(&mut self, mark: LogIndex, state: Bytes) {
        let Some(draft) = self.snapshots.draft.take_if(|draft| draft.position.index == mark) else { return };
        self.snapshots.too_large = (state.len() > SNAPSHOT_BYTES_MAX).then_some(state.len());
        if self.snapshots.too_large.is_none() {
            self.snapshots.made = Some(SnapshotImage::new(Arc::new(Snapshot { state, ..draft })));
            self.store_agreed();
        }
        self.mistake_compact_early();
    }

    /// Applies an agreement. Only the first one counts for each mark.
    pub(in crate::raft) fn apply_agreement(&mut self, mark: LogIndex, digest: Digest) {
        if mark > self.snapshots.agreed() {
            self.snapshots.agreed = Some((mark, digest));
            self.log.forget_marks_before(mark);
            self.store_agreed();
            self.dirty = true;
        }
    }

    /// Stores this node's snapshot once it is agreed on. If the agreed one is different, this node has diverged.
    fn store_agreed(&mut self) {
        let Some((mark, digest)) = self.snapshots.agreed else { return };
        let Some(image) = self.snapshots.made.take_if(|image| image.index() <= mark) else { return };
        if image.index() < mark {
            return;
        }
        if image.digest == digest {
            return self.store_snapshot(image);
        }
        self.note(Action::Diverge(mark));
        self.snapshots.diverged = true;
        self.transfer_to_better();
    }

    /// Stores an agreed snapshot and compacts the log, in one write.
    pub(in crate::raft) fn store_snapshot(&mut self, image: SnapshotImage) {
        assert!(image.index() > self.snapshots.stored_index(), "a snapshot is never replaced by an older one");
        self.note(Action::Store(image.index()));
        self.durability.stage_snapshot(image.snapshot.clone());
        let index = image.index();
        self.retire(index);
        self.snapshots.draft.take_if(|draft| draft.position.index <= index);
        self.snapshots.made.take_if(|made| made.index() <= index);
        self.snapshots.stored = Some(image);
        self.snapshots.diverged = false;
        self.compact_log();
    }

    /// Records that a snapshot received from the leader is agreed on.
    pub(in crate::raft) fn adopt_agreed(&mut self, image: &SnapshotImage) {
        if image.index() > self.snapshots.agreed() {
            self.snapshots.agreed = Some((image.index(), image.digest));
            self.log.forget_marks_before(image.index());
        }
    }

    /// Removes the entries that the stored snapshot covers, except for a tail. Also keeps entries that followers still
    /// need, including those that follow a snapshot being sent to them.
    fn compact_log(&mut self) {
        let Some(stored) = &self.snapshots.stored else { return };
        let is_outdated = self.snapshots.outdated_until.take_if(|last| *last <= stored.index()).is_some();
        let mut base = self.log.base_before(stored.index(), if is_outdated { 0 } else { self.config.tail_bytes });
        // Without the first entry, newcomers get the snapshot instead of a longer tail.
        let cost = if self.log.bytes() >= LONG_LOG_BYTES { LONG_LOG_COST } else { 1 };
        if stored.len() < cost * self.log.bytes() {
            base = base.max(LogIndex(1));
        }
        if let Some(leadership) = self.role.leadership()
            && self.log.bytes() <= self.config.log_bytes_max as u64
        {
            let heard = |peer: &&Progress| peer.is_heard(self.now, self.config.election_timeout_max);
            let needed = leadership.peers.values().filter(heard).filter_map(Progress::continues_after);
            base = needed.fold(base, LogIndex::min);
        }
        if base > self.log.base().index {
            self.log.compact(base);
            self.durability.stage_compaction(self.log.base());
        }
    }

    /// Returns whether the log has reached its limit without a new snapshot. If so, no more commands are accepted.
    pub(in crate::raft) fn is_log_full(&self) -> bool {
        self.log_budget() == 0
    }

    /// Returns the number of bytes that may still accumulate before the log is full.
    pub(in crate::raft) fn log_budget(&self) -> usize {
        if !self.config.makes_snapshots {
            return usize::MAX;
        }
        self.config.log_bytes_max.saturating_sub(usize::try_from(self.log_bytes()).unwrap_or(usize::MAX))
    }

    /// Returns the number of bytes in the log since the last agreed mark.
    pub(in crate::raft) fn log_bytes(&self) -> u64 {
        self.log.bytes_since(self.snapshots.agreed())
    }

    /// Returns what is wrong with this node's state, or why the log can't be compacted.
    pub(in crate::raft) fn trouble(&self) -> Option<Trouble> {
        if self.snapshots.diverged {
            return Some(Trouble::Diverged);
        }
        if self.is_restoring() {
            return Some(Trouble::LostEntries);
        }
        if let Some(bytes) = self.snapshots.too_large {
            return Some(Trouble::TooLarge { bytes });
        }
        if self.is_split() {
            return Some(Trouble::Split);
        }
        self.is_log_full().then_some(Trouble::SnapshotMissing)
    }

    /// Returns whether no digest can reach a majority any more.
    fn is_split(&self) -> bool {
        let (mark, _) = self.log.last_mark();
        if self.role.leadership().is_none() || mark <= self.snapshots.agreed() {
            return false;
        }
        let (makers, counts) = self.count_digests(mark);
        let open = makers.saturating_sub(counts.values().sum());
        !counts.is_empty() && counts.values().all(|count| count + open < majority(makers))
    }

    /// Returns the position of the entry at `index`, or of the base. Returns `None` if the log doesn't reach that far.
    pub fn position_at(&self, index: LogIndex) -> Option<LogPosition> {
        self.log.position_at(index)
    }

    /// Returns the stored snapshot, which may still be being written.
    pub fn snapshot(&self) -> Option<&Arc<Snapshot>> {
        self.snapshots.stored.as_ref().map(|image| &image.snapshot)
    }
}
