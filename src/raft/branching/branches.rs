//! Branches of the log: how a node goes on without a majority.
//!
//! Raft doesn't allow that, because the others may be committing too. So the node founds a *branch*, which the upper
//! bits of its terms name. Within a branch, all of Raft's guarantees hold. No two branches share a term, so logs that
//! have the same position agree up to it, even across branches. Nodes of different branches exchange no messages.

use crate::raft::{
    Ballot, BranchMutant, Command, Config, Durable, Entry, Founding, Ledger, LogIndex, Membership, Moment, Node,
    NodeId, Payload, Reason, Rule, Serial, Standing, Stretch, Term, role::Stage,
};
use bytes::Bytes;
use std::collections::BTreeMap;

/// The bits for elections in all other rooms. Only a stored [pair](crate::migrate::pairs) has used those above them.
const ELECTION_BITS: u32 = 40;

/// The bits for elections in a room in which any group goes on.
const BRANCHING_ELECTION_BITS: u32 = 20;
/// A branch of such a room is ahead of its parent by a random number up to this one.
const JUMP_MAX: u64 = 1 << 28;
/// The range of its terms. Builds without the rule ignore them.
const BRANCHING_TERMS: std::ops::Range<u64> = Term::MAX.0 + (1 << BRANCHING_ELECTION_BITS)..u64::MAX - (1 << 32);

impl Term {
    /// Returns the id of the term's branch. A *branch* is the version of the log that one group of players writes while
    /// it goes on without a majority. The id is zero in a room that needs a majority.
    #[must_use]
    pub fn branch(self) -> u64 {
        self.0 >> self.election_bits()
    }

    /// Returns the term's number within its branch.
    #[must_use]
    pub fn in_branch(self) -> u64 {
        self.0 % (1 << self.election_bits())
    }

    fn election_bits(self) -> u32 {
        if self.is_branching() { BRANCHING_ELECTION_BITS } else { ELECTION_BITS }
    }

    /// Returns whether the term belongs to a room in which any group goes on.
    pub(crate) fn is_branching(self) -> bool {
        BRANCHING_TERMS.contains(&self.0)
    }

    /// Returns the first term of a new branch, or `None` if the room has used up its branches.
    pub(crate) fn branch_off(self, random: u64) -> Option<Self> {
        let branch = (self.max(Self::MAX).0 >> BRANCHING_ELECTION_BITS) + 1 + random % JUMP_MAX;
        branch.checked_mul(1 << BRANCHING_ELECTION_BITS).map(|zero| Self(zero + 1)).filter(|term| term.is_branching())
    }

    /// Returns whether the term is possible in a room that needs a majority.
    pub(crate) fn is_valid(self) -> bool {
        self <= Self::MAX
    }
}

impl Node {
    /// Returns whether this node's log lets it found a branch.
    pub(crate) fn can_found(&self) -> bool {
        self.membership().may_edit(self.id) && !self.is_viewer() && self.leaving.is_none()
    }

    /// Founds a branch with these members, among which this node becomes the only voter.
    pub(crate) fn found(&mut self, now: Moment, term: Term, mut members: Membership, rule: Rule, takes_over: bool) {
        assert!(term > self.term() && term.is_branching(), "a branch follows its parent");
        let founding = Founding { rule, takes_over, fork: self.log.last() };
        let own = members.members.get_mut(&self.id).expect("a founder is a member");
        if self.outbox.session() > Some(self.last()) {
            // The configuration follows the leader's empty entry.
            own.session = self.last().next().next();
            self.bind_outbox(own.session);
        }
        self.lead_branch(now, term, members);
        self.append(Payload::Command(Command { author: Founding::AUTHOR, serial: Serial(0), body: founding.seal() }));
    }

    fn lead_branch(&mut self, now: Moment, term: Term, mut membership: Membership) {
        self.advance_clock(now);
        self.set_ballot(Ballot { term, vote: Some(self.id) });
        (self.term_limit, self.incoming) = Default::default();
        self.become_candidate(Stage::Vote { transfer: false }, BTreeMap::new());
        self.become_leader();
        for (node, member) in &mut membership.members {
            member.standing = if *node == self.id { Standing::Voter } else { Standing::Learner };
        }
        self.append_membership(membership);
    }

    /// Returns whether this node may see a message with this term.
    pub(in crate::raft) fn is_on_branch_of(&self, term: Term) -> bool {
        if self.term().is_branching() { term.branch() == self.term().branch() } else { term.is_valid() }
    }

