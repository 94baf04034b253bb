//! Compares the state with the leader's about once a second, and has snapshots taken early where that is cheap or needed.

use super::{components::*, patches::Patches};
use crate::{
    raft::{LogIndex, Moment, Node, NodeId, Role},
    room::{Difference, Update},
    wire::Notice,
};
use bevy_ecs::prelude::*;
use std::{collections::BTreeMap, time::Duration};

const COMPARE_INTERVAL: Duration = Duration::from_secs(1);
/// How often the fingerprints are sent after the last commit. They may be lost, or arrive before the commands.
const REPEATS: u8 = 3;
/// The shortest time between two reports about the same peer.
const REPORT_INTERVAL: Duration = Duration::from_secs(60);
/// The shortest time between two snapshots that aren't due by the node's own limits.
const MARK_INTERVAL: Duration = Duration::from_secs(10);

/// When to compare states and to take snapshots.
#[derive(Component, Default)]
pub struct Comparison {
    commit: LogIndex,
    repeats: u8,
    due: Option<Moment>,
    /// When each peer with another state was last reported.
    reported: BTreeMap<NodeId, Moment>,
    /// Whether a snapshot has to find out which state is wrong.
    needs_mark: bool,
    marked_at: Moment,
    /// The number of entries from which on a small state is worth a snapshot.
    early_entries: Option<u64>,
}

impl Comparison {
    pub fn new(now: Moment, early_entries: Option<u64>) -> Self {
        Self { marked_at: now, early_entries, ..Self::default() }
    }

    pub fn deadline(&self) -> Moment {
        self.due.unwrap_or(Moment::NEVER)
    }

    /// Returns whether newcomers would get the state much sooner than the log.
    fn is_log_long(&self, node: &Node) -> bool {
        let (entries, bytes) = node.since_last_mark();
        let state_bytes = node.snapshot().map_or(0, |snapshot| snapshot.state.len() as u64);
        self.early_entries.is_some_and(|least| entries >= least) && bytes >= 2 * state_bytes
    }
}

pub fn compare(
    clock: Res<Clock>,
    mut nodes: Query<(&mut ConsensusNode, &mut Comparison, &Patches, &Notices, &Sessions, &Bridge)>,
) {
    for (node, mut comparison, patches, notices, sessions, bridge) in &mut nodes {
        let (now, node, app) = (clock.now, &mut node.into_inner().0, &bridge.0.shared);
        // After an update of the game, a snapshot is about to settle any difference.
        let is_comparable =
            node.outdated_until().is_none() && node.unconfirmed_mark().is_none() && !patches.is_resuming();
        for (peer, _, notice) in notices.0.iter().filter(|(_, permission, _)| permission.may_edit()) {
            let Notice::Fingerprints { branch, sample } = notice else { continue };
            // Branches have different commands at the same indexes.
            if *branch != node.term().branch() || !is_comparable {
                continue;
            }
            let Some(Difference { first, last }) = app.fingerprints().compare(sample) else { continue };
            comparison.reported.retain(|_, reported| now < *reported + REPORT_INTERVAL);
            if !comparison.reported.contains_key(peer) {
                comparison.reported.insert(*peer, now);
                // A mark without an agreement would keep the room from ever taking another snapshot.
                comparison.needs_mark |= node.can_settle_difference(*peer);
                app.notify(Update::Diverged { peer: *peer, first, last });
            }
        }
        if node.commit() != comparison.commit {
            (comparison.commit, comparison.repeats) = (node.commit(), REPEATS);
            comparison.due.get_or_insert(now + COMPARE_INTERVAL);
        }
        let leads = node.role() == Role::Leader;
        if comparison.deadline() <= now {
            comparison.repeats -= 1;
            comparison.due = (comparison.repeats > 0).then_some(now + COMPARE_INTERVAL);
            let (sample, mut sessions) = (app.fingerprints().sample(), sessions.lock());
            let peers: Vec<_> = sessions.linked().filter(|peer| leads || node.leader() == Some(*peer)).collect();
            if is_comparable && !sample.is_empty() && node.membership().may_edit(node.id()) {
                let payload = Notice::Fingerprints { branch: node.term().branch(), sample }.payload();
                let members = peers.into_iter().filter(|peer| node.membership().members.contains_key(peer));
                members.for_each(|peer| _ = sessions.send(peer, payload.clone()));
            }
        }
        let is_worth_it =
            |comparison: &Comparison| now >= comparison.marked_at + MARK_INTERVAL && comparison.is_log_long(node);
        if leads && (comparison.needs_mark || is_worth_it(&comparison)) {
            comparison.marked_at = now;
            node.request_mark();
        }
        comparison.needs_mark = false;
    }
}
