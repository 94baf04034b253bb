//! A room's clock: the driver's own time, and the log time carried by the room's commands.

use crate::{
    mutex::lock,
    raft::{LogIndex, LogTime, Moment},
};
use std::sync::Mutex;
use web_time::Instant;

/// Returns the driver's time and estimates the room's log time.
pub(crate) struct RoomClock {
    source: Source,
    log: Mutex<LogClock>,
}

enum Source {
    /// Real time since the room was started.
    System(Instant),
    /// The time that a test sets.
    Manual(Mutex<Moment>),
}

/// Log time passes with the leader's clock while there is a leader, and reaches this node with the entries of the log.
/// Between entries, the local clock carries it forward.
#[derive(Default)]
struct LogClock {
    /// The newest entry of the log. A new leader can replace it with an entry that has the same index.
    newest: (LogIndex, LogTime),
    /// The log time when that entry became known here, or when time stopped or resumed after that.
    base: LogTime,
    /// When time began to pass. `None` while there is no leader.
    since: Option<Moment>,
    /// The latest time returned.
    returned: LogTime,
    /// Whether this node has had a leader ever since the newest entry arrived. If not, the room's time may have gone on.
    is_reliable: bool,
    /// How far the game's time is ahead of the log's, and when that last changed.
    ahead_ms: u64,
    jumped_at: Option<Moment>,
    /// Whether the room carries work. Another branch then catches up with this one's time.
    is_carried: bool,
}

impl LogClock {
    fn follow(&mut self, newest: (LogIndex, LogTime), has_leader: bool, now: Moment) {
        if newest != self.newest {
            (self.newest, self.base, self.since) = (newest, newest.1, has_leader.then_some(now));
            self.is_reliable = has_leader;
        } else if has_leader != self.since.is_some() {
            self.is_reliable = false;
            (self.base, self.since) = (self.estimate(now), has_leader.then_some(now));
        }
    }

    fn estimate(&self, now: Moment) -> LogTime {
        let elapsed = self.since.map_or(0, |since| u64::try_from((now - since).as_millis()).unwrap_or(u64::MAX));
        LogTime(self.base.0.saturating_add(elapsed))
    }

    /// Returns the current log time. A new leader continues from the last entry's time, which can be behind the
    /// estimate. In that case, time stops here until the leader's has caught up.
    fn now(&mut self, now: Moment) -> LogTime {
        self.returned = self.returned.max(LogTime(self.estimate(now).0.saturating_add(self.ahead_ms)));
        self.returned
    }
}

impl RoomClock {
    pub fn system() -> Self {
        Self { source: Source::System(Instant::now()), log: Mutex::default() }
    }

    pub fn manual(now: Moment) -> Self {
        Self { source: Source::Manual(Mutex::new(now)), log: Mutex::default() }
    }

    pub fn is_manual(&self) -> bool {
        matches!(self.source, Source::Manual(_))
    }

    pub fn now(&self) -> Moment {
        match &self.source {
            Source::System(start) => Moment::ZERO + start.elapsed(),
            Source::Manual(now) => *lock(now),
        }
    }

    /// Sets a manual clock.
    pub fn set(&self, time: Moment) {
        if let Source::Manual(now) = &self.source {
            *lock(now) = time;
        }
    }

    pub fn log_time(&self) -> LogTime {
        lock(&self.log).now(self.now())
    }

    /// Returns the log time, unless it may be far behind the leader's.
    pub fn reliable_log_time(&self) -> Option<LogTime> {
        let log = lock(&self.log);
        log.is_reliable.then(|| log.estimate(self.now()))
    }

    /// Forgets the log time, because another branch of the log has its own.
    pub fn start_over(&self) {
        let mut log = lock(&self.log);
        let returned = if log.is_carried { log.returned } else { LogTime(0) };
        *log = LogClock { returned, is_carried: log.is_carried, ..LogClock::default() };
    }

    /// Follows the time that carried work and loaded saves have added to the game's.
    pub fn set_ahead(&self, ahead_ms: u64, is_carried: bool) {
        let mut log = lock(&self.log);
        log.is_carried |= is_carried;
        if std::mem::replace(&mut log.ahead_ms, ahead_ms) != ahead_ms {
            log.jumped_at = Some(self.now());
        }
    }

    /// Returns whether they have added any within this time.
    pub fn has_jumped_within(&self, time: std::time::Duration) -> bool {
        lock(&self.log).jumped_at.is_some_and(|jumped_at| self.now() - jumped_at < time)
    }

    pub fn follow(&self, newest: (LogIndex, LogTime), has_leader: bool) {
        lock(&self.log).follow(newest, has_leader, self.now());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn at(milliseconds: u64) -> Moment {
        Moment::ZERO + Duration::from_millis(milliseconds)
    }

    #[test]
    fn log_time_passes_between_entries_and_never_runs_backwards() {
        let clock = RoomClock::manual(at(0));
        clock.follow((LogIndex(7), LogTime(5_000)), true);
        clock.set(at(300));
        assert_eq!(clock.log_time(), LogTime(5_300));
        clock.follow((LogIndex(8), LogTime(5_000)), true);
        assert_eq!(clock.log_time(), LogTime(5_300), "the new leader's clock is behind");
        clock.set(at(500));
        assert_eq!(clock.log_time(), LogTime(5_300), "and has not caught up");
        clock.set(at(700));
        assert_eq!(clock.log_time(), LogTime(5_400));
        clock.follow((LogIndex(9), LogTime(9_000)), true);
        assert_eq!(clock.log_time(), LogTime(9_000));
    }

    #[test]
    fn log_time_stands_still_without_a_leader() {
        let clock = RoomClock::manual(at(0));
        clock.set(at(100));
        assert_eq!(clock.log_time(), LogTime(0), "the log is empty");
        clock.follow((LogIndex(1), LogTime(50)), true);
        clock.set(at(200));
        clock.follow((LogIndex(1), LogTime(50)), false);
        clock.set(at(900));
        assert_eq!(clock.log_time(), LogTime(150));
        clock.follow((LogIndex(1), LogTime(50)), true);
        clock.set(at(1_000));
        assert_eq!(clock.log_time(), LogTime(250));
    }
}
