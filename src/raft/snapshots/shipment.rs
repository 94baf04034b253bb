//! Transfers a snapshot in chunks: decides which one to send next and tracks what has arrived.
//!
//! Neither end knows anything about Raft, so a different transfer method could replace this one.

use super::snapshot::SnapshotImage;
use crate::raft::{Digest, LogPosition, Moment, Term, log_replication::inflight::Inflight};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, VecDeque},
    ops::Range,
    time::Duration,
};

/// The maximum number of bytes buffered while earlier ones are missing.
const HELD_BYTES_MAX: u64 = 1024 * 1024;
/// The maximum number of gaps that one reply reports.
pub(in crate::raft) const MISSING_MAX: usize = 16;

/// A snapshot on its way to a node.
///
/// The first chunk is sent on its own. The reply says how much the receiver already has, for example from an earlier
/// leader. After that, chunks are sent as far as the window allows, and missing ones are resent.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Outgoing {
    image: SnapshotImage,
    /// The receiver has all bytes before this offset.
    received: u64,
    /// All bytes before this offset have been sent.
    sent: u64,
    answered: bool,
    inflight: Inflight,
    /// The ranges to resend.
    again: VecDeque<Range<u64>>,
    missing: Vec<Range<u64>>,
    retries: u32,
    /// When chunks in flight were last declared lost.
    lost: Moment,
    /// When the chunk of the newest reply was sent. Replies to earlier chunks are outdated.
    newest: Moment,
}

impl Outgoing {
    pub fn new(image: SnapshotImage) -> Self {
        Self {
            image,
            received: 0,
            sent: 0,
            answered: false,
            inflight: Inflight::default(),
            again: VecDeque::new(),
            missing: Vec::new(),
            retries: 0,
            lost: Moment::ZERO,
            newest: Moment::ZERO,
        }
    }

    pub fn image(&self) -> &SnapshotImage {
        &self.image
    }

    /// Returns whether the receiver is known to have any chunks.
    pub fn is_answered(&self) -> bool {
        self.answered || self.received > 0
    }

    pub fn bytes_in_flight(&self) -> usize {
        self.inflight.size().1
    }

    /// Returns the next chunk and its offset, or `None` if the window is full or everything has been sent.
    pub fn next(&mut self, now: Moment, window_bytes: usize, chunk_bytes: usize) -> Option<(u64, Bytes)> {
        let chunk_bytes = chunk_bytes as u64;
        if let Some(range) = self.again.front_mut() {
            let chunk = self.image.chunk(range.start, chunk_bytes.min(range.end - range.start));
            let offset = range.start;
            range.start += chunk.len() as u64;
            self.again.pop_front_if(|range| range.start >= range.end);
            return Some((offset, chunk));
        }
        let room = if self.answered { self.inflight.has_room(window_bytes) } else { self.inflight.is_empty() };
        if !room || self.sent >= self.image.len() {
            return None;
        }
        let (offset, chunk) = (self.sent, self.image.chunk(self.sent, chunk_bytes));
        self.sent += chunk.len() as u64;
        self.inflight.sent(self.sent, chunk.len(), now);
        Some((offset, chunk))
    }

    /// Handles a reply to the chunk that was sent at `sent`. Returns the round-trip time if it can be measured.
    pub fn acknowledged(
        &mut self,
        received: u64,
        missing: Vec<Range<u64>>,
        sent: Moment,
        now: Moment,
    ) -> Option<Duration> {
        if sent < self.newest || sent > now || received > self.image.len() {
            return None;
        }
        self.newest = sent;
        if received < self.received || !self.answered {
            self.begin_at(received);
            self.answered = true;
        }
        let at = self.inflight.answered(received);
        if received > self.received {
            self.received = received;
            self.sent = self.sent.max(received);
            self.retries = 0;
        }
        self.missing = missing;
        at.filter(|at| *at > self.lost).map(|at| now - at)
    }

    /// Continues from what the receiver already has. That may be less than before if the receiver started over.
    fn begin_at(&mut self, received: u64) {
        self.received = received;
        self.sent = received;
        self.inflight.clear();
        self.again.clear();
    }

    /// Returns when the wait for a reply began, and the number of retries so far. The wait continues after everything
    /// has arrived, until the receiver shows that it is using the snapshot.
    pub fn waiting_since(&self) -> (Moment, u32) {
        (self.inflight.oldest().unwrap_or(self.newest).max(self.lost), self.retries)
    }

