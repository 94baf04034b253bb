//! How much to request from a peer at once.
//!
//! WebRTC's own congestion control fills every queue on the way until packets are lost, and consensus shares these
//! queues. So a receiver requests only as much as keeps a few pieces in them, as in FAST TCP: when answers take longer
//! than the fastest ones, it requests less.

use crate::raft::Moment;
use std::time::Duration;

/// The number of pieces to request from a peer whose connection isn't known yet.
const PIECES_FIRST: f32 = 16.0;
const PIECES_MIN: f32 = 4.0;
const PIECES_MAX: f32 = 2_048.0;
/// The usual number of pieces in a request: half a chunk.
const PIECES_AT_ONCE: u32 = 8;
/// The number of pieces that should wait in queues, so that the connection is never idle.
const QUEUED: f32 = 3.0;
/// When fewer pieces wait, the window grows faster, by this share of itself in each round.
const QUEUED_MIN: f32 = 0.5;
const GROWTH: f32 = 0.1;
/// When this many pieces wait on average, the window stops doubling.
const QUEUED_AT_START: f32 = 12.0;
/// Delays shorter than this don't come from queues, but from programs that are busy.
const TOLERANCE: Duration = Duration::from_millis(1);
/// Successive answers differ by up to this much because of the pieces that this node has requested. Larger differences
/// come from busy programs or a bad radio link, where fewer requests wouldn't make the answers faster.
const JITTER_OF_QUEUES: Duration = Duration::from_millis(10);
/// The fastest answer counts for one to two of these intervals, because routes change.
const FASTEST_INTERVAL: Duration = Duration::from_secs(30);
const TIMEOUT_MIN: Duration = Duration::from_millis(200);
const TIMEOUT_MAX: Duration = Duration::from_secs(2);

/// The window for requests on one connection.
#[derive(Debug)]
pub(super) struct Window {
    /// Whether TCP carries the pieces. It loses none, but holds all of them back while it sends one again.
    pub is_tunnel: bool,
    /// The longest recent leap in the delays. Queues grow more evenly.
    leap: Duration,
    pieces: f32,
    /// Whether the window doubles in each round.
    is_starting: bool,
    /// The fastest answers in the previous interval and in the current one.
    fastest: [Duration; 2],
    interval_end: Moment,
    /// The fastest answer in this round.
    round: Duration,
    /// The number of answers in this round, and how long they took in total.
    answers: u32,
    total: Duration,
    round_end: Moment,
    smoothed: Duration,
    /// How long the last answer took.
    last: Option<Duration>,
    /// By how much the delays of successive answers differ.
    jitter: Duration,
    /// Whether the window has limited the requests in this round.
    is_full: bool,
}

impl Window {
    pub fn new(now: Moment) -> Self {
        Self {
            is_tunnel: false,
            leap: Duration::ZERO,
            pieces: PIECES_FIRST,
            is_starting: true,
            fastest: [Duration::MAX; 2],
            interval_end: now + FASTEST_INTERVAL,
            round: Duration::MAX,
            answers: 0,
            total: Duration::ZERO,
            round_end: now,
            smoothed: TIMEOUT_MAX / 2,
            last: None,
            jitter: Duration::ZERO,
            is_full: false,
        }
    }

    /// Returns the window for a further connection to the same peer.
    pub fn beside(&self, now: Moment, is_tunnel: bool) -> Self {
        Self { is_tunnel, smoothed: self.smoothed, ..Self::new(now) }
    }

    /// Returns how many pieces can be requested in addition to those under way. Waits until it is worth a message.
    pub fn free(&mut self, under_way: u32) -> u32 {
        let free = (self.pieces as u32).saturating_sub(under_way);
        let worthwhile = (self.pieces as u32 / 4).min(PIECES_AT_ONCE);
        self.is_full |= free < worthwhile;
        if free < worthwhile { 0 } else { free }
    }

    /// Takes into account how long the answer to anything took.
    pub fn record_round_trip(&mut self, now: Moment, delay: Duration) {
        if now >= self.interval_end {
            self.fastest = [self.fastest[1], delay];
            self.interval_end = now + FASTEST_INTERVAL;
        }
        self.fastest[1] = self.fastest[1].min(delay);
    }

    /// Takes into account how long it took from a request to its first piece.
    pub fn record_delay(&mut self, now: Moment, delay: Duration) {
        self.record_round_trip(now, delay);
        if let Some(last) = self.last.replace(delay) {
            self.jitter = (self.jitter * 15 + last.abs_diff(delay)) / 16;
            if self.is_tunnel && delay > last + self.fastest[1] / 2 {
                self.leap = self.leap.max(delay - last).min(self.fastest[1] * 2);
            }
        }
        self.smoothed = (self.smoothed * 7 + delay) / 8;
        self.round = self.round.min(delay);
        (self.answers, self.total) = (self.answers + 1, self.total + delay);
        if now >= self.round_end {
            self.end_round();
            self.round_end = now + delay;
        }
    }

