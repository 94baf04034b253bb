//! Goes on from the host's world if nobody is there, or if that world has more to lose than this node's.

use super::{
    Saving,
    heads::{Fate, Loaded},
};
use crate::{
    raft::{Durable, Ledger, LogIndex, LogPosition, LogTime, Moment, Permission},
    room::branches::{Replacement, former::Former},
    saved::{Head, Label, Rank, Section, Task, WorkId},
    wire,
};
use std::{sync::Arc, time::Duration};

/// How long a member waits for the host's first answer before it plays in its own world.
const HOST_PATIENCE: Duration = Duration::from_secs(3);
/// How long a node looks for a live leader before it takes the host's world, if it finds nobody.
const SEARCH_ALONE: Duration = Duration::from_secs(1);
/// The same in company without a leader: for the node with the lowest id, and for the others, who had better follow that one.
/// The first counts from the latest connection, because a friend who has that world already goes on sooner.
const SEARCH_AS_FIRST: Duration = Duration::from_secs(3);
const SEARCH_MAX: Duration = Duration::from_secs(10);
/// How long after a connection a leader has said where it is.
const GREETING: Duration = Duration::from_millis(600);
/// The shortest time between two changes of a leader's world, if its players have worked since the first. Two groups that can't
/// reach each other would keep swapping.
const ADOPTION_INTERVAL: Duration = Duration::from_secs(30);

pub(super) struct Opening {
    started: Moment,
    /// When this node last had a leader.
    led_at: Option<Moment>,
    /// The number of connected peers, and when it last grew.
    peers: usize,
    connected_at: Moment,
    /// When this leader may leave its world, if there is new work in it after this entry.
    next_adoption: Moment,
    adopted_until: LogIndex,
    /// The head that this leader has just gone on from. It needn't save that world again.
    pub adopted: Option<Label>,
}

impl Opening {
    pub fn new(now: Moment) -> Self {
        Self {
            started: now,
            led_at: None,
            peers: 0,
            connected_at: now,
            next_adoption: now,
            adopted_until: LogIndex(0),
            adopted: None,
        }
    }
}

