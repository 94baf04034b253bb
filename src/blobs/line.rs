//! The requests on one connection to a peer.

use super::window::Window;
use crate::{raft::Moment, wire::BlobKey};
use std::{collections::BTreeMap, time::Duration};

/// After this many timeouts in a row, nothing is requested on a connection for a while.
const TIMEOUTS_MAX: u32 = 3;
const PAUSE: Duration = Duration::from_secs(5);
/// The maximum number of requests whose answers are accepted late.
const EXPIRED_MAX: usize = 512;
/// How long to wait for an answer after the first timeout. The time doubles with each further one.
const STALL: Duration = Duration::from_millis(1_500);

pub(super) struct Line {
    /// Whether the connection still takes requests.
    pub is_open: bool,
    pub window: Window,
    /// The number of pieces that it has delivered.
    pub delivered: u32,
    requests: BTreeMap<u32, Request>,
    /// Requests whose missing pieces count as lost. They may still arrive.
    expired: BTreeMap<u32, Request>,
    /// When it last answered, or when it was first asked after a pause.
    pub silent_since: Moment,
    /// The number of timeouts since then.
    timeouts: u32,
    paused_until: Moment,
}

/// A request for pieces of a chunk.
#[derive(Clone, Copy, Debug)]
pub(super) struct Request {
    pub blob: BlobKey,
    pub chunk: u16,
    /// The pieces that haven't arrived.
    pub pieces: u16,
    sent: Moment,
    /// When the missing pieces count as lost.
    due: Moment,
    is_answered: bool,
}

impl Line {
    pub fn new(now: Moment, window: Window) -> Self {
        let (requests, expired, timeouts, paused_until) = Default::default();
        Self { is_open: true, window, delivered: 0, requests, expired, silent_since: now, timeouts, paused_until }
    }

    /// Returns how many pieces can be requested now.
    pub fn free(&mut self) -> u32 {
        self.window.free(self.requests.values().map(|request| request.pieces.count_ones()).sum())
    }

    /// Records a request. If the peer `has_choice` of a connection that works, its pieces don't wait long for this one.
    pub fn request(&mut self, now: Moment, has_choice: bool, number: u32, blob: BlobKey, chunk: u16, pieces: u16) {
        if self.requests.is_empty() && self.timeouts == 0 {
            self.silent_since = now;
        }
        let due = now + if has_choice { self.window.timeout() } else { self.timeout() };
        self.requests.insert(number, Request { blob, chunk, pieces, sent: now, due, is_answered: false });
    }

    pub fn has_request(&self, number: u32) -> bool {
        self.requests.contains_key(&number)
    }

    pub fn is_tunnel_in_use(&self, now: Moment) -> bool {
        self.window.is_tunnel && now < self.silent_since + STALL
    }

    pub fn is_stalled(&self) -> bool {
        self.timeouts > 0
    }

    /// Returns whether a stalled connection has had time to send what it still owes.
    pub fn has_rested(&self, now: Moment) -> bool {
        !self.is_stalled() || now >= self.silent_since + STALL
    }

    /// Returns how long to wait for a piece before it counts as lost. SCTP may stop for a second or more after a loss,
    /// and asking again would only add to what it has to send then.
    fn timeout(&self) -> Duration {
        match self.timeouts {
            0 => self.window.timeout(),
            timeouts => STALL * 2_u32.pow(timeouts - 1),
        }
    }

    /// Records the answer to a request. Returns the blob and the chunk, unless the request isn't known.
    pub fn hear(&mut self, now: Moment, number: u32, piece: u8) -> Option<(BlobKey, u16)> {
        let Some(request) = self.requests.get_mut(&number) else {
            let expired = self.expired.get(&number)?;
            (self.silent_since, self.timeouts) = (now, 0);
            return Some((expired.blob, expired.chunk));
        };
        if !request.is_answered {
            request.is_answered = true;
            self.window.record_delay(now, now - request.sent);
        }
        request.pieces &= !(1 << piece);
        request.due = now + self.window.timeout();
        let answered = (request.blob, request.chunk);
        if request.pieces == 0 {
            self.requests.remove(&number);
        }
        (self.silent_since, self.timeouts) = (now, 0);
        // Answers come in order, apart from neighbours that overtake each other.
        let overtaken = self.requests.range_mut(..number.saturating_sub(1));
        overtaken.for_each(|(_, request)| request.due = now);
        Some(answered)
    }

    /// Removes the requests whose missing pieces are lost.
    pub fn take_lost(&mut self, now: Moment) -> Vec<Request> {
        let lost: Vec<_> = self.requests.extract_if(.., |_, request| now >= request.due).collect();
        if !lost.is_empty() && now >= self.silent_since + self.timeout() {
            self.window.record_timeout();
            self.silent_since = now;
            self.timeouts = (self.timeouts + 1).min(TIMEOUTS_MAX);
            if self.timeouts == TIMEOUTS_MAX {
                self.paused_until = now + PAUSE;
            }
        }
        self.expired.extend(lost.iter().copied());
        while self.expired.len() > EXPIRED_MAX {
            self.expired.pop_first();
        }
        lost.into_iter().map(|(_, request)| request).collect()
    }

    /// Returns whether the peer has stopped answering.
    pub fn is_paused(&self, now: Moment) -> bool {
        now < self.paused_until
    }

    /// Returns when the next request counts as lost.
    pub fn deadline(&self) -> Moment {
        self.requests.values().map(|request| request.due).min().unwrap_or(Moment::NEVER)
    }
}
