//! The leader's side of replication: appending entries, sending them, and committing them.

use super::{inflight::DecayingMax, progress::Progress, quorum::reached_by_majority};
use crate::raft::{
    Action, Effect, Entry, LogIndex, LogPosition, Marked, Message, MessageBody, Moment, Mutant, Node, NodeId, Payload,
    Reason, Role,
    clients::{rounds::Rounds, sessions::Appended},
    role::{Leadership, RoleState},
};
use std::{collections::BTreeMap, time::Duration};

impl Node {
    pub(in crate::raft) fn become_leader(&mut self) {
        assert_eq!(self.role(), Role::Candidate, "only a candidate can be elected");
        self.twins.held_after = None;
        self.find_cutoff();
        let next = self.last().next();
        let peers = self.membership().members.keys().filter(|member| **member != self.id);
        let mut appended = Appended::new(&self.sessions);
        for entry in (self.applied.0 + 1..next.0).filter_map(|index| self.log.get(LogIndex(index))) {
            match &entry.payload {
                Payload::Command(command) => appended.append(command.author, command.serial),
                Payload::Membership(membership) => appended.configure(membership),
                Payload::Empty | Payload::Mark | Payload::Agreed { .. } => {}
            }
        }
        self.role = RoleState::Leader(Box::new(Leadership {
            since: self.now,
            time: self.log.time(),
            first: next,
            peers: peers.map(|peer| (*peer, Progress::new(next, self.now))).collect(),
            appended,
            uncommitted_bytes: 0,
            agreed: LogIndex(0),
            heartbeat_at: self.now + self.heartbeat_interval(),
            rounds: Rounds::default(),
            announced_durable: LogIndex(0),
            lateness: DecayingMax::default(),
            review_due: true,
            transfer: None,
            requests: BTreeMap::new(),
            failed_successor: None,
        }));
        self.note(Action::Lead(next));
        self.mistake_on_election();
        self.append_first_entry();
    }

    /// Appends an empty entry, because a leader learns that earlier entries are committed only by committing an entry
    /// of its own term (§3.6.2).
    fn append_first_entry(&mut self) {
        if !self.config.errs(Mutant::NoEntryWhenElected) {
            self.append(Payload::Empty);
        }
    }

    /// Appends an entry that this leader creates itself. The next flush both writes and sends it.
    pub(in crate::raft) fn append(&mut self, payload: Payload) -> LogIndex {
        let (term, index, now, last) = (self.term(), self.last().next(), self.now, self.log.time());
        let leadership = self.role.leadership_mut().expect("only a leader appends entries of its own");
        let entry = Entry { term, index, time: leadership.time(now, last), payload };
        leadership.uncommitted_bytes += entry.bytes();
        self.log.append(entry);
        self.stage_appended();
        index
    }

    /// Stages the entries appended since the last call.
    pub(in crate::raft) fn stage_appended(&mut self) {
        for index in self.durability.staged_log().0 + 1..=self.last().0 {
            self.note(Action::Append(LogIndex(index)));
        }
        self.durability.stage_log(self.last());
    }

