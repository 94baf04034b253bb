//! A trace of a node's decisions and their reasons, for debugging.
//!
//! Tracing is off by default, in which case it costs one comparison per step. The trace isn't part of the node's state:
//! nodes that differ only in their traces are equal.

use super::{LogIndex, LogPosition, Moment, Node, NodeId, Role, Term};
use std::{
    collections::VecDeque,
    fmt,
    hash::{Hash, Hasher},
};

/// The maximum number of steps to keep. The oldest ones are dropped first.
const STEPS_MAX: usize = 4_096;

/// One step in a node's trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Step {
    /// The time on the node's own clock.
    pub at: Moment,
    /// The node's role before the step.
    pub role: Role,
    /// The node's term before the step.
    pub term: Term,
    /// What the node did.
    pub action: Action,
}

/// What a node did in one step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// Wakes up after being asleep and restarts all timeouts.
    WakeUp,
    /// Enters a term.
    EnterTerm(Term),
    /// Becomes a follower.
    Follow {
        /// The leader, if it is known.
        leader: Option<NodeId>,
        /// The reason.
        reason: Reason,
    },
    /// Starts a pre-vote.
    PreVote,
    /// Starts an election.
    Campaign {
        /// Whether the last leader asked for it.
        transfer: bool,
    },
    /// Becomes the leader. Its first entry will have this index.
    Lead(LogIndex),
    /// Answers a pre-vote.
    AnswerPreVote {
        /// The candidate.
        to: NodeId,
        /// Why it refuses, or `None` if it grants the pre-vote.
        refusal: Option<Reason>,
    },
    /// Answers a vote request.
    AnswerVote {
        /// The candidate.
        to: NodeId,
        /// Why it refuses, or `None` if it votes for the candidate.
        refusal: Option<Reason>,
    },
    /// Fetches missing entries from this voter, to win its vote.
    CatchUp(NodeId),
    /// Receives an answer to its pre-vote or vote request.
    CountVote {
        /// The voter.
        from: NodeId,
        /// Whether the voter agrees.
        granted: bool,
    },
    /// Appends an entry as the leader.
    Append(LogIndex),
    /// Appends entries from another node, up to this one.
    Receive(LogIndex),
    /// Drops the entries from this one on, because they conflict with the leader's.
    Truncate(LogIndex),
    /// Refuses an append, because the entry before it is missing. The logs may agree up to here.
    Mismatch(LogPosition),
    /// Learns that all entries up to this one are committed.
    Commit(LogIndex),
    /// Adopts the configuration at this index.
    Configure(LogIndex),
    /// Learns that its log is durable up to here.
    Durable(LogIndex),
    /// Starts transferring its leadership to this voter.
    Transfer(NodeId),
    /// Tells this node to campaign immediately.
    TimeoutNow(NodeId),
    /// Begins a round of heartbeats, to confirm that it still leads.
    BeginRound(u64),
    /// Answers a member's question about the read index.
    AnswerRead {
        /// The member.
        to: NodeId,
        /// The read index.
        index: LogIndex,
    },
    /// Stores the agreed snapshot at this mark.
    Store(LogIndex),
    /// Installs the leader's snapshot at this mark.
    Install(LogIndex),
    /// Finds that its snapshot at this mark differs from the agreed one.
    Diverge(LogIndex),
    /// Ignores a message that no honest peer would send.
    Ignore,
    /// Finds that an entry is durable on this follower and on its leader, which are a majority of three voters. It then
    /// commits the entry without waiting for the leader.
    CountCopies {
        /// The leader.
        leader: NodeId,
        /// The entry.
        index: LogIndex,
    },
}

/// Why a node becomes a follower or refuses a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reason {
    /// Another node is in a later term.
    LaterTerm,
    /// The node hears from a leader.
    LeaderHeard,
    /// The node voted for another candidate.
    VoteGiven,
    /// A majority of the voters refuses.
    Refused,
    /// No majority answers.
    NoMajority,
    /// The node was asleep.
    Asleep,
    /// The node or the candidate has no vote.
    NoVote,
    /// The node has voted for another candidate in this term.
    VotedForAnother,
    /// The candidate's log is older.
    OlderLog,
    /// The candidate's term is over.
    OldTerm,
    /// Both nodes send pre-votes at the same time, and this node goes first.
    GoesFirst,
}

/// The recorded steps, or `None` while tracing is off.
#[derive(Clone, Debug, Default)]
pub(super) struct Trace(Option<VecDeque<Step>>);

