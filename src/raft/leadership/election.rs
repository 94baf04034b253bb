//! Elections: pre-vote, vote, and the rules that keep both from disturbing a working leader.

use crate::raft::{
    Action, Ballot, Effect, LogPosition, Message, MessageBody, Moment, Mutant, Node, NodeId, Reason, Term,
    log_replication::quorum::majority,
    role::{Answer, Candidacy, Following, RoleState, Stage},
};
use std::collections::BTreeMap;

impl Node {
    /// Returns whether this node protects a leader that it hears from (§4.2.3).
    pub(in crate::raft) fn is_loyal(&self) -> bool {
        self.has_leader() && !self.config.errs(Mutant::NoStickiness)
    }

    /// Returns whether the room has a working leader, as far as this node can tell.
    pub(in crate::raft) fn has_leader(&self) -> bool {
        match &self.role {
            RoleState::Follower(following) => {
                following.heard.is_some_and(|heard| self.now - heard < self.election_timeout)
            }
            RoleState::Candidate(_) => false,
            // A leader that loses its majority steps down on its own.
            RoleState::Leader(_) => true,
        }
    }

    /// Answers a pre-vote. Granting one promises nothing and doesn't reset any timer.
    pub(in crate::raft) fn handle_pre_vote(&mut self, from: NodeId, asked: Term, last: LogPosition) {
        let refusal = match () {
            () if asked <= self.term() => Some(Reason::OldTerm),
            () if !self.is_up_to_date(last) => Some(Reason::OlderLog),
            () if self.is_loyal() => Some(Reason::LeaderHeard),
            () if self.goes_first(from, last) => Some(Reason::GoesFirst),
            () => None,
        };
        self.note(Action::AnswerPreVote { to: from, refusal });
        let granted = refusal.is_none();
        self.mistake_on_pre_vote(granted);
        let term = if granted { asked } else { self.term() };
        let ahead = self.catch_up_offer(last).filter(|_| refusal == Some(Reason::OlderLog));
        let body = MessageBody::PreVoteReply { asked, granted, ahead };
        self.effects.push_back(Effect::Send { to: from, message: Message { term, body } });
    }

    /// Voters vote for any candidate, member or not: the candidate knows who votes in its configuration, and this
    /// node's configuration may be older (§4.1).
    fn accepts_candidate(&self, candidate: NodeId) -> bool {
        let both_vote = || self.membership().is_voter(self.id) && self.membership().is_voter(candidate);
        !self.config.errs(Mutant::VoteByOwnConfiguration) || both_vote()
    }

    /// Returns whether a log that ends at `last` is at least as up-to-date as this node's (§3.6.1).
    fn is_up_to_date(&self, last: LogPosition) -> bool {
        last >= self.log.last()
            || self.config.errs(Mutant::VoteForAnyLog)
            || (self.config.errs(Mutant::VoteByTermAlone) && last.term >= self.log.last().term)
    }

    /// Returns whether this node goes first when two send pre-votes at the same time: the one with the newer log does
    /// or, if neither log is newer, the one with the greater id. Without this rule, both would campaign and split the
    /// votes. The rule applies only at the beginning: a candidate that can't win must not block others forever.
    fn goes_first(&self, other: NodeId, last: LogPosition) -> bool {
        match &self.role {
            RoleState::Candidate(candidacy) => {
                let is_new = self.now - candidacy.since < self.election_timeout;
                is_new && candidacy.stage == Stage::PreVote && (self.log.last(), self.id) > (last, other)
            }
            _ => false,
        }
    }