    fn end_round(&mut self) {
        let unhindered =
            self.fastest[0].min(self.fastest[1]) + TOLERANCE.max(self.jitter.saturating_sub(JITTER_OF_QUEUES) * 2);
        let unhindered = unhindered + self.leap * 2;
        self.leap = self.leap * 7 / 8;
        // While the window doubles, each round begins with an empty queue, and only its later answers are slow.
        let delay = if self.is_starting { self.total / self.answers.max(1) } else { self.round };
        let share = (unhindered.as_secs_f32() / delay.as_secs_f32().max(f32::MIN_POSITIVE)).min(1.0);
        let queued = self.pieces * (1.0 - share);
        self.is_starting &= queued < QUEUED_AT_START;
        let goal = match queued {
            _ if self.is_starting => self.pieces * 2.0,
            ..QUEUED_MIN => self.pieces + QUEUED.max(self.pieces * GROWTH),
            _ => self.pieces - queued + QUEUED,
        };
        if goal < self.pieces || self.is_full {
            self.pieces = goal.clamp(PIECES_MIN, PIECES_MAX);
        }
        (self.round, self.answers, self.total, self.is_full) = (Duration::MAX, 0, Duration::ZERO, false);
    }

    /// Halves the window because the peer has stopped answering.
    pub fn record_timeout(&mut self) {
        self.pieces = (self.pieces / 2.0).max(PIECES_MIN);
        self.is_starting = false;
    }

    /// Returns how long to wait for a piece before it counts as lost.
    pub fn timeout(&self) -> Duration {
        (self.smoothed * 2 + TIMEOUT_MIN / 2)
            .clamp(if self.is_tunnel { TIMEOUT_MAX / 2 } else { TIMEOUT_MIN }, TIMEOUT_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::Dice;

    /// Returns the window after a minute in which each answer takes `delay`, given the window and a random number.
    fn window_after_a_minute(delay: impl Fn(f32, u64) -> Duration) -> f32 {
        let (mut window, mut dice) = (Window::new(Moment::ZERO), Dice::new(1));
        let mut now = Moment::ZERO;
        while now < Moment::ZERO + Duration::from_secs(60) {
            let answers = (window.pieces as u32 / PIECES_AT_ONCE).max(1);
            let delays: Vec<Duration> = (0..answers).map(|_| delay(window.pieces, dice.roll())).collect();
            window.free(window.pieces as u32);
            delays.iter().for_each(|delay| window.record_delay(now, *delay));
            now = now + delays.into_iter().max().unwrap_or_default();
        }
        window.pieces
    }

    #[test]
    fn only_delays_in_queues_shrink_the_window() {
        let busy = window_after_a_minute(|_, random| Duration::from_millis(20 + random % 300));
        assert!(busy > 200.0, "{busy}");
        // A line that delivers a piece per millisecond, after 50 ms.
        let queue = window_after_a_minute(|pieces, _| Duration::from_millis(50.max(pieces as u64)));
        assert!((50.0..60.0).contains(&queue), "{queue}");
    }

    /// Downloads for this long over a line that delivers a piece per millisecond. Returns the window in each millisecond.
    fn windows_over_time(mut window: Window, round_trip_ms: u64, end_ms: u64) -> Vec<f32> {
        let at = |ms| Moment::ZERO + Duration::from_millis(ms);
        // When each request was sent, and when its first piece arrives and the one after its last.
        let (mut requests, mut line_is_free) = (Vec::<(u64, u64, u64)>::new(), 0);
        let play = |now| {
            for (sent, first, _) in requests.iter().filter(|(_, first, _)| *first == now) {
                window.record_delay(at(now), Duration::from_millis(first - sent));
            }
            requests.retain(|(.., end)| *end > now);
            let under_way = requests.iter().map(|(_, first, end)| end - now.max(*first)).sum::<u64>();
            let mut free = u64::from(window.free(under_way as u32));
            while free > 0 {
                let (first, pieces) = (line_is_free.max(now + round_trip_ms), free.min(PIECES_AT_ONCE.into()));
                line_is_free = first + pieces;
                requests.push((now, first, line_is_free));
                free -= pieces;
            }
            window.pieces
        };
        (0..end_ms).map(play).collect()
    }

    #[test]
    fn a_download_begins_without_filling_the_queues() {
        let windows = windows_over_time(Window::new(Moment::ZERO), 100, 3_000);
        let largest = windows.iter().copied().fold(0.0, f32::max);
        assert!((100.0..150.0).contains(&largest), "{largest} pieces on a line that holds 100");
    }

    #[test]
    fn a_window_that_is_much_too_small_grows_quickly() {
        let window = Window { is_starting: false, pieces: 50.0, ..Window::new(Moment::ZERO) };
        let reached = windows_over_time(window, 200, 10_000).iter().position(|pieces| *pieces >= 200.0);
        assert!(reached.is_some_and(|ms| ms < 5_000), "200 pieces after {reached:?} ms");
    }
}
