//! Leaving a room: a node that is closing transfers its leadership and gives up its vote, but stays a member.

use crate::raft::{MessageBody, Moment, Node, Standing, role::RoleState};
use std::time::Duration;

/// The state of a node that is leaving.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Leaving {
    /// When it repeats its request to the leader.
    pub retry_at: Moment,
}

impl Node {
    /// Returns whether this node may close: its commands are durable, and it neither leads nor votes, or no other node
    /// could take over.
    ///
    /// The other nodes may never answer, so callers should limit how long they wait for this.
    pub fn has_left(&self) -> bool {
        self.leaving.is_some() && self.has_handed_over() && self.outbox.is_durable()
    }

    fn has_handed_over(&self) -> bool {
        if !self.membership().is_voter(self.id) {
            return !matches!(self.role, RoleState::Leader(_));
        }
        self.is_sole_voter() && !self.candidates().any(|learner| self.hears(learner))
    }

    pub(in crate::raft) fn leave(&mut self) {
        if self.leaving.is_none() {
            self.leaving = Some(Leaving { retry_at: self.now });
            self.tick_leaving();
        }
    }

    /// Takes the next step towards leaving, until there is nothing left to do.
    pub(in crate::raft) fn tick_leaving(&mut self) {
        if self.leaving.as_ref().is_none_or(|leaving| self.now < leaving.retry_at) {
            return;
        }
        let is_done = self.has_handed_over();
        let retry_at = if is_done { Moment::NEVER } else { self.now + self.heartbeat_interval() / 4 };
        self.leaving = Some(Leaving { retry_at });
        if is_done {
            return;
        }
        match (&self.role, self.leader()) {
            (RoleState::Leader(_), _) => self.find_successor(),
            (_, Some(leader)) if self.membership().is_voter(self.id) => self.send(leader, MessageBody::Retire),
            _ => {}
        }
    }

    /// Hands over to the best voter. If this leader is the only voter, it first gives a learner a vote.
    ///
    /// The leader of a pair gives up its own vote instead. Its partner can go on alone as soon as it knows that, even if
    /// this node is gone by then: a browser ends a closed page at once.
    fn find_successor(&mut self) {
        let has_resigned = !self.membership().is_voter(self.id);
        if self.is_transferring() || has_resigned || self.resign_from_pair() {
            return;
        }
        if let Some(voter) = self.best_voter() {
            self.start_transfer(voter);
        } else if self.may_change() {
            let successor = self.candidates().find(|learner| self.is_fit(*learner, Duration::ZERO));
            if let Some(successor) = successor {
                self.set_standing(successor, Standing::Voter);
            }
        }
    }

    fn resign_from_pair(&mut self) -> bool {
        let is_pair = self.membership().voters().count() == 2;
        let has_partner = self.best_voter().is_some_and(|partner| self.is_fit(partner, Duration::ZERO));
        is_pair && has_partner && self.set_standing(self.id, Standing::Learner)
    }
}
