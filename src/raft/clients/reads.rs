//! Linearizable reads without a log entry (§6.4): a read sees everything that was committed when it was requested.
//!
//! All reads requested between two questions to the leader share one question, one answer, and one index that the state
//! machine has to reach. An unanswered question is repeated, and a new leader is asked again. After a while the reads
//! fail.

use super::rounds::Round;
use crate::raft::{
    Action, Blocked, Effect, LogIndex, Message, MessageBody, Moment, Mutant, Node, NodeId, NotAccepted, ReadId,
    log_replication::{inflight::RoundTrip, quorum::reached_by_majority},
    role::{Leadership, RoleState},
};
use std::collections::VecDeque;

/// This node's reads that are waiting for the leader's answer or for the state machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Reads {
    waiting: VecDeque<Waiting>,
    /// The number of the last question.
    asked: u64,
    asked_at: Moment,
    /// When to repeat the question.
    retry_at: Moment,
    /// Whether there are waiting reads for which no question has been sent.
    open: bool,
    retries: u32,
    round_trip: RoundTrip,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Waiting {
    id: ReadId,
    /// The first question whose answer is recent enough for this read.
    question: u64,
    /// The index that the state machine has to reach, once the leader has answered.
    index: Option<LogIndex>,
    until: Moment,
}

impl Reads {
    /// Creates the state with no reads. Questions are numbered from a random `nonce`, so that late answers from before
    /// a restart match none of them.
    pub fn new(nonce: u64) -> Self {
        Self {
            waiting: VecDeque::new(),
            asked: nonce >> 1,
            asked_at: Moment::ZERO,
            retry_at: Moment::NEVER,
            open: false,
            retries: 0,
            round_trip: RoundTrip::default(),
        }
    }

    pub fn waiting(&self) -> usize {
        self.waiting.len()
    }

    /// Asks all questions again. There may be a new leader, and entries that the last one expected to commit may never
    /// be committed.
    pub fn restart(&mut self) {
        self.waiting.iter_mut().for_each(|read| read.index = None);
        self.retries = 0;
        self.ask_again();
    }

    /// Returns when a question has to be repeated or a read fails.
    pub fn deadline(&self) -> Moment {
        self.waiting.front().map_or(Moment::NEVER, |first| first.until.min(self.retry_at))
    }

    fn add(&mut self, id: ReadId, until: Moment) {
        self.waiting.push_back(Waiting { id, question: self.asked + 1, index: None, until });
        self.open = true;
    }

    fn ask_again(&mut self) {
        self.open = self.waiting.iter().any(|read| read.index.is_none());
        self.retry_at = Moment::NEVER;
    }

    /// Returns the number of the next question, or `None` if there is nothing to ask.
    fn question(&mut self, now: Moment) -> Option<u64> {
        if !std::mem::take(&mut self.open) {
            return None;
        }
        self.asked += 1;
        self.asked_at = now;
        self.retry_at = now + self.round_trip.retry_timeout(self.retries);
        Some(self.asked)
    }

    /// Handles an answer: every read up to this question has to wait until `index` is applied.
    fn answered(&mut self, question: u64, index: LogIndex, now: Moment) {
        if question > self.asked {
            return;
        }
        let covered = self.waiting.iter_mut().filter(|read| read.question <= question && read.index.is_none());
        covered.for_each(|read| read.index = Some(index));
        if question == self.asked {
            if self.retries == 0 {
                self.round_trip.observe(now - self.asked_at);
            }
            self.retries = 0;
            self.retry_at = Moment::NEVER;
        }
    }

    /// Removes the oldest read if the state machine has reached its index.
    fn ready(&mut self, applied: LogIndex) -> Option<(ReadId, LogIndex)> {
        let read = self.waiting.pop_front_if(|read| read.index.is_some_and(|index| index <= applied))?;
        read.index.map(|index| (read.id, index))
    }

    /// Removes the oldest read if it has waited too long. Also returns whether the leader had answered.
    fn expired(&mut self, now: Moment) -> Option<(ReadId, bool)> {
        let read = self.waiting.pop_front_if(|read| read.until <= now)?;
        Some((read.id, read.index.is_some()))
    }
}

