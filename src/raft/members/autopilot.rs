//! How the leader changes the membership on its own. It admits newcomers, grants and revokes voting rights, and removes
//! members, depending on which of them answer.

use crate::raft::{
    Joiner, LogIndex, MEMBERS_MAX, Member, Moment, Mutant, Node, NodeId, Permission, Standing,
    log_replication::{progress::Progress, quorum::majority},
    role::RoleState,
};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of linked nodes that a node remembers.
const LINKS_MAX: usize = 4 * MEMBERS_MAX;

/// The nodes that are linked to this one and have proven their invitation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Links {
    joiners: BTreeMap<NodeId, Joiner>,
    /// The number of messages that viewers have sent against the rules.
    violations: BTreeMap<NodeId, u32>,
    /// The newcomers that may be admitted, although this node holds them.
    cleared: BTreeSet<NodeId>,
}

impl Links {
    pub fn remove(&mut self, node: NodeId) {
        self.joiners.remove(&node);
        self.violations.remove(&node);
        self.cleared.remove(&node);
    }

    /// Counts a message that a viewer may not send. Returns how many there have been since the viewer was linked.
    pub fn count_violation(&mut self, viewer: NodeId) -> u32 {
        if !self.contains(viewer) {
            return 0;
        }
        let count = self.violations.entry(viewer).or_default();
        *count = count.saturating_add(1);
        *count
    }

    /// Returns whether a linked node may edit.
    pub fn has_editor(&self) -> bool {
        self.joiners.values().any(|joiner| joiner.permission.may_edit())
    }

    fn contains(&self, node: NodeId) -> bool {
        self.joiners.contains_key(&node)
    }
}

impl Node {
    /// Remembers a linked node. A member gets a heartbeat immediately; the leader admits a node that isn't a member
    /// yet.
    pub(in crate::raft) fn linked(&mut self, joiner: Joiner) {
        if joiner.node == self.id {
            return;
        }
        if self.links.joiners.len() < LINKS_MAX || self.links.contains(joiner.node) {
            self.links.joiners.insert(joiner.node, joiner);
        }
        let now = self.now;
        if let Some(leadership) = self.role.leadership_mut()
            && let Some(progress) = leadership.peers.get_mut(&joiner.node)
        {
            progress.retiring = None;
            leadership.heartbeat_at = now;
        }
        self.schedule_membership_review();
    }

    /// Makes the leader review the membership at the next flush. Otherwise it does so only at its heartbeats.
    pub(in crate::raft) fn schedule_membership_review(&mut self) {
        if let Some(leadership) = self.role.leadership_mut() {
            leadership.review_due = true;
        }
    }

    /// Takes one step towards a better configuration, if a change is possible now. The order is: carry out a request,
    /// demote a voter that is retiring or silent, admit a newcomer, promote a learner, replace a voter with a better
    /// one, remove an idle learner. A dead voter is demoted before another node is promoted (§4.4); a live one only
    /// afterwards.
    pub(in crate::raft) fn review_membership(&mut self) {
        let due = self.role.leadership_mut().is_some_and(|leadership| std::mem::take(&mut leadership.review_due));
        if !due || !self.may_change() {
            return;
        }
        if self.carry_out_request() {
            return;
        }
        if let Some(voter) = self.voter_to_demote() {
            self.set_standing(voter, Standing::Learner);
        } else if let Some((viewer, permission)) = self.viewer_with_better_invitation() {
            self.permit(viewer, permission);
        } else if let Some(joiner) = self.newcomer() {
            self.admit(joiner);
        } else if let Some(learner) = self.learner_to_promote().or_else(|| self.learner_to_prefer()) {
            self.set_standing(learner, Standing::Voter);
        } else if let Some(voter) = self.voter_to_replace() {
            self.set_standing(voter, Standing::Learner);
        } else if let Some(learner) = self.learner_to_remove() {
            self.set_member(learner, None);
        }
    }

