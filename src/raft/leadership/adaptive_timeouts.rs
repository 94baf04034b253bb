//! Timeouts that adapt to the room's network (§3.9).
//!
//! The leader measures how long its voters take to answer, derives the room's *election timeout* from that, and
//! publishes it in its heartbeats. All other timeouts follow from it. A voter that has heard from the leader within the
//! election timeout doesn't vote for anybody else. One that hasn't starts a pre-vote a little later. A leader steps
//! down if no majority has answered it for twice as long.

use crate::raft::{
    Action, Config, Moment, Mutant, Node, NodeId, Reason,
    log_replication::{inflight::DecayingMax, quorum::reached_by_majority},
    role::RoleState,
};
use std::{cmp::Reverse, time::Duration};

/// The number of heartbeats that a leader sends per election timeout. All but one of them may be lost.
const HEARTBEATS: u32 = 5;
/// The number of election timeouts of silence after which a member counts as absent.
const QUORUM_TIMEOUTS: u32 = 2;
/// The maximum number of times a node doubles its timeouts while its campaigns fail.
const DOUBLINGS_MAX: u32 = 5;

/// Returns the election timeout for a delay: twice the delay, or the delay plus a few short heartbeats if that is
/// longer.
fn election_timeout(delay: Duration, config: &Config) -> Duration {
    let heartbeats = config.election_timeout_min * (HEARTBEATS - 1) / HEARTBEATS;
    (delay + delay.max(heartbeats)).clamp(config.election_timeout_min, config.election_timeout_max)
}

impl Node {
    /// Advances the clock. If this node was asleep, its peers' silence means nothing, and all timeouts start over. This
    /// happens only once until the peers are heard from again, because a node whose timers are always late must not
    /// wait forever.
    pub(in crate::raft) fn advance_clock(&mut self, now: Moment) {
        let was_asleep = self.was_asleep(now);
        self.now = self.now.max(now);
        if !was_asleep {
            return;
        }
        self.note(Action::WakeUp);
        self.late_timers.add();
        match &mut self.role {
            RoleState::Leader(leadership) => leadership.peers.values_mut().for_each(|progress| progress.excuse(now)),
            _ if self.election_at == Moment::NEVER => {}
            RoleState::Follower(_) if !self.excused => self.reset_election_timer(),
            // Answers from before the gap are worthless: another node may lead by now.
            RoleState::Candidate(_) if !self.excused => self.become_follower(self.term(), None, Reason::Asleep),
            // After a second gap, recent answers may be waiting. They are handled before the next timer.
            RoleState::Follower(_) | RoleState::Candidate(_) => {}
        }
        self.excused = self.role.leadership().is_none();
    }

    /// Returns whether the deadline passed so long ago that this node must have been asleep.
    fn was_asleep(&self, now: Moment) -> bool {
        let oversleep = self.config.oversleep;
        now > self.now + oversleep
            && now > self.deadline() + oversleep
            && !self.config.errs(Mutant::BlameOthersForSleep)
    }

    pub(in crate::raft) fn heartbeat_interval(&self) -> Duration {
        self.election_timeout / HEARTBEATS
    }

    /// Returns how long a member may be silent before it counts as absent, and a majority before the leader steps down.
    pub(in crate::raft) fn quorum_timeout(&self) -> Duration {
        self.election_timeout * QUORUM_TIMEOUTS
    }

    /// Returns when a candidate repeats its requests: after enough time for an answer, and less often if it has asked
    /// without success for a long time.
    pub(in crate::raft) fn next_vote_request(&self, since: Moment) -> Moment {
        self.now + ((self.now - since) / 4).clamp(self.election_timeout / 4, self.election_timeout)
    }

    /// Restarts the election timer with a random timeout (§3.4). Low-priority nodes wait longer, so that others go
    /// first.
    pub(in crate::raft) fn reset_election_timer(&mut self) {
        // In a slow network, candidates learn too late of one another. They need more and more distance.
        let spread = self.election_timeout / 2 * self.backoff();
        self.start_timer(self.election_timeout, spread);
        self.election_at = self.election_at + self.priority_delay();
    }

