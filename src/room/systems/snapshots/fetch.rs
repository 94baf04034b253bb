//! Downloads those parts of a snapshot that this node lacks, and joins them with the ones that it has.

use super::{
    offer::Offer,
    parts::{LentParts, Part, unpack},
};
use crate::{
    blobs::{BlobKey, BlobProgress, Transfers},
    raft::{Dice, Input, Moment, WantedSnapshot},
    wire,
};
use bytes::Bytes;
use std::{collections::BTreeMap, time::Duration};

/// How often a node asks its peers to pack the snapshot. Notices can get lost, and new peers arrive.
const ASK_INTERVAL: Duration = Duration::from_millis(500);
/// The largest list, in bytes. That of the largest snapshot with the smallest parts fits. If a list or a part is too large,
/// the leader sends the whole snapshot instead.
const LIST_BYTES_MAX: usize = 384 * 1024;
/// How much has to arrive before the node waits for more. Otherwise, a single slow peer could delay it for good.
const PROGRESS_BYTES: usize = 64 * 1024;
/// The number of parts that are cut, unpacked or joined in one step.
const PARTS_AT_ONCE: usize = 16;

/// The download of one snapshot.
pub(super) struct Fetch {
    pub wanted: WantedSnapshot,
    dice: Dice,
    stage: Stage,
    next_ask: Moment,
    /// Whether there is work that waits for nobody.
    is_busy: bool,
    parts: Vec<Part>,
    /// The plain bytes of the parts that are here.
    plain: BTreeMap<BlobKey, Bytes>,
    /// The others, by their blobs.
    missing: BTreeMap<BlobKey, BlobKey>,
    /// The size of all blobs that were missing, and how much of them has arrived, is unpacked, and is known to the node.
    length: usize,
    received: usize,
    unpacked: usize,
    reported: usize,
    /// The first parts, in order.
    joined: Vec<u8>,
    joined_parts: usize,
    hasher: blake3::Hasher,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Asking,
    List(BlobKey),
    Parts,
    /// The node has the snapshot, or gets it from the leader alone.
    Ended,
}

/// The leader's list doesn't describe the snapshot.
struct WrongList;

impl Fetch {
    pub fn new(wanted: WantedSnapshot, dice: Dice) -> Self {
        Self {
            wanted,
            dice,
            stage: Stage::Asking,
            next_ask: Moment::ZERO,
            is_busy: false,
            parts: Vec::new(),
            plain: BTreeMap::new(),
            missing: BTreeMap::new(),
            length: 0,
            received: 0,
            unpacked: 0,
            reported: 0,
            joined: Vec::new(),
            joined_parts: 0,
            hasher: blake3::Hasher::new(),
        }
    }

    pub fn parts(&self) -> &[Part] {
        &self.parts
    }

    pub fn progress(&self) -> Option<BlobProgress> {
        (self.stage == Stage::Parts && self.length > 0)
            .then_some(BlobProgress { received: self.reported, length: self.length })
    }

    pub fn waits_for(&self, blob: BlobKey) -> bool {
        self.stage == Stage::List(blob) || self.missing.contains_key(&blob)
    }

    pub fn deadline(&self) -> Moment {
        match self.stage {
            Stage::Ended => Moment::NEVER,
            _ if self.is_busy => Moment::ZERO,
            _ => self.next_ask,
        }
    }

    /// Returns whether it is time to ask the peers.
    pub fn begin_asking(&mut self, now: Moment) -> bool {
        let is_due = self.stage != Stage::Ended && now >= self.next_ask;
        if is_due {
            self.next_ask = now + ASK_INTERVAL;
        }
        is_due
    }

    pub fn download_list(&mut self, now: Moment, list: BlobKey, transfers: &mut Transfers) {
        if self.stage == Stage::Asking && list.length as usize <= LIST_BYTES_MAX {
            self.stage = Stage::List(list);
            transfers.borrow(now, list);
        }
    }