    /// Returns a voter that is giving up its vote or has been silent for too long. A majority of the remaining voters
    /// must answer.
    fn voter_to_demote(&self) -> Option<NodeId> {
        let leadership = self.role.leadership()?;
        let mut voters = self.membership().voters().filter(|voter| *voter != self.id);
        let unfit = |voter: &NodeId| {
            let progress = leadership.peers.get(voter);
            progress
                .is_some_and(|progress| self.is_retiring(*voter) || !progress.is_heard(self.now, self.config.silence))
        };
        let others = |voter| self.membership().voters().filter(move |other| *other != voter);
        voters.find(|voter| unfit(voter) && self.has_proven_majority(others(*voter)))
    }

    /// Returns whether most of these voters are certain to have answered recently.
    pub(in crate::raft) fn has_proven_majority(&self, voters: impl Iterator<Item = NodeId> + Clone) -> bool {
        let present = voters.clone().filter(|voter| self.is_proven(*voter)).count();
        present >= majority(voters.count())
    }

    /// Returns whether a member is certain to have answered recently; this node itself always has. A new leader at
    /// first treats every member as heard from, but it must not count on a voter that was gone before its term began: a
    /// room that needs a voter whose store is lost can never change its configuration again.
    pub(crate) fn is_proven(&self, node: NodeId) -> bool {
        node == self.id || {
            let progress = self.role.leadership().and_then(|leadership| leadership.peers.get(&node));
            progress.is_some_and(|progress| progress.is_proven(self.now, self.election_timeout, &self.config))
        }
    }

    /// Returns whether a member answers; this node itself always does.
    pub(in crate::raft) fn hears(&self, node: NodeId) -> bool {
        node == self.id || {
            let progress = self.role.leadership().and_then(|leadership| leadership.peers.get(&node));
            progress.is_some_and(|progress| progress.is_heard(self.now, self.quorum_timeout()))
        }
    }

    fn is_retiring(&self, node: NodeId) -> bool {
        let progress = self.role.leadership().and_then(|leadership| leadership.peers.get(&node));
        let retiring = progress.and_then(|progress| progress.retiring);
        // A retiring node repeats its request until it is gone. One that has stopped asking may have come back.
        retiring.is_some_and(|since| self.now - since < self.quorum_timeout() * 2)
    }

    /// Returns the linked nodes whose invitations are still valid.
    fn invited(&self) -> impl Iterator<Item = &Joiner> {
        let epoch = self.membership().invitations.epoch;
        self.links.joiners.values().filter(move |joiner| joiner.epoch >= epoch)
    }

    fn newcomer(&self) -> Option<Joiner> {
        let members = &self.membership().members;
        let mut newcomers = self.invited().filter(|joiner| !members.contains_key(&joiner.node));
        let is_cleared = |joiner: &Joiner| !self.config.holds_newcomers || self.links.cleared.contains(&joiner.node);
        newcomers.find(|joiner| is_cleared(joiner) && self.has_room_for(joiner.permission)).copied()
    }

    /// Returns the linked nodes that have to be cleared before they are admitted.
    pub(crate) fn held_newcomers(&self) -> impl Iterator<Item = NodeId> {
        let is_held =
            |node: &NodeId| !self.membership().members.contains_key(node) && !self.links.cleared.contains(node);
        self.invited().map(|joiner| joiner.node).filter(is_held)
    }

    /// Lets this leader admit a newcomer, until its link is lost.
    pub(crate) fn clear_newcomer(&mut self, node: NodeId) {
        self.links.cleared.extend(Some(node).filter(|node| self.links.joiners.contains_key(node)));
        self.schedule_membership_review();
        self.dirty = true;
    }

    /// Returns a viewer that has come back with an invitation for editing.
    fn viewer_with_better_invitation(&self) -> Option<(NodeId, Permission)> {
        let members = &self.membership().members;
        let is_viewer =
            |joiner: &&Joiner| members.get(&joiner.node).is_some_and(|member| !member.permission.may_edit());
        let joiner = self.invited().filter(|joiner| joiner.permission.may_edit()).find(is_viewer)?;
        Some((joiner.node, joiner.permission))
    }

