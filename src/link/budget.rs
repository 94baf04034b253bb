//! A token bucket, for anything that is limited to a rate.

use crate::raft::Moment;
use std::time::Duration;

/// Allows `burst` units at once, and refills within `period`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Budget {
    burst: u32,
    period: Duration,
    /// When the bucket is full again.
    full_at: Moment,
}

impl Budget {
    pub(crate) const fn new(burst: u32, period: Duration) -> Self {
        Self { burst, period, full_at: Moment::ZERO }
    }

    /// Takes `units` if they are left. Returns whether they were.
    pub(crate) fn take(&mut self, now: Moment, units: usize) -> bool {
        let is_left = self.available_at(units) <= now;
        if is_left {
            self.full_at = self.full_at.max(now) + self.cost(units);
        }
        is_left
    }

    /// Returns when `units` can be taken. They must not be more than the burst.
    pub(crate) fn available_at(&self, units: usize) -> Moment {
        let spare = self.period.saturating_sub(self.cost(units));
        Moment(self.full_at.0.saturating_sub(spare.as_nanos() as u64))
    }

    fn cost(&self, units: usize) -> Duration {
        self.period.saturating_mul(u32::try_from(units).unwrap_or(u32::MAX)) / self.burst
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_budget_allows_a_burst_and_then_a_rate() {
        let mut budget = Budget::new(8, Duration::from_secs(60));
        let at = |seconds| Moment::ZERO + Duration::from_secs(seconds);
        let mut taken = |seconds| (0..100).filter(|_| budget.take(at(seconds), 1)).count();
        assert_eq!([taken(0), taken(7), taken(15), taken(1_000)], [8, 0, 2, 8]);
    }
}
