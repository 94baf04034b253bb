//! The latest samples of one stream's entities, and which of them the log lacks.

use crate::{
    raft::NodeId,
    state::Stride,
    wire::streams::{Batch, Entry, Note},
};
use std::ops::Range;

/// The samples of one stream.
#[derive(Default)]
pub(super) struct Outgoing {
    pub batch: Batch,
    /// The size of each value, unless they differ.
    pub size: Option<usize>,
    /// The time between two batches.
    pub interval: f64,
    /// The number of batches so far, and whether the last one is from this frame.
    pub count: u64,
    pub is_fresh: bool,
    /// Ordered by id.
    pub items: Vec<Item>,
    /// The weights of the items, for each peer that doesn't weigh them all the same.
    pub weights: Vec<(NodeId, Vec<f32>)>,
    due: f64,
    bytes: Vec<u8>,
    /// The batch before, and how many of its items have been passed.
    former: (Vec<Item>, Vec<u8>, usize),
}

/// The sample of one entity.
#[derive(Clone)]
pub(super) struct Item {
    pub id: u64,
    jumps: u8,
    pub note: Note,
    /// The packed sample, and then the value for checkpoints if that is relative to something else.
    value: Range<usize>,
    sample_end: usize,
    pub changed_at: f64,
    pub saved_at: f64,
    /// Whether it has changed since its last checkpoint, and whether that is still on its way.
    pub is_unsaved: bool,
    /// Whether it still has the log's value, with which it became this app's. Checkpoints leave it out then.
    pub is_untouched: bool,
    pub is_in_flight: bool,
    /// How far it is from the log's value.
    pub stride: Stride,
}

/// What has happened to an entity since its last sample, apart from its value.
#[derive(Clone, Copy, Default)]
pub(super) struct Happenings {
    pub has_jumped: bool,
    /// Its earlier samples no longer count.
    pub is_renewed: bool,
    /// The log has another value for it.
    pub differs_from_log: bool,
}

impl Item {
    /// Samples can be lost, so a value is sent again and again until it is committed.
    pub fn is_active(&self) -> bool {
        self.is_unsaved || self.is_in_flight
    }

    pub fn needs_checkpoint(&self) -> bool {
        self.is_unsaved && !self.note.is_early
    }

    /// Returns about how many bytes it takes in a packet.
    #[inline]
    pub fn cost(&self) -> usize {
        self.sample_end - self.value.start + 1 + if self.note == Note::default() { 0 } else { self.note.size() }
    }
}

impl Outgoing {
    /// Returns whether to take samples in a frame that has lasted `delta`.
    pub fn is_due(&mut self, now: f64, delta: f64, interval: f64) -> bool {
        // The frame that is closest to the time gets it.
        if now + delta / 2.0 < self.due {
            return false;
        }
        self.due = if now - self.due > interval { now } else { self.due } + interval;
        self.interval = interval;
        true
    }

    /// Replaces the samples. [`add`](Self::add) the new ones, ordered by id.
    pub fn begin(&mut self, batch: Batch, size: Option<usize>) {
        std::mem::swap(&mut self.items, &mut self.former.0);
        std::mem::swap(&mut self.bytes, &mut self.former.1);
        self.items.clear();
        self.bytes.clear();
        self.weights.clear();
        (self.batch, self.size, self.is_fresh, self.former.2) = (batch, size, true, 0);
        self.count += 1;
    }

    /// Adds a sample. `pack` returns where that ends, or `None` if it can't be sent.
    #[inline]
    pub fn add(
        &mut self,
        id: u64,
        note: Note,
        happenings: Happenings,
        stride: Stride,
        is_untouched: impl FnOnce() -> bool,
        pack: impl FnOnce(&mut Vec<u8>) -> Option<usize>,
    ) -> bool {
        let (start, now) = (self.bytes.len(), self.batch.time);
        let Some(sample_end) = pack(&mut self.bytes) else {
            self.bytes.truncate(start);
            return false;
        };
        self.batch.has_notes |= note != Note::default();
        let (value, (items, bytes, passed)) = (start..self.bytes.len(), &mut self.former);
        *passed += items[*passed..].iter().take_while(|item| item.id < id).count();
        let Some(former) = items.get(*passed).filter(|former| former.id == id) else {
            let (jumps, is_unsaved, is_in_flight) = (0, true, false);
            self.items.push(Item {
                id,
                jumps,
                note,
                value,
                sample_end,
                changed_at: now,
                saved_at: now,
                is_unsaved,
                is_untouched: is_untouched(),
                is_in_flight,
                stride,
            });
            return true;
        };
        let Happenings { has_jumped, is_renewed, differs_from_log } = happenings;
        let has_changed = bytes[former.value.clone()].iter().ne(&self.bytes[start..]) || note != former.note;
        let jumps = former.jumps.wrapping_add(has_jumped.into());
        let mut item = Item { note, value, sample_end, jumps, stride, ..*former };
        if has_changed || is_renewed || (differs_from_log && !former.is_active()) {
            // The next checkpoint is due a second after the movement has begun.
            item.saved_at = if former.is_active() { former.saved_at } else { now };
            (item.changed_at, item.is_unsaved) = (now, true);
            item.is_untouched &= !has_changed && !differs_from_log;
        }
        self.items.push(item);
        true
    }

    pub fn item(&self, id: u64) -> Option<&Item> {
        self.items.binary_search_by_key(&id, |item| item.id).ok().map(|found| &self.items[found])
    }

    #[inline]
    pub fn entry(&self, item: &Item) -> Entry<'_> {
        Entry { id: item.id, jumps: item.jumps, note: item.note, value: &self.bytes[item.value.start..item.sample_end] }
    }

    /// Returns the entry for a checkpoint.
    pub fn saved_entry(&self, item: &Item) -> Entry<'_> {
        let (sample, value) = (self.entry(item), &self.bytes[item.sample_end..item.value.end]);
        if value.is_empty() { sample } else { Entry { value, ..sample } }
    }
}
