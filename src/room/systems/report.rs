//! Reports to the room's game, which go through the log: who is connected, which builds they play with, and that time
//! passes.

use super::{components::*, rules::RoomRules, seats::Seats};
use crate::{
    raft::{LogIndex, Moment, Node, NodeId, Role},
    room::Reports,
};
use bevy_ecs::prelude::*;
use std::collections::BTreeSet;

/// What this leader has reported.
#[derive(Component, Default)]
pub struct Reporter {
    reports: Reports,
    has_announced_build: bool,
    /// Whether the state machine has carried out everything that was committed before this node entered the room.
    pub has_caught_up: bool,
    /// The members in the last report. `None` if this node hasn't reported in this term.
    reported: Option<BTreeSet<NodeId>>,
    /// The end of the log when it last grew, and when the next report is due unless it grows again.
    last: LogIndex,
    due: Option<Moment>,
}

impl Reporter {
    pub fn new(reports: Reports) -> Self {
        Self { reports, ..Self::default() }
    }

    /// Tells the room which build of the game this node plays with. If that isn't possible yet, tries again later.
    pub fn announce_build(&mut self, now: Moment, node: &mut Node) {
        if let Some(build) = self.reports.build.as_ref().filter(|_| !self.has_announced_build) {
            self.has_announced_build = node.propose(now, build.clone()).is_ok();
        }
    }

    /// Reports everything again, as after entering the room.
    pub fn start_over(&mut self) {
        *self = Self::new(self.reports.clone());
    }

    pub fn deadline(&self) -> Moment {
        self.due.unwrap_or(Moment::NEVER)
    }
}

pub fn report(
    clock: Res<Clock>,
    mut nodes: Query<(&mut ConsensusNode, &Sessions, &Seats, &mut RoomRules, &mut Reporter)>,
) {
    for (mut node, sessions, seats, mut rules, mut reporter) in &mut nodes {
        if reporter.has_caught_up && node.0.committed_membership().1.may_edit(node.0.id()) {
            reporter.announce_build(clock.now, &mut node.0);
            rules.propose(clock.now, &mut node.0);
        }
        let Some(encode) = reporter.reports.encode else { continue };
        if node.0.role() != Role::Leader {
            (reporter.reported, reporter.due) = (None, None);
            continue;
        }
        if node.0.last() != reporter.last || reporter.due.is_none() {
            reporter.last = node.0.last();
            reporter.due = reporter.reports.interval.map(|interval| clock.now + interval);
        }
        let present = present(&node.0, sessions.lock().linked().filter(|peer| !seats.keeps_out(*peer)));
        let is_due = reporter.due.is_some_and(|due| due <= clock.now);
        if !is_due && reporter.reported.as_ref() == Some(&present) {
            continue;
        }
        let report = encode(node.0.term(), &present);
        reporter.due = reporter.reports.interval.map(|interval| clock.now + interval);
        // A node that can't propose at the moment tries again.
        if node.0.propose(clock.now, report).is_ok() {
            reporter.reported = Some(present);
        }
    }
}

/// Returns the connected members that may edit, including this one.
fn present(node: &Node, linked: impl Iterator<Item = NodeId>) -> BTreeSet<NodeId> {
    let membership = node.committed_membership().1;
    linked.chain([node.id()]).filter(|peer| membership.may_edit(*peer)).collect()
}