    /// Returns the missing ranges that fit in the window. The rest will be reported again. Duplicates are skipped.
    fn gaps(&mut self, window_bytes: u64) -> VecDeque<Range<u64>> {
        let (mut gaps, mut end, mut room) = (VecDeque::new(), self.received, window_bytes);
        for gap in std::mem::take(&mut self.missing) {
            if gap.start >= end && gap.start < gap.end && gap.end <= self.sent && room > 0 {
                end = gap.end;
                let bytes = room.min(gap.end - gap.start);
                gaps.push_back(gap.start..gap.start + bytes);
                room -= bytes;
            }
        }
        gaps
    }

    /// Treats the chunks in flight as lost and resends the missing ranges. If none are known, sends a single chunk to
    /// find out what has arrived. If everything has arrived, repeats the last chunk to prompt a reply.
    pub fn lose(&mut self, now: Moment, window_bytes: usize, chunk_bytes: usize) {
        self.lost = now;
        self.retries += 1;
        let total = self.image.len();
        self.again = self.gaps(window_bytes as u64);
        if self.received == total {
            self.again.push_back(total.saturating_sub(chunk_bytes as u64)..total);
        } else if self.again.is_empty() {
            self.begin_at(self.received);
            self.answered = false;
        }
    }
}

/// An incoming snapshot. Its chunks may arrive in any order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Incoming {
    pub mark: LogPosition,
    /// The term of the leader that is sending it.
    pub term: Term,
    digest: Digest,
    total: u64,
    /// The bytes from the start up to the first gap.
    front: Vec<u8>,
    /// Chunks after a gap, by offset.
    held: BTreeMap<u64, Bytes>,
    held_bytes: u64,
    /// Until when to wait for others to provide the snapshot, instead of the leader.
    pub fetched_until: Moment,
}

impl Incoming {
    pub fn new(mark: LogPosition, digest: Digest, total: u64, term: Term) -> Self {
        let (front, held) = (Vec::new(), BTreeMap::new());
        Self { mark, term, digest, total, front, held, held_bytes: 0, fetched_until: Moment::ZERO }
    }

    pub fn digest(&self) -> Digest {
        self.digest
    }

    pub fn total(&self) -> u64 {
        self.total
    }

    /// Sets all bytes.
    pub fn fill(&mut self, bytes: Bytes) {
        self.front = bytes.into();
        self.held.clear();
        self.held_bytes = 0;
    }

    /// Returns whether a chunk belongs to this snapshot.
    pub fn is(&self, mark: LogPosition, digest: Digest, total: u64) -> bool {
        (self.mark, self.digest, self.total) == (mark, digest, total)
    }

    /// Adds a chunk. Duplicates, and chunks that are too far ahead, are ignored.
    pub fn take(&mut self, offset: u64, chunk: Bytes) {
        let end = offset.saturating_add(chunk.len() as u64);
        let ahead = end.saturating_sub(self.received());
        if end > self.total || ahead == 0 || ahead > HELD_BYTES_MAX {
            return;
        }
        if offset > self.received() {
            return self.hold(offset, chunk);
        }
        self.join(offset, &chunk);
        while let Some(first) = self.held.first_entry().filter(|first| *first.key() <= self.front.len() as u64) {
            let (offset, chunk) = first.remove_entry();
            self.held_bytes -= chunk.len() as u64;
            self.join(offset, &chunk);
        }
    }

    /// Appends the bytes of a chunk that haven't been received yet.
    fn join(&mut self, offset: u64, chunk: &[u8]) {
        let known = usize::try_from(self.received() - offset).unwrap_or(usize::MAX);
        self.front.extend_from_slice(chunk.get(known..).unwrap_or_default());
    }

    fn hold(&mut self, offset: u64, chunk: Bytes) {
        let bytes = chunk.len() as u64;
        let is_longest = self.held.get(&offset).is_none_or(|held| held.len() < chunk.len());
        if is_longest && self.held_bytes + bytes <= HELD_BYTES_MAX {
            let replaced = self.held.insert(offset, chunk);
            self.held_bytes += bytes - replaced.map_or(0, |replaced| replaced.len() as u64);
        }
    }

    /// Returns the offset before which all bytes have arrived.
    pub fn received(&self) -> u64 {
        self.front.len() as u64
    }

    /// Returns the first gaps between the chunks that have arrived.
    pub fn missing(&self) -> Vec<Range<u64>> {
        let mut missing = Vec::new();
        let mut end = self.received();
        for (offset, chunk) in &self.held {
            if *offset > end && missing.len() < MISSING_MAX {
                missing.push(end..*offset);
            }
            end = end.max(offset + chunk.len() as u64);
        }
        missing
    }

    pub fn is_complete(&self) -> bool {
        self.received() == self.total
    }

    /// Returns the snapshot if its digest and position are right.
    pub fn finish(self) -> Option<SnapshotImage> {
        SnapshotImage::decode(self.front.into(), self.digest).filter(|image| image.position() == self.mark)
    }
}