    /// Returns the ledger as of the last applied entry, once the room has the rule.
    pub(crate) fn ledger(&self) -> Option<&Ledger> {
        self.sessions.ledger.as_deref()
    }

    /// Returns the entries that the log still has.
    pub(crate) fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.log.entries_between(self.log.base().index.next(), self.last())
    }

    /// Returns what the store has once everything is written.
    pub(crate) fn contents(&self) -> Durable {
        Durable {
            ballot: self.ballot,
            snapshot: self.snapshot().cloned(),
            base: self.base(),
            log: self.entries().cloned().collect(),
            commit: self.commit,
            session: self.outbox.session(),
            outbox: self.waiting_commands().1.map(|(serial, body)| (serial, body.clone())).collect(),
            last_serial: self.outbox.last(),
        }
    }

    /// Returns the stored snapshot and the entries up to `last`.
    pub(crate) fn stretch(&self, last: LogIndex) -> Stretch {
        // The entries that a snapshot with a chronicle covers were retired when it was stored.
        let is_retired = self.snapshot().and_then(|it| it.ledger()).is_some_and(|ledger| ledger.chronicle.is_some());
        let after = if is_retired { self.snapshots.stored_index() } else { self.base().index };
        let entries = self.log.entries_between(after.next(), last).cloned().collect();
        Stretch { snapshot: self.snapshot().cloned(), entries }
    }

    /// Sets aside the entries up to `last`, which a snapshot is about to replace, if another branch may need them.
    pub(in crate::raft) fn retire(&mut self, last: LogIndex) {
        let continues_snapshot = self.base().index <= self.snapshots.stored_index();
        if self.term().is_branching() && continues_snapshot && self.ledger().is_none_or(|it| !it.rule.drops_commands) {
            self.retired.push(self.stretch(last));
        }
    }

    /// Returns what snapshots have replaced since the last call.
    pub(crate) fn take_retired(&mut self) -> Vec<Stretch> {
        std::mem::take(&mut self.retired)
    }

    /// Returns whether this leader knows that every editor, present or not, has the log up to `index`.
    pub(crate) fn have_all_editors(&self, index: LogIndex) -> bool {
        let Some(leadership) = self.role.leadership() else { return false };
        let mut others =
            self.membership().members.keys().filter(|it| **it != self.id && self.membership().may_edit(**it));
        others.all(|editor| leadership.peers.get(editor).is_some_and(|progress| progress.matched >= index))
    }

    /// Returns whether the node should make this mistake.
    pub(crate) fn errs(&self, mutant: BranchMutant) -> bool {
        cfg!(feature = "playtest") && self.branch_mutant == Some(mutant)
    }

    /// Makes the node err on purpose.
    #[cfg(feature = "playtest")]
    #[doc(hidden)]
    pub fn set_branch_mutant(&mut self, mutant: Option<BranchMutant>) {
        self.branch_mutant = mutant;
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
    pub(in crate::raft) fn has_reached_branch(&self) -> bool {
        self.log.term_at(self.last()).is_none_or(|term| term.branch() == self.term().branch())
    }

    /// Returns a member's session, and the last of its commands that has been applied.
    pub(crate) fn session_of(&self, member: NodeId) -> Option<(LogIndex, Option<Serial>)> {
        self.sessions.of(member).map(|session| (session.opened, session.last))
    }

    /// Returns the last settled command, and the commands after it.
    pub(crate) fn waiting_commands(&self) -> (Serial, impl Iterator<Item = (Serial, &Bytes)>) {
        (self.outbox.settled(), self.outbox.between(Serial(0), self.outbox.last()))
    }

    /// Keeps the priority of the node that this one replaces.
    pub(crate) fn take_priority_of(&mut self, former: &Self) {
        (self.priority, self.branch_mutant) = (former.priority, former.branch_mutant);
    }

    /// Sets how long a learner that is away stays a member.
    #[cfg(feature = "webrtc")]
    pub(crate) fn set_session_idle(&mut self, time: std::time::Duration) {
        self.config.session_idle = time;
    }

    /// Returns the member that gives its place to a founder in a full room: viewers go first, and of equals the one that has
    /// been idle the longest.
    pub(crate) fn most_idle_member(&self) -> Option<NodeId> {
        let members = self.membership().members.iter();
        members
            .min_by_key(|(id, member)| (member.permission, self.sessions.of(**id).map(|it| it.used)))
            .map(|(id, _)| *id)
    }

    /// Returns the settings.
    pub(crate) fn config(&self) -> &Config {
        &self.config
    }
}
