//! Priorities: a peer on a poor link, or in a hidden tab, leaves leadership to a better one.
//!
//! A node's priority delays its own campaigns by a limited time and makes it hand over when it leads. It never affects
//! whether a node gets votes: a node of low priority is elected if no better one is available.
//!
//! A node whose timers are late, for example in a hidden tab or while a game loads in the middle of a frame, delays the
//! other nodes. It lowers its own priority, so that a voter with punctual timers takes over before the leader is
//! missed. One late timer proves nothing, because the whole machine may have been asleep; a second one soon afterwards
//! does. Late timers are remembered for a few hundred heartbeats, because a node that no longer leads has hardly any
//! timers that could show that it has recovered.

use crate::raft::{Moment, Node, NodeId, role::RoleState};
use std::time::Duration;

/// The priority of a node with no reason to stand back. Use a higher one for a node that should lead ahead of all
/// others.
pub const PRIORITY_DEFAULT: u8 = 100;

/// How far a voter's priority must exceed the leader's to justify a transfer. Any priority exceeds zero.
const MARGIN: u8 = 10;
/// The minimum time for which a node keeps leadership regained after a transfer.
const BACKOFF_MIN: Duration = Duration::from_secs(5);
/// The limit on that time, which doubles each time leadership comes back.
const BACKOFF_MAX: Duration = Duration::from_secs(600);
/// The number of heartbeats for which a late timer is remembered: about 12 s with the shortest election timeout.
const MEMORY: u16 = 150;
/// The maximum number of heartbeats for which all late timers together are remembered.
const MEMORY_MAX: u16 = 4 * MEMORY;

/// Keeps a node from handing over again and again to one that can't keep leadership.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct TransferBackoff {
    until: Moment,
    pause: Duration,
}

impl TransferBackoff {
    fn allows(&self, now: Moment) -> bool {
        now >= self.until
    }

    /// Starts a pause, twice as long as the last one unless that ended long ago.
    fn begin(&mut self, now: Moment) {
        let soon = now < self.until + self.pause * 2;
        self.pause = if soon { (self.pause * 2).min(BACKOFF_MAX) } else { BACKOFF_MIN };
        self.until = now + self.pause;
    }
}

/// The number of heartbeats for which late timers are still remembered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct LateTimers(u16);

impl LateTimers {
    pub fn add(&mut self) {
        self.0 = (self.0 + MEMORY).min(MEMORY_MAX);
    }

    /// Counts a heartbeat sent or received.
    pub fn fade(&mut self) {
        self.0 = self.0.saturating_sub(1);
    }

    /// Returns whether several timers were late recently.
    fn are_frequent(self) -> bool {
        self.0 > MEMORY
    }
}

impl Node {
    pub(in crate::raft) fn set_priority(&mut self, priority: u8) {
        if !self.config.witness {
            self.priority = priority;
        }
        self.transfer_to_better();
    }

    /// Returns the priority that this node reports: zero while its state is known to be wrong, and half while its
    /// timers are late.
    pub(in crate::raft) fn priority(&self) -> u8 {
        match () {
            () if self.snapshots.is_diverged() => 0,
            () if self.late_timers.are_frequent() => (self.priority / 2).min(self.priority.saturating_sub(MARGIN)),
            () => self.priority,
        }
    }

    /// Returns how much longer this node waits than others before it campaigns: at most one election timeout.
    pub(in crate::raft) fn priority_delay(&self) -> Duration {
        self.election_timeout * u32::from(PRIORITY_DEFAULT.saturating_sub(self.priority()))
            / u32::from(PRIORITY_DEFAULT)
    }

    pub(in crate::raft) fn note_priority(&mut self, from: NodeId, priority: u8) {
        let now = self.now;
        let peer = self.role.leadership_mut().and_then(|leadership| leadership.peers.get_mut(&from));
        if let Some(progress) = peer.filter(|progress| progress.priority != Some(priority)) {
            progress.priority = Some(priority);
            progress.priority_since = now;
        }
    }

    /// Returns a member's priority, if it is known.
    pub(in crate::raft) fn priority_of(&self, node: NodeId) -> Option<u8> {
        let peer = || self.role.leadership().and_then(|leadership| leadership.peers.get(&node));
        if node == self.id { Some(self.priority()) } else { peer().and_then(|progress| progress.priority) }
    }

    /// Returns whether one member has had a clearly higher priority than another for a while.
    pub(in crate::raft) fn is_clearly_ahead(&self, one: NodeId, other: NodeId) -> bool {
        let peer = |node| self.role.leadership().and_then(|leadership| leadership.peers.get(&node));
        let is_settled =
            |node| peer(node).is_none_or(|progress| self.now - progress.priority_since >= self.config.silence);
        let is_ahead = |(one, other)| exceeds(one, other);
        self.priority_of(one).zip(self.priority_of(other)).is_some_and(is_ahead) && is_settled(one) && is_settled(other)
    }

    /// Hands over to a voter of higher priority that is fit to lead.
    pub(in crate::raft) fn transfer_to_better(&mut self) {
        let RoleState::Leader(leadership) = &self.role else { return };
        let is_established = leadership.has_committed(self.commit) && leadership.transfer.is_none();
        if !is_established || !self.transfer_backoff.allows(self.now) {
            return;
        }
        let Some(best) = self.best_voter() else { return };
        let is_better = self.priority_of(best).is_some_and(|priority| exceeds(priority, self.priority()));
        if is_better && self.is_fit(best, self.config.settling) {
            self.transfer_backoff.begin(self.now);
            self.start_transfer(best);
        }
    }
}

/// Returns whether one priority exceeds another by enough to justify a change.
fn exceeds(priority: u8, other: u8) -> bool {
    let margin = if other == 0 { 1 } else { MARGIN };
    priority.checked_sub(other).is_some_and(|ahead| ahead >= margin)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_until_one_is_long_over() {
        let mut backoff = TransferBackoff::default();
        let mut now = Moment::ZERO;
        let mut pauses = Vec::new();
        for _ in 0..9 {
            backoff.begin(now);
            pauses.push(backoff.pause.as_secs());
            assert!(!backoff.allows(now) && backoff.allows(backoff.until));
            now = backoff.until;
        }
        assert_eq!(pauses, [5, 10, 20, 40, 80, 160, 320, 600, 600]);
        backoff.begin(backoff.until + BACKOFF_MAX * 2);
        assert_eq!(backoff.pause, BACKOFF_MIN);
    }
}