impl Node {
    /// Requests a linearizable read. [`Effect::Read`] reports when the state machine includes everything that was
    /// committed anywhere when this was called. The effect contains the `id`, which the caller chooses.
    ///
    /// A read writes nothing to the log and doesn't rely on clocks. The leader confirms that it still leads with a
    /// single round of heartbeats for all waiting reads.
    ///
    /// # Errors
    /// Returns an error if too many reads are already waiting, or if this node is leaving or is a witness.
    pub fn read(&mut self, now: Moment, id: ReadId) -> Result<(), NotAccepted> {
        self.advance_clock(now);
        self.check_takes_requests()?;
        let waiting = self.reads.waiting();
        if waiting >= self.config.reads_max {
            return Err(NotAccepted::ReadsFull { waiting });
        }
        self.reads.add(id, self.now + self.config.read_timeout);
        self.dirty = true;
        Ok(())
    }

    /// Asks the leader, which may be this node, for the read index.
    pub(in crate::raft) fn request_read_index(&mut self) {
        if !self.reads.open {
            return;
        }
        let Some(leader) = self.leader() else { return };
        if leader != self.id && !self.membership().members.contains_key(&self.id) {
            return;
        }
        let Some(question) = self.reads.question(self.now) else { return };
        if leader == self.id {
            self.handle_read_index(leader, question);
        } else {
            self.send(leader, MessageBody::ReadIndex { question });
        }
    }

    pub(in crate::raft) fn handle_read_index_reply(&mut self, from: NodeId, question: u64, index: LogIndex) {
        if self.leader() != Some(from) {
            return self.ignore();
        }
        self.reads.answered(question, index, self.now);
    }

    /// Repeats unanswered questions and fails the reads that have waited too long.
    pub(in crate::raft) fn tick_reads(&mut self) {
        while let Some((id, is_answered)) = self.reads.expired(self.now) {
            let blocked = if is_answered { Blocked::Behind } else { self.reads_blocked() };
            self.effects.push_back(Effect::Read { id, outcome: Err(blocked) });
        }
        if self.now >= self.reads.retry_at {
            self.reads.retries += 1;
            self.reads.ask_again();
        }
    }

    fn reads_blocked(&self) -> Blocked {
        match (&self.role, self.leader()) {
            (RoleState::Leader(leadership), _) if leadership.transfer.is_some() => Blocked::Transferring,
            (RoleState::Leader(_), _) => Blocked::NoMajority,
            (_, None) if self.misses_editors() => Blocked::NoEditor,
            (_, None) => Blocked::NoLeader,
            _ if !self.membership().members.contains_key(&self.id) => Blocked::NotMember,
            _ => Blocked::NoAnswer,
        }
    }

    /// Returns the next read that can complete now.
    pub(in crate::raft) fn next_read(&mut self) -> Option<Effect> {
        let readable = self.readable();
        self.reads.ready(readable).map(|(id, index)| Effect::Read { id, outcome: Ok(index) })
    }

    /// Returns the last index that reads can see.
    fn readable(&self) -> LogIndex {
        if self.config.errs(Mutant::ReadUnapplied) { LogIndex(u64::MAX) } else { self.applied }
    }
}

// The leader's part: it answers its members' questions.
impl Node {
    /// Handles a member's question about the index that its state machine has to reach.
    pub(in crate::raft) fn handle_read_index(&mut self, from: NodeId, question: u64) {
        if from != self.id && !self.membership().members.contains_key(&from) {
            return self.ignore();
        }
        if let RoleState::Leader(leadership) = &mut self.role {
            leadership.rounds.ask(from, question);
        }
    }

