//! What a node does once it has its branch: it carries what the branch lacks, and tells the app.

use super::{
    Branching, BranchingItem,
    carrier::{Plan, is_open_work},
    worlds::Missing,
};
use crate::{
    raft::{Founding, Kept, KeptIds, Ledger, LogIndex, LogPosition, Moment, NodeId, Rule},
    room::{LogUpdate, Rejoin, Runner, Summary, Update, systems::Clock},
    wire::{ARRIVAL, Notice, name_of},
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
    pub has_arrived: bool,
    /// An owner's twin becomes an owner only after it has arrived.
    has_repeated_changes: bool,
    pub has_recorded_rulings: bool,
    has_asked_for_chronicle: bool,
    has_introduced_itself: bool,
    /// Whether the node has left a world whose work has yet to be added to this one.
    pub is_merging: bool,
    /// The ledger at an index. The former worlds are compared with it once the state machine has got there.
    probe: Option<(LogIndex, Ledger)>,
    /// The last snapshot that every editor is known to have.
    shared_by_all: Option<LogPosition>,
    next_check: Moment,
    /// The number of checks since anybody was carrying.
    quiet_checks: u32,
    /// The number of checks in which this player's own work could only have come through others.
    blocked_checks: u32,
    /// The carried commands that the app hasn't been told about, by their authors and names, and the index of the last one.
    unreported: BTreeMap<(NodeId, String), KeptIds>,
    unreported_until: LogIndex,
}

impl Arrival {
    /// Returns whether this player's own work waits, for example for commands that it builds on.
    #[cfg(feature = "webrtc")]
    pub fn is_blocked(&self) -> bool {
        !self.has_arrived && self.blocked_checks > 0
    }

    /// Gives the work of another former world time to arrive.
    pub fn expect_work(&mut self) {
        self.quiet_checks = 0;
        self.probe = None;
    }
}

/// Runs after the node's effects are collected, and before its writes are submitted.
pub fn carry(clock: Res<Clock>, mut rooms: Query<Branching>) {
    for mut room in &mut rooms {
        let has_released = room.release_commands();
        if (room.branches.has_rule(&room.node.0) && room.carry(clock.now)) || has_released {
            clock.waker.wake_by_ref();
        }
        let branches = &mut *room.branches;
        if !branches.carrier.renumbered.is_empty() {
            room.bridge.0.shared.notify(Update::Renumbered(std::mem::take(&mut branches.carrier.renumbered)));
        }
        if branches.formers.has_news || branches.own_past.has_news {
            room.blobs.lock().transfers.pinned =
                branches.formers.blobs().into_iter().chain(branches.own_past.archives()).collect();
        }
        if std::mem::take(&mut branches.own_past.has_news) {
            room.bridge.0.shared.set_withheld(branches.own_past.parts());
        }
        if std::mem::take(&mut branches.formers.has_news) {
            room.bridge.0.shared.notify(Update::Copies(branches.formers.copies(&branches.shelf)));
            room.effects.updates.extend(branches.formers.new_copies.drain(..).map(LogUpdate::CopyKept));
        }
    }
}

