//! What a node does once it has its branch: it carries what the branch lacks, and tells the app.

use super::{Branching, BranchingItem, carrier::Plan, journal::kept_in};
use crate::{
    raft::{Founding, Kept, Ledger, MemberChange, MembershipRequest, Moment, NodeId, Rule},
    room::{LogUpdate, Rejoin, Update, systems::Clock},
    wire::{is_from_room, name_of},
};
use bevy_ecs::prelude::*;
use std::{collections::BTreeMap, time::Duration};

/// How often a node looks whether the commands that it couldn't carry have become acceptable, or have arrived.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How many such checks a node waits for others to carry what it can't, before it keeps a copy.
const CHECKS_BEFORE_COPY: u32 = 10;

/// How far the node has come since it started or moved.
#[derive(Default)]
pub struct Arrival {
    has_arrived: bool,
    /// An owner's twin becomes an owner only after it has arrived.
    has_repeated_changes: bool,
    next_check: Moment,
    /// The number of checks since anybody was carrying.
    quiet_checks: u32,
}

/// Runs after the node's effects are collected, and before its writes are submitted.
pub fn carry(clock: Res<Clock>, mut rooms: Query<Branching>) {
    for mut room in &mut rooms {
        let has_released = room.release_commands();
        if (room.branches.has_rule(&room.node.0) && room.carry(clock.now)) || has_released {
            clock.waker.wake_by_ref();
        }
        let branches = &mut *room.branches;
        if std::mem::take(&mut branches.formers.has_news) {
            room.blobs.lock().transfers.pinned = branches.formers.blobs();
            room.bridge.0.shared.notify(Update::Copies(branches.formers.copies(&branches.shelf)));
        }
    }
}

impl BranchingItem<'_, '_> {
    /// Returns whether the node has new commands.
    fn carry(&mut self, now: Moment) -> bool {
        self.follow_log();
        let Some(rule) = self.branches.rule().filter(|_| self.node.0.has_arrived()) else { return false };
        let (waiting, has_arrived) = (self.node.0.waiting(), self.branches.arrival.has_arrived);
        let is_due = now >= self.branches.arrival.next_check;
        if !has_arrived || self.branches.carrier.needs_plan() || (is_due && self.branches.carrier.has_stuck()) {
            self.plan(rule);
        }
        if !has_arrived {
            self.branches.arrival.has_arrived = true;
            if self.node.0.ledger().is_some_and(Ledger::is_full) {
                tracing::warn!("this room has split too often to go on without a majority; continue it as a new one");
            }
        }
        self.repeat_owners_will(now, rule);
        if self.branches.carrier.is_carrying() {
            // Most of a group have the same commands, so its members take turns.
            let has_turn = self.may_carry() && self.carriers(now).all(|other| other > self.node.0.id());
            self.branches.carrier.feed(now, &mut self.node.0, has_turn);
        }
        if is_due {
            self.branches.arrival.next_check = now + CHECK_INTERVAL;
            self.tidy_up(now, rule);
        }
        self.node.0.waiting() > waiting
    }

    /// A player joins the game before its commands follow.
    pub(super) fn may_carry(&self) -> bool {
        let node = &self.node.0;
        node.leader().is_some() && node.can_found() && (self.reporter.has_caught_up || node.config().witness)
    }

    fn carriers(&self, now: Moment) -> impl Iterator<Item = NodeId> {
        self.branches.meeting.neighbours.fellows(now, &self.node.0).filter(|it| it.1.is_carrying).map(|it| it.0)
    }

    fn follow_log(&mut self) {
        let (node, branches, mut sessions) = (&mut self.node.0, &mut *self.branches, self.sessions.lock());
        sessions.expect_branches();
        branches.follow_invitation(sessions.invitation());
        let logged = node.ledger().map(|ledger| ledger.rule).filter(|rule| Some(*rule) != branches.rule());
        if logged.is_some() && (branches.rule().is_none() || node.has_arrived()) {
            branches.shelf.update(|record| record.rule = logged);
            branches.carrier.end_run();
        }
        let retired = node.take_retired();
        if !retired.is_empty() && branches.is_keeper(node) && branches.rule().is_some_and(|it| !it.drops_commands) {
            let invitations = node.committed_membership().1.invitations.fingerprint();
            branches.carrier.journal.add(kept_in(&retired, node.commit(), invitations), &mut branches.shelf);
        }
        branches.carrier.follow(node, &mut self.effects.updates, &mut branches.shelf);
        if branches.arrival.has_arrived {
            self.report_carried();
        }
    }

