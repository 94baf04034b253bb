//! InstallSnapshot (§5.1): a follower that needs compacted entries receives the snapshot in chunks.

use super::{
    shipment::{Incoming, MISSING_MAX},
    snapshot::SnapshotImage,
};
use crate::raft::{
    Action, Digest, Effect, LogIndex, LogPosition, Message, MessageBody, Moment, Mutant, Node, NodeId, Snapshot,
    role::{Following, RoleState},
};
use bytes::Bytes;
use std::ops::Range;

/// A chunk of a snapshot, as received.
pub(in crate::raft) struct Chunk {
    pub mark: LogPosition,
    pub digest: Digest,
    pub total: u64,
    pub offset: u64,
    pub bytes: Bytes,
    pub sent: Moment,
}

impl Node {
    /// Sends the stored snapshot to the followers that need it, as far as their windows allow.
    pub(in crate::raft) fn send_snapshots(&mut self) {
        let Self { role: RoleState::Leader(leadership), log, snapshots, effects, config, now, ballot, .. } = self
        else {
            return;
        };
        let Some(stored) = &snapshots.stored else { return };
        for (peer, progress) in &mut leadership.peers {
            let withheld = snapshots.cutoffs.withheld_from(*peer, log.membership());
            if stored.index() < withheld {
                continue;
            }
            progress.choose_shipment(stored, log.base().index.max(withheld));
            while let Some((image, offset, bytes)) = progress.next_chunk(*now, config) {
                let (mark, digest, total) = (image.position(), image.digest, image.len());
                let body = MessageBody::Snapshot { mark, digest, total, offset, bytes, sent: *now };
                effects.push_back(Effect::Send { to: *peer, message: Message { term: ballot.term, body } });
            }
        }
    }

    /// Handles a follower's report of the parts of the snapshot that it has received.
    pub(in crate::raft) fn handle_chunk_received(
        &mut self,
        from: NodeId,
        mark: LogIndex,
        received: u64,
        missing: Vec<Range<u64>>,
        sent: Moment,
    ) {
        if missing.len() > MISSING_MAX {
            return self.ignore();
        }
        let now = self.now;
        if let Some((progress, _)) = self.answered(from) {
            progress.handle_received(mark, received, missing, sent, now);
        }
    }

    /// Takes a chunk of the leader's snapshot. If the entries up to the mark are already committed here, the chunk is
    /// only acknowledged, because an earlier acknowledgement may have been lost.
    pub(in crate::raft) fn handle_chunk(&mut self, from: NodeId, chunk: Chunk) {
        let Chunk { mark, digest, total, sent, .. } = chunk;
        let is_valid_mark = mark.term <= self.term() && mark.index <= LogIndex::MAX;
        let is_valid = !chunk.bytes.is_empty() && is_valid_mark && total <= SnapshotImage::BYTES_MAX;
        if !is_valid || !self.accept_leader(from) {
            return self.ignore();
        }
        if !self.needs_snapshot(mark) {
            let commit = self.commit;
            if let RoleState::Follower(following) = &mut self.role {
                following.unanswered = following.unanswered.max(Some(commit));
            }
            let body = MessageBody::SnapshotReceived { mark: mark.index, received: total, missing: Vec::new(), sent };
            return self.send(from, body);
        }
        let term = self.term();
        let is_newer = |incoming: &Incoming| mark.index > incoming.mark.index || term > incoming.term;
        match &mut self.incoming {
            Some(incoming) if incoming.is(mark, digest, total) => incoming.term = term,
            // The chunk was overtaken by one from a newer snapshot by the same leader.
            Some(incoming) if !is_newer(incoming) => return,
            _ => {
                self.incoming = Some(Incoming::new(mark, digest, total, term));
                self.begin_fetch();
            }
        }
        let Some(incoming) = &mut self.incoming else { return };
        incoming.take(chunk.offset, chunk.bytes);
        if self.fetched_mark().is_some() {
            // The leader would send the next chunks.
            return;
        }
        let Some(incoming) = &mut self.incoming else { return };
        let (received, missing) = (incoming.received(), incoming.missing());
        let complete = self.incoming.take_if(|incoming| incoming.is_complete());
        self.send(from, MessageBody::SnapshotReceived { mark: mark.index, received, missing, sent });
        match complete.map(Incoming::finish) {
            Some(Some(image)) => self.install(image),
            Some(None) => self.ignore(),
            None => {}
        }
    }

    /// Returns whether this node can use a snapshot at this mark: it is newer than the commit index, or this node has
    /// requested it.
    pub(in crate::raft) fn needs_snapshot(&self, mark: LogPosition) -> bool {
        let wanted = self.wanted_mark().is_some_and(|wanted| mark.index >= wanted && self.log.holds(mark));
        mark.index > self.commit || wanted || self.config.errs(Mutant::InstallBelowCommit)
    }

    fn install(&mut self, image: SnapshotImage) {
        let (position, snapshot) = (image.position(), image.snapshot.clone());
        self.note(Action::Install(position.index));
        let has_state = position.index > self.commit || self.snapshots.is_diverged();
        if !self.keeps_log(position) {
            self.replace_log(&snapshot);
        }
        self.adopt_agreed(&image);
        self.commit_to(position.index);
        self.store_snapshot(image);
        if has_state {
            self.applied = position.index;
            self.sessions = snapshot.sessions.clone();
            if !self.config.witness {
                self.effects.push_back(Effect::Restore(snapshot));
            }
            self.settle_restored();
        }
        if let RoleState::Follower(Following { verified, unanswered, .. }) = &mut self.role {
            *verified = (*verified).max(position.index);
            *unanswered = (*unanswered).max(Some(position.index));
        }
    }

    /// A log that has the entry at the snapshot's mark agrees with it and is kept.
    fn keeps_log(&self, mark: LogPosition) -> bool {
        self.log.holds(mark) && !self.config.errs(Mutant::DropMatchedTail)
    }

    /// Starts an empty log after a snapshot. A log that doesn't have the entry at its mark may differ from the leader's
    /// right after the commit index, so none of it is kept.
    pub(in crate::raft) fn begin_log_after(&mut self, snapshot: &Snapshot) {
        self.durability.stage_truncation(self.commit.next());
        self.retire(self.commit);
        self.log.reset(snapshot);
        self.durability.stage_compaction(snapshot.position);
    }
}