impl BranchingItem<'_, '_> {
    /// Returns whether the node has new commands.
    fn carry(&mut self, now: Moment) -> bool {
        self.follow_log();
        let Some(rule) = self.branches.rule().filter(|_| self.node.0.has_arrived()) else { return false };
        if self.node.0.ledger().is_some_and(|ledger| ledger.chronicle.is_none()) {
            return self.ask_for_chronicle(now, rule);
        }
        if !rule.drops_commands && self.branches.is_keeper(&self.node.0) {
            self.note_new_members();
            self.backfill(now);
        }
        let (waiting, has_arrived) = (self.node.0.waiting(), self.branches.arrival.has_arrived);
        let is_due = now >= self.branches.arrival.next_check;
        if !has_arrived {
            if !is_due || !self.try_first_plan(now, rule) {
                return false;
            }
        } else if self.branches.carrier.needs_plan() || (is_due && self.branches.carrier.has_stuck()) {
            let Some(summary) = self.summary() else { return false };
            self.plan(rule, &summary, &self.waiting(&summary));
        }
        if !has_arrived {
            self.branches.arrival.has_arrived = true;
            if self.node.0.ledger().is_some_and(Ledger::is_full) {
                tracing::warn!("this room has split too often to go on without a majority; continue it as a new one");
            }
        }
        self.repeat_owners_will(now, rule);
        if self.branches.carrier.is_carrying() {
            let (has_turn, branches) = (self.has_turn(now), &mut *self.branches);
            branches.carrier.feed(now, &mut self.node.0, |kept| has_turn && branches.shelf.privacy().may_carry(kept));
        }
        if self.may_carry() {
            self.branches.carrier.finish(now, &mut self.node.0);
            self.introduce(now, rule);
        }
        self.branches.arrival.is_merging &= self.branches.carrier.is_carrying();
        self.drop_shared_commands(is_due);
        if is_due {
            self.branches.arrival.next_check = now + CHECK_INTERVAL;
            self.tidy_up(now, rule);
        }
        self.node.0.waiting() > waiting
    }

    /// Begins the chronicle on a branch that release 4 has founded. Returns whether that was proposed just now.
    fn ask_for_chronicle(&mut self, now: Moment, rule: Rule) -> bool {
        let asks = self.may_carry() && !std::mem::replace(&mut self.branches.arrival.has_asked_for_chronicle, true);
        if asks {
            self.node.0.enqueue_at(now, Founding { rule, ..Founding::default() }.seal());
        }
        asks
    }

    /// Gives a newcomer a first command, with which it joins the game on other branches too.
    fn introduce(&mut self, now: Moment, rule: Rule) {
        if rule.drops_commands || std::mem::replace(&mut self.branches.arrival.has_introduced_itself, true) {
            return;
        }
        let node = &mut self.node.0;
        if node.ledger().is_some_and(|ledger| ledger.ids().ranges().all(|range| range.author != node.id())) {
            let _ = self.branches.propose(now, node, ARRIVAL.into());
        }
    }

    /// Returns what the state machine knows about this branch, or `None` if it can't tell yet.
    fn summary(&self) -> Option<Summary> {
        match self.background.runner().filter(|_| self.branches.formers.have_work()) {
            Some(runner) => self.reporter.has_caught_up.then(|| runner.summary())?,
            None => Some(Summary { applied: self.node.0.applied(), ..Summary::default() }),
        }
    }

    /// A player joins the game before its commands follow. A witness leaves private ones to the players.
    pub(super) fn may_carry(&self) -> bool {
        let node = &self.node.0;
        let is_ready =
            if node.config().witness { !self.branches.needs_seclusion() } else { self.reporter.has_caught_up };
        node.leader().is_some() && node.can_found() && is_ready
    }