    /// Gives voters time to answer. The time grows with each failed election, because slow disks may take most of it.
    pub(in crate::raft) fn reset_vote_timer(&mut self) {
        let timeout = self.election_timeout * self.backoff();
        self.start_timer(timeout, timeout / 2);
    }

    fn start_timer(&mut self, timeout: Duration, spread: Duration) {
        self.election_at = self.now + self.dice.between(timeout, timeout + spread);
    }

    /// Returns a factor that doubles with each campaign of this node that fails.
    fn backoff(&self) -> u32 {
        1 << self.failed_elections.min(DOUBLINGS_MAX)
    }

    /// Doubles the election timeout after an election that led to nothing, although the network may just be slower than
    /// this node assumes. The next leader measures it.
    pub(in crate::raft) fn extend_election_timeout(&mut self) {
        self.election_timeout = (self.election_timeout * 2).min(self.config.election_timeout_max);
    }

    /// Returns whether a majority has answered this leader's heartbeats.
    pub(in crate::raft) fn has_measured_majority(&self) -> bool {
        let Some(leadership) = self.role.leadership() else { return false };
        let is_measured = |voter| voter == self.id || leadership.peers.get(&voter).is_some_and(|it| it.delay.is_some());
        reached_by_majority(self.membership().voters().map(is_measured)).unwrap_or_default()
    }

    pub(in crate::raft) fn election_timeout_ms(&self) -> u32 {
        u32::try_from(self.election_timeout.as_millis()).unwrap_or(u32::MAX)
    }

    /// Adopts the election timeout from the leader's heartbeat.
    pub(in crate::raft) fn adopt_election_timeout(&mut self, election_timeout_ms: u32) {
        self.late_timers.fade();
        let election_timeout = Duration::from_millis(election_timeout_ms.into());
        self.election_timeout =
            election_timeout.clamp(self.config.election_timeout_min, self.config.election_timeout_max);
    }

    /// Derives the election timeout from the longest delay within a majority, and from the lateness of this leader's
    /// own timers, which looks the same to followers. Keeps the old timeout until a majority has been measured.
    pub(in crate::raft) fn measure_election_timeout(&mut self) {
        self.late_timers.fade();
        let RoleState::Leader(leadership) = &mut self.role else { return };
        leadership.lateness.fade();
        leadership.lateness.observe(self.now - leadership.heartbeat_at, self.election_timeout);
        leadership.peers.values_mut().for_each(|progress| progress.delay.iter_mut().for_each(DecayingMax::fade));
        let leadership = &*leadership;
        let delay = |voter: NodeId| match leadership.peers.get(&voter) {
            Some(progress) => progress.delay.unwrap_or(DecayingMax(Duration::MAX)),
            None => DecayingMax::default(),
        };
        let delays = self.log.membership().voters().map(|voter| Reverse(delay(voter)));
        match reached_by_majority(delays) {
            Some(Reverse(delay)) if delay < DecayingMax(Duration::MAX) => {
                self.election_timeout = election_timeout(delay.max(leadership.lateness).0, &self.config);
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    fn timeout(delay_ms: u64) -> Duration {
        election_timeout(ms(delay_ms), &Config::default())
    }

    #[test]
    fn the_election_timeout_grows_with_the_delay_within_its_bounds() {
        let config = Config::default();
        assert_eq!(timeout(0), config.election_timeout_min);
        assert!(timeout(50) < timeout(150) && timeout(150) < timeout(300));
        assert!((10..1_000).all(|delay| timeout(delay) >= ms(2 * delay)), "a candidate hears from its voters in time");
        assert_eq!(timeout(100_000), config.election_timeout_max);
    }

    #[test]
    fn a_single_pause_at_most_doubles_the_election_timeout() {
        let mut delay = DecayingMax::default();
        let before = ms(400);
        delay.observe(Duration::from_secs(600), before);
        assert_eq!(election_timeout(delay.0, &Config::default()), before * 2);
    }
}