impl PartialEq for Trace {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Trace {}

impl Hash for Trace {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Node {
    /// Starts recording steps for [`take_steps`](Self::take_steps).
    pub fn watch(&mut self) {
        self.trace.0.get_or_insert_default();
    }

    /// Takes the steps recorded since the last call, oldest first. There are none unless [`watch`](Self::watch) was
    /// called.
    pub fn take_steps(&mut self) -> impl Iterator<Item = Step> + use<> {
        self.trace.0.as_mut().map(std::mem::take).unwrap_or_default().into_iter()
    }

    /// Records a step if tracing is on.
    #[inline]
    pub(super) fn note(&mut self, action: Action) {
        if self.trace.0.is_some() {
            self.record(action);
        }
    }

    #[cold]
    fn record(&mut self, action: Action) {
        let step = Step { at: self.now, role: self.role(), term: self.term(), action };
        let steps = self.trace.0.get_or_insert_default();
        if steps.len() == STEPS_MAX {
            steps.pop_front();
        }
        steps.push_back(step);
    }
}

impl fmt::Display for Step {
    /// Writes a sentence without its subject.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in term {}: {}", self.role, self.term, self.action)
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::WakeUp => write!(f, "wakes up after it was asleep"),
            Self::EnterTerm(term) => write!(f, "enters term {term}"),
            Self::Follow { leader: Some(leader), reason } => write!(f, "follows {leader}: {reason}"),
            Self::Follow { leader: None, reason } => write!(f, "waits for a leader: {reason}"),
            Self::PreVote => write!(f, "starts a pre-vote"),
            Self::Campaign { transfer: false } => write!(f, "campaigns"),
            Self::Campaign { transfer: true } => write!(f, "campaigns on behalf of the last leader"),
            Self::Lead(first) => write!(f, "becomes the leader from index {first} on"),
            Self::AnswerPreVote { to, refusal: None } => write!(f, "would vote for {to}"),
            Self::AnswerPreVote { to, refusal: Some(reason) } => write!(f, "would not vote for {to}: {reason}"),
            Self::AnswerVote { to, refusal: None } => write!(f, "votes for {to}"),
            Self::AnswerVote { to, refusal: Some(reason) } => write!(f, "doesn't vote for {to}: {reason}"),
            Self::CatchUp(from) => write!(f, "fetches missing entries from {from}"),
            Self::CountVote { from, granted: true } => write!(f, "receives a yes from {from}"),
            Self::CountVote { from, granted: false } => write!(f, "receives a no from {from}"),
            Self::Append(index) => write!(f, "appends entry {index}"),
            Self::Receive(index) => write!(f, "receives entries up to {index}"),
            Self::Truncate(index) => write!(f, "drops its entries from {index} on"),
            Self::Mismatch(hint) => {
                write!(f, "refuses an append: the logs agree at most up to {} of term {}", hint.index, hint.term)
            }
            Self::Commit(index) => write!(f, "commits up to {index}"),
            Self::Configure(index) => write!(f, "uses the configuration at {index}"),
            Self::Durable(index) => write!(f, "has a durable log up to {index}"),
            Self::Transfer(to) => write!(f, "starts to hand over to {to}"),
            Self::TimeoutNow(to) => write!(f, "tells {to} to campaign"),
            Self::BeginRound(round) => write!(f, "begins round {round}"),
            Self::AnswerRead { to, index } => write!(f, "tells {to} to read at {index}"),
            Self::Store(mark) => write!(f, "stores the snapshot of {mark}"),
            Self::Install(mark) => write!(f, "installs the snapshot of {mark}"),
            Self::Diverge(mark) => write!(f, "has a different snapshot of {mark} than the others"),
            Self::Ignore => write!(f, "ignores a message that no honest peer sends"),
            Self::CountCopies { leader, index } => {
                write!(f, "knows that both it and {leader} have stored entry {index}")
            }
        }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LaterTerm => "another node is in a later term",
            Self::LeaderHeard => "it hears from a leader",
            Self::VoteGiven => "it votes for another candidate",
            Self::Refused => "a majority refuses",
            Self::NoMajority => "no majority answers",
            Self::Asleep => "it was asleep",
            Self::NoVote => "there is no vote",
            Self::VotedForAnother => "it voted for another candidate in this term",
            Self::OlderLog => "the candidate's log is older",
            Self::OldTerm => "the candidate's term is over",
            Self::GoesFirst => "it sends pre-votes too, and goes first",
        })
    }
}
