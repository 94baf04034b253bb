//! Congestion control: how many bytes may be in flight to another node.
//!
//! Leaving this to WebRTC isn't enough. SCTP speeds up until a router's queue overflows, and the native implementation
//! then resends one packet per round trip, while heartbeats wait behind them. So the window only grows while answers
//! are prompt, and shrinks as soon as a queue delays them.

use std::time::Duration;

/// The smallest window. A node that is slow for other reasons, such as its disk, still gets this much at a time.
const BYTES_MIN: usize = 32 * 1024;
/// How much longer than the quickest answer another one may take before the window shrinks.
const QUEUE_MAX: Duration = Duration::from_millis(50);
/// The window changes by this share of each acknowledgement, and therefore of itself in each round trip.
const STEP_SHARE: usize = 4;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Window {
    bytes: usize,
    quickest: Duration,
}

impl Default for Window {
    fn default() -> Self {
        Self { bytes: BYTES_MIN, quickest: Duration::MAX }
    }
}

impl Window {
    pub fn bytes(&self, limit: usize) -> usize {
        self.bytes.min(limit)
    }

    /// Handles an answer that has reduced the bytes in flight from `before` to `after`.
    pub fn answered(&mut self, round_trip: Duration, before: usize, after: usize) {
        self.quickest = self.quickest.min(round_trip);
        let step = before.saturating_sub(after) / STEP_SHARE;
        if round_trip - self.quickest > QUEUE_MAX {
            self.bytes = self.bytes.saturating_sub(step).max(BYTES_MIN);
        } else if before >= self.bytes * 3 / 4 {
            // A window that is hardly used says nothing about the line.
            self.bytes += step;
        }
    }

    /// Handles messages that were lost or overtaken.
    pub fn halve(&mut self) {
        self.bytes = (self.bytes / 2).max(BYTES_MIN);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trickle_of_commands_does_not_widen_the_window() {
        let mut window = Window::default();
        (0..10_000).for_each(|_| window.answered(Duration::ZERO, 1_000, 0));
        assert_eq!(window.bytes(usize::MAX), BYTES_MIN);
    }
}
