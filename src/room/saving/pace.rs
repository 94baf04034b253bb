//! Decides when a leader's next save is due. Each save costs the host's operator a listing and a write.

use crate::raft::Moment;
use std::time::Duration;

/// How long a change waits for further ones, and the shortest time between two saves.
const DELAY: Duration = Duration::from_millis(800);
const INTERVAL: Duration = Duration::from_secs(3);
/// While changes keep coming, a save waits for a pause of this length, but only until this long after the last save.
const PAUSE: Duration = Duration::from_secs(2);
const BUSY_INTERVAL: Duration = Duration::from_secs(15);

#[derive(Default)]
pub(super) struct Pace {
    last_change: Moment,
    /// When the last save of this term has begun.
    last_save: Option<Moment>,
    /// Since when there is something to save.
    waiting_since: Option<Moment>,
    is_urgent: bool,
}

impl Pace {
    pub fn note_change(&mut self, now: Moment) {
        self.last_change = now;
    }

    /// Makes the next save due at once, because a player is about to go.
    pub fn hurry(&mut self) {
        self.is_urgent = true;
    }

    /// Call this only while there is something to save.
    pub fn is_due(&mut self, now: Moment) -> bool {
        let earliest = *self.waiting_since.get_or_insert(now) + DELAY;
        let after = |last: Moment| (self.last_change + PAUSE).clamp(last + INTERVAL, last + BUSY_INTERVAL);
        self.is_urgent || (now >= earliest && self.last_save.is_none_or(|last| now >= after(last)))
    }

    pub fn begin_save(&mut self, now: Moment) {
        self.last_save = Some(now);
        self.rest();
    }

    /// Notes that there is nothing to save.
    pub fn rest(&mut self) {
        self.waiting_since = None;
        self.is_urgent = false;
    }
}
