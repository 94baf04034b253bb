//! How a candidate catches up on log entries that it lacks and its voters have.
//!
//! When some peers can't reach one another, the only node that reaches a majority may have an old log, while those with
//! newer logs reach too few voters. By the vote rule alone (§3.6.1) nobody could ever be elected. So a candidate that
//! has asked without success for a long time and is refused only because of its log campaigns anyway. It fetches the
//! missing entries from the voter with the newest log that it has heard of and asks for votes again.
//!
//! The vote rule doesn't change, and a candidate isn't elected until it has everything it set out to fetch. The fetched
//! entries come from a log that is newer as a whole, so they never replace an entry that counts. Take an entry that
//! this node acknowledged to the leader of some term: both logs end in that term or in a later one. If they end in the
//! same term, the newer log continues the older one (Log Matching). Otherwise, the newer log contains an entry from a
//! later leader, and if our entry is or will be committed, all later leaders have it (Leader Completeness). So if the
//! logs diverge at all, they do so after our entry. And since the candidate has entered a term of its own by then, no
//! leader relies on anything after that entry.

use crate::raft::{
    Action, Entries, LogIndex, LogPosition, MessageBody, Node, NodeId, Reason,
    log_replication::follower::are_consecutive,
    role::{Answer, CatchUpSource, RoleState, Stage},
};

/// The number of election timeouts for which a candidate asks without success before it catches up. Candidates that can
/// win without catching up go first.
const TIMEOUTS_MIN: u32 = 3;

impl Node {
    /// Offers a candidate the entries it lacks and returns where this node's log ends. Returns `None` if there is a
    /// reason to refuse the vote other than the candidate's log, which ends at `last`, or if the entries have been
    /// compacted.
    pub(in crate::raft) fn catch_up_offer(&self, last: LogPosition) -> Option<LogPosition> {
        let reaches = self.log.holds(self.last_agreement(last)) && !self.has_leader();
        self.sendable_end().filter(|end| reaches && *end > last)
    }

    fn sendable_end(&self) -> Option<LogPosition> {
        self.log.position_at(self.sendable())
    }

    /// Returns the last position at which a log that ends at `last` may agree with this one.
    fn last_agreement(&self, last: LogPosition) -> LogPosition {
        if self.log.holds(last) { last } else { self.log.agreement(last.index, last.term) }
    }

    /// Campaigns and catches up from the voter with the newest log, if enough voters refuse only because of the log.
    pub(in crate::raft) fn campaign_and_catch_up(&mut self, needed: usize) {
        let RoleState::Candidate(candidacy) = &self.role else { return };
        let is_late = self.now - candidacy.since >= self.election_timeout * TIMEOUTS_MIN;
        let answers = || self.membership().voters().filter_map(|voter| Some((voter, *candidacy.answers.get(&voter)?)));
        let source = |(node, answer)| match answer {
            Answer::Ahead(last) => Some(CatchUpSource { last, node }),
            _ => None,
        };
        let willing = answers().filter(|(_, answer)| *answer != Answer::No).count();
        let Some(source) = answers().filter_map(source).max().filter(|_| is_late && willing >= needed) else { return };
        self.note(Action::CatchUp(source.node));
        self.start_election(Stage::Vote { transfer: false });
        if let RoleState::Candidate(candidacy) = &mut self.role {
            candidacy.source = Some(source);
        }
        self.fetch_entries(self.log.last());
    }

    /// Requests the entries after `last`, if this candidate is catching up.
    pub(in crate::raft) fn fetch_entries(&mut self, last: LogPosition) {
        if let RoleState::Candidate(candidacy) = &self.role
            && let Some(source) = candidacy.source
        {
            self.send_when_durable(source.node, MessageBody::CatchUp { last });
        }
    }

    /// Sends a candidate the entries that its log lacks.
    pub(in crate::raft) fn handle_catch_up(&mut self, from: NodeId, last: LogPosition) {
        if !self.membership().members.contains_key(&from) {
            return self.ignore();
        }
        let previous = self.last_agreement(last);
        let (entries, _) = self.log.batch(previous.index.next(), self.sendable(), self.config.append_bytes_max);
        // A node that has since become the leader sends them anyway.
        let leads = matches!(self.role, RoleState::Leader(_));
        if let Some(last) = self.sendable_end()
            && self.log.holds(previous)
            && !entries.is_empty()
            && !leads
        {
            let commit = self.commit;
            self.send(from, MessageBody::CatchUpReply { previous, entries, last, commit });
        }
    }

    /// Adds fetched entries and drops those that conflict with them. Once this candidate has all of them, it requests
    /// votes again.
    pub(in crate::raft) fn handle_catch_up_reply(
        &mut self,
        from: NodeId,
        previous: LogPosition,
        entries: &Entries,
        last: LogPosition,
        commit: LogIndex,
    ) {
        let RoleState::Candidate(candidacy) = &self.role else { return };
        let Some(source) = candidacy.source.filter(|source| source.node == from) else { return };
        if last <= self.log.last() {
            // The reply was delayed, or the other node's log has changed since.
            return;
        }
        if !are_consecutive(previous, entries, self.term()) {
            return self.ignore();
        }
        if previous.index >= self.log.base().index && !self.log.holds(previous) {
            let hint = self.log.agreement(previous.index, previous.term);
            return self.fetch_entries(hint);
        }
        let end = LogIndex(previous.index.0 + entries.len() as u64);
        if !self.merge_entries(entries) {
            return self.ignore();
        }
        // The other node's commit index is valid here as far as the logs are known to agree.
        self.commit_to(commit.min(end));
        if !self.membership().is_voter(self.id) {
            return self.become_follower(self.term(), None, Reason::NoVote);
        }
        if self.log.last() < source.last {
            return self.fetch_entries(self.log.last());
        }
        let RoleState::Candidate(candidacy) = &mut self.role else { return };
        candidacy.source = None;
        candidacy.answers.retain(|_, answer| *answer == Answer::Yes);
        self.request_votes();
    }
}
