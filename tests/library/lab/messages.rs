//! Shorthand for messages.

use bevy_quorum::raft::{Entry, LogIndex, LogPosition, Marked, Message, MessageBody, Moment, PRIORITY_DEFAULT, Term};

pub fn message(term: u64, body: MessageBody) -> Message {
    Message { term: Term(term), body }
}

/// Grants a pre-vote for this term.
pub fn pre_vote_granted(term: u64) -> MessageBody {
    MessageBody::PreVoteReply { asked: Term(term), granted: true, ahead: None }
}

pub fn vote_granted() -> MessageBody {
    MessageBody::VoteReply { granted: true }
}

/// Sends entries from a leader with this commit index. The leader's own log isn't known to be durable.
pub fn append(previous: LogPosition, entries: Vec<Entry>, commit: u64) -> MessageBody {
    let (entries, commit, durable) = (entries.into(), LogIndex(commit), LogIndex(0));
    MessageBody::Append { previous, entries, commit, durable, sent: Moment::ZERO }
}

/// Acknowledges the log up to this index.
pub fn appended(matched: u64) -> MessageBody {
    MessageBody::Appended { matched: LogIndex(matched) }
}

/// Sends a heartbeat from a leader whose last committed entry is this one.
pub fn heartbeat(commit: LogPosition) -> MessageBody {
    MessageBody::Heartbeat { commit, round: 0, election_timeout_ms: 400, sent: Moment::ZERO }
}

/// Answers this round's heartbeat, which was sent at `sent`.
pub fn heartbeat_reply(round: u64, sent: Moment) -> MessageBody {
    MessageBody::HeartbeatReply { priority: PRIORITY_DEFAULT, round, sent, marked: Marked::default() }
}
