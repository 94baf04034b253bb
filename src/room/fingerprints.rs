//! A running hash of what commands have changed, which peers compare to notice that their states differ.
//!
//! Hashing the whole state would take too long. The hashes of the changes are added up instead. Peers begin their sums at
//! different snapshots, so they compare by how much the sums have grown between two indexes.

use crate::raft::LogIndex;
use std::{collections::VecDeque, iter::successors};

/// The number of commands with changes that are remembered.
const SUMS_MAX: usize = 16 * 1024;

/// The sums after the latest commands that have changed something.
///
/// Invariant: `sums` isn't empty, is ordered by index, and ends at or before `applied`.
pub(crate) struct Fingerprints {
    sums: VecDeque<(LogIndex, u64)>,
    applied: LogIndex,
}

/// How a peer's sums relate to this node's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Difference {
    /// The commands from `first` to `last` have had other effects.
    pub first: LogIndex,
    pub last: LogIndex,
}

impl Fingerprints {
    /// Starts after the entry at `index`.
    pub fn after(index: LogIndex) -> Self {
        Self { sums: [(index, 0)].into(), applied: index }
    }

    /// Adds the hash of a command's changes, which is zero if there are none.
    pub fn record(&mut self, index: LogIndex, hash: u64) {
        self.applied = index;
        if hash != 0 {
            let sum = self.sums.back().map_or(0, |(_, sum)| *sum);
            self.sums.push_back((index, sum.wrapping_add(hash)));
            self.sums.drain(..self.sums.len().saturating_sub(SUMS_MAX));
        }
    }

    /// Returns sums for a peer: many recent ones and few old ones, in ascending order. Returns none if nothing has
    /// changed.
    pub fn sample(&self) -> Vec<(LogIndex, u64)> {
        let newest = self.sums.len() - 1;
        let ages = successors(Some(0), |age| Some(2 * age + 1)).take_while(|age| *age < newest);
        let mut sample: Vec<_> = ages.map(|age| self.sums[newest - age]).collect();
        if let Some(&(_, sum)) = sample.first() {
            sample.push(self.sums[0]);
            sample.reverse();
            sample.push((self.applied, sum));
        }
        sample
    }

    /// Returns the first part of the log in which a peer's sums have grown differently.
    pub fn compare(&self, sample: &[(LogIndex, u64)]) -> Option<Difference> {
        let offsets = sample.iter().filter_map(|(index, sum)| Some((*index, sum.wrapping_sub(self.sum_at(*index)?))));
        let (before, (last, _)) = offsets.clone().zip(offsets.skip(1)).find(|(one, next)| one.1 != next.1)?;
        Some(Difference { first: before.0.next(), last })
    }

    fn sum_at(&self, index: LogIndex) -> Option<u64> {
        let position = self.sums.partition_point(|(changed, _)| *changed <= index).checked_sub(1)?;
        (index <= self.applied).then_some(self.sums[position].1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Applies the entries after `start` up to `end`. Every third one changes nothing.
    fn peer(start: u64, end: u64, wrong: Option<u64>) -> Fingerprints {
        let mut peer = Fingerprints::after(LogIndex(start));
        for index in start + 1..=end {
            peer.record(LogIndex(index), index % 3 * index + u64::from(wrong == Some(index)));
        }
        peer
    }

    #[test]
    fn peers_agree_wherever_they_began_and_however_far_they_are() {
        let peers = [peer(0, 0, None), peer(0, 100, None), peer(40, 90, None), peer(95, 50_000, None)];
        for (one, other) in peers.iter().flat_map(|one| peers.iter().map(move |other| (one, other))) {
            assert_eq!(one.compare(&other.sample()), None);
        }
    }

    #[test]
    fn one_different_command_is_noticed_by_both() {
        for wrong in 1..=100 {
            let (right, faulty) = (peer(0, 100, None), peer(0, 100, Some(wrong)));
            for found in [right.compare(&faulty.sample()), faulty.compare(&right.sample())] {
                assert!(found.is_some_and(|it| (it.first.0..=it.last.0).contains(&wrong)), "{wrong}: {found:?}");
            }
        }
    }
}