    /// Sends each follower its missing entries. Also announces what is committed, or can be committed early, without
    /// waiting for the next heartbeat.
    pub(in crate::raft) fn replicate(&mut self) {
        let announced = self.announce_durable();
        let durable = announced.unwrap_or_default();
        let allows_commit = durable > self.commit && self.commits_early(durable);
        let is_told = |progress: &Progress| progress.commit_sent >= self.commit;
        let all_told = self.role.leadership().is_some_and(|leadership| leadership.peers.values().all(is_told));
        let may_be_known = announced.is_some() && !all_told && self.commits_early(self.commit);
        let (last, cutoffs) = (self.sendable(), self.snapshots.cutoffs);
        let Self { role: RoleState::Leader(leadership), log, effects, config, now, commit, ballot, .. } = self else {
            return;
        };
        for (peer, progress) in &mut leadership.peers {
            let base = log.base().index.max(cutoffs.withheld_from(*peer, log.membership()));
            let mut send =
                |body| effects.push_back(Effect::Send { to: *peer, message: Message { term: ballot.term, body } });
            while progress.is_ready(base, last, *now, config) {
                let previous = LogIndex(progress.next.0 - 1);
                let previous = log.position_at(previous).expect("entries that are sent follow one in the log");
                let (entries, bytes) = log.batch(progress.next, last, config.append_bytes_max);
                progress.sent(LogIndex(previous.index.0 + entries.len() as u64), bytes, *now);
                progress.commit_sent = (*commit).min(LogIndex(progress.next.0 - 1)).max(progress.commit_sent);
                progress.durable_sent = durable;
                send(MessageBody::Append { previous, entries, commit: *commit, durable, sent: *now });
            }
            let commits_early = (allows_commit || may_be_known) && log.membership().is_voter(*peer);
            if commits_early && may_be_known && *commit <= progress.durable_sent.min(progress.matched) {
                // This follower has already committed this far on its own.
                progress.commit_sent = progress.commit_sent.max(*commit);
            }
            let is_news = durable > progress.durable_sent && durable < progress.next;
            let helps = allows_commit && commits_early && is_news;
            if (helps || progress.commit_sent < *commit) && progress.is_heard(*now, config.election_timeout_max) {
                progress.commit_sent = *commit;
                progress.durable_sent = durable;
                let commit = log.position_at(*commit).expect("committed entries are in the log");
                send(MessageBody::CommitUpdate { commit, durable });
            }
        }
    }

    /// Retries lost messages. At each heartbeat, also checks whether this node should still lead.
    pub(in crate::raft) fn tick_leader(&mut self) {
        let RoleState::Leader(leadership) = &mut self.role else { return };
        for progress in leadership.peers.values_mut() {
            if progress.retry_at(self.now, &self.config) <= self.now {
                progress.handle_timeout(self.now, &self.config);
            }
        }
        if self.now < leadership.heartbeat_at {
            return;
        }
        self.measure_election_timeout();
        self.send_heartbeats();
        self.check_transfer();
        self.transfer_to_better();
        self.forget_removed_peers();
        self.schedule_membership_review();
        self.check_quorum();
    }

    fn send_heartbeats(&mut self) {
        let (interval, election_timeout_ms) = (self.heartbeat_interval(), self.election_timeout_ms());
        let RoleState::Leader(leadership) = &mut self.role else { return };
        leadership.heartbeat_at = self.now + interval;
        let commit = self.log.position_at(self.commit).expect("committed entries are in the log");
        let round = leadership.rounds.last();
        let body = MessageBody::Heartbeat { commit, round, election_timeout_ms, sent: self.now };
        for peer in leadership.peers.keys() {
            let message = Message { term: self.ballot.term, body: body.clone() };
            self.effects.push_back(Effect::Send { to: *peer, message });
        }
    }

    /// Returns when the oldest unanswered message is considered lost.
    pub(in crate::raft) fn retry_at(&self, leadership: &Leadership) -> Moment {
        let retries = leadership.peers.values().map(|progress| progress.retry_at(self.now, &self.config));
        retries.min().unwrap_or(Moment::NEVER)
    }

    /// Handles a follower's match index.
    pub(in crate::raft) fn handle_appended(&mut self, from: NodeId, matched: LogIndex) {
        let last = self.last();
        if matched > last {
            return self.ignore();
        }
        let now = self.now;
        if let Some((progress, _)) = self.answered(from) {
            progress.appended(matched, now);
        }
    }

    /// Handles a follower that lacks the entry before an append.
    pub(in crate::raft) fn handle_mismatch(&mut self, from: NodeId, hint: LogPosition, sent: Moment) {
        if self.answered(from).is_none() {
            return;
        }
        let Self { role, log, now, .. } = self;
        let Some(progress) = progress_of(role, from) else { return };
        let has_lost_entries = progress.has_lost_entries(hint, sent);
        progress.mismatched(hint, sent, log, *now);
        if has_lost_entries {
            let until = self.last();
            self.send(from, MessageBody::LostEntries { until });
        }
    }

    pub(in crate::raft) fn handle_heartbeat_reply(&mut self, from: NodeId, round: u64, sent: Moment, marked: Marked) {
        if self.role.leadership().is_some_and(|leadership| round > leadership.rounds.last()) {
            return self.ignore();
        }
        let (now, election_timeout) = (self.now, self.election_timeout);
        if let Some((progress, since)) = self.answered(from) {
            progress.round = progress.round.max(round);
            progress.observe_heartbeat(sent, since, now, election_timeout);
            progress.marked = Some(marked);
        }
    }