    /// Most of a group have the same commands, so its members take turns.
    pub(super) fn has_turn(&self, now: Moment) -> bool {
        self.may_carry() && self.carriers(now).all(|other| other > self.node.0.id())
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
            for stretch in &retired {
                branches.carrier.journal.add_stretch(stretch, LogIndex(0), node.commit(), &mut branches.shelf);
            }
        }
        branches.carrier.follow(node, &mut self.effects.updates, &mut branches.shelf);
        if branches.arrival.has_arrived {
            self.note_carried();
            self.report_carried();
        }
    }

    fn note_carried(&mut self) {
        let indexes = || self.effects.updates.iter().filter_map(LogUpdate::index);
        if !indexes().min().is_some_and(|first| self.node.0.has_carried(first, self.node.0.commit())) {
            return;
        }
        let arrival = &mut self.branches.arrival;
        for index in indexes().filter(|index| *index > self.history.first_commit()) {
            if let Some(kept) = self.node.0.entry(index).and_then(Kept::carried_in).filter(is_open_work) {
                arrival.unreported.entry((kept.author, name_of(&kept.body))).or_default().insert(kept.id());
                arrival.unreported_until = index;
            }
        }
    }

    /// Tells the app about the carried commands that have taken effect, once the state machine has decided them.
    fn report_carried(&mut self) {
        if self.branches.arrival.unreported.is_empty() {
            return;
        }
        let until = self.branches.arrival.unreported_until;
        let rejected = match self.background.runner().map(Runner::summary) {
            Some(Some(summary)) if summary.applied >= until => summary.tally.rejected(),
            Some(_) => return,
            None => KeptIds::default(),
        };
        for ((author, name), ids) in std::mem::take(&mut self.branches.arrival.unreported) {
            let commands = ids.without(&rejected).count();
            if commands > 0 {
                self.bridge.0.shared.notify(Update::Carried { author, name, commands });
            }
        }
    }

    /// Returns `false` if the node has to wait. A player's new commands may overtake those that it can't carry only once it
    /// has been told that they are missing.
    fn try_first_plan(&mut self, now: Moment, rule: Rule) -> bool {
        let Some(summary) = self.summary() else { return false };
        let waiting = self.waiting(&summary);
        let blocked = self.blocked_worlds(&summary, &waiting);
        let arrival = &mut self.branches.arrival;
        if !blocked.is_empty() && arrival.blocked_checks < CHECKS_BEFORE_COPY {
            arrival.blocked_checks += 1;
            arrival.next_check = now + CHECK_INTERVAL;
            return false;
        }
        self.plan(rule, &summary, &waiting);
        let branches = &mut *self.branches;
        for (number, missing) in blocked {
            branches.formers.keep(number, &missing, &mut branches.shelf);
        }
        true
    }

    /// Returns the commands that can't be carried yet.
    fn waiting(&self, summary: &Summary) -> KeptIds {
        let Some(ledger) = self.node.0.ledger() else { return KeptIds::default() };
        let membership = self.node.0.committed_membership().1;
        self.branches.formers.waiting(ledger, membership, &self.branches.carrier.journal, summary)
    }

    /// Returns the former worlds in which work of this player has to wait, unless they are copies already.
    fn blocked_worlds(&self, summary: &Summary, waiting: &KeptIds) -> Vec<(u32, Missing)> {
        let Some(ledger) = self.node.0.ledger() else { return Vec::new() };
        let branches = &*self.branches;
        let held_back = branches.carrier.own_work_among(&waiting.without(&ledger.ids()));
        let worlds = branches.formers.all().into_iter();
        worlds
            .filter(|(number, _)| !branches.shelf.record().copies.contains(number))
            .filter(|(_, world)| !world.accepted().intersection(&held_back).is_empty())
            .map(|(number, world)| (number, world.missing_in(ledger, &summary.tally)))
            .collect()
    }

    fn plan(&mut self, rule: Rule, summary: &Summary, waiting: &KeptIds) {
        let (node, branches, updates) = (&self.node.0, &mut *self.branches, &mut self.effects.updates);
        let Some(ledger) = node.ledger() else { return };
        let reserved = &branches.shelf.reserved_ids;
        let Plan { ledger, repeated, carried } = branches.carrier.plan(node, ledger, rule, waiting, reserved, updates);
        let Some((world, former)) = branches.formers.fallback(&branches.shelf) else {
            return updates.extend((!repeated.is_empty()).then_some(LogUpdate::Repeated(repeated)));
        };
        let is_dropped = |kept: &&Kept| !ledger.covers(kept) && is_open_work(kept);
        let dropped = former.commands().iter().filter(is_dropped).count();
        let has_gap = world.missing_in(&ledger, &summary.tally).may_arrive();
        let expired = former.count_expired(node);
        updates.push(LogUpdate::Rejoined(Rejoin { repeated, carried, dropped, expired, has_gap }));
        branches.shelf.update(|record| record.fallback = None);
    }

    /// Sets the app's rule, and makes the changes to members that this branch lacks.
    fn repeat_owners_will(&mut self, now: Moment, rule: Rule) {
        // Until then, the log may lack a newer decision.
        let is_up_to_date = self.reporter.has_caught_up || self.node.0.config().witness;
        if !is_up_to_date || !self.node.0.committed_membership().1.is_owner(self.node.0.id()) {
            return;
        }
        if !std::mem::replace(&mut self.branches.arrival.has_repeated_changes, true) {
            self.repeat_rulings();
            if let Some(wanted) = self.branches.wanted.filter(|wanted| *wanted != rule) {
                let _ = self.node.0.propose(now, Founding { rule: wanted, ..Founding::default() }.seal());
            }
        }
        self.record_rulings(now);
    }

    /// Shrinks the journal once every editor has the latest snapshot. The leader finds that out, and tells the others.
    fn drop_shared_commands(&mut self, is_due: bool) {
        let node = &self.node.0;
        let branches = &mut *self.branches;
        let Some(snapshot) = node.snapshot().filter(|it| Some(it.position) != branches.arrival.shared_by_all) else {
            return;
        };
        let Some(ledger) = snapshot.ledger().filter(|ledger| !ledger.rule.drops_commands) else { return };
        let notice = Notice::SharedByAll(snapshot.position);
        // An author who isn't a member here may still be playing on another branch.
        let are_all_members =
            |ledger: &Ledger| ledger.ids().ranges().all(|it| node.membership().members.contains_key(&it.author));
        if is_due && node.have_all_editors(snapshot.position.index) && node.ledger().is_some_and(are_all_members) {
            let mut sessions = self.sessions.lock();
            node.membership().members.keys().for_each(|member| _ = sessions.send(*member, notice.payload()));
        } else if !self.notices.0.iter().any(|(from, _, heard)| Some(*from) == node.leader() && *heard == notice) {
            return;
        }
        branches.arrival.shared_by_all = Some(snapshot.position);
        branches.carrier.journal.drop_shared(ledger, &mut branches.shelf);
    }

    /// Drops what is no longer needed, while nobody is carrying.
    fn tidy_up(&mut self, now: Moment, rule: Rule) {
        if self.node.0.leader().is_none() || self.carriers(now).next().is_some() || self.branches.carrier.is_carrying()
        {
            return self.branches.arrival.expect_work();
        }
        let branches = &mut *self.branches;
        branches.arrival.quiet_checks = branches.arrival.quiet_checks.saturating_add(1);
        branches.carrier.journal.trim(rule.drops_commands, &mut branches.shelf);
        if !branches.formers.is_empty() && self.node.0.unconfirmed_mark().is_none() {
            self.compare_worlds();
        }
    }

    /// Deletes the former worlds whose work has all taken effect, and keeps the others as copies.
    fn compare_worlds(&mut self) {
        let Some((summary, ledger)) = self.summary().zip(self.node.0.ledger()) else { return };
        let branches = &mut *self.branches;
        branches.arrival.probe.get_or_insert_with(|| (self.node.0.applied(), ledger.clone()));
        let Some((_, ledger)) = branches.arrival.probe.take_if(|(index, _)| *index <= summary.applied) else { return };
        for (number, world) in branches.formers.all() {
            let missing = world.missing_in(&ledger, &summary.tally);
            let is_copy = branches.shelf.record().copies.contains(&number);
            if missing.is_empty() {
                branches.formers.discard(number, &mut branches.shelf);
            } else if is_copy || !missing.may_arrive() || branches.arrival.quiet_checks >= CHECKS_BEFORE_COPY {
                if !is_copy {
                    branches.carrier.report_lost(&missing.lost, &mut self.effects.updates);
                }
                branches.formers.keep(number, &missing, &mut branches.shelf);
            }
        }
    }
}