    /// Gives one vote per term (§3.4), to a candidate whose log is up-to-date (§3.6.1).
    pub(in crate::raft) fn handle_vote(&mut self, from: NodeId, last: LogPosition, transfer: bool) {
        let is_free = self.ballot.vote.is_none_or(|vote| vote == from);
        let refusal = match () {
            () if !is_free => Some(Reason::VotedForAnother),
            () if !self.accepts_candidate(from) => Some(Reason::NoVote),
            () if !self.is_up_to_date(last) => Some(Reason::OlderLog),
            () => None,
        };
        self.note(Action::AnswerVote { to: from, refusal });
        if refusal.is_some() {
            return self.send(from, MessageBody::VoteReply { granted: false });
        }
        if self.ballot.vote.is_none() {
            self.set_ballot(Ballot { term: self.term(), vote: Some(from) });
        }
        if matches!(self.role, RoleState::Candidate(_)) {
            self.become_follower(self.term(), None, Reason::VoteGiven);
        }
        self.reset_election_timer();
        if let RoleState::Follower(following) = &mut self.role {
            following.successor = transfer.then_some(from);
        }
        self.send_vote(from);
    }

    /// Sends this node's vote once it is durable (§3.8).
    fn send_vote(&mut self, candidate: NodeId) {
        let vote = MessageBody::VoteReply { granted: true };
        match self.config.errs(Mutant::VoteBeforeDurable) {
            true => self.send(candidate, vote),
            false => self.send_when_durable(candidate, vote),
        }
    }

    /// Becomes a follower in `term`, of `leader` or of whichever node will lead.
    pub(in crate::raft) fn become_follower(&mut self, term: Term, leader: Option<NodeId>, reason: Reason) {
        assert!(term >= self.term(), "terms never go back");
        if term > self.term() {
            self.set_ballot(Ballot { term, vote: None });
        }
        // A follower's election timer keeps running: only a leader or a vote given to a candidate resets it (§3.4).
        if !matches!(self.role, RoleState::Follower(_)) {
            self.reset_election_timer();
        }
        self.note(Action::Follow { leader, reason });
        self.role = RoleState::Follower(Following { leader, term, verified: self.commit, ..Following::default() });
        self.forwarding.restart(self.outbox.settled());
        self.reads.restart();
    }

    /// Accepts `from` as the leader of this term. Returns false if that isn't possible.
    pub(in crate::raft) fn accept_leader(&mut self, from: NodeId) -> bool {
        let term = self.followed_term();
        match &self.role {
            RoleState::Leader(_) => return false,
            RoleState::Candidate(_) | RoleState::Follower(Following { leader: None, .. }) => {
                self.become_follower(self.term(), Some(from), Reason::LeaderHeard);
            }
            RoleState::Follower(Following { leader: Some(leader), .. }) if *leader != from => return false,
            RoleState::Follower(_) => {}
        }
        self.reset_election_timer();
        if let RoleState::Follower(following) = &mut self.role {
            (following.heard, following.term) = (Some(self.now), term);
        }
        self.excused = false;
        self.failed_elections = 0;
        true
    }

    /// Starts a campaign if no leader has shown up in time, or keeps waiting if this node can't campaign.
    pub(in crate::raft) fn tick_follower(&mut self) {
        if self.now < self.election_at {
            return;
        }
        if self.durability.ballot() != self.ballot {
            // The candidate that this node voted for hasn't received the vote yet.
            return self.reset_election_timer();
        }
        if self.missed_elected_leader() {
            self.extend_election_timeout();
        }
        if self.may_campaign() {
            return self.campaign(false);
        }
        self.election_at = Moment::NEVER;
        if let RoleState::Follower(following) = &mut self.role {
            following.leader = None;
            following.heard = None;
        }
    }

    /// Returns the term of the leader that this node follows or waits for. Only a viewer's own term may be later.
    pub(in crate::raft) fn followed_term(&self) -> Term {
        if let RoleState::Follower(following) = &self.role { following.term } else { self.term() }
    }

    /// Returns whether this node voted for a candidate and hasn't heard from any leader since.
    fn missed_elected_leader(&self) -> bool {
        let voted = self.ballot.vote.is_some_and(|candidate| candidate != self.id);
        voted && matches!(&self.role, RoleState::Follower(Following { leader: None, .. }))
    }

