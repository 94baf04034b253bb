//! Branches of the log: how the survivor of a pair goes on without its leader.
//!
//! Raft doesn't allow that, because the leader may still be running and committing alone. So the survivor starts a
//! *branch*, which the upper bits of its terms name. Within a branch, all of Raft's guarantees hold. Nodes of different
//! branches must not exchange messages. Their driver sees to that, and replaces the node of the earlier branch.

use super::{
    Ballot, Config, LogIndex, Moment, Node, NodeId, Payload, Reason, Role, Serial, Standing, Term, role::Stage,
};
use bytes::Bytes;
use std::collections::BTreeMap;

/// The lower bits of a term count the elections within its branch.
const ELECTION_BITS: u32 = 40;
/// The lower bits of a branch tell apart those that began at the same time. The others count how many came before.
const TIE_BITS: u32 = 10;

impl Term {
    /// Returns the term's branch. That is zero unless somebody has gone on alone.
    pub(crate) fn branch(self) -> u64 {
        self.0 >> ELECTION_BITS
    }

    /// Returns whether a message may have this term.
    pub(crate) fn is_valid(self) -> bool {
        self <= Self::MAX
    }
}

impl Node {
    /// Returns the only other voter, if this node may edit and has no leader.
    pub(crate) fn missing_partner(&self) -> Option<NodeId> {
        let may_lead = self.membership().may_edit(self.id) && !self.is_viewer() && self.check_takes_requests().is_ok();
        let mut others = self.membership().voters().filter(|voter| *voter != self.id);
        others.next().filter(|_| may_lead && self.leader().is_none() && others.next().is_none())
    }

    /// Starts a branch in which this node is the only voter. Returns `false` if there is no partner to replace, or if
    /// the room has used up its branches.
    pub(crate) fn go_on_alone(&mut self, now: Moment) -> bool {
        let Some(partner) = self.missing_partner() else { return false };
        // The last bit differs if both partners do this at once.
        let tie = (self.id.0 << 1 | u64::from(self.id > partner)) % (1 << TIE_BITS);
        let term = Term((((self.term().branch() >> TIE_BITS) + 1) << TIE_BITS | tie) << ELECTION_BITS);
        if term >= Term::MAX {
            return false;
        }
        self.advance_clock(now);
        self.set_ballot(Ballot { term, vote: Some(self.id) });
        self.become_candidate(Stage::Vote { transfer: false }, BTreeMap::new());
        self.become_leader();
        let mut membership = self.membership().clone();
        for (node, member) in &mut membership.members {
            member.standing = if *node == self.id { Standing::Voter } else { Standing::Learner };
        }
        self.append_membership(membership);
        true
    }

    /// Lets a node without a log follow a branch.
    pub(crate) fn enter_branch(&mut self, now: Moment, term: Term) {
        assert_eq!(self.last(), LogIndex(0), "a log can't move to another branch");
        self.advance_clock(now);
        self.become_follower(term, None, Reason::LaterTerm);
        self.term_limit = Default::default();
        self.dirty = true;
    }

    /// Returns whether the log has an entry of the current branch. Until then, it may show a configuration from before
    /// the branch, in which this node could elect itself.
    pub(super) fn has_reached_branch(&self) -> bool {
        self.log.term_at(self.last()).is_none_or(|term| term.branch() == self.term().branch())
    }

    /// Returns an index by which this branch had begun, if this node leads it and has applied an entry of its own term.
    pub(crate) fn start_of_branch(&self) -> Option<LogIndex> {
        if self.role() != Role::Leader || self.log.term_at(self.applied) != Some(self.term()) {
            return None;
        }
        let mut entries = self.log.entries_between(self.log.base().index.next(), self.last());
        let first = entries.find(|entry| entry.term.branch() == self.term().branch());
        Some(first.map_or(self.last(), |entry| entry.index))
    }

    /// Returns a member's session, and the last of its commands that has been applied.
    pub(crate) fn session_of(&self, member: NodeId) -> Option<(LogIndex, Option<Serial>)> {
        self.sessions.of(member).map(|session| (session.opened, session.last))
    }

    /// Returns this node's settled commands that its log still has, with their indexes.
    pub(crate) fn settled_commands(&self) -> impl Iterator<Item = (LogIndex, Serial, &Bytes)> {
        let entries = self.log.entries_between(self.log.base().index.next(), self.last());
        entries.filter_map(|entry| match &entry.payload {
            Payload::Command(command) if command.author == self.id && command.serial <= self.outbox.settled() => {
                Some((entry.index, command.serial, &command.body))
            }
            _ => None,
        })
    }

    /// Returns the last settled command, and the commands after it.
    pub(crate) fn waiting_commands(&self) -> (Serial, impl Iterator<Item = (Serial, &Bytes)>) {
        (self.outbox.settled(), self.outbox.between(Serial(0), self.outbox.last()))
    }

    /// Keeps the priority of the node that this one replaces.
    pub(crate) fn take_priority_of(&mut self, former: &Self) {
        self.priority = former.priority;
    }

    /// Returns the settings.
    pub(crate) fn config(&self) -> &Config {
        &self.config
    }
}
