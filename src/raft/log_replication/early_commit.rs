//! Early commits: in a room of three voters, a follower and its leader are a majority, so a follower needn't wait for
//! the leader to tell it what is committed.
//!
//! A follower treats an entry as committed if the entry is from its leader's term, the follower's own copy is durable,
//! the leader has announced that its copy is durable too, and the configuration at the entry has exactly three voters,
//! including both of them.
//!
//! Why this is enough: let N be the first leader of a later term that lacks the entry. N's log doesn't contain anything
//! ever appended after the entry, configurations included, because every leader that appended there had the entry. So N
//! was elected under the configuration at the entry or, if N lacks that too, under the one before. A change that leaves
//! three voters waits until the change before it, and an entry of its leader's own term, are committed (§4.1), and N
//! has both of these. The two configurations differ in at most one member, so N's majority included the follower or its
//! leader. That node had the entry when it voted: in the later term, it would have accepted a replacement only from a
//! node that had the entry. It also doesn't vote for a log that is older than its own (§3.6.1). A log that is as new
//! but doesn't end in a later term has the entry.
//!
//! The leader may know about fewer commits than its followers for a while. Therefore a read waits for everything that
//! the leader has announced as durable: a follower may have acted on it.

use crate::raft::{
    Action, LogIndex, Mutant, Node, NodeId,
    role::{Following, RoleState},
};

impl Node {
    /// Commits what is durable on both this follower and its leader, if the two are a majority.
    pub(in crate::raft) fn commit_early(&mut self) {
        let RoleState::Follower(following) = &self.role else { return };
        let Some(leader) = following.leader else { return };
        let index = self.durable_on_both(following);
        if index > self.commit && self.is_majority_with(leader, index) {
            self.note(Action::CountCopies { leader, index });
            self.commit_to(index);
        }
    }

    /// Returns the last index that is durable here and on the leader.
    fn durable_on_both(&self, following: &Following) -> LogIndex {
        let errs = |mutant| self.config.errs(mutant);
        let own = if errs(Mutant::EarlyUnsynced) { self.last() } else { self.durability.log() };
        let leader = if errs(Mutant::EarlyUntold) { self.last() } else { following.leader_durable };
        own.min(leader)
    }

    /// Returns whether the entry at `index` is committed once this node and its leader have it.
    fn is_majority_with(&self, leader: NodeId, index: LogIndex) -> bool {
        let errs = |mutant| self.config.errs(mutant);
        let membership = self.log.membership_at(index);
        (self.log.term_at(index) == Some(self.term()) || errs(Mutant::EarlyOlderTerm))
            && (membership.voters().count() == 3 || errs(Mutant::EarlyInAnyRoom))
            && (membership.is_voter(self.id) || errs(Mutant::EarlyWithoutVote))
            && (membership.is_voter(leader) || errs(Mutant::EarlyWithoutLeadersVote))
    }

    /// Learns the end of the leader's durable log.
    pub(in crate::raft) fn learn_leader_durable(&mut self, durable: LogIndex) {
        if let RoleState::Follower(following) = &mut self.role {
            following.leader_durable = following.leader_durable.max(durable);
        }
    }

    /// Returns the durable index to announce to followers, or `None` if none of them could use it: reads have to wait
    /// for everything that has been announced.
    pub(in crate::raft) fn announce_durable(&mut self) -> Option<LogIndex> {
        let of_three = self.membership().voters().count() == 3;
        let durable = of_three.then_some(self.durability.log())?;
        if let Some(leadership) = self.role.leadership_mut() {
            leadership.announced_durable = leadership.announced_durable.max(durable);
        }
        Some(durable)
    }

    /// Returns whether a voting follower in a room of three commits `index` as soon as it knows that both copies are
    /// durable.
    pub(in crate::raft) fn commits_early(&self, index: LogIndex) -> bool {
        self.log.membership_index() <= index
            && self.log.term_at(index) == Some(self.term())
            && self.membership().is_voter(self.id)
    }

    /// Returns the index that a state machine must have applied for a read to include everything that any node may know
    /// to be committed.
    pub(in crate::raft) fn read_index(&self) -> LogIndex {
        let announced = self.role.leadership().map_or(LogIndex(0), |leadership| leadership.announced_durable);
        if self.config.errs(Mutant::ReadAtCommit) { self.commit } else { announced.max(self.commit) }
    }
}