    /// Starts with a pre-vote (§9.6), unless the last leader requested this campaign (§3.10).
    pub(in crate::raft) fn campaign(&mut self, transfer: bool) {
        let asks_first = match transfer {
            true => self.config.errs(Mutant::AskWhenCalled),
            false => !self.config.errs(Mutant::NoPreVote),
        };
        if asks_first { self.start_pre_vote() } else { self.start_election(Stage::Vote { transfer }) }
    }

    /// Returns whether this node may campaign. Voters may, and so may a node that an uncommitted configuration removes,
    /// because its vote may be needed to commit that configuration (§4.2.2).
    pub(crate) fn may_campaign(&self) -> bool {
        let was_voter = || self.membership_at(self.commit).is_voter(self.id);
        let is_left_out = || was_voter() && !self.config.errs(Mutant::LeftOutNeverCampaigns);
        let has_vote = self.membership().is_voter(self.id) || is_left_out();
        has_vote
            && self.leaving.is_none()
            && !self.is_viewer()
            && self.has_reached_branch()
            && self.may_vote()
            && !self.has_twin()
    }

    /// Asks all voters whether they would vote for this node.
    pub(in crate::raft) fn start_pre_vote(&mut self) {
        self.note(Action::PreVote);
        self.become_candidate(Stage::PreVote, BTreeMap::from([(self.id, Answer::Yes)]));
        self.count_answers();
    }

    /// Campaigns in the next term. This node's own vote counts, and the requests go out, once that vote is durable.
    pub(in crate::raft) fn start_election(&mut self, stage: Stage) {
        self.note(Action::Campaign { transfer: stage == Stage::Vote { transfer: true } });
        self.set_ballot(Ballot { term: self.term().next(), vote: Some(self.id) });
        self.become_candidate(stage, BTreeMap::new());
    }

    pub(in crate::raft) fn become_candidate(&mut self, stage: Stage, answers: BTreeMap<NodeId, Answer>) {
        let since = if let RoleState::Candidate(candidacy) = &self.role { candidacy.since } else { self.now };
        match stage {
            Stage::PreVote => self.reset_election_timer(),
            Stage::Vote { .. } => self.reset_vote_timer(),
        }
        let retry_at = Moment::NEVER;
        self.role = RoleState::Candidate(Candidacy { stage, answers, since, retry_at, source: None });
        self.forwarding.restart(self.outbox.settled());
        self.reads.restart();
        self.request_votes();
    }

    /// Sends a request to every voter that hasn't answered, since messages may be lost. Voters that refused a pre-vote
    /// are asked again: they may have lost the leader since.
    pub(in crate::raft) fn request_votes(&mut self) {
        let RoleState::Candidate(candidacy) = &self.role else { return };
        let retry_at = self.next_vote_request(candidacy.since);
        let RoleState::Candidate(candidacy) = &mut self.role else { return };
        candidacy.retry_at = retry_at;
        let stage = candidacy.stage;
        if stage == Stage::PreVote {
            candidacy.answers.retain(|_, answer| *answer == Answer::Yes);
        }
        let last = self.log.last();
        let silent: Vec<NodeId> = (self.log.membership().voters())
            .filter(|voter| *voter != self.id && !candidacy.answers.contains_key(voter))
            .collect();
        for voter in silent {
            match stage {
                Stage::PreVote => {
                    let message = Message { term: self.term().next(), body: MessageBody::PreVote { last } };
                    self.effects.push_back(Effect::Send { to: voter, message });
                }
                Stage::Vote { transfer } => self.send_when_durable(voter, MessageBody::Vote { last, transfer }),
            }
        }
    }

