//! Receives messages: checks what the sender may do, applies the term rules, and passes each message to its handler.

use super::{
    Message, MessageBody, Node, NodeId, Permission, Reason, Term, role::Answer, snapshots::snapshot_transfer::Chunk,
};

impl Node {
    /// Applies the term rules (§3.3) to every message, then handles each kind.
    pub(super) fn receive(&mut self, from: NodeId, permission: Permission, message: Message) {
        let Message { term, body } = message;
        if from == self.id || !self.is_on_branch_of(term) || self.has_twin() {
            return self.ignore();
        }
        if !permission.may_edit() {
            return self.receive_from_viewer(from, term, body);
        }
        if self.mistake_on_receive(from, term, &body) {
            return;
        }
        match &body {
            MessageBody::PreVote { .. } | MessageBody::Vote { .. } if !self.may_vote() => return,
            // §9.6: a pre-vote is about a term that may never begin, so it doesn't change the term. Late ones are
            // answered too, so that the sender learns the current term.
            MessageBody::PreVote { last } => return self.handle_pre_vote(from, term, *last),
            MessageBody::PreVoteReply { asked, granted: true, .. } => {
                return self.count_pre_vote(from, *asked, Answer::Yes);
            }
            // §4.2.3: a node that hears from a leader doesn't let a candidate depose it, not even with a later term,
            // unless the leader itself wants to hand over (§3.10).
            MessageBody::Vote { transfer: false, .. } if term > self.term() && self.is_loyal() => return,
            MessageBody::ViewOnly { since } => return self.handle_view_only(*since),
            _ => {}
        }
        if term <= self.term() && !self.accepts_term(term, &body) {
            return self.handle_old_term(from, term, &body);
        }
        if term > self.term() {
            // §4.1: requests count even from non-members, because the sender's configuration may be newer than ours.
            // Everything else counts only from members.
            if !body.is_request() && !self.membership().members.contains_key(&from) {
                return self.ignore();
            }
            let reachable = self.reachable_term();
            if reachable > self.term() {
                self.become_follower(term.min(reachable), None, Reason::LaterTerm);
            }
            if term > reachable {
                return;
            }
        }
        self.handle_body(from, body);
    }

    /// Handles a message from the current term.
    pub(super) fn handle_body(&mut self, from: NodeId, body: MessageBody) {
        match body {
            MessageBody::PreVoteReply { asked, ahead, .. } => {
                self.count_pre_vote(from, asked, ahead.map_or(Answer::No, Answer::Ahead));
            }
            MessageBody::Vote { last, transfer } => self.handle_vote(from, last, transfer),
            MessageBody::VoteReply { granted } => self.count_vote(from, granted),
            MessageBody::Append { previous, entries, commit, durable, sent } => {
                self.handle_append(from, previous, &entries, commit, durable, sent);
            }
            MessageBody::CommitUpdate { commit, durable } => self.handle_commit_update(from, commit, durable),
            MessageBody::Heartbeat { commit, round, election_timeout_ms, sent } => {
                self.handle_heartbeat(from, commit, round, election_timeout_ms, sent);
            }
            MessageBody::Appended { matched } => self.handle_appended(from, matched),
            MessageBody::Mismatch { hint, sent } => self.handle_mismatch(from, hint, sent),
            MessageBody::HeartbeatReply { priority, round, sent, marked } => {
                self.note_priority(from, priority);
                self.handle_heartbeat_reply(from, round, sent, marked);
            }
            MessageBody::Forward { session, after, commands, sent } => {
                self.handle_forward(from, session, after, commands, sent);
            }
            MessageBody::UnknownSession { session } => self.handle_unknown_session(from, session),
            MessageBody::Forwarded { appended, gap, blocked, sent } => {
                self.handle_forwarded(from, appended, gap, blocked, sent);
            }
            MessageBody::ReadIndex { question } => self.handle_read_index(from, question),
            MessageBody::ReadIndexReply { question, index } => self.handle_read_index_reply(from, question, index),
            MessageBody::TimeoutNow { last } => self.handle_timeout_now(from, last),
            MessageBody::CatchUp { last } => self.handle_catch_up(from, last),
            MessageBody::CatchUpReply { previous, entries, last, commit } => {
                self.handle_catch_up_reply(from, previous, &entries, last, commit);
            }
            MessageBody::Retire => self.handle_retire(from),
            MessageBody::ChangeMembership(request) => self.handle_membership_request(from, request),
            MessageBody::LostEntries { until } => self.handle_lost_entries(from, until),
            MessageBody::Snapshot { mark, digest, total, offset, bytes, sent } => {
                self.handle_chunk(from, Chunk { mark, digest, total, offset, bytes, sent });
            }
            MessageBody::SnapshotReceived { mark, received, missing, sent } => {
                self.handle_chunk_received(from, mark, received, missing, sent);
            }
            MessageBody::PreVote { .. } | MessageBody::Outdated | MessageBody::ViewOnly { .. } => {}
        }
    }

    /// Tells the sender of a request from an earlier term that the term is over. Late answers don't need a reply.
    fn handle_old_term(&mut self, from: NodeId, term: Term, body: &MessageBody) {
        if body.is_request() && !self.is_viewer() {
            self.send(from, MessageBody::Outdated);
        }
        // An entry that a leader committed stays committed after its term, and right after a transfer this node may not
        // know about it yet. But that leader knew nothing about entries from later terms.
        if let MessageBody::Heartbeat { commit, .. } = body
            && commit.term <= term
            && self.log.holds(*commit)
        {
            self.commit_to(commit.index);
        }
    }
}