    pub(crate) fn permit(&mut self, node: NodeId, permission: Permission) {
        if let Some(member) = self.membership().members.get(&node).copied() {
            self.set_member(node, Some(Member { permission, ..member }));
        }
    }

    /// Removes an unlinked member without renewing the invitations, if this node leads and can do that now.
    pub(crate) fn dismiss(&mut self, member: NodeId) {
        let is_gone = self.membership().members.contains_key(&member) && !self.links.contains(member);
        if is_gone && self.has_proven_majority(self.membership().voters().filter(|voter| *voter != member)) {
            self.set_member(member, None);
        }
    }

    /// Admits a newcomer. If the room is full, first removes a member that the newcomer may displace.
    fn admit(&mut self, joiner: Joiner) {
        if self.membership().members.len() < MEMBERS_MAX {
            let Joiner { permission, key, .. } = joiner;
            let member = Member { standing: Standing::Learner, permission, key, session: LogIndex(0) };
            self.set_member(joiner.node, Some(member));
        } else if let Some(learner) = self.displaced_by(joiner.permission) {
            self.set_member(learner, None);
        }
    }

    /// Returns the linked nodes that this leader can't admit, because the room has [`MEMBERS_MAX`] members.
    pub(crate) fn left_outside(&self) -> impl Iterator<Item = NodeId> {
        let is_outside =
            |it: &&Joiner| self.role.leadership().is_some() && !self.membership().members.contains_key(&it.node);
        self.invited()
            .filter(is_outside)
            .filter(|joiner| !self.has_room_for(joiner.permission))
            .map(|joiner| joiner.node)
    }

    fn has_room_for(&self, permission: Permission) -> bool {
        self.membership().members.len() < MEMBERS_MAX || self.displaced_by(permission).is_some()
    }

    /// Returns the member that has to go when somebody joins a full room. Anybody displaces the absent viewer that has
    /// been silent the longest. Only editors displace others: first viewers that are present, then absent editors.
    fn displaced_by(&self, newcomer: Permission) -> Option<NodeId> {
        let leadership = self.role.leadership()?;
        let members = &self.membership().members;
        let rank = |learner: NodeId| {
            let is_present = self.links.contains(learner) || self.hears(learner);
            let may_edit = members[&learner].permission.may_edit();
            let heard = leadership.peers.get(&learner).map_or(Moment::ZERO, |peer| peer.heard());
            let is_displaced = if newcomer.may_edit() { !may_edit || !is_present } else { !may_edit && !is_present };
            is_displaced.then_some((may_edit, is_present, heard, learner))
        };
        let others = self.membership().learners().filter(|learner| *learner != self.id);
        let others = others.filter(|learner| members[learner].permission < Permission::Owner);
        others.filter_map(rank).min().map(|(.., learner)| learner)
    }

    /// Returns a learner that is away and hasn't used its session for a long time (§6.3). This is measured in log time,
    /// which passes only while the room has a leader and continues from one leader to the next. Owners are never
    /// removed.
    fn learner_to_remove(&self) -> Option<NodeId> {
        let leadership = self.role.leadership()?;
        let time = leadership.time(self.now, self.log.time());
        let is_idle = |learner: &NodeId| {
            let used = self.sessions.of(*learner).map_or(time, |session| session.used);
            u128::from(time.0.saturating_sub(used.0)) > self.config.session_idle.as_millis()
        };
        let is_away = |learner: &NodeId| {
            let heard = leadership.peers.get(learner).is_some_and(|peer| peer.is_heard(self.now, self.config.silence));
            !heard && *learner != self.id && !self.links.contains(*learner)
        };
        let members = &self.membership().members;
        let mut learners = self.membership().learners().filter(|learner| is_idle(learner) && is_away(learner));
        learners.find(|learner| members[learner].permission < Permission::Owner)
    }

    /// Returns the learners that may vote. Viewers never do.
    pub(in crate::raft) fn candidates(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.membership().learners().filter(|learner| self.membership().may_edit(*learner))
    }

