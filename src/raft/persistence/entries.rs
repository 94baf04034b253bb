//! Runs of consecutive entries that the log, followers, writes and messages share instead of copying.

use crate::raft::{Entry, LogIndex};
use serde::{Deserialize, Deserializer, Serialize, Serializer, ser::SerializeSeq};
use std::{
    collections::VecDeque,
    fmt,
    hash::{Hash, Hasher},
    ops::Range,
    sync::{Arc, OnceLock},
};

/// The maximum number of entries in a segment.
const SEGMENT_MAX: usize = 128;
/// Runs of at least this length are shared instead of copied.
const SHARED_MIN: usize = 8;
/// The minimum capacity of a new segment.
const SEGMENT_MIN: usize = 4;

/// Slots that are filled once, in order, and never change afterwards, so a slot known to be filled can be shared.
type Slots = Arc<[OnceLock<Entry>]>;

/// A run of consecutive entries. Cloning it is cheap, because clones refer to the same memory.
#[derive(Clone, Default)]
pub struct Entries {
    first: Option<Part>,
    rest: Vec<Part>,
}

/// A range of filled slots in one segment; never empty.
#[derive(Clone, Debug)]
struct Part {
    slots: Slots,
    filled: Range<usize>,
}

impl Part {
    fn of(entries: impl IntoIterator<Item = Entry>) -> Option<Self> {
        let slots: Slots = entries.into_iter().map(OnceLock::from).collect();
        let filled = 0..slots.len();
        (!filled.is_empty()).then_some(Self { slots, filled })
    }

    fn slots(&self) -> &[OnceLock<Entry>] {
        &self.slots[self.filled.clone()]
    }
}

/// An iterator over entries in log order.
#[derive(Clone, Debug)]
pub struct Iter<'a> {
    slots: std::slice::Iter<'a, OnceLock<Entry>>,
    rest: std::slice::Iter<'a, Part>,
}

impl<'a> Iterator for Iter<'a> {
    type Item = &'a Entry;

    fn next(&mut self) -> Option<&'a Entry> {
        loop {
            if let Some(slot) = self.slots.next() {
                return slot.get();
            }
            self.slots = self.rest.next()?.slots().iter();
        }
    }
}

impl<'a> IntoIterator for &'a Entries {
    type Item = &'a Entry;
    type IntoIter = Iter<'a>;

    fn into_iter(self) -> Iter<'a> {
        let first = self.first.as_ref().map_or(&[][..], Part::slots);
        Iter { slots: first.iter(), rest: self.rest.iter() }
    }
}

impl Entries {
    /// Returns the number of entries.
    pub fn len(&self) -> usize {
        self.parts().map(|part| part.filled.len()).sum()
    }

    /// Returns whether there are no entries.
    pub fn is_empty(&self) -> bool {
        self.first.is_none()
    }

    /// Returns the entries in log order.
    pub fn iter(&self) -> Iter<'_> {
        self.into_iter()
    }

    fn parts(&self) -> impl Iterator<Item = &Part> {
        self.first.iter().chain(&self.rest)
    }

    fn push(&mut self, part: Part) {
        match self.first {
            None => self.first = Some(part),
            Some(_) => self.rest.push(part),
        }
    }
}

impl From<Vec<Entry>> for Entries {
    fn from(entries: Vec<Entry>) -> Self {
        entries.into_iter().collect()
    }
}

impl FromIterator<Entry> for Entries {
    fn from_iter<I: IntoIterator<Item = Entry>>(entries: I) -> Self {
        Self { first: Part::of(entries), rest: Vec::new() }
    }
}

impl PartialEq for Entries {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl Eq for Entries {}

impl Hash for Entries {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len().hash(state);
        self.iter().for_each(|entry| entry.hash(state));
    }
}

impl fmt::Debug for Entries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl Serialize for Entries {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut sequence = serializer.serialize_seq(Some(self.len()))?;
        for entry in self.iter() {
            sequence.serialize_element(entry)?;
        }
        sequence.end()
    }
}

impl<'de> Deserialize<'de> for Entries {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Self::from)
    }
}

/// A log's entries. They are appended at the end and dropped from both ends. Entries that were shared before they were
/// dropped stay valid.
#[derive(Clone, Default)]
pub(in crate::raft) struct EntryList {
    segments: VecDeque<Segment>,
}