    fn report_carried(&self) {
        let indexes = || self.effects.updates.iter().filter_map(LogUpdate::index);
        if !indexes().min().is_some_and(|first| self.node.0.has_carried(first, self.node.0.commit())) {
            return;
        }
        let mut counts = BTreeMap::new();
        let entries = indexes().filter_map(|index| self.node.0.entry(index));
        for kept in entries.filter(|entry| entry.index > self.history.first_commit()).filter_map(Kept::carried_in) {
            *counts.entry((kept.author, name_of(&kept.body))).or_default() += usize::from(!is_from_room(&kept.body));
        }
        for ((author, name), commands) in counts.into_iter().filter(|(_, commands)| *commands > 0) {
            self.bridge.0.shared.notify(Update::Carried { author, name, commands });
        }
    }

    fn plan(&mut self, rule: Rule) {
        let (node, branches, updates) = (&self.node.0, &mut *self.branches, &mut self.effects.updates);
        let Some(ledger) = node.ledger() else { return };
        let Plan { ledger, repeated, carried } = branches.carrier.plan(node, ledger, rule, updates);
        let Some(former) = branches.formers.fallback(&branches.shelf) else {
            return updates.extend((!repeated.is_empty()).then_some(LogUpdate::Repeated(repeated)));
        };
        let is_dropped = |kept: &&Kept| !ledger.covers(kept) && !is_from_room(&kept.body);
        let dropped = former.commands().iter().filter(is_dropped).count();
        let has_gap = former.is_needed_beside(&ledger);
        let expired = former.count_expired(node);
        updates.push(LogUpdate::Rejoined(Rejoin { repeated, carried, dropped, expired, has_gap }));
        branches.shelf.update(|record| record.fallback = None);
    }

    /// Sets the app's rule, and makes the changes to members that this branch lacks.
    fn repeat_owners_will(&mut self, now: Moment, rule: Rule) {
        let node = &mut self.node.0;
        if self.branches.arrival.has_repeated_changes || !node.committed_membership().1.is_owner(node.id()) {
            return;
        }
        self.branches.arrival.has_repeated_changes = true;
        self.branches.shelf.record().changes.iter().rev().for_each(|change| self.members.request(*change));
        if let Some(wanted) = self.branches.wanted.filter(|wanted| wanted.rule != rule) {
            let _ = node.propose(now, Founding { rule: wanted.rule, ..Founding::default() }.seal());
        }
    }

    /// Drops what is no longer needed, and keeps a former branch as a copy if nobody carries the rest of it.
    fn tidy_up(&mut self, now: Moment, rule: Rule) {
        let is_busy = self.node.0.leader().is_none() || self.carriers(now).next().is_some();
        let (node, branches) = (&self.node.0, &mut *self.branches);
        let Some(ledger) = node.ledger().filter(|_| !is_busy && !branches.carrier.is_carrying()) else {
            return branches.arrival.quiet_checks = 0;
        };
        branches.arrival.quiet_checks = branches.arrival.quiet_checks.saturating_add(1);
        for (number, former) in branches.formers.undecided(&branches.shelf) {
            if !former.is_needed_beside(ledger) {
                branches.formers.remove(number, &mut branches.shelf);
            } else if branches.arrival.quiet_checks >= CHECKS_BEFORE_COPY {
                branches.formers.keep(number, &mut branches.shelf);
                self.bridge.0.shared.notify(Update::Copies(branches.formers.copies(&branches.shelf)));
                self.bridge.0.shared.notify(Update::CopyKept(number));
            }
        }
        branches.carrier.journal.trim(rule.drops_commands, &mut branches.shelf);
        // Another owner may have overruled a change since.
        let membership = node.committed_membership().1;
        let invitations = membership.invitations;
        let holds = |&change: &MemberChange| membership.includes(&MembershipRequest { change, invitations });
        let is_settled = branches.arrival.has_repeated_changes && self.members.is_idle();
        if is_settled && !branches.shelf.record().changes.iter().all(holds) {
            branches.shelf.update(|record| record.changes.retain(holds));
        }
    }
}