    /// Returns a learner that deserves a vote, if the room may have another voter and all voters are certainly alive.
    fn learner_to_promote(&self) -> Option<NodeId> {
        let voters = self.membership().voters().count();
        if voters >= self.config.voters_max || !self.membership().voters().all(|voter| self.is_proven(voter)) {
            return None;
        }
        self.candidates().find(|learner| self.deserves_vote(*learner))
    }

    /// Returns whether a learner deserves a vote. It must have the whole log first (§4.2.1).
    fn deserves_vote(&self, learner: NodeId) -> bool {
        self.is_fit(learner, self.config.settling) || self.config.errs(Mutant::PromoteAtOnce)
    }

    /// Returns whether a member would make a good voter: it has answered for `settling` without a break, has the whole
    /// log, and isn't retiring.
    pub(in crate::raft) fn is_fit(&self, node: NodeId, settling: std::time::Duration) -> bool {
        let progress = self.role.leadership().and_then(|leadership| leadership.peers.get(&node));
        progress.is_some_and(|progress| {
            let present = progress.presence(self.now).is_some_and(|presence| presence >= settling);
            let fresh = progress.is_proven(self.now, self.election_timeout, &self.config);
            present && fresh && progress.is_caught_up(self.last(), self.now) && !self.is_retiring(node)
        })
    }

    /// Returns a learner that should replace a voter of clearly lower priority, provided that every voter answers.
    /// Until that voter is demoted, the room has one voter too many.
    fn learner_to_prefer(&self) -> Option<NodeId> {
        let is_full = self.membership().voters().count() == self.config.voters_max;
        if !is_full || !self.membership().voters().all(|voter| self.hears(voter)) {
            return None;
        }
        let lowest = self.lowest_voter()?;
        let fit = self.candidates().filter(|learner| self.is_fit(*learner, self.config.settling));
        fit.max_by_key(|learner| self.priority_of(*learner)).filter(|learner| self.is_clearly_ahead(*learner, lowest))
    }

    /// Returns the voter that a better one has been promoted to replace.
    fn voter_to_replace(&self) -> Option<NodeId> {
        let is_crowded = self.membership().voters().count() > self.config.voters_max;
        let lowest = self.lowest_voter().filter(|_| is_crowded)?;
        let others = || self.membership().voters().filter(|voter| *voter != lowest);
        let replaced = others().any(|voter| self.is_clearly_ahead(voter, lowest));
        (replaced && self.has_proven_majority(others())).then_some(lowest)
    }

    /// Returns the voter with the lowest priority, other than the leader, which hands over before it is replaced.
    fn lowest_voter(&self) -> Option<NodeId> {
        let others = self.membership().voters().filter(|voter| *voter != self.id);
        others.filter(|voter| self.priority_of(*voter).is_some()).min_by_key(|voter| self.priority_of(*voter))
    }

    /// Forgets peers that are no longer members. The leader keeps sending to a removed member until that member has
    /// learned of its removal or stops answering.
    pub(in crate::raft) fn forget_removed_peers(&mut self) {
        let (now, quorum_timeout, removed) = (self.now, self.quorum_timeout(), self.log.membership_index());
        let members = &self.log.membership().members;
        let RoleState::Leader(leadership) = &mut self.role else { return };
        let knows = |progress: &Progress| progress.matched >= removed && progress.commit_sent >= removed;
        leadership.peers.retain(|peer, progress| {
            members.contains_key(peer) || (progress.is_heard(now, quorum_timeout) && !knows(progress))
        });
    }

    /// Handles a voter that is about to close: it loses its vote, but stays a member.
    pub(in crate::raft) fn handle_retire(&mut self, from: NodeId) {
        let now = self.now;
        let progress = self.role.leadership_mut().and_then(|leadership| leadership.peers.get_mut(&from));
        match progress {
            Some(progress) => {
                progress.retiring = Some(now);
                self.schedule_membership_review();
            }
            None => self.ignore(),
        }
    }
}
