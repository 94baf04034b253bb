//! Functions that do nothing special unless the node should make a mistake; see [`Mutant`].

use super::{
    Ballot, ClientSessions, Config, LogIndex, LogPosition, MessageBody, Mutant, Node, NodeId, Serial, Snapshot,
    Standing, Term, log_replication::quorum::reached_by_majority, persistence::log::Log, role::RoleState,
};

impl Config {
    /// A restarted node uses the last configuration in its log, committed or not (§4.1).
    pub(super) fn mistake_on_restart(&self, log: &mut Log, commit: LogIndex) {
        if self.errs(Mutant::RestartWithCommittedConfiguration) {
            log.forget_configurations_after(commit);
        }
    }

    /// A duplicated command isn't applied again.
    pub(super) fn applies_duplicates(&self) -> bool {
        self.errs(Mutant::CarryOutTwice)
    }

    /// Only a round that a majority has answered is confirmed. `last` is the newest round.
    pub(super) fn confirmed_round(&self, answered: u64, last: u64) -> u64 {
        let is_mistaken = self.errs(Mutant::ReadWithoutQuorum) || (self.errs(Mutant::ReadByOldRound) && answered > 0);
        if is_mistaken { last } else { answered }
    }
}

// Elections
impl Node {
    /// Returns whether the message is dropped by mistake.
    pub(super) fn mistake_on_receive(&mut self, from: NodeId, term: Term, body: &MessageBody) -> bool {
        if term < self.term() && self.config.errs(Mutant::CountLateAnswers) {
            match body {
                MessageBody::VoteReply { granted } => self.count_vote(from, *granted),
                MessageBody::Appended { matched } => self.handle_appended(from, *matched),
                _ => {}
            }
        }
        let is_late_pre_vote = matches!(body, MessageBody::PreVote { .. }) && term <= self.term();
        is_late_pre_vote && self.config.errs(Mutant::DropLatePreVotes)
    }

    pub(super) fn mistake_on_pre_vote(&mut self, granted: bool) {
        if granted && self.config.errs(Mutant::PreVoteResetsTimer) {
            self.reset_election_timer();
        }
    }

    /// An answer counts once for its sender, however often it arrives.
    pub(super) fn counted_voter(&self, from: NodeId) -> NodeId {
        let has_answered =
            |voter: &NodeId| matches!(&self.role, RoleState::Candidate(it) if it.answers.contains_key(voter));
        if !self.config.errs(Mutant::CountVotesTwice) || !has_answered(&from) {
            return from;
        }
        self.membership().voters().find(|voter| !has_answered(voter)).unwrap_or(from)
    }

    /// A candidate keeps its vote when it is elected.
    pub(super) fn mistake_on_election(&mut self) {
        if self.config.errs(Mutant::ForgetVoteWhenElected) {
            self.set_ballot(Ballot { vote: None, ..self.ballot });
        }
    }
}

