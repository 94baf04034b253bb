//! How fast WebRTC sends on a connection: SCTP's congestion control, which all channels of a connection share.
//!
//! This follows `rtc-sctp` 0.21. Acknowledgements are never lost and don't take part in queues. Messages are neither
//! bundled nor split, and the receiver's buffer is never full.

use super::Flight;
use bevy_quorum::raft::Moment;
use std::{collections::VecDeque, time::Duration};

/// The size of the largest packet.
const PACKET_BYTES: f64 = 1_191.0;
const WINDOW_FIRST: f64 = 4_380.0;
const WINDOW_MAX: f64 = 1_048_576.0;
/// When a packet counts as lost if none after it is acknowledged.
pub const TIMEOUT: Duration = Duration::from_secs(1);

/// One direction of a connection.
pub struct Association {
    /// The messages that don't fit in the window yet.
    pub pending: VecDeque<Flight>,
    in_flight: f64,
    window: f64,
    /// Above this, the window grows slowly.
    threshold: f64,
    /// Losses of packets that were sent before this have already been taken into account.
    reduced_at: Moment,
}

impl Default for Association {
    fn default() -> Self {
        Self {
            pending: VecDeque::new(),
            in_flight: 0.0,
            window: WINDOW_FIRST,
            threshold: WINDOW_MAX,
            reduced_at: Moment::ZERO,
        }
    }
}

impl Association {
    /// Returns the next message to send, if it fits in the window.
    pub fn next(&mut self) -> Option<Flight> {
        let bytes = self.pending.front()?.bytes as f64;
        if self.in_flight > 0.0 && self.in_flight + bytes > self.window {
            return None;
        }
        self.in_flight += bytes;
        self.pending.pop_front()
    }

    /// Takes into account that the receiver has a message.
    pub fn acknowledge(&mut self, flight: &Flight) {
        let bytes = flight.bytes as f64;
        self.in_flight = (self.in_flight - bytes).max(0.0);
        if !self.pending.is_empty() {
            let growth = if self.window <= self.threshold { bytes } else { PACKET_BYTES * bytes / self.window };
            self.window = (self.window + growth).min(WINDOW_MAX);
        }
    }

    /// Takes a loss into account. Returns `false` if only a timeout can reveal it, because nothing was sent later.
    pub fn lose(&mut self, now: Moment, flight: &Flight) -> bool {
        if self.in_flight == 0.0 {
            // It was sent on an earlier connection.
            return true;
        }
        let (bytes, has_timed_out) = (flight.bytes as f64, now >= flight.sent + TIMEOUT);
        if !has_timed_out && self.in_flight <= bytes {
            return false;
        }
        self.in_flight = (self.in_flight - bytes).max(0.0);
        if has_timed_out || flight.sent >= self.reduced_at {
            self.threshold = (self.window / 2.0).max(4.0 * PACKET_BYTES);
            self.window = if has_timed_out { PACKET_BYTES } else { self.threshold };
            self.reduced_at = now;
        }
        true
    }
}
