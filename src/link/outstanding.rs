//! Flow control: how much was sent on a connection without confirmation that it arrived.
//!
//! Neither matchbox nor the browser applies backpressure. A frozen page looks connected, and everything sent to it
//! piles up until the page is discarded. Pings use the same channels as all other frames: once one is answered,
//! everything sent before it has either arrived or been lost.

use crate::raft::Moment;
use std::collections::VecDeque;

/// The maximum number of bytes sent on a connection but not yet confirmed by a pong. Any more frames are refused. A
/// browser buffers up to 16 MiB; the consensus windows take a quarter of this limit.
pub const UNANSWERED_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Above this, a ping is due immediately, so that a responsive peer never reaches the limit.
const URGENT_BYTES: u64 = UNANSWERED_BYTES_MAX as u64 / 4;
/// The maximum number of pings awaiting a pong. The oldest is dropped to make room.
const PINGS_MAX: usize = 16;

/// The bytes sent on a connection, and how many of them are confirmed.
#[derive(Default)]
pub(super) struct Outstanding {
    sent: u64,
    confirmed: u64,
    /// When each ping was sent, and the number of bytes sent before it.
    pings: VecDeque<(Moment, u64)>,
    ping_requested: bool,
}

impl Outstanding {
    /// Records sent bytes. Returns whether a ping is due immediately.
    pub(super) fn record_sent(&mut self, bytes: usize) -> bool {
        self.sent += bytes as u64;
        let urgent = !self.ping_requested && self.sent - self.confirmed > URGENT_BYTES;
        self.ping_requested |= urgent;
        urgent
    }

    /// Returns whether this many more bytes would exceed the limit.
    pub(super) fn is_full(&self, bytes: usize) -> bool {
        self.sent - self.confirmed + bytes as u64 > UNANSWERED_BYTES_MAX as u64
    }

    pub(super) fn bytes(&self) -> u64 {
        self.sent - self.confirmed
    }

    /// Returns when the oldest ping was sent that is newer than all answered ones.
    pub(super) fn oldest_ping(&self) -> Option<Moment> {
        self.pings.front().map(|(sent_at, _)| *sent_at)
    }

    pub(super) fn record_ping(&mut self, now: Moment) {
        if self.pings.len() >= PINGS_MAX {
            self.pings.pop_front();
        }
        self.pings.push_back((now, self.sent));
    }

    /// Confirms everything sent before the ping sent at `sent_at`.
    pub(super) fn record_pong(&mut self, sent_at: Moment) {
        let Some(position) = self.pings.iter().position(|(at, _)| *at == sent_at) else { return };
        if let Some((_, sent)) = self.pings.drain(..=position).next_back() {
            self.confirmed = self.confirmed.max(sent);
            self.ping_requested = false;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn a_pong_confirms_what_was_sent_before_its_ping() {
        let (mut outstanding, start) = (Outstanding::default(), Moment::ZERO);
        assert!(!outstanding.record_sent(1_000));
        outstanding.record_ping(start);
        assert!(outstanding.record_sent(UNANSWERED_BYTES_MAX - 1_000), "a ping is due");
        assert!(!outstanding.record_sent(0), "only once");
        assert!(outstanding.is_full(1));
        outstanding.record_pong(start + Duration::from_secs(1));
        assert!(outstanding.is_full(1), "no ping was sent then");
        outstanding.record_pong(start);
        assert!(!outstanding.is_full(1_000) && outstanding.is_full(1_001));
        assert!(outstanding.record_sent(0), "another ping is due");
    }

    #[test]
    fn the_oldest_ping_is_dropped_when_there_are_too_many() {
        let mut outstanding = Outstanding::default();
        outstanding.record_sent(100);
        let at = |second| Moment::ZERO + Duration::from_secs(second);
        (0..=PINGS_MAX as u64).for_each(|second| outstanding.record_ping(at(second)));
        outstanding.record_pong(at(0));
        assert_eq!(outstanding.confirmed, 0);
        outstanding.record_pong(at(1));
        assert_eq!(outstanding.confirmed, 100);
    }
}
