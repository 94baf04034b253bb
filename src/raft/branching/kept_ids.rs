//! Sets of kept commands. Their serials mostly follow each other, so a set stores ranges.

use crate::raft::{KeptId, NodeId, Serial};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Consecutive commands of one author, including the last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct IdRange {
    pub author: NodeId,
    pub first: Serial,
    pub last: Serial,
}

/// A set of kept commands: the last serial of each range, by its first command.
///
/// Invariant: no two ranges overlap or touch, so equal sets have equal bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<IdRange>", into = "Vec<IdRange>")]
pub(crate) struct KeptIds(BTreeMap<KeptId, Serial>);

impl KeptIds {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the number of commands.
    pub fn count(&self) -> usize {
        let count = self.ranges().fold(0_u64, |count, range| count.saturating_add(range.last.0 - range.first.0 + 1));
        usize::try_from(count).unwrap_or(usize::MAX)
    }

    pub fn ranges(&self) -> impl ExactSizeIterator<Item = IdRange> + Clone {
        self.0.iter().map(|(&(author, first), &last)| IdRange { author, first, last })
    }

    pub fn contains(&self, id: KeptId) -> bool {
        self.last_overlap(id.into()).is_some()
    }

    pub fn insert(&mut self, id: KeptId) {
        let (author, serial) = id;
        // Usually, the command continues its run.
        match self.0.range_mut(..=(author, Serial(serial.0.saturating_add(1)))).next_back() {
            Some(((other, _), last)) if *other == author && last.next() == serial => *last = serial,
            _ => self.insert_range(id.into()),
        }
    }

    /// Ignores a range that no author can have, because peers and files supply ranges too.
    fn insert_range(&mut self, mut range: IdRange) {
        if range.first > range.last || range.last > Serial::MAX {
            return;
        }
        let wider = IdRange { first: Serial(range.first.0.saturating_sub(1)), last: range.last.next(), ..range };
        while let Some(other) = self.take_overlap(wider) {
            range.first = range.first.min(other.first);
            range.last = range.last.max(other.last);
        }
        self.0.insert((range.author, range.first), range.last);
    }

    pub fn add(&mut self, other: &Self) {
        other.ranges().for_each(|range| self.insert_range(range));
    }

    pub fn without(&self, other: &Self) -> Self {
        let mut rest = self.clone();
        for removed in other.ranges() {
            while let Some(cut) = rest.take_overlap(removed) {
                if cut.first < removed.first {
                    rest.0.insert((cut.author, cut.first), Serial(removed.first.0 - 1));
                }
                if cut.last > removed.last {
                    rest.0.insert((cut.author, removed.last.next()), cut.last);
                }
            }
        }
        rest
    }

    pub fn intersection(&self, other: &Self) -> Self {
        self.without(&self.without(other))
    }

    /// Returns the commands in runs that are carried without gaps.
    pub fn lasting(&self) -> Self {
        self.ranges().filter(|range| range.first.is_lasting()).collect()
    }

    /// Forgets the ranges beyond this number. Returns whether there were any.
    pub fn truncate(&mut self, ranges: usize) -> bool {
        let was_longer = self.0.len() > ranges;
        while self.0.len() > ranges {
            self.0.pop_first();
        }
        was_longer
    }

    fn last_overlap(&self, range: IdRange) -> Option<IdRange> {
        let (&(author, first), &last) = self.0.range(..=(range.author, range.last)).next_back()?;
        (author == range.author && last >= range.first).then_some(IdRange { author, first, last })
    }

    fn take_overlap(&mut self, range: IdRange) -> Option<IdRange> {
        let overlap = self.last_overlap(range)?;
        self.0.remove(&(overlap.author, overlap.first));
        Some(overlap)
    }
}

impl From<KeptId> for IdRange {
    fn from((author, serial): KeptId) -> Self {
        Self { author, first: serial, last: serial }
    }
}

impl<T: Into<IdRange>> FromIterator<T> for KeptIds {
    fn from_iter<I: IntoIterator<Item = T>>(ranges: I) -> Self {
        let mut ids = Self::default();
        ranges.into_iter().for_each(|range| ids.insert_range(range.into()));
        ids
    }
}

impl From<Vec<IdRange>> for KeptIds {
    fn from(ranges: Vec<IdRange>) -> Self {
        ranges.into_iter().collect()
    }
}

impl From<KeptIds> for Vec<IdRange> {
    fn from(ids: KeptIds) -> Self {
        ids.ranges().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::Dice;
    use std::collections::BTreeSet;

    fn random_set(dice: &mut Dice) -> (KeptIds, BTreeSet<KeptId>) {
        let mut ids = KeptIds::default();
        let mut model = BTreeSet::new();
        for _ in 0..dice.roll() % 60 {
            let id = (NodeId(dice.roll() % 2), Serial(dice.roll() % 20));
            assert_eq!(ids.contains(id), !model.insert(id));
            ids.insert(id);
        }
        (ids, model)
    }

    #[test]
    fn ranges_behave_like_a_set_of_single_ids() {
        let mut dice = Dice::new(1);
        for _ in 0..500 {
            let (mut one, first) = random_set(&mut dice);
            let (other, second) = random_set(&mut dice);
            assert_eq!(one.count(), first.len());
            assert_eq!(one.without(&other), KeptIds::from_iter(&first - &second));
            assert_eq!(one.intersection(&other), KeptIds::from_iter(&first & &second));
            one.add(&other);
            assert_eq!(one, KeptIds::from_iter(&first | &second));
        }
    }

    #[test]
    fn impossible_ranges_are_ignored() {
        let range = |first, last| IdRange { author: NodeId(1), first: Serial(first), last: Serial(last) };
        assert!(KeptIds::from(vec![range(5, 4), range(0, u64::MAX)]).is_empty());
    }
}
