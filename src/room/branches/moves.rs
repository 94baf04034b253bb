//! Carries out what a meeting decides: founds a branch, or moves the node to another one.

use super::{
    Branches, Branching, BranchingItem, Replacement, arrival::Arrival, carrier::is_open_work, former::Former,
    meeting::is_disputed, worlds::FormerWorld,
};
use crate::{
    raft::{Ballot, Durable, Kept, KeptIds, Ledger, LogIndex, MemberChange, Moment, Node, Role, Rule, Serial},
    room::{Capture, LogUpdate, Patch, Runner, systems::Clock},
    wire::{Merged, Notice, Stance, Welcome, Where, is_from_room},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{sync::Arc, task::Poll, time::Duration};

/// The time between two comparisons of branches, unless a notice arrives.
const REVIEW_INTERVAL: Duration = Duration::from_millis(100);
/// How long one of two owners with disputed invitations leaves it to the other to renew them.
const DISPUTE_PATIENCE: Duration = Duration::from_secs(5);

/// Runs last in a step, when the node has no effects left.
pub fn meet(clock: Res<Clock>, mut rooms: Query<Branching>) {
    for mut room in &mut rooms {
        let progress = |room: &BranchingItem| (room.node.0.term(), room.node.0.last());
        let before = progress(&room);
        room.observe(clock.now);
        // Others give up their logs for a leader's, so a node that is leaving invites nobody.
        if room.shutdown.asked_at.is_some() || room.shutdown.leaving_since.is_some() || room.shutdown.done {
            room.branches.review.1 = false;
        } else if room.part_from_twin(clock.now) {
            room.branches.review = (clock.now + REVIEW_INTERVAL, true);
        } else {
            room.review(clock.now);
        }
        if progress(&room) != before {
            clock.waker.wake_by_ref();
        }
    }
}

impl Branches {
    /// Returns whether somebody else may have a newer world.
    pub fn may_be_outdated(&self, node: &Node) -> bool {
        self.has_rule(node) && self.meeting.company.may_lack_work(node, |editor| self.carrier.is_own(editor))
    }
}

impl BranchingItem<'_, '_> {
    fn observe(&mut self, now: Moment) {
        let node = &self.node.0;
        let branches = &mut *self.branches;
        let meeting = &mut branches.meeting;
        meeting.observe(now, node);
        // A new leader's commit index is days old if it has only just started.
        let commit = node.position_at(node.commit()).filter(|commit| commit.term == node.term());
        if let Some(commit) = commit.filter(|_| branches.arrival.has_arrived && node.leader().is_some()) {
            meeting.trail.follow(now, commit);
        }
        if meeting.has_director.is_none() {
            meeting.has_director = self.background.runner().and_then(Runner::summary).map(|it| it.has_director);
        }
    }

    fn review(&mut self, now: Moment) {
        let has_news = self.hear(now);
        let (node, branches) = (&self.node.0, &mut *self.branches);
        let is_due = now >= branches.review.0 && branches.expects_rule(node);
        // A node can only move while its state machine has nothing to do, and a director leaves it few such steps.
        let is_moving = branches.meeting.welcome.is_some();
        if !(has_news || is_due || is_moving || branches.meeting.is_hosting()) {
            branches.review.1 &= now < branches.review.0;
            return;
        }
        // Heartbeats wake a node that has a leader.
        branches.review = (now + REVIEW_INTERVAL, node.leader().is_none() && branches.has_rule(node));
        branches.review.1 |= node.leader().is_none() && branches.rule_to_introduce(node).is_some();
        if let Some(rule) = branches.rule().filter(|_| node.leader().is_none())
            && self.sessions.lock().report().is_some_and(|report| report.is_offline())
        {
            branches.meeting.note_offline(now, rule);
        }
        let own = self.locate(now);
        if !own.may_found {
            self.node.0.abstain(false);
        }
        self.exchange(now, own);
        self.follow_company(now);
        self.settle_dispute(now, &own);
        if let Some(rule) = self.rule_to_found_with(now, &own).filter(|_| !self.branches.waits_for_host) {
            return self.take_over(now, rule);
        }
        if self.branches.shelf.privacy().is_secluded() || self.seclude(now) {
            return;
        }
        let may_move = self.believes_rule(now);
        let (node, meeting) = (&mut self.node.0, &mut self.branches.meeting);
        if may_move {
            meeting.ask(now, node, &own, &mut self.sessions.lock());
        }
        // A guest would run entries again that had other effects before an update.
        if !self.patches.is_resuming() && node.outdated_until().is_none() {
            meeting.host(now, node, &own, &mut self.sessions.lock());
        }
        if let Some((welcome, (_, rule))) = meeting.welcome.zip(meeting.asked) {
            if self.may_have_shown_more() {
                self.branches.found(now, &mut self.node.0, rule, false);
            } else {
                self.enter(now, welcome, rule, &own);
            }
        }
    }

    /// Returns whether the last process may have shown work beyond the stored commit index, which lags behind. The node then
    /// commits that work on a branch of its own before it moves. Otherwise, its former world would lack the work.
    pub(in crate::room) fn may_have_shown_more(&self) -> bool {
        let node = &self.node.0;
        let mut tail =
            (node.commit().0 + 1..=node.last().0).filter_map(|index| Kept::in_entry(node.entry(LogIndex(index))?));
        self.history.heard_at.is_none()
            && self.branches.shelf.record().fallback.is_none()
            && node.can_found()
            && !node.config().witness
            && node.term().branch_off(u64::MAX).is_some()
            && node.ledger().is_some_and(|ledger| !ledger.rule.drops_commands && !ledger.is_full())
            && tail.any(|kept| is_open_work(&kept))
    }

    /// Returns whether there were any notices about branches.
    fn hear(&mut self, now: Moment) -> bool {
        let (node, meeting, mut has_news) = (&self.node.0, &mut self.branches.meeting, false);
        for &(from, permission, ref notice) in &self.notices.0 {
            match *notice {
                Notice::Where(place) => {
                    // All nodes have to rank branches alike, also a witness and one that is still loading.
                    if permission.may_edit() && place.rank.directed_work > 0 {
                        meeting.has_director = Some(true);
                    }
                    meeting.neighbours.hear(now, from, permission, place);
                }
                Notice::Ask(ref ask) if !self.seats.keeps_out(from) => meeting.hear_ask(now, from, node, ask),
                Notice::Welcome(welcome) => meeting.hear_welcome(from, node, welcome),
                _ => continue,
            }
            has_news = true;
        }
        has_news
    }

    fn locate(&mut self, now: Moment) -> Where {
        let (node, branches) = (&self.node.0, &mut *self.branches);
        let fallback = branches.formers.fallback(&branches.shelf).map(|(_, log)| log);
        let work = node.ledger().map_or(0, Ledger::work).max(fallback.map_or(0, |log| log.work()));
        let work = branches.meeting.count_work(now, node, work);
        let meeting = &branches.meeting;
        let keys = node.committed_membership().1.invitations;
        let keys = fallback.map(|it| it.invitations).filter(|it| it.epoch > keys.epoch).unwrap_or(keys);
        let can_found = fallback.map_or(node.can_found(), |former| former.permission.may_edit());
        // A player that has just started, has slept or is offline is more likely the one who is missing.
        let was_left = || {
            (fallback.is_some() || self.history.heard_at.is_some_and(|heard| heard >= meeting.awake_since))
                && now >= meeting.reconnects_until
        };
        let has_less_work = |other: &Where| other.rank.work < work && other.rule.is_some_and(|it| !it.drops_commands);
        let is_ahead = || {
            meeting.neighbours.editors(now).any(|(_, it)| it.rank.has_leader && it.rank.epoch < keys.epoch)
                || meeting.neighbours.rivals(now, node).any(|(_, it)| has_less_work(it))
        };
        let may_found = can_found
            && node.term().branch_off(u64::MAX).is_some()
            && !node.ledger().is_some_and(|ledger| ledger.is_full())
            && branches.rule().is_some_and(|rule| rule.even_offline || was_left() || is_ahead());
        let mut own = meeting.neighbours.locate(now, node, branches.rule(), keys, may_found, work);
        own.rank.directed_work = meeting.directed(own.rank.work);
        let is_carrying = branches.carrier.is_carrying() || branches.shelf.privacy().is_secluded();
        Where { is_carrying: is_carrying && self.may_carry(), ..own }
    }

    fn exchange(&mut self, now: Moment, own: Where) {
        let (node, branches) = (&self.node.0, &mut *self.branches);
        let meeting = &mut branches.meeting;
        let has_rival = meeting.neighbours.rivals(now, node).next().is_some();
        let asks_all = own.is_carrying || own.rule.map_or(has_rival, |rule| meeting.searches(now, node, rule));
        let asks = |peer| match own.stance {
            _ if asks_all => true,
            _ if own.rule.is_none() => false,
            Stance::Leading => !node.is_proven(peer),
            _ => has_rival && node.leader() == Some(peer),
        };
        meeting.neighbours.exchange(now, node, own, &mut self.sessions.lock(), asks);
    }

    fn follow_company(&mut self, now: Moment) {
        let node = &self.node.0;
        let meeting = &mut self.branches.meeting;
        if node.leader().is_some() {
            meeting.company.follow(node, self.sessions.lock().linked(), meeting.neighbours.editors(now));
        }
    }

    fn settle_dispute(&mut self, now: Moment, own: &Where) {
        let (node, branches) = (&self.node.0, &mut *self.branches);
        let rival = branches.meeting.neighbours.rivals(now, node).find(|(_, it)| is_disputed(own, it));
        branches.disputed_since = rival.map(|_| branches.disputed_since.unwrap_or(now));
        if let Some(((_, rival), since)) = rival.zip(branches.disputed_since)
            && node.membership().is_owner(node.id())
            && (own.invitations > rival.invitations || now >= since + DISPUTE_PATIENCE)
        {
            self.members.request(MemberChange::RenewInvitations);
        }
    }

    /// Returns whether an owner has said that the room has the rule.
    fn has_owners_word(&self, now: Moment) -> bool {
        let mut editors = self.branches.meeting.neighbours.editors(now);
        editors.any(|(peer, it)| it.rule.is_some() && self.node.0.membership().is_owner(peer))
    }

    /// Returns whether the node may give up its branch. In a room without the rule, an editor's word isn't enough.
    fn believes_rule(&self, now: Moment) -> bool {
        self.branches.expects_rule(&self.node.0) || self.has_owners_word(now)
    }

    /// Returns the rule if the node should found a branch now.
    fn rule_to_found_with(&self, now: Moment, own: &Where) -> Option<Rule> {
        let (node, meeting) = (&self.node.0, &self.branches.meeting);
        if self.branches.has_rule(node) || !node.can_found() {
            return own.rule.filter(|rule| meeting.should_found(now, node, own, *rule));
        }
        let Some((_, rival)) = meeting.neighbours.rivals(now, node).max_by_key(|(_, it)| it.rank) else {
            let is_up_to_date = node.role() == Role::Leader || self.history.has_caught_up(node);
            let is_ready =
                |rule: &Rule| node.leader().map_or(meeting.waited(now) >= rule.patience(), |_| is_up_to_date);
            return self.branches.rule_to_introduce(node).filter(is_ready);
        };
        // The rule was introduced on an old state of the room. A log that is far ahead competes instead of giving way.
        let has_later_epoch = own.rank.epoch > rival.rank.epoch && self.has_owners_word(now);
        let has_later_snapshot = own.rank.epoch == rival.rank.epoch
            && node.snapshot().is_some_and(|snapshot| snapshot.position.index > rival.last.index)
            && self.believes_rule(now);
        rival.rule.filter(|rule| has_later_epoch || (has_later_snapshot && rule.even_offline))
    }

    /// Founds a branch from the node's log, or from its former one if the branch that it has moved to never arrived.
    fn take_over(&mut self, now: Moment, rule: Rule) {
        let branches = &mut *self.branches;
        let Some((world, former)) = branches.formers.fallback(&branches.shelf) else {
            branches.review.0 = now;
            return branches.found(now, &mut self.node.0, rule, true);
        };
        let save = world.save.clone();
        let former = former.clone();
        let founder = (self.node.0.id(), branches.key.verifying_key().to_bytes());
        let Some(term) = former.term.branch_off(branches.dice.roll()) else { return };
        let Some(last_serial) = self.give_up_log(now, rule) else { return };
        tracing::debug!(branch = term.branch(), "the new branch has vanished; going on from the former one");
        let durable = former.founded_by(founder, (term, rule), last_serial, None);
        if let Some(save) = save
            && let Some(last) = durable.log.iter().find(|entry| entry.index == save.index)
        {
            let patch = Patch { after: LogIndex(0), last: last.position(), is_whole: true, bytes: save.state };
            self.patches.add(patch, &mut self.branches.shelf);
        }
        self.branches.replacement = Some(Replacement { durable, key: None });
    }

    /// Moves to the branch that has welcomed this node. If that continues its committed log, its state stays.
    fn enter(&mut self, now: Moment, welcome: Welcome, rule: Rule, own: &Where) {
        let Welcome { term, index, shared, is_recent_split, .. } = welcome;
        self.note_split(is_recent_split);
        let shared = shared.filter(|it| self.node.0.continues(*it) && self.node.0.outdated_until().is_none());
        let shared = shared.filter(|it| self.node.0.is_snapshot_agreed_by(it.index));
        if shared.unwrap_or_default() == own.commit && self.history.first_commit() <= own.commit.index {
            tracing::debug!(branch = term.branch(), "moving to a branch that continues this log");
            let rooms_own = self.leave_branch(now, rule, own.commit.index);
            self.node.0.move_with_log(now, term, index);
            rooms_own.into_iter().for_each(|body| _ = self.node.0.propose(now, body));
        } else if let Some(last_serial) = self.give_up_log(now, rule) {
            tracing::debug!(branch = term.branch(), "moving to a better branch");
            let node = &self.node.0;
            let mut kept = Durable::default();
            // What both branches have needn't be downloaded.
            if let Some(shared) = shared.filter(|it| (node.snapshot_index()..=node.commit()).contains(&it.index)) {
                kept = Durable { commit: shared.index, ..node.contents() };
                kept.log.retain(|entry| entry.index <= shared.index);
            }
            let durable = Durable { ballot: Ballot { term, vote: None }, session: Some(index), last_serial, ..kept };
            self.branches.replacement = Some(Replacement { durable, key: None });
        }
    }

    /// Call this before the node leaves its branch for another one.
    pub(in crate::room) fn note_split(&mut self, is_recent: bool) {
        let node = &self.node.0;
        let mut recent = KeptIds::default();
        if is_recent {
            recent = node.entries().filter_map(Kept::in_entry).map(|kept| kept.id()).collect();
            recent.add(&node.ledger().map(Ledger::ids).unwrap_or_default());
        }
        self.branches.carrier.recent = recent;
    }

    /// Returns whether a log with these positions has only just split off from this node's.
    #[cfg(feature = "webrtc")]
    pub(in crate::room) fn is_recent_split(
        &self,
        now: Moment,
        log: impl Iterator<Item = crate::raft::LogPosition>,
    ) -> bool {
        super::meeting::Trail::is_shared(&self.branches.meeting.trail.starts(now), log)
    }

    /// Sets the node's world aside before its store is replaced. Returns the last serial of its outbox, or `None` while the
    /// state machine isn't done with the log.
    pub(in crate::room) fn give_up_log(&mut self, now: Moment, rule: Rule) -> Option<Serial> {
        if !self.bridge.0.shared.is_log_drained() {
            return None;
        }
        let is_kept = self.branches.is_keeper(&self.node.0) && !rule.drops_commands;
        let runner = self.background.runner().filter(|_| is_kept);
        let Poll::Ready(capture) = runner.map_or(Poll::Ready(None), |runner| runner.capture()) else { return None };
        self.leave_branch(now, rule, LogIndex(0));
        self.branches.meeting.trail.clear();
        if self.node.0.last() > LogIndex(0) {
            self.set_world_aside(is_kept, capture);
        }
        self.branches.arrival.is_merging = is_kept;
        Some(self.node.0.waiting_commands().0)
    }

    fn set_world_aside(&mut self, is_kept: bool, capture: Option<Capture>) {
        let node = &self.node.0;
        let branches = &mut *self.branches;
        let mut world = FormerWorld::of_log(Arc::new(Former::of(node, is_kept, branches.reader)));
        let (save, tally) = capture.map(|Capture { save, tally }| (save, tally)).unzip();
        // A witness knows only the verdicts in its snapshot.
        let in_snapshot = || (branches.reader.filter(|_| is_kept)?.tally)(&node.snapshot()?.state);
        let tally = tally.or_else(in_snapshot).unwrap_or_default();
        world.blobs.extend(save.iter().flat_map(|save| branches.blobs_in(save)));
        world.save = save;
        world.rejected = tally.rejected();
        branches.carrier.journal.record_verdicts(&tally, &mut branches.shelf);
        branches.formers.add_branch(world, &tally, &mut branches.shelf);

        let chronicle = node.ledger().and_then(|ledger| ledger.chronicle.as_ref());
        let idle =
            chronicle.zip(node.entry(node.commit())).map(|(it, last)| last.time.0.saturating_sub(it.worked_at.0));
        let idle_ms = u32::try_from(idle.unwrap_or(0)).unwrap_or(u32::MAX);
        branches.carrier.ending = is_kept.then(|| Merged { idle_ms, time: self.bridge.0.shared.log_time() });
    }

    /// Empties the outbox, and keeps what another branch may lack of it and of the entries after `shared`. Returns the
    /// room's own commands that were waiting.
    fn leave_branch(&mut self, now: Moment, rule: Rule, shared: LogIndex) -> Vec<Bytes> {
        let (node, branches) = (&mut self.node.0, &mut *self.branches);
        branches.adopt_rule(node, Some(rule));
        if !rule.drops_commands && branches.is_keeper(node) {
            branches.carrier.journal.add_stretch(
                &node.stretch(node.last()),
                shared,
                node.commit(),
                &mut branches.shelf,
            );
        }
        let others = branches.carrier.pack(node, &mut branches.shelf);
        let (rooms_own, void): (Vec<_>, Vec<_>) = others.into_iter().partition(|(_, body)| is_from_room(body));
        self.effects.updates.extend(void.into_iter().map(|(serial, _)| LogUpdate::unknown((node.id(), serial))));
        branches.meeting.begin(now, branches.dice.roll(), true);
        branches.arrival = Arrival::default();
        rooms_own.into_iter().map(|(_, body)| body).collect()
    }
}
