//! Counts watchers behind caches, with a number of requests that doesn't grow with theirs.
//!
//! Only a sample reports to the server. Whenever the sample gets too large, it is halved.

use super::head::Count;
use crate::raft::Moment;
use std::{collections::BTreeMap, time::Duration};

/// How often a watcher in the sample reports, and how long that counts.
pub(super) const REPORT_INTERVAL: Duration = Duration::from_secs(30);
const REPORT_LIFETIME: Duration = Duration::from_secs(65);
const SAMPLE_MAX: usize = 64;
/// A smaller sample is doubled, once its watchers have had time to learn of the last change.
const SAMPLE_MIN: usize = 16;
const CHANGE_INTERVAL: Duration = Duration::from_secs(5);
const LEVEL_MAX: u32 = 20;

#[derive(Debug, Default)]
pub(super) struct Census {
    level: u32,
    changed_at: Moment,
    /// Invariant: at most `SAMPLE_MAX` ids, each ending in `level` zero bits.
    sample: BTreeMap<u64, Moment>,
}

impl Census {
    pub fn report(&mut self, now: Moment, watcher: u64) {
        if watcher.trailing_zeros() < self.level {
            return;
        }
        self.sample.insert(watcher, now);
        if self.sample.len() > SAMPLE_MAX {
            (self.level, self.changed_at) = ((self.level + 1).min(LEVEL_MAX), now);
            self.sample.retain(|other, _| other.trailing_zeros() >= self.level);
        }
        if self.sample.len() > SAMPLE_MAX {
            self.sample.pop_last();
        }
    }

    pub fn count(&mut self, now: Moment) -> Count {
        self.sample.retain(|_, reported| now < *reported + REPORT_LIFETIME);
        let watchers = (self.sample.len() as u32) << self.level;
        if self.sample.len() < SAMPLE_MIN && now >= self.changed_at + CHANGE_INTERVAL {
            (self.level, self.changed_at) = (self.level.saturating_sub(1), now);
        }
        Count { watchers, level: self.level }
    }
}