// Replication
impl Node {
    /// Only voters count towards the majority that commits an entry.
    pub(super) fn counted_members(&self) -> impl Iterator<Item = NodeId> + Clone + '_ {
        let with_learners = self.config.errs(Mutant::CountLearners);
        let members = self.membership().members.iter();
        members.filter(move |(_, member)| member.standing == Standing::Voter || with_learners).map(|(node, _)| *node)
    }

    /// Returns the index that a leader mistakes for the majority's if it counts wrongly, or `None` if it counts
    /// correctly.
    pub(super) fn mistaken_majority(&self, matched: impl Iterator<Item = LogIndex> + Clone) -> Option<LogIndex> {
        let errs = |mutant| self.config.errs(mutant);
        if errs(Mutant::CountLeaderWithoutVote) && !self.membership().is_voter(self.id) {
            return reached_by_majority(matched.chain([self.durability.log()]));
        }
        let mut indexes: Vec<LogIndex> = match () {
            () if errs(Mutant::CompareIndexesAsText) || errs(Mutant::HalfIsMajority) => matched.collect(),
            () => return None,
        };
        if errs(Mutant::HalfIsMajority) {
            indexes.sort();
            return indexes.get(indexes.len() / 2).copied();
        }
        indexes.sort_by_key(LogIndex::to_string);
        indexes.get(indexes.len().checked_sub(1)? / 2).copied()
    }

    pub(super) fn mistake_on_append(&mut self, previous: LogPosition) {
        let is_open = previous.index < self.last() && previous.index >= self.commit;
        if is_open && self.config.errs(Mutant::TruncateAlways) {
            self.drop_from(previous.index.next());
        }
    }

    /// The completion of a write doesn't count for entries that are dropped in the meantime.
    pub(super) fn stage_truncation(&mut self, index: LogIndex) {
        let durable = self.durability.indexes();
        self.durability.stage_truncation(index);
        if self.config.errs(Mutant::VouchForOverwritten) {
            self.durability.restore_indexes(durable);
        }
    }

    /// A configuration is dropped with its entry (§4.1).
    pub(super) fn truncate_log(&mut self, index: LogIndex) {
        match self.config.errs(Mutant::KeepDroppedConfiguration) {
            true => self.log.truncate_entries_from(index),
            false => self.log.truncate_from(index),
        }
    }

    /// A leader knows nothing about a new follower's log.
    pub(super) fn mistake_assume_matched(&mut self) {
        if !self.config.errs(Mutant::AssumeMatched) {
            return;
        }
        let Self { role: RoleState::Leader(leadership), log, commit, .. } = self else { return };
        let members = &log.membership().members;
        for (_, progress) in leadership.peers.iter_mut().filter(|(peer, _)| members.contains_key(peer)) {
            progress.matched = progress.matched.max(*commit);
        }
    }
}

// Commands
impl Node {
    /// The author says which serial its session starts after. The first command to arrive needn't be the session's
    /// first.
    pub(super) fn session_start(&self, after: Serial, received: Option<Serial>) -> Serial {
        match received {
            Some(received) if self.config.errs(Mutant::FirstComesFirst) => Serial(received.0.saturating_sub(1)),
            _ => after,
        }
    }

    /// The next command to append follows the last one. Duplicates aren't appended again.
    pub(super) fn next_serial(&self, last: Serial, received: Option<Serial>) -> Serial {
        match received {
            Some(received) if self.config.errs(Mutant::CarryOutTwice) => last.next().min(received),
            _ => last.next(),
        }
    }
}

// Snapshots
impl Node {
    /// A snapshot contains the sessions, and the configuration at its own index.
    pub(super) fn mistaken_draft(&self, draft: Snapshot) -> Snapshot {
        if self.config.errs(Mutant::SnapshotWithoutSessions) {
            return Snapshot { sessions: ClientSessions::default(), ..draft };
        }
        if self.config.errs(Mutant::SnapshotLatestConfiguration) {
            let membership_index = self.log.membership_index().min(draft.position.index);
            return Snapshot { membership: self.membership().clone(), membership_index, ..draft };
        }
        draft
    }

    /// A node compacts its log only after the other members have agreed on its snapshot.
    pub(super) fn mistake_compact_early(&mut self) {
        if self.config.errs(Mutant::CutUnagreed)
            && let Some(image) = self.snapshots.made.take()
        {
            self.store_snapshot(image);
        }
    }

    /// Replaces a log that doesn't match a snapshot. None of its entries are kept.
    pub(super) fn replace_log(&mut self, snapshot: &Snapshot) {
        let tail = self.log.entries_from(snapshot.position.index.next());
        self.begin_log_after(snapshot);
        if self.config.errs(Mutant::KeepUnmatchedTail) {
            for entry in &tail {
                self.log.append(entry.clone());
                self.durability.stage_log(entry.index);
            }
        }
    }
}