    /// Does a little of the work. Returns what the node has to learn. `own` is this node's latest snapshot.
    pub fn work(
        &mut self,
        now: Moment,
        mut own: Option<&mut Offer>,
        lent: &mut LentParts,
        transfers: &mut Transfers,
    ) -> Option<Input> {
        self.is_busy = own.as_mut().is_some_and(|own| (0..PARTS_AT_ONCE).all(|_| own.cut_more()));
        let result = match self.stage {
            Stage::List(list) if !self.is_busy => {
                let bytes = transfers.content(list)?;
                transfers.stop_borrowing(list);
                self.plain.extend(own.iter().flat_map(|own| own.plain_parts()).cloned());
                self.download_parts(now, &bytes, lent, transfers)
                    .map(|()| Some(Input::SnapshotArriving(self.wanted.digest)))
            }
            Stage::Parts => self.unpack_parts(lent, transfers).and_then(|()| self.join_parts()),
            _ => Ok(None),
        };
        result.unwrap_or_else(|WrongList| {
            tracing::warn!("the leader has listed wrong parts for the room's state, so it has to send that by itself");
            self.stop(transfers);
            None
        })
    }

    fn download_parts(
        &mut self,
        now: Moment,
        list: &[u8],
        lent: &LentParts,
        transfers: &mut Transfers,
    ) -> Result<(), WrongList> {
        let parts: Vec<Part> = wire::decode(list, LIST_BYTES_MAX).map_err(|_| WrongList)?;
        let length: u64 = parts.iter().map(|part| u64::from(part.plain.length)).sum();
        if length != self.wanted.length || !parts.iter().all(Part::has_valid_sizes) {
            return Err(WrongList);
        }
        for part in parts.iter().filter(|part| !self.plain.contains_key(&part.plain)) {
            // A download that a newer snapshot has cut short may have brought it.
            self.missing.insert(lent.get(part.plain).unwrap_or(part.packed), part.plain);
        }
        // Each newcomer takes another order, so that they have different parts for each other.
        let mut blobs = Vec::from_iter(self.missing.keys().copied());
        blobs.sort_by_cached_key(|_| self.dice.roll());
        for blob in blobs {
            self.length += blob.length as usize;
            transfers.borrow(now, blob);
        }
        self.joined.reserve_exact(length as usize);
        self.parts = parts;
        self.stage = Stage::Parts;
        self.is_busy = true;
        Ok(())
    }

    fn unpack_parts(&mut self, lent: &mut LentParts, transfers: &mut Transfers) -> Result<(), WrongList> {
        let arrived = self.missing.iter().filter_map(|(blob, plain)| Some((*blob, *plain, transfers.content(*blob)?)));
        for (blob, plain, packed) in Vec::from_iter(arrived.take(PARTS_AT_ONCE)) {
            self.unpacked += packed.len();
            self.plain.insert(plain, unpack(&packed, plain).ok_or(WrongList)?);
            self.missing.remove(&blob);
            self.is_busy = true;
            lent.add(plain, || packed, transfers);
            transfers.stop_borrowing(blob);
        }
        let begun = self.missing.keys().filter_map(|blob| transfers.progress(*blob));
        self.received = self.unpacked + begun.map(|progress| progress.received).sum::<usize>();
        Ok(())
    }

    fn join_parts(&mut self) -> Result<Option<Input>, WrongList> {
        let next = self.parts[self.joined_parts..].iter().map_while(|part| self.plain.get(&part.plain));
        for bytes in next.take(PARTS_AT_ONCE) {
            self.hasher.update(bytes);
            self.joined.extend_from_slice(bytes);
            self.joined_parts += 1;
            self.is_busy = true;
        }
        let digest = self.wanted.digest;
        if self.joined_parts < self.parts.len() {
            if self.received < self.reported + PROGRESS_BYTES {
                return Ok(None);
            }
            self.reported = self.received;
            return Ok(Some(Input::SnapshotArriving(digest)));
        }
        if self.hasher.finalize() != digest.0 {
            return Err(WrongList);
        }
        self.stage = Stage::Ended;
        Ok(Some(Input::SnapshotFetched { digest, bytes: std::mem::take(&mut self.joined).into() }))
    }

    pub fn stop(&mut self, transfers: &mut Transfers) {
        if let Stage::List(list) = std::mem::replace(&mut self.stage, Stage::Ended) {
            transfers.stop_borrowing(list);
        }
        for blob in std::mem::take(&mut self.missing).into_keys() {
            transfers.stop_borrowing(blob);
        }
    }
}