    /// Repeats the requests or starts over if the election has taken too long.
    pub(in crate::raft) fn tick_candidate(&mut self) {
        let RoleState::Candidate(candidacy) = &mut self.role else { return };
        if self.now >= self.election_at && self.durability.ballot() != self.ballot {
            // The requests go out once this node's own vote is durable. A new term would only restart that wait.
            self.reset_election_timer();
        } else if self.now >= self.election_at {
            self.failed_elections += u32::from(candidacy.stage != Stage::PreVote);
            match self.may_campaign() {
                true => self.start_pre_vote(),
                false => self.become_follower(self.term(), None, Reason::NoVote),
            }
        } else if self.now >= candidacy.retry_at {
            self.request_votes();
            self.fetch_entries(self.log.last());
        }
    }

    pub(in crate::raft) fn count_pre_vote(&mut self, from: NodeId, asked: Term, answer: Answer) {
        if !self.may_answer(from) {
            return self.ignore();
        }
        self.note(Action::CountVote { from, granted: answer == Answer::Yes });
        let is_current = asked == self.term().next();
        match &mut self.role {
            RoleState::Candidate(candidacy) if candidacy.stage == Stage::PreVote && is_current => {
                candidacy.answers.insert(from, answer);
                self.count_answers();
            }
            _ => {}
        }
    }

    pub(in crate::raft) fn count_vote(&mut self, from: NodeId, granted: bool) {
        if !self.may_answer(from) {
            return self.ignore();
        }
        self.note(Action::CountVote { from, granted });
        let voter = self.counted_voter(from);
        match &mut self.role {
            RoleState::Candidate(candidacy) if candidacy.stage != Stage::PreVote => {
                // A vote is final: a duplicated or delayed refusal can't take it back.
                let answer = candidacy.answers.entry(voter).or_insert(Answer::No);
                *answer = if granted { Answer::Yes } else { *answer };
                self.count_answers();
            }
            _ => {}
        }
    }

    /// Returns whether an answer from `node` could count. Other answers aren't stored, or strangers could fill up the
    /// memory.
    fn may_answer(&self, node: NodeId) -> bool {
        node == self.id || self.membership().is_voter(node)
    }

    /// Counts this node's own vote once it is durable, like any other.
    pub(in crate::raft) fn count_own_vote(&mut self) {
        if self.durability.ballot() == self.ballot && matches!(self.role, RoleState::Candidate(_)) {
            self.count_vote(self.id, true);
        }
    }

    /// Counts the answers of the voters in the configuration in force, this node included.
    fn count_answers(&mut self) {
        let RoleState::Candidate(candidacy) = &self.role else { return };
        if candidacy.source.is_some() {
            // The voters granted their votes for a log that this candidate hasn't fetched completely.
            return;
        }
        let needed = majority(self.membership().voters().count());
        let count =
            |wanted| self.membership().voters().filter(|voter| candidacy.answers.get(voter) == Some(&wanted)).count();
        if count(Answer::Yes) >= needed {
            match candidacy.stage {
                Stage::PreVote => self.start_election(Stage::Vote { transfer: false }),
                Stage::Vote { .. } => self.become_leader(),
            }
        } else if count(Answer::No) >= needed {
            self.failed_elections += u32::from(candidacy.stage != Stage::PreVote);
            self.become_follower(self.term(), None, Reason::Refused);
        } else if candidacy.stage == Stage::PreVote {
            self.campaign_and_catch_up(needed);
        }
    }

    pub(in crate::raft) fn set_ballot(&mut self, ballot: Ballot) {
        if ballot.term > self.ballot.term {
            self.note(Action::EnterTerm(ballot.term));
        }
        self.ballot = ballot;
        self.durability.stage_ballot(ballot);
    }
}

impl MessageBody {
    /// Returns whether the sender is making a request or leading, rather than answering.
    pub(in crate::raft) fn is_request(&self) -> bool {
        matches!(
            self,
            Self::PreVote { .. }
                | Self::Vote { .. }
                | Self::Append { .. }
                | Self::CommitUpdate { .. }
                | Self::Heartbeat { .. }
                | Self::Snapshot { .. }
                | Self::CatchUp { .. }
        )
    }
}
