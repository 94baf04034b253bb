//! Configuration changes: one member at a time, in force as soon as the entry is appended (§4.1).

use crate::raft::{
    Action, LogIndex, MEMBERS_MAX, Member, Membership, Mutant, Node, NodeId, Payload, Standing,
    log_replication::{progress::Progress, quorum::majority},
    role::Leadership,
};

/// Why a leader refuses to change the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum ChangeRefused {
    /// Only a leader changes the configuration.
    #[error("this node does not lead; ask the leader")]
    NotLeader {
        /// The leader, if this node knows it.
        leader: Option<NodeId>,
    },
    /// This leader is transferring its leadership.
    #[error("this leader is handing over; try again with the next one")]
    HandingOver,
    /// No entry of the leader's own term is committed yet.
    #[error("this leader has not committed an entry of its own term yet; try again soon")]
    TooEarly,
    /// The last change isn't committed yet.
    #[error("the last change, at index {index}, is not committed yet; try again soon")]
    InFlight {
        /// The index of the last change.
        index: LogIndex,
    },
    /// The new configuration is the same as the one in force.
    #[error("nothing would change")]
    Unchanged,
    /// More than one member would change.
    #[error("{members} members would change at the same time; change one at a time")]
    TooMany {
        /// The number of members that would change.
        members: usize,
    },
    /// The room already has the maximum number of members.
    #[error("the room has {MEMBERS_MAX} members and can't have more; remove one first")]
    Full,
    /// No voter would be left.
    #[error("the room would have no voter left")]
    NoVoter,
    /// Too few of the new configuration's voters answer.
    #[error("only {heard} voters of the new configuration answer, and it needs {needed}")]
    NoMajority {
        /// The number of voters that answer.
        heard: usize,
        /// The number of voters that must answer.
        needed: usize,
    },
}

impl Node {
    /// Appends a configuration that differs from the one in force by one member. The member gets a new session if it is
    /// new, or if it may edit only before or only after the change. A member that may not edit loses its vote.
    ///
    /// # Errors
    /// Returns an error if this node doesn't lead or can't change the configuration now, or if the room would become
    /// unsafe or stop working.
    pub fn change(&mut self, mut membership: Membership) -> Result<LogIndex, ChangeRefused> {
        self.check_time_to_change()?;
        let (members, session) = (&self.membership().members, self.last().next());
        for (node, member) in &mut membership.members {
            let may_edit = member.permission.may_edit();
            let former = members.get(node).filter(|former| former.permission.may_edit() == may_edit);
            member.session = former.map_or(session, |former| former.session);
            if !may_edit {
                member.standing = Standing::Learner;
            }
        }
        check_step(self.membership(), &membership)?;
        let heard = membership.voters().filter(|voter| self.hears(*voter)).count();
        let needed = majority(membership.voters().count());
        if heard < needed {
            return Err(ChangeRefused::NoMajority { heard, needed });
        }
        Ok(self.append_membership(membership))
    }

    /// Checks the rule in §4.1 and its 2015 correction: a leader changes the configuration only once an entry of its
    /// own term and the last change are committed. Before that, other logs may contain changes by earlier leaders.
    fn check_time_to_change(&self) -> Result<(), ChangeRefused> {
        let Some(leadership) = self.role.leadership() else {
            return Err(ChangeRefused::NotLeader { leader: self.leader() });
        };
        let index = self.log.membership_index();
        match () {
            () if leadership.transfer.is_some() => Err(ChangeRefused::HandingOver),
            () if self.is_too_early_to_change(leadership) => Err(ChangeRefused::TooEarly),
            () if self.is_change_pending(index) => Err(ChangeRefused::InFlight { index }),
            () => Ok(()),
        }
    }

    fn is_too_early_to_change(&self, leadership: &Leadership) -> bool {
        !leadership.has_committed(self.commit) && !self.config.errs(Mutant::ChangeBeforeOwnTerm)
    }

    fn is_change_pending(&self, last_change: LogIndex) -> bool {
        last_change > self.commit && !self.config.errs(Mutant::ChangeWhilePending)
    }

    pub(in crate::raft) fn may_change(&self) -> bool {
        self.check_time_to_change().is_ok()
    }

    /// Adds, changes or removes one member. Returns whether that was possible.
    pub(in crate::raft) fn set_member(&mut self, node: NodeId, member: Option<Member>) -> bool {
        let mut membership = self.membership().clone();
        match member {
            Some(member) => membership.members.insert(node, member),
            None => membership.members.remove(&node),
        };
        self.change(membership).is_ok()
    }

