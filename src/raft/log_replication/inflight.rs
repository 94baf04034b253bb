//! Messages in flight, and how long their answers take.

use crate::raft::Moment;
use std::{collections::VecDeque, time::Duration};

/// The maximum number of messages in flight to one node, however small they are.
pub(in crate::raft) const MESSAGES_MAX: usize = 256;

/// A window of unanswered messages. Each is identified by the last number it contains.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Inflight {
    messages: VecDeque<Sent>,
    bytes: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Sent {
    last: u64,
    bytes: usize,
    at: Moment,
}

impl Inflight {
    pub fn sent(&mut self, last: u64, bytes: usize, at: Moment) {
        self.bytes += bytes;
        self.messages.push_back(Sent { last, bytes, at });
    }

    /// Removes the messages up to `last` and returns when the last of them was sent.
    pub fn answered(&mut self, last: u64) -> Option<Moment> {
        let mut at = None;
        while let Some(sent) = self.messages.pop_front_if(|sent| sent.last <= last) {
            self.bytes -= sent.bytes;
            at = Some(sent.at);
        }
        at
    }

    pub fn clear(&mut self) {
        *self = Self::default();
    }

    pub fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    pub fn has_room(&self, window_bytes: usize) -> bool {
        self.bytes < window_bytes && self.messages.len() < MESSAGES_MAX
    }

    /// Returns the number of messages, and their bytes.
    pub fn size(&self) -> (usize, usize) {
        (self.messages.len(), self.bytes)
    }

    /// Returns when the oldest message was sent.
    pub fn oldest(&self) -> Option<Moment> {
        self.messages.front().map(|sent| sent.at)
    }
}

/// The measured round trip to a node, and the retry timeout derived from it as in RFC 6298.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct RoundTrip {
    smoothed_ns: u64,
    variation_ns: u64,
    measured: bool,
}

impl Default for RoundTrip {
    fn default() -> Self {
        Self { smoothed_ns: 120_000_000, variation_ns: 0, measured: false }
    }
}

impl RoundTrip {
    /// Allowance for late timers and schedulers.
    const SLACK_NS: u64 = 10_000_000;
    /// The longest retry timeout, unless round trips themselves are longer.
    const TIMEOUT_MAX_NS: u64 = 400_000_000;
    /// A longer sample was caused by a paused node, not by the network.
    const SAMPLE_MAX_NS: u64 = 3_000_000_000;

    pub fn observe(&mut self, sample: Duration) {
        let sample_ns = nanoseconds(sample).min(Self::SAMPLE_MAX_NS);
        if !self.measured {
            *self = Self { smoothed_ns: sample_ns, variation_ns: sample_ns / 4, measured: true };
            return;
        }
        let difference_ns = self.smoothed_ns.abs_diff(sample_ns);
        self.variation_ns = (self.variation_ns * 3 + difference_ns) / 4;
        self.smoothed_ns = (self.smoothed_ns * 7 + sample_ns) / 8;
    }

    /// Takes a sample from an answer that didn't wait for the disk. Ignores it where disks take most of the time.
    pub fn observe_network(&mut self, sample: Duration) {
        if !self.measured || nanoseconds(sample).saturating_mul(4) >= self.smoothed_ns * 3 {
            self.observe(sample);
        }
    }

    /// Returns how long to wait for an answer after `retries` attempts have failed.
    pub fn retry_timeout(&self, retries: u32) -> Duration {
        let first_ns = self.smoothed_ns * 5 / 4 + self.variation_ns * 4 + Self::SLACK_NS;
        let most_ns = Self::TIMEOUT_MAX_NS.max(self.smoothed_ns * 2);
        Duration::from_nanos((first_ns << retries.min(4)).min(most_ns))
    }
}

/// The longest recent delay. It rises immediately and halves within about 350 heartbeats.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(in crate::raft) struct DecayingMax(pub Duration);

impl DecayingMax {
    /// Takes a sample, which counts for at most `limit`. A single long delay may have been a pause, not the network.
    pub fn observe(&mut self, sample: Duration, limit: Duration) {
        self.0 = self.0.max(sample.min(limit));
    }

    /// Decays by one heartbeat.
    pub fn fade(&mut self) {
        self.0 -= self.0 / 512;
    }
}

fn nanoseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    #[test]
    fn a_window_is_limited_by_bytes() {
        let mut inflight = Inflight::default();
        inflight.sent(1, 60, Moment::ZERO);
        assert!(inflight.has_room(100));
        inflight.sent(2, 60, Moment::ZERO);
        assert!(!inflight.has_room(100));
        inflight.answered(1);
        assert!(inflight.has_room(100) && !inflight.is_empty());
    }

    #[test]
    fn the_retry_timeout_is_slightly_longer_than_a_steady_round_trip() {
        let mut round_trip = RoundTrip::default();
        for _ in 0..50 {
            round_trip.observe(ms(100));
        }
        assert!((ms(110)..ms(140)).contains(&round_trip.retry_timeout(0)), "{:?}", round_trip.retry_timeout(0));
    }

    #[test]
    fn a_pause_does_not_count_as_a_round_trip() {
        let mut round_trip = RoundTrip::default();
        round_trip.observe(ms(600_000));
        assert!(round_trip.retry_timeout(0) <= ms(6_000), "{:?}", round_trip.retry_timeout(0));
    }

    #[test]
    fn the_retry_timeout_grows_with_each_failure_up_to_a_limit() {
        let mut round_trip = RoundTrip::default();
        round_trip.observe(ms(20));
        assert!(round_trip.retry_timeout(1) > round_trip.retry_timeout(0));
        assert_eq!(round_trip.retry_timeout(100), ms(400));
    }

    #[test]
    fn an_old_maximum_decays() {
        let mut delay = DecayingMax(ms(400));
        (0..355).for_each(|_| delay.fade());
        assert!((ms(190)..ms(210)).contains(&delay.0), "{delay:?}");
    }
}