    /// Records that a peer answered in this term. Returns its progress and the start of the term, or `None` if this
    /// node isn't the leader or doesn't know the peer.
    pub(in crate::raft) fn answered(&mut self, from: NodeId) -> Option<(&mut Progress, Moment)> {
        let Self { role, now, config, .. } = self;
        let leadership = role.leadership_mut()?;
        let since = leadership.since;
        let progress = leadership.peers.get_mut(&from)?;
        progress.answered(*now, config);
        Some((progress, since))
    }

    /// Commits all entries up to the last one that is durable on a majority of the voters, if that entry is from the
    /// current term (§3.6.2).
    pub(in crate::raft) fn advance_commit(&mut self) {
        if self.commit == self.last() {
            return;
        }
        let Some(reached) = self.majority_match_index() else { return };
        if reached <= self.commit || !self.commits_by_counting(reached) {
            return;
        }
        let bytes = self.bytes_between(self.commit, reached);
        let could_change = self.may_change();
        self.commit_to(reached);
        if let Some(leadership) = self.role.leadership_mut() {
            leadership.uncommitted_bytes -= bytes;
            leadership.review_due |= !could_change;
        }
    }

    fn majority_match_index(&self) -> Option<LogIndex> {
        let leadership = self.role.leadership()?;
        let own = self.own_match_index();
        let matched = |voter| if voter == self.id { own } else { matched_by(leadership, voter) };
        let indexes = self.counted_members().map(matched);
        self.mistaken_majority(indexes.clone()).or_else(|| reached_by_majority(indexes))
    }

    /// A leader's own copy counts like any other, once it is durable (§10.2.1).
    fn own_match_index(&self) -> LogIndex {
        if self.config.errs(Mutant::CountUnsyncedOwnCopy) { self.last() } else { self.durability.log() }
    }

    /// Only entries of the current term are committed by counting replicas (§3.6.2).
    fn commits_by_counting(&self, index: LogIndex) -> bool {
        self.log.term_at(index) == Some(self.term()) || self.config.errs(Mutant::CommitOlderTerms)
    }

    /// Steps down if no majority answers (§6.2). In a pair, the silent partner loses its vote instead.
    fn check_quorum(&mut self) {
        if self.has_lost_quorum() && !self.drop_partner() {
            self.become_follower(self.term(), None, Reason::NoMajority);
        }
    }

    /// A new leader doesn't know yet how long its voters take to answer.
    fn has_lost_quorum(&self) -> bool {
        let shortest = if self.has_measured_majority() { Duration::ZERO } else { self.config.election_timeout_max };
        let timeout = self.quorum_timeout().max(shortest);
        let is_silent = self.silence_of_majority().is_some_and(|silence| silence > timeout);
        is_silent && !self.config.errs(Mutant::LeadWithoutQuorum)
    }

    /// Returns the time since a majority of the voters was last heard from.
    pub(in crate::raft) fn silence_of_majority(&self) -> Option<Duration> {
        let leadership = self.role.leadership()?;
        let heard = |voter| if voter == self.id { self.now } else { heard_by(leadership, voter) };
        let heard = reached_by_majority(self.membership().voters().map(heard))?;
        Some(self.now - heard)
    }

    /// Returns the size of this leader's own entries after `from`, up to `to`, in bytes.
    fn bytes_between(&self, from: LogIndex, to: LogIndex) -> usize {
        let first = self.role.leadership().map_or(LogIndex(0), |leadership| leadership.first);
        self.log.bytes_between(from.next().max(first), to)
    }
}

fn progress_of(role: &mut RoleState, peer: NodeId) -> Option<&mut Progress> {
    role.leadership_mut()?.peers.get_mut(&peer)
}

fn matched_by(leadership: &Leadership, voter: NodeId) -> LogIndex {
    leadership.peers.get(&voter).map_or(LogIndex(0), |progress| progress.matched)
}

fn heard_by(leadership: &Leadership, voter: NodeId) -> Moment {
    leadership.peers.get(&voter).map_or(Moment::ZERO, Progress::heard)
}
