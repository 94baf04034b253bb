//! Finds out which part of the log the app has missed, so that it shows only the net result.

use super::components::*;
use crate::{
    raft::{LogIndex, MessageBody, Moment, Node, Role},
    room::{Horizon, branches::Branches},
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// A node is catching up if it has been without a leader for this long, and has missed more than [`MISSED_MAX`] entries.
pub(crate) const ABSENCE_MIN: Duration = Duration::from_secs(3);
/// Up to this many entries are shown one by one, however late they are. They are usually the moves of a slow game.
pub(crate) const MISSED_MAX: usize = 64;
/// How long after an absence messages may still be old ones that were retransmitted.
const RETURN_DURATION: Duration = Duration::from_secs(1);
/// How long the app may keep showing an earlier state because the present one isn't final.
const HOLD_MAX: Duration = Duration::from_secs(10);

/// What this node has heard from leaders.
#[derive(Component)]
pub struct History {
    published: Horizon,
    /// The end of the log when the store was opened.
    stored: LogIndex,
    /// The commit index in the first message from a leader, and in the latest one.
    first_commit: Option<LogIndex>,
    pub leader_commit: LogIndex,
    /// The end of the entries that this node has missed.
    missed: LogIndex,
    /// When this node last heard from a leader, or led.
    pub heard_at: Option<Moment>,
    returning_until: Moment,
    held_since: Option<Moment>,
}

impl History {
    pub fn new(published: Horizon, stored: LogIndex) -> Self {
        let (leader_commit, missed) = (LogIndex(0), published.history);
        Self {
            published,
            stored,
            first_commit: None,
            leader_commit,
            missed,
            heard_at: None,
            returning_until: Moment::ZERO,
            held_since: None,
        }
    }

    /// Returns how much had been committed when this node first heard from a leader.
    pub fn first_commit(&self) -> LogIndex {
        self.first_commit.unwrap_or_default()
    }

    /// Returns whether the node has heard from a leader, and has applied what had been committed by then.
    pub fn has_caught_up(&self, node: &Node) -> bool {
        self.first_commit.is_some_and(|first| node.applied() >= first.min(self.leader_commit))
    }

    /// Looks at a message from somebody who may edit, before the node handles it.
    pub fn hear(&mut self, now: Moment, body: &MessageBody, node: &Node) {
        let commit = match body {
            MessageBody::Append { commit, .. } => *commit,
            MessageBody::CommitUpdate { commit, .. } | MessageBody::Heartbeat { commit, .. } => commit.index,
            _ => return,
        };
        if self.heard_at.replace(now).is_none_or(|heard| now >= heard + ABSENCE_MIN) {
            self.returning_until = now + RETURN_DURATION;
        }
        if now < self.returning_until && commit.0.saturating_sub(node.commit().0) > MISSED_MAX as u64 {
            self.missed = commit;
        }
        self.first_commit.get_or_insert(commit);
        self.leader_commit = commit;
    }
}

/// Reports which part of the log is history: everything that the first leader this node heard from had committed by then.
/// If the node becomes leader before it hears from one, history is what was in the node's store.
pub fn report(clock: Res<Clock>, mut nodes: Query<(&ConsensusNode, &mut History, &Branches, &Bridge)>) {
    for (ConsensusNode(node), mut history, branches, bridge) in &mut nodes {
        let leads = node.role() == Role::Leader;
        if leads {
            (history.heard_at, history.leader_commit) = (Some(clock.now), node.commit());
        }
        let mut horizon = history.published;
        let own_end = leads.then_some(history.stored).or(branches.is_reading.then(|| node.commit()));
        if let Some(end) = history.first_commit.or(own_end).filter(|_| !horizon.is_known) {
            (horizon.history, horizon.is_known) = (horizon.history.max(end), true);
        }
        if horizon.is_known {
            // The app shows what it has if the rest isn't coming.
            let coming = if node.leader().is_some() { history.leader_commit } else { LogIndex(0) };
            if history.held_since.is_some() && horizon.catch_up == LogIndex(u64::MAX) {
                history.missed = history.missed.max(node.commit());
            }
            horizon.catch_up = history.missed.max(horizon.history).min(coming.max(node.commit()));
            // This player's work is still being added, or an updated game may have made something else of the missed commands.
            let is_provisional =
                branches.is_merging() || node.unconfirmed_mark().is_some_and(|it| it <= horizon.catch_up);
            let has_arrived = node.commit() >= horizon.catch_up;
            history.held_since =
                is_provisional.then(|| history.held_since.filter(|_| has_arrived).unwrap_or(clock.now));
            if node.leader().is_some() && history.held_since.is_some_and(|since| clock.now < since + HOLD_MAX) {
                horizon.catch_up = LogIndex(u64::MAX);
            }
        }
        if horizon != history.published {
            history.published = horizon;
            bridge.0.shared.set_horizon(horizon);
        }
    }
}