/// The entries from `first` on that share a block of memory. A clone of the list refers to the same slots. Whichever
/// clone fills the next slot first keeps it, and the other clone continues in a segment of its own.
#[derive(Clone)]
struct Segment {
    first: LogIndex,
    part: Part,
    /// Whether this list may fill more slots in the segment.
    is_open: bool,
}

impl Segment {
    fn next(&self) -> LogIndex {
        LogIndex(self.first.0 + self.part.filled.len() as u64)
    }

    /// Returns the slot of the entry at `index`.
    fn slot_of(&self, index: LogIndex) -> Option<usize> {
        let offset = usize::try_from(index.0.checked_sub(self.first.0)?).ok()?;
        (offset < self.part.filled.len()).then_some(self.part.filled.start + offset)
    }

    /// Returns the slots from the entry at `from` on.
    fn slots_from(&self, from: LogIndex) -> Range<usize> {
        self.slot_of(from).unwrap_or(self.part.filled.start)..self.part.filled.end
    }
}

impl EntryList {
    pub fn last(&self) -> Option<&Entry> {
        self.segments.back().and_then(|segment| segment.part.slots[segment.part.filled.end - 1].get())
    }

    pub fn get(&self, index: LogIndex) -> Option<&Entry> {
        let segment = &self.segments[self.segment_of(index)?];
        segment.part.slots[segment.slot_of(index)?].get()
    }

    /// Appends an entry. Its index must follow the last one.
    pub fn push(&mut self, mut entry: Entry) {
        if let Some(Segment { part: Part { slots, filled }, is_open: true, .. }) = self.segments.back_mut()
            && let Some(slot) = slots.get(filled.end)
        {
            match slot.set(entry) {
                Ok(()) => return filled.end += 1,
                Err(returned) => entry = returned,
            }
        }
        self.push_segment(entry);
    }

    /// Appends entries from the index `first` on, which must follow the last one. A long run becomes a segment of its
    /// own.
    pub fn append(&mut self, first: LogIndex, entries: impl ExactSizeIterator<Item = Entry>) {
        if entries.len() < SHARED_MIN {
            return entries.for_each(|entry| self.push(entry));
        }
        let part = Part::of(entries);
        self.segments.extend(part.map(|part| Segment { first, part, is_open: false }));
    }

    /// Appends a segment. Segments double in size from one to the next, so that short lists, and gaps between shared
    /// runs, stay small.
    fn push_segment(&mut self, entry: Entry) {
        let first = entry.index;
        let before = self.segments.back().filter(|segment| segment.is_open);
        let size = before.map_or(SEGMENT_MIN, |segment| (segment.part.slots.len() * 2).min(SEGMENT_MAX));
        let slots: Slots = std::iter::once(OnceLock::from(entry)).chain((1..size).map(|_| OnceLock::new())).collect();
        self.segments.push_back(Segment { first, part: Part { slots, filled: 0..1 }, is_open: true });
    }

    /// Appends the entries from `from` on, which must follow the last one. Long runs are shared, short ones are copied.
    pub fn extend(&mut self, from: LogIndex, entries: &Entries) {
        let mut first = entries.iter().next().map_or(from, |entry| entry.index);
        for part in entries.parts() {
            let segment = Segment { first, part: part.clone(), is_open: false };
            first = segment.next();
            if first <= from {
                continue;
            }
            let filled = segment.slots_from(from);
            if filled.len() >= SHARED_MIN {
                let first = from.max(segment.first);
                self.segments.push_back(Segment { first, part: Part { filled, ..segment.part }, is_open: false });
            } else {
                part.slots[filled].iter().filter_map(OnceLock::get).for_each(|entry| self.push(entry.clone()));
            }
        }
    }

    /// Drops the entries from `index` on.
    pub fn truncate_from(&mut self, index: LogIndex) {
        while self.segments.back().is_some_and(|segment| segment.first >= index) {
            self.segments.pop_back();
        }
        if let Some(segment) = self.segments.back_mut()
            && let Some(slot) = segment.slot_of(index)
        {
            segment.part.filled.end = slot;
        }
    }

