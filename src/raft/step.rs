//! The main loop of a node: what timers do, and how state changes become effects.

use super::{Action, Effect, LogIndex, Message, MessageBody, Moment, Node, NodeId, Term, WriteId, role::RoleState};

impl Node {
    /// Runs every timer that is due.
    pub(super) fn wake(&mut self) {
        match self.role {
            RoleState::Leader(_) => self.tick_leader(),
            RoleState::Candidate(_) => self.tick_candidate(),
            RoleState::Follower(_) => self.tick_follower(),
        }
        self.retry_forwarding();
        self.tick_reads();
        self.tick_leaving();
    }

    /// Handles the completion of a write and sends the messages that waited for it.
    pub(super) fn persisted(&mut self, id: WriteId) {
        if let Some(serial) = self.durability.finish(id) {
            self.outbox.persisted(serial);
        }
        while let Some((to, message)) = self.durability.release() {
            self.effects.push_back(Effect::Send { to, message });
        }
        self.note(Action::Durable(self.durable()));
        self.count_own_vote();
    }

    /// Turns all changes since the last flush into effects. However many inputs there were, this produces one write and
    /// one batch for each peer.
    pub(super) fn flush(&mut self) {
        if matches!(self.role, RoleState::Leader(_)) {
            self.advance_commit();
            self.append_own_commands();
            self.review_membership();
            self.append_cutoff_note();
            self.append_mark();
            self.append_agreement();
            self.request_read_index();
            self.begin_round();
            self.replicate();
            self.send_snapshots();
            self.finish_rounds();
            self.continue_transfer();
        } else {
            self.take_over();
            self.commit_early();
            self.acknowledge();
            self.forward();
            self.request_read_index();
        }
        self.begin_write();
    }

    fn begin_write(&mut self) {
        let due = self.now >= self.commit_write_at;
        if let Some((id, write)) = self.durability.begin(&self.log, &self.outbox, self.commit, due) {
            self.effects.push_back(Effect::Persist { id, write });
        }
        self.plan_commit_write();
    }

    /// Schedules a write of the commit index and of settled commands, in case nothing else is written soon.
    pub(super) fn plan_commit_write(&mut self) {
        // The completion of a write in progress comes before any timer.
        let is_behind = self.durability.is_idle() && self.durability.is_behind(self.commit);
        self.commit_write_at = match (is_behind, self.commit_write_at) {
            (false, _) => Moment::NEVER,
            (true, Moment::NEVER) => self.now + self.config.commit_lag,
            (true, set) => set,
        };
    }

    /// Commits everything up to `index`.
    pub(super) fn commit_to(&mut self, index: LogIndex) {
        if index <= self.commit {
            return;
        }
        assert!(index <= self.last(), "only entries in the log can be committed");
        self.incoming.take_if(|incoming| (self.commit.next()..=index).contains(&incoming.mark.index));
        self.commit = index;
        self.note(Action::Commit(index));
    }

    pub(super) fn send(&mut self, to: NodeId, body: MessageBody) {
        let message = Message { term: self.shared_term(), body };
        self.effects.push_back(Effect::Send { to, message });
    }

    /// Returns the term for a message. A viewer speaks in its leader's term.
    fn shared_term(&self) -> Term {
        if self.leader().is_some() { self.followed_term() } else { self.term() }
    }

    /// Sends a message once everything staged so far is durable (§3.8).
    pub(super) fn send_when_durable(&mut self, to: NodeId, body: MessageBody) {
        let message = Message { term: self.term(), body };
        if let Some((to, message)) = self.durability.hold(to, message) {
            self.effects.push_back(Effect::Send { to, message });
        }
    }

    /// Returns whether this node is the only voter in the configuration in force.
    pub(crate) fn is_sole_voter(&self) -> bool {
        self.membership().voters().eq([self.id])
    }

    /// Counts a message that no honest peer would send.
    pub(super) fn ignore(&mut self) {
        self.ignored += 1;
        self.note(Action::Ignore);
    }
}
