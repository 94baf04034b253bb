//! Leadership transfer (§3.10), so that the room doesn't have to wait for an election timeout.
//!
//! The leader stops appending, sends its successor the missing entries, and tells it to campaign immediately. The
//! successor does so as soon as it has them all. The voters vote for it even though they still hear from the leader.
//! Commands proposed in the meantime wait in their author's outbox. The author sends them to the successor together
//! with its vote, so they are delayed by about one round trip, and none of them fail.

use crate::raft::{
    Action, LogPosition, MessageBody, Mutant, Node, NodeId, Reason,
    role::{RoleState, Takeover, Transfer},
};
use std::time::Duration;

impl Node {
    /// Returns whether this leader is transferring its leadership. Meanwhile, it neither appends entries nor answers
    /// reads, because another node may already be leading.
    pub(in crate::raft) fn is_transferring(&self) -> bool {
        self.role.leadership().is_some_and(|leadership| leadership.transfer.is_some())
    }

    /// Transfers leadership on request, to the given voter or to the best one.
    pub(in crate::raft) fn transfer(&mut self, to: Option<NodeId>) {
        let fit = |voter: &NodeId| *voter != self.id && self.membership().is_voter(*voter) && self.hears(*voter);
        let target = match to {
            Some(voter) => Some(voter).filter(fit),
            None => self.best_voter(),
        };
        if let Some(target) = target.filter(|_| !self.is_transferring()) {
            self.start_transfer(target);
        }
    }

    /// Returns the best other voter to lead, among those that answer and aren't retiring. Prefers one that didn't just
    /// fail to take over, then one with the whole log, then a higher priority, then more of the log.
    pub(in crate::raft) fn best_voter(&self) -> Option<NodeId> {
        let leadership = self.role.leadership()?;
        let rank = |voter: NodeId| {
            let progress = leadership.peers.get(&voter).filter(|progress| progress.retiring.is_none())?;
            let failed = leadership.failed_successor == Some(voter);
            Some((!failed, self.is_fit(voter, Duration::ZERO), progress.priority, progress.matched, voter))
        };
        let heard = self.membership().voters().filter(|voter| self.hears(*voter));
        heard.filter_map(rank).max().map(|(.., voter)| voter)
    }

    pub(in crate::raft) fn start_transfer(&mut self, target: NodeId) {
        self.note(Action::Transfer(target));
        let until = self.now + self.election_timeout;
        if let Some(leadership) = self.role.leadership_mut() {
            leadership.transfer = Some(Transfer { target, until, is_sent: false });
        }
        self.dirty = true;
    }

    /// Gives up a transfer that takes too long, or repeats the message to its target, which may have been lost.
    pub(in crate::raft) fn check_transfer(&mut self) {
        let Some(leadership) = self.role.leadership_mut() else { return };
        match &mut leadership.transfer {
            Some(transfer) if self.now >= transfer.until => {
                leadership.failed_successor = Some(transfer.target);
                leadership.transfer = None;
            }
            Some(transfer) => transfer.is_sent = false,
            None => {}
        }
    }

    /// Tells the target of a transfer to campaign, once all entries have been sent to it. A leader without a vote does
    /// the same with the best voter and steps down.
    pub(in crate::raft) fn continue_transfer(&mut self) {
        let last = self.log.last();
        let RoleState::Leader(leadership) = &mut self.role else { return };
        if let Some(transfer) = &mut leadership.transfer
            && !transfer.is_sent
            && leadership.peers.get(&transfer.target).is_some_and(|progress| progress.next > last.index)
        {
            transfer.is_sent = true;
            let target = transfer.target;
            self.send_timeout_now(target);
        }
        if self.has_lost_vote() {
            if let Some(voter) = self.best_voter() {
                self.send_timeout_now(voter);
            }
            self.become_follower(self.term(), None, Reason::NoVote);
        }
    }

    /// A leader that loses its vote continues until that change is committed (§4.2.2).
    fn has_lost_vote(&self) -> bool {
        let is_committed = self.log.membership_index() <= self.commit;
        is_committed && !self.membership().is_voter(self.id) && !self.config.errs(Mutant::LeadWithoutVote)
    }

    fn send_timeout_now(&mut self, voter: NodeId) {
        self.note(Action::TimeoutNow(voter));
        let last = self.log.position_at(self.sendable()).expect("entries that may be sent are in the log");
        self.send(voter, MessageBody::TimeoutNow { last });
    }

    pub(in crate::raft) fn handle_timeout_now(&mut self, from: NodeId, last: LogPosition) {
        let until = self.now + self.election_timeout;
        match &mut self.role {
            RoleState::Follower(following) if following.leader == Some(from) => {
                following.takeover = Some(Takeover { last, until });
                self.take_over();
            }
            _ => {}
        }
    }

    /// Campaigns at the leader's request, once this node has the leader's whole log.
    pub(in crate::raft) fn take_over(&mut self) {
        let RoleState::Follower(following) = &mut self.role else { return };
        let Some(takeover) = following.takeover else { return };
        if self.now > takeover.until {
            following.takeover = None;
        } else if self.log.holds(takeover.last) && self.may_campaign() {
            self.campaign(true);
        }
    }

    /// Returns the node to forward commands to: the leader, or the successor that the last leader chose. The successor
    /// gets none until this node's vote for it is durable.
    pub(in crate::raft) fn forward_target(&self) -> Option<NodeId> {
        let has_voted = || self.durability.ballot() == self.ballot;
        match &self.role {
            RoleState::Follower(following) => following.leader.or_else(|| following.successor.filter(|_| has_voted())),
            _ => self.leader(),
        }
    }
}
