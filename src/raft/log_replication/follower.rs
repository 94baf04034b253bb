//! The follower's side of replication: how it handles what the leader sends, and what it acknowledges.

use crate::raft::{
    Action, Entries, Entry, LogIndex, LogPosition, MEMBERS_MAX, MessageBody, Moment, Mutant, Node, NodeId, Payload,
    Serial, Term, role::RoleState,
};

impl Node {
    /// AppendEntries (§3.5).
    pub(in crate::raft) fn handle_append(
        &mut self,
        from: NodeId,
        previous: LogPosition,
        entries: &Entries,
        commit: LogIndex,
        durable: LogIndex,
        sent: Moment,
    ) {
        if !are_consecutive(previous, entries, self.term()) || !self.accept_leader(from) {
            return self.ignore();
        }
        // Entries up to the base are committed, and therefore in every leader's log (§3.6.3).
        if previous.index >= self.log.base().index && !self.log.holds(previous) {
            let hint = self.log.agreement(previous.index, previous.term);
            self.note(Action::Mismatch(hint));
            return self.send(from, MessageBody::Mismatch { hint, sent });
        }
        self.mistake_on_append(previous);
        let end = LogIndex(previous.index.0 + entries.len() as u64);
        if !self.merge_entries(entries) {
            return self.ignore();
        }
        self.commit_to(commit.min(self.verified_by_append(end)));
        self.learn_leader_durable(durable);
        let RoleState::Follower(following) = &mut self.role else { return };
        following.verified = following.verified.max(end);
        following.unanswered = following.unanswered.max(Some(end));
    }

    /// Returns the last index that an append verifies. The logs agree up to the append's last entry, but later entries
    /// may differ from the leader's (§3.5).
    fn verified_by_append(&self, end: LogIndex) -> LogIndex {
        if self.config.errs(Mutant::CommitUnverified) { self.last() } else { end }
    }

    /// Appends missing entries and drops entries that conflict. Entries that merely follow are kept: the append may
    /// have been overtaken by a later one. Returns false if a committed entry would have to be dropped.
    pub(in crate::raft) fn merge_entries(&mut self, entries: &Entries) -> bool {
        let base = self.log.base().index;
        let is_known = |entry: &&Entry| entry.index < base || self.log.holds(entry.position());
        if let Some(conflict) = entries.iter().find(|entry| !is_known(entry)).map(|entry| entry.index)
            && conflict <= self.last()
        {
            if conflict <= self.unchangeable() {
                return false;
            }
            self.drop_from(conflict);
        }
        self.append_new(entries);
        true
    }

    fn append_new(&mut self, entries: &Entries) {
        let before = self.last();
        self.log.extend(entries);
        if self.last() == before {
            return;
        }
        self.durability.stage_log(self.last());
        self.note(Action::Receive(self.last()));
        if self.log.membership_index() > before {
            self.note(Action::Configure(self.log.membership_index()));
        }
    }

    pub(in crate::raft) fn drop_from(&mut self, index: LogIndex) {
        self.note(Action::Truncate(index));
        self.stage_truncation(index);
        self.truncate_log(index);
    }

    /// Returns the last index that can't change under this leader: entries up to it are committed, or verified to be
    /// the leader's own.
    fn unchangeable(&self) -> LogIndex {
        match &self.role {
            RoleState::Follower(following) => following.verified.max(self.commit),
            _ => self.commit,
        }
    }

    pub(in crate::raft) fn handle_commit_update(&mut self, from: NodeId, commit: LogPosition, durable: LogIndex) {
        if !self.accept_leader(from) {
            return self.ignore();
        }
        self.learn_commit(commit);
        self.learn_leader_durable(durable);
    }

    pub(in crate::raft) fn handle_heartbeat(
        &mut self,
        from: NodeId,
        commit: LogPosition,
        round: u64,
        election_timeout_ms: u32,
        sent: Moment,
    ) {
        if !self.accept_leader(from) {
            return self.ignore();
        }
        self.adopt_election_timeout(election_timeout_ms);
        self.learn_commit(commit);
        self.remind_leader(from, commit, sent);
        let (priority, marked) = (self.priority(), self.marked());
        self.send(from, MessageBody::HeartbeatReply { priority, round, sent, marked });
    }

    /// Adopts the leader's commit index, if this log has the same entry there.
    fn learn_commit(&mut self, commit: LogPosition) {
        if self.proves_agreement(commit) {
            self.commit_to(commit.index.min(self.last()));
            if let RoleState::Follower(following) = &mut self.role {
                following.verified = following.verified.max(commit.index);
            }
        }
    }

    /// Two logs that have the same entry at one position agree up to it (Log Matching, §3.5).
    fn proves_agreement(&self, commit: LogPosition) -> bool {
        self.log.holds(commit) || self.config.errs(Mutant::TrustHeartbeatCommit)
    }

    /// Reports a new match index to the leader, or an old one if the leader is waiting for an answer.
    pub(in crate::raft) fn acknowledge(&mut self) {
        let RoleState::Follower(following) = &self.role else { return };
        let (Some(leader), Some(end)) = (following.leader, following.unanswered) else { return };
        let Some(matched) = self.match_index(following.verified) else { return };
        if matched < end && matched <= following.acknowledged {
            return;
        }
        if let RoleState::Follower(following) = &mut self.role {
            following.acknowledged = matched;
            following.unanswered = Some(end).filter(|end| matched < *end);
        }
        self.send(leader, MessageBody::Appended { matched });
    }

    /// Returns the last index up to which the log is both durable and verified to agree with the leader's. Returns
    /// `None` until the term is durable too.
    fn match_index(&self, verified: LogIndex) -> Option<LogIndex> {
        if self.config.errs(Mutant::AcknowledgeUnsynced) {
            return Some(verified.min(self.last()));
        }
        let verified = if self.config.errs(Mutant::AcknowledgeUnverified) { self.last() } else { verified };
        (self.durability.term() == self.term()).then(|| verified.min(self.durability.log()))
    }
}

/// Returns whether `entries` can follow `previous` in the log of a leader of `term`.
pub(in crate::raft) fn are_consecutive(previous: LogPosition, entries: &Entries, term: Term) -> bool {
    let mut last = previous;
    previous.term <= term
        && entries.iter().all(|entry| {
            let next = last.index.0.checked_add(1) == Some(entry.index.0);
            let fits = next && (last.term..=term).contains(&entry.term) && is_bounded(entry);
            last = entry.position();
            fits
        })
}

fn is_bounded(entry: &Entry) -> bool {
    match &entry.payload {
        Payload::Empty | Payload::Mark | Payload::Agreed { .. } => true,
        Payload::Command(command) => command.serial <= Serial::MAX && command.body.len() <= entry.term.body_bytes_max(),
        Payload::Membership(membership) => membership.members.len() <= MEMBERS_MAX,
    }
}
