//! Compares the state with the leader's about once a second, and has a snapshot settle any difference.

use super::{components::*, patches::Patches};
use crate::{
    raft::{LogIndex, Moment, NodeId, Role},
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

/// When to compare states.
#[derive(Component, Default)]
pub struct Comparison {
    commit: LogIndex,
    repeats: u8,
    due: Option<Moment>,
    /// When each peer with another state was last reported.
    reported: BTreeMap<NodeId, Moment>,
    /// Whether a snapshot has to find out which state is wrong.
    needs_mark: bool,
}

impl Comparison {
    pub fn deadline(&self) -> Moment {
        self.due.unwrap_or(Moment::NEVER)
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
        if leads && comparison.needs_mark {
            node.request_mark();
        }
        comparison.needs_mark = false;
    }
}