    pub(in crate::raft) fn set_standing(&mut self, node: NodeId, standing: Standing) -> bool {
        match self.membership().members.get(&node).copied() {
            Some(member) => self.set_member(node, Some(Member { standing, ..member })),
            None => false,
        }
    }

    /// Goes from two voters to one: takes the vote from a partner that no longer answers and continues alone.
    pub(in crate::raft) fn drop_partner(&mut self) -> bool {
        if !self.is_indispensable() {
            return false;
        }
        let Some(partner) = self.membership().voters().find(|voter| *voter != self.id) else { return false };
        let mut membership = self.membership().clone();
        if let Some(member) = membership.members.get_mut(&partner) {
            member.standing = Standing::Learner;
        }
        self.append_membership(membership);
        true
    }

    /// Returns whether this leader belongs to every majority of every configuration from the last committed one on. If
    /// so, nobody else can commit or be elected without it, and its own log decides once it is durable. This is the
    /// case in a pair, even if the partner's vote isn't committed yet.
    fn is_indispensable(&self) -> bool {
        let own_term = self.role.leadership().is_some_and(|leadership| leadership.has_committed(self.commit))
            || self.config.errs(Mutant::DropPartnerBeforeOwnTerm);
        let pair = if self.config.errs(Mutant::DropPartnerOfThree) { 3 } else { 2 };
        let needs_me = |membership: &Membership| membership.is_voter(self.id) && membership.voters().count() <= pair;
        own_term && self.log.memberships_since(self.commit).all(needs_me)
    }

    pub(in crate::raft) fn append_membership(&mut self, membership: Membership) -> LogIndex {
        let index = self.append(Payload::Membership(membership.clone().into()));
        self.note(Action::Configure(index));
        let (id, now) = (self.id, self.now);
        if let Some(leadership) = self.role.leadership_mut() {
            leadership.appended.configure(&membership);
            for peer in membership.members.keys().filter(|peer| **peer != id) {
                leadership.peers.entry(*peer).or_insert_with(|| Progress::new(index, now));
            }
        }
        self.mistake_assume_matched();
        self.dirty = true;
        index
    }
}

/// Allows changing only one member, so that every majority of one configuration overlaps every majority of the other.
fn check_step(from: &Membership, to: &Membership) -> Result<(), ChangeRefused> {
    let changed = from.members.iter().filter(|(node, member)| to.members.get(node) != Some(member));
    let added = to.members.keys().filter(|node| !from.members.contains_key(node));
    match changed.count() + added.count() {
        0 if to.invitations == from.invitations => Err(ChangeRefused::Unchanged),
        0 | 1 if to.members.len() > MEMBERS_MAX => Err(ChangeRefused::Full),
        0 | 1 if to.voters().next().is_none() => Err(ChangeRefused::NoVoter),
        0 | 1 => Ok(()),
        members => Err(ChangeRefused::TooMany { members }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::Permission;

    fn membership(voters: &[u64], learners: &[u64]) -> Membership {
        let member = |standing| Member { standing, permission: Permission::Editor, key: [0; 32], session: LogIndex(1) };
        let voters = voters.iter().map(|node| (NodeId(*node), member(Standing::Voter)));
        let learners = learners.iter().map(|node| (NodeId(*node), member(Standing::Learner)));
        Membership { members: voters.chain(learners).collect(), ..Membership::default() }
    }

    #[test]
    fn only_one_member_changes_at_a_time() {
        let before = membership(&[1, 2], &[3]);
        for after in [membership(&[1, 2, 3], &[]), membership(&[1], &[2, 3]), membership(&[1, 2], &[])] {
            assert_eq!(check_step(&before, &after), Ok(()));
        }
        assert_eq!(check_step(&before, &membership(&[1, 2], &[3, 4])), Ok(()));
        for after in [membership(&[1, 3], &[2]), membership(&[1, 2, 3, 4], &[])] {
            assert_eq!(check_step(&before, &after), Err(ChangeRefused::TooMany { members: 2 }));
        }
        assert_eq!(check_step(&before, &before), Err(ChangeRefused::Unchanged));
    }

    #[test]
    fn the_last_voter_keeps_its_vote() {
        assert_eq!(check_step(&membership(&[1], &[]), &membership(&[], &[1])), Err(ChangeRefused::NoVoter));
    }

    #[test]
    fn a_full_room_admits_nobody() {
        let learners: Vec<u64> = (2..=MEMBERS_MAX as u64).collect();
        let full = membership(&[1], &learners);
        let mut fuller = full.clone();
        fuller.members.insert(NodeId(0), full.members[&NodeId(2)]);
        assert_eq!(check_step(&full, &fuller), Err(ChangeRefused::Full));
    }
}