    /// Drops the entries up to `index`.
    pub fn drop_to(&mut self, index: LogIndex) {
        while self.segments.front().is_some_and(|segment| segment.next() <= index.next()) {
            self.segments.pop_front();
        }
        if let Some(segment) = self.segments.front_mut()
            && let Some(slot) = segment.slot_of(index)
        {
            segment.part.filled.start = slot + 1;
            segment.first = index.next();
        }
    }

    /// Returns the entries from `from` on.
    pub fn iter_from(&self, from: LogIndex) -> impl Iterator<Item = &Entry> {
        let start = match self.segment_of(from) {
            Some(segment) => segment,
            None if self.starts_after(from) => 0,
            None => self.segments.len(),
        };
        let filled = move |segment: &Segment| segment.slots_from(from);
        let segments = self.segments.range(start..);
        segments.flat_map(move |segment| segment.part.slots[filled(segment)].iter().filter_map(OnceLock::get))
    }

    /// Shares the entries from `from` on.
    pub fn share_from(&self, from: LogIndex) -> Entries {
        self.share(from, <[_]>::len)
    }

    /// Shares the entries from `from` on, up to the first one that doesn't fit.
    pub fn share_while(&self, from: LogIndex, mut fits: impl FnMut(&Entry) -> bool) -> Entries {
        self.share(from, |slots| slots.iter().filter_map(OnceLock::get).take_while(|entry| fits(entry)).count())
    }

    /// Shares `count` entries from `from` on, or as many as there are.
    pub fn share_count(&self, from: LogIndex, count: u64) -> Entries {
        let mut missing = usize::try_from(count).unwrap_or(usize::MAX);
        self.share(from, |slots| {
            let taken = slots.len().min(missing);
            missing -= taken;
            taken
        })
    }

    /// Shares as many entries of each segment as `count` returns, and stops at the first segment that isn't shared to
    /// its end.
    fn share(&self, from: LogIndex, mut count: impl FnMut(&[OnceLock<Entry>]) -> usize) -> Entries {
        let mut shared = Entries::default();
        let Some(start) = self.segment_of(from) else { return shared };
        for segment in self.segments.range(start..) {
            let part = segment.slots_from(from);
            let filled = part.start..part.start + count(&segment.part.slots[part.clone()]);
            let is_all = filled.len() == part.len();
            if !filled.is_empty() {
                shared.push(Part { slots: segment.part.slots.clone(), filled });
            }
            if !is_all {
                break;
            }
        }
        shared
    }

    fn starts_after(&self, index: LogIndex) -> bool {
        self.segments.front().is_some_and(|segment| segment.first > index)
    }

    /// Returns the segment that contains the entry at `index`. Most lookups are near the end, and most segments are
    /// full, so a guess usually hits.
    fn segment_of(&self, index: LogIndex) -> Option<usize> {
        let last = self.segments.back()?;
        if index >= last.first {
            return (index < last.next()).then_some(self.segments.len() - 1);
        }
        if self.starts_after(index) {
            return None;
        }
        let behind = usize::try_from(last.first.0.saturating_sub(index.0)).ok()?.div_ceil(SEGMENT_MAX);
        let guess = self.segments.len().saturating_sub(1 + behind);
        let contains = |at: &usize| self.segments[*at].first <= index && index < self.segments[*at].next();
        let near = (guess..self.segments.len().min(guess + 3)).find(contains);
        near.or_else(|| self.segments.partition_point(|segment| segment.first <= index).checked_sub(1))
    }

    fn iter(&self) -> impl Iterator<Item = &Entry> {
        self.segments.iter().flat_map(|segment| segment.part.slots().iter().filter_map(OnceLock::get))
    }
}

impl PartialEq for EntryList {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl Eq for EntryList {}

impl Hash for EntryList {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.iter().for_each(|entry| entry.hash(state));
    }
}