    /// Begins a round if there are questions.
    pub(in crate::raft) fn begin_round(&mut self) {
        if self.role.leadership().is_none_or(|leadership| !leadership.rounds.has_questions()) {
            return;
        }
        let (commit, index, election_timeout_ms) = (self.commit, self.read_index(), self.election_timeout_ms());
        let is_ready = self.knows_commit_index();
        let RoleState::Leader(leadership) = &mut self.role else { return };
        if !is_ready || !leadership.rounds.begin(index) {
            return;
        }
        let round = leadership.rounds.last();
        let position = self.log.position_at(commit).expect("committed entries are in the log");
        let body = MessageBody::Heartbeat { commit: position, round, election_timeout_ms, sent: self.now };
        for voter in self.log.membership().voters().filter(|voter| *voter != self.id) {
            let message = Message { term: self.ballot.term, body: body.clone() };
            self.effects.push_back(Effect::Send { to: voter, message });
            if let Some(progress) = leadership.peers.get_mut(&voter) {
                progress.commit_sent = commit;
            }
        }
        self.note(Action::BeginRound(round));
    }

    /// Before an entry of its own term is committed, a leader doesn't know what earlier leaders have committed (§6.4).
    fn knows_commit_index(&self) -> bool {
        let has_committed = self.role.leadership().is_some_and(|leadership| leadership.has_committed(self.commit));
        has_committed || self.config.errs(Mutant::ReadBeforeOwnTerm)
    }

    /// Answers the questions of all completed rounds. A leader that is handing over answers none, because its successor
    /// may already be leading.
    pub(in crate::raft) fn finish_rounds(&mut self) {
        while let Some(round) = self.next_finished_round() {
            for (member, question) in round.asked {
                self.note(Action::AnswerRead { to: member, index: round.index });
                if member == self.id {
                    self.handle_read_index_reply(member, question, round.index);
                } else {
                    self.send(member, MessageBody::ReadIndexReply { question, index: round.index });
                }
            }
        }
    }

    fn next_finished_round(&mut self) -> Option<Round> {
        let Self { role: RoleState::Leader(leadership), log, id, config, .. } = self else { return None };
        if leadership.transfer.is_some() || leadership.rounds.in_progress() == 0 {
            return None;
        }
        let last = leadership.rounds.last();
        let answered = |voter| if voter == *id { last } else { answered_by(leadership, voter) };
        let answered = reached_by_majority(log.membership().voters().map(answered))?;
        leadership.rounds.finish(config.confirmed_round(answered, last))
    }
}

fn answered_by(leadership: &Leadership, voter: NodeId) -> u64 {
    leadership.peers.get(&voter).map_or(0, |progress| progress.round)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reads(nonce: u64) -> Reads {
        let mut reads = Reads::new(nonce);
        reads.add(ReadId(1), Moment::NEVER);
        reads
    }

    #[test]
    fn an_answer_covers_all_reads_before_its_question() {
        let mut reads = reads(0);
        let first = reads.question(Moment::ZERO).unwrap_or_default();
        reads.add(ReadId(2), Moment::NEVER);
        reads.answered(first, LogIndex(5), Moment::ZERO);
        assert_eq!(reads.ready(LogIndex(5)), Some((ReadId(1), LogIndex(5))));
        assert_eq!(reads.ready(LogIndex(9)), None);
        let second = reads.question(Moment::ZERO).unwrap_or_default();
        reads.answered(second, LogIndex(6), Moment::ZERO);
        assert_eq!(reads.ready(LogIndex(5)), None);
        assert_eq!(reads.ready(LogIndex(6)), Some((ReadId(2), LogIndex(6))));
    }

    #[test]
    fn an_answer_from_before_a_restart_is_ignored() {
        let mut before = reads(1 << 40);
        let question = before.question(Moment::ZERO).unwrap_or_default();
        for nonce in [0, 1 << 50] {
            let mut after = reads(nonce);
            after.question(Moment::ZERO);
            after.answered(question, LogIndex(1), Moment::ZERO);
            assert_eq!(after.ready(LogIndex(9)), None);
        }
    }

    #[test]
    fn reads_that_wait_together_share_a_question() {
        let mut reads = reads(0);
        (2..100).for_each(|id| reads.add(ReadId(id), Moment::NEVER));
        assert!(reads.question(Moment::ZERO).is_some());
        assert_eq!(reads.question(Moment::ZERO), None);
    }
}