impl Saving<'_, '_, '_> {
    /// Returns whether the node has yet to find its world. One that has only lost its leader goes on as in any room.
    pub(super) fn is_opening(&self) -> bool {
        let can_go_on = self.saver.opening.led_at.is_some() && self.node().can_found();
        let is_moving = self.room.branches.shelf.record().fallback.is_some();
        self.node().leader().is_none()
            && (self.is_viewer() || !(can_go_on || is_moving || self.room.may_have_shown_more()))
    }

    pub(super) fn is_viewer(&self) -> bool {
        !self.saver.names.present.keys.invitation.permission().may_edit()
    }

    pub(super) fn is_better(&self, head: &Head) -> bool {
        self.fate(head).is_none() && self.outranks_own(head)
    }

    /// Of two worlds with the same rank, a node that opens takes the later one. So does a leader, once it has saved its own.
    pub(super) fn outranks_own(&self, head: &Head) -> bool {
        let Some(world) = head.label.world.filter(|_| !self.continues(head)) else { return false };
        let node = self.node();
        let own = self.comparable(Rank::of(node.committed_membership().1, node.ledger()));
        let other = self.comparable(world.rank);
        let time = node.entry(node.last()).map(|it| it.time).or(node.snapshot().map(|it| it.time));
        let wins_tie = || if self.leads() { self.displaces_saved(head) } else { Some(world.time) > time };
        other > own || (other == own && wins_tie())
    }

    /// Returns whether a newcomer would get this head instead of the leader's, and see the same work in another order.
    fn displaces_saved(&self, head: &Head) -> bool {
        let uploads = &self.saver.uploads;
        let rank_of = |label: &Label| label.world.map(|it| it.rank);
        let Some(saved) = uploads.saved.filter(|saved| rank_of(saved) == rank_of(&head.label)) else { return false };
        let listed = self.saver.names.present.listing.heads.iter().map(|it| it.label);
        let own = listed.filter(|label| label.has_same_work_as(&saved)).map(|label| self.order(&label)).max();
        !self.includes(head) && Some(self.order(&head.label)) > own
    }

    /// A node that opens takes the head for which this is highest.
    pub(super) fn order(&self, label: &Label) -> Option<(wire::Rank, WorkId, LogTime, LogPosition)> {
        label.world.map(|it| (self.comparable(it.rank), label.work_id, it.time, it.last))
    }

    /// Returns the rank that a world would have as a branch, without its players.
    fn comparable(&self, Rank { epoch, rulings, work }: Rank) -> wire::Rank {
        let directed_work = self.room.branches.meeting.directed(work);
        wire::Rank { epoch, directed_work, rulings, work, ..wire::Rank::default() }
    }

    /// Returns the head that this node should go on from.
    pub(super) fn better_head(&self) -> Option<Arc<Head>> {
        let opening = &self.saver.opening;
        let may_change = (self.is_saver() || self.needs_other_heads())
            && (self.now >= opening.next_adoption || self.saver.uploads.worked_at <= opening.adopted_until)
            && !self.room.branches.carrier.is_carrying();
        let is_held = self.room.shutdown.asked_at.is_some() || self.room.branches.shelf.privacy().is_secluded();
        if !(may_change || self.is_opening()) || self.is_shut_out() || is_held {
            return None;
        }
        let heads = self.saver.names.present.listing.heads.iter();
        heads.filter(|head| self.is_better(head)).max_by_key(|head| self.order(&head.label)).cloned()
    }

    /// Keeps the node from founding a branch while the host may have a better world, or a friend may be about to lead. Returns
    /// whether that has just ended.
    pub(super) fn follow_opening(&mut self) -> bool {
        if self.node().leader().is_some() {
            self.saver.opening.led_at = Some(self.now);
        }
        let peers = self.room.sessions.lock().linked().count();
        if std::mem::replace(&mut self.saver.opening.peers, peers) < peers {
            self.saver.opening.connected_at = self.now;
        }
        let has_better = self.better_head().is_some();
        if !has_better
            && matches!(self.saver.client.running(), Some(Task::Load { sections, .. }) if *sections == Section::OF_WORLD)
        {
            self.saver.client.stop();
        }
        let present = &self.saver.names.present;
        let is_unknown = present.is_stale
            && self.room.branches.waits_for_host
            && self.now < self.saver.opening.started + HOST_PATIENCE;
        let needs_host = self.read_error().is_none() && (has_better || is_unknown);
        let waits = self.is_opening() && (needs_host || (self.room.branches.waits_for_host && self.expects_leader()));
        let has_saved_world =
            present.listing.heads.iter().any(|head| head.label.world.is_some()) && self.node().commit() > LogIndex(0);
        let is_current = !has_better && !self.is_shut_out() && self.has_searched();
        let is_reading =
            self.is_viewer() && self.is_opening() && (self.room.branches.is_reading || (has_saved_world && is_current));

        let branches = &mut *self.room.branches;
        let begins_reading = !std::mem::replace(&mut branches.is_reading, is_reading) && is_reading;
        let has_waited = std::mem::replace(&mut branches.waits_for_host, waits) && !waits;
        if has_waited && self.room.node.0.leader().is_none() {
            branches.found_if_sole_voter(self.now, &mut self.room.node.0);
        }
        has_waited || begins_reading
    }

    /// Returns whether the invitations were renewed, and this node lacks the new one or a world that belongs to it.
    pub(super) fn lacks_new_link(&self) -> bool {
        let present = &self.saver.names.present;
        let has_no_world =
            self.is_saver() && !self.has_present_members() && !present.is_stale && self.better_head().is_none();
        self.is_shut_out() || has_no_world
    }

    /// Returns whether a node that could go on from its own world has yet to find out whether a friend leads a branch that it can join.
    fn expects_leader(&self) -> bool {
        let node = self.node();
        let opening = &self.saver.opening;
        let has_friends = node.membership().members.len() > 1;
        let work = node.ledger().map_or(0, Ledger::work);
        let mut rivals = self.room.branches.meeting.neighbours.rivals(self.now, node);
        let may_find_one = (has_friends && self.now < opening.started + SEARCH_ALONE)
            || (opening.peers > 0 && self.now < opening.connected_at + GREETING)
            || self.is_connecting()
            || rivals.any(|(_, rival)| rival.rank.work >= work);
        may_find_one && self.now < opening.started + SEARCH_MAX
    }

    fn is_connecting(&self) -> bool {
        let sessions = self.room.sessions.lock();
        sessions.report().is_some_and(|report| report.nodes_found > sessions.linked().count())
    }

    /// Returns whether a node may take the host's world. A live leader comes first.
    pub(super) fn has_searched(&self) -> bool {
        let is_connecting = self.is_connecting();
        let opening = &self.saver.opening;
        let since = opening.led_at.unwrap_or(opening.started);
        let sessions = self.room.sessions.lock();
        let has_rival = self.room.branches.meeting.neighbours.rivals(self.now, self.node()).next().is_some();
        let patience = match sessions.linked().filter(|peer| self.room.seats.is_editor(*peer)).min() {
            _ if is_connecting || has_rival => SEARCH_MAX,
            None => SEARCH_ALONE,
            Some(lowest) if lowest > self.node().id() => {
                (opening.connected_at.max(since) - since + SEARCH_AS_FIRST).min(SEARCH_MAX)
            }
            Some(_) => SEARCH_MAX,
        };
        self.now >= since + patience
    }

    /// Replaces the node's store. Its own world is set aside and carried, as after any move. Returns `false` if that has to wait.
    pub(super) fn adopt(&mut self, Loaded { head, world, .. }: &Loaded) -> bool {
        if !self.leads() && !self.has_searched() {
            return false;
        }
        let end = world.end();
        let term = world.last().term.branch_off(self.room.branches.dice.roll());
        let Some((term, rule)) = term.zip(end.ledger().map(|ledger| ledger.rule)) else {
            self.give_up_on(head, Section::OF_WORLD);
            return true;
        };
        let is_recent = self.room.is_recent_split(self.now, world.positions());
        self.room.note_split(is_recent);
        let Some(last_serial) = self.room.give_up_log(self.now, rule) else { return false };
        tracing::debug!(index = end.index.0, "going on from the world that is saved at the host");
        let is_viewer = self.is_viewer();
        let id = self.node().id();
        let branches = &mut *self.room.branches;
        let permission = if end.membership.is_owner(id) { Permission::Owner } else { Permission::Editor };
        let log = Former::of_stretch(&world.stretch, &end, permission);
        let durable = if is_viewer {
            branches.shelf.update(|record| record.fallback = None);
            Durable { last_serial, ..log.contents() }
        } else {
            log.founded_by((id, branches.key.verifying_key().to_bytes()), (term, rule), last_serial, None)
        };
        self.room.patches.replace(&world.patches, &mut branches.shelf);
        branches.waits_for_host = false;
        branches.replacement = Some(Replacement { durable, key: None });
        if self.leads() {
            self.saver.opening.next_adoption = self.now + ADOPTION_INTERVAL;
        }
        self.saver.opening.adopted_until = end.index;
        let is_listed_member = self.leads() && end.membership.members.contains_key(&id);
        self.saver.opening.adopted = is_listed_member.then_some(head.label);
        self.saver.uploads.worked_at = LogIndex(0);
        self.saver.heads.fates.retain(|_, fate| *fate != Fate::Apart);
        true
    }
}