impl fmt::Debug for EntryList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::raft::{LogTime, Payload, Term};

    fn entry(term: u64, index: u64) -> Entry {
        Entry { term: Term(term), index: LogIndex(index), time: LogTime(0), payload: Payload::Empty }
    }

    fn list(indexes: std::ops::RangeInclusive<u64>) -> EntryList {
        let mut list = EntryList::default();
        indexes.for_each(|index| list.push(entry(1, index)));
        list
    }

    /// Compares a list with its model, as a whole and at some offsets.
    fn assert_same(list: &EntryList, model: &VecDeque<Entry>, offsets: [u64; 5]) {
        let first = model.front().map_or(1, |entry| entry.index.0);
        assert!(list.iter().eq(model));
        assert_eq!(list.last(), model.back());
        assert_eq!(list.get(LogIndex(first - 1)), None);
        for offset in offsets {
            assert_eq!(list.get(LogIndex(first + offset)), model.get(offset as usize));
            let rest: Vec<&Entry> = model.iter().skip(offset as usize).collect();
            assert!(list.iter_from(LogIndex(first + offset)).eq(rest));
        }
    }

    fn terms<'a>(entries: impl Iterator<Item = &'a Entry>) -> Vec<u64> {
        entries.map(|entry| entry.term.0).collect()
    }

    #[test]
    fn an_entry_list_behaves_like_a_queue() {
        let mut state = 7_u64;
        let mut roll = |sides: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            (state >> 33) % sides
        };
        let (mut list, mut model) = (EntryList::default(), VecDeque::new());
        let mut kept: Vec<(Entries, Vec<Entry>, EntryList)> = Vec::new();
        for step in 0..3_000 {
            let first = model.front().map_or(1, |entry: &Entry| entry.index.0);
            let next = first + model.len() as u64;
            match roll(10) {
                0 => {
                    let from = first + roll(model.len() as u64 + 1);
                    list.truncate_from(LogIndex(from));
                    model.truncate((from - first) as usize);
                }
                1 if model.len() > 3 => {
                    let to = first + roll(model.len() as u64 - 1);
                    list.drop_to(LogIndex(to));
                    model.drain(..=(to - first) as usize);
                }
                2 if !model.is_empty() => {
                    let (from, count) = (roll(model.len() as u64), roll(400) as usize);
                    let expected: Vec<Entry> = model.iter().skip(from as usize).take(count).cloned().collect();
                    let end = first + from + count as u64;
                    let shared = list.share_while(LogIndex(first + from), |entry| entry.index.0 < end);
                    assert_eq!(list.share_from(LogIndex(first + from)).len(), model.len() - from as usize);
                    kept.push((shared, expected, list.clone()));
                }
                // A clone may fill the shared slots first.
                3 if !kept.is_empty() => {
                    let chosen = roll(kept.len() as u64) as usize;
                    let clone = &mut kept[chosen].2;
                    if let Some(last) = clone.last().map(|entry| entry.index.0) {
                        clone.push(entry(9_999, last + 1));
                    }
                }
                4 => {
                    let overlap = roll(20).min(model.len() as u64);
                    let new: Vec<Entry> = (next..next + roll(300)).map(|index| entry(step, index)).collect();
                    let old = model.range(model.len() - overlap as usize..).cloned();
                    let entries: Entries = old.chain(new.iter().cloned()).collect();
                    list.extend(LogIndex(next), &entries);
                    model.extend(new);
                }
                _ => {
                    for index in next..next + roll(200) {
                        list.push(entry(step, index));
                        model.push_back(entry(step, index));
                    }
                }
            }
            let offsets = [(); 5].map(|()| roll(model.len() as u64 + 3));
            assert_same(&list, &model, offsets);
        }
        assert!(kept.iter().all(|(shared, expected, _)| shared.iter().eq(expected) && shared.len() == expected.len()));
    }

    #[test]
    fn shared_entries_are_not_copied() {
        let list = list(1..=10);
        let shared = list.share_from(LogIndex(2));
        assert!(std::ptr::eq(shared.iter().next().unwrap(), list.get(LogIndex(2)).unwrap()));
    }

    #[test]
    fn each_of_two_clones_keeps_its_own_next_entry() {
        let mut one = list(1..=2);
        let mut other = one.clone();
        one.push(entry(2, 3));
        other.push(entry(3, 3));
        assert_eq!((terms(one.iter()), terms(other.iter())), (vec![1, 1, 2], vec![1, 1, 3]));
    }

    #[test]
    fn shared_entries_survive_being_overwritten() {
        let mut list = list(1..=3);
        let shared = list.share_from(LogIndex(2));
        list.truncate_from(LogIndex(2));
        list.push(entry(5, 2));
        assert_eq!((terms(shared.iter()), terms(list.iter())), (vec![1, 1], vec![1, 5]));
    }
}
