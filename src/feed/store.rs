//! What a server keeps of one feed. It is only in memory: the publisher uploads again what a server has lost.

use super::{
    Upload,
    census::Census,
    head::{HEAD_BYTES_MAX, HEADS_MAX, Receipt},
    record::{Kind, Record},
};
use crate::{raft::Moment, wire};
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The maximum number of parts in an inventory.
pub(super) const PARTS_MAX: usize = 16_384;
/// What a small part counts as, for its bookkeeping.
const PART_BYTES_MIN: usize = 1_024;

/// The records of one feed at a server, which can't read them. The `host` example serves them over HTTP.
#[derive(Debug)]
pub struct Store {
    id: u64,
    /// The latest stamp of a head or an inventory.
    stamp: u128,
    heads: VecDeque<(u128, Bytes)>,
    /// Each part, and whether the last inventory lacked it.
    parts: BTreeMap<u128, (Bytes, bool)>,
    /// Invariant: `bytes` is the cost of all parts, and at most `bytes_max`.
    bytes: usize,
    bytes_max: usize,
    census: Census,
}

/// Why a server refuses an upload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// It is repeated, or comes from a former leader.
    #[error("the feed has a newer head")]
    Outdated,
    /// It exceeds a limit.
    #[error("the feed is too large")]
    TooLarge,
}

impl Store {
    /// Creates a store for parts of this total size. Blobs may fill only three quarters of it, so that the log goes on.
    pub fn new(bytes_max: usize) -> Self {
        let (id, (heads, parts, census)) = (u64::from_le_bytes(wire::random_bytes()), Default::default());
        Self { id, stamp: 0, heads, parts, bytes: 0, bytes_max, census }
    }

    /// Stores an upload. Returns the body of the response.
    ///
    /// # Errors
    /// Returns an error at the first record that is outdated or doesn't fit. Those before it are stored.
    pub fn accept(&mut self, now: Moment, upload: Upload) -> Result<Vec<u8>, StoreError> {
        let mut held = Vec::new();
        for record in upload.0 {
            match record.kind {
                Kind::Head => self.add_head(&record)?,
                Kind::Inventory => held = self.keep(&record)?,
                Kind::State => self.add_part(&record, self.bytes_max)?,
                Kind::Blob => self.add_part(&record, self.bytes_max / 4 * 3)?,
                Kind::Forward | Kind::Order => {}
            }
        }
        let receipt = Receipt { store: self.id, count: self.census.count(now), held };
        Ok(wire::encode(&receipt).expect("numbers always have an encoding"))
    }

    /// Returns the heads after a stamp, or only the latest one after the stamp zero. Returns `None` if there are none yet.
    pub fn heads_after(&self, stamp: u128) -> Option<Bytes> {
        let skipped = if stamp == 0 { self.heads.len().saturating_sub(1) } else { 0 };
        let newer = self.heads.iter().skip(skipped).filter(|(other, _)| *other > stamp);
        let bytes = newer.map(|(_, head)| &head[..]).collect::<Vec<_>>().concat();
        (!bytes.is_empty()).then(|| bytes.into())
    }

    /// Returns a part. It is the same whenever and wherever it is asked for.
    pub fn part(&self, id: u128) -> Option<Bytes> {
        self.parts.get(&id).map(|(bytes, _)| bytes.clone())
    }

    /// Counts the watcher with this id.
    pub fn report(&mut self, now: Moment, watcher: u64) {
        self.census.report(now, watcher);
    }

    /// Returns the memory that the parts take, in bytes.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    fn advance(&mut self, record: &Record, bytes_max: usize) -> Result<(), StoreError> {
        self.stamp = match () {
            () if record.body().len() > bytes_max => return Err(StoreError::TooLarge),
            () if record.id <= self.stamp => return Err(StoreError::Outdated),
            () => record.id,
        };
        Ok(())
    }

    fn add_head(&mut self, head: &Record) -> Result<(), StoreError> {
        self.advance(head, HEAD_BYTES_MAX)?;
        if self.heads.len() == HEADS_MAX {
            self.heads.pop_front();
        }
        // A slice would keep the whole upload in memory.
        self.heads.push_back((head.id, Bytes::copy_from_slice(&head.bytes)));
        Ok(())
    }

    fn add_part(&mut self, part: &Record, bytes_max: usize) -> Result<(), StoreError> {
        if let Some((_, is_unlisted)) = self.parts.get_mut(&part.id) {
            *is_unlisted = false;
            return Ok(());
        }
        self.bytes = Some(self.bytes + cost(&part.bytes)).filter(|it| *it <= bytes_max).ok_or(StoreError::TooLarge)?;
        self.parts.insert(part.id, (Bytes::copy_from_slice(&part.bytes), false));
        Ok(())
    }

    /// Drops the parts that two inventories in a row lack, because watchers may have just been told about them. An empty
    /// inventory drops all parts and heads.
    fn keep(&mut self, inventory: &Record) -> Result<Vec<bool>, StoreError> {
        self.advance(inventory, PARTS_MAX * size_of::<u128>())?;
        let ids = inventory.body().as_chunks().0.iter().copied().map(u128::from_be_bytes);
        let listed: BTreeSet<u128> = ids.clone().collect();
        self.heads.retain(|_| !listed.is_empty());
        self.parts.retain(|id, (_, is_unlisted)| {
            let was_unlisted = std::mem::replace(is_unlisted, !listed.contains(id));
            !(listed.is_empty() || (was_unlisted && *is_unlisted))
        });
        self.bytes = self.parts.values().map(|(bytes, _)| cost(bytes)).sum();
        Ok(ids.map(|id| self.parts.contains_key(&id)).collect())
    }
}

fn cost(part: &[u8]) -> usize {
    part.len().max(PART_BYTES_MIN)
}
