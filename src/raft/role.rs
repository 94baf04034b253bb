//! A node's roles, each with the data specific to it.

use super::{
    LogIndex, LogPosition, LogTime, MembershipRequest, Moment, NodeId, Role, Serial, Term,
    clients::{rounds::Rounds, sessions::Appended},
    log_replication::{inflight::DecayingMax, progress::Progress},
    persistence::log::Log,
};
use bytes::Bytes;
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum RoleState {
    Follower(Following),
    Candidate(Candidacy),
    Leader(Box<Leadership>),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Following {
    pub leader: Option<NodeId>,
    /// The term of the leader. Only a viewer may follow a leader of an earlier term than its own.
    pub term: Term,
    /// When the leader was last heard from.
    pub heard: Option<Moment>,
    /// The log agrees with this leader's up to here.
    pub verified: LogIndex,
    /// The last match index reported.
    pub acknowledged: LogIndex,
    /// The end of the leader's durable log, as the leader announced it.
    pub leader_durable: LogIndex,
    /// The last index received from the leader but not yet acknowledged.
    pub unanswered: Option<LogIndex>,
    /// The leader has told this node to take over.
    pub takeover: Option<Takeover>,
    /// The last leader's chosen successor, if this node voted for it.
    pub successor: Option<NodeId>,
}

/// A request to campaign. It waits until this node has the leader's whole log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Takeover {
    /// The end of the leader's log.
    pub last: LogPosition,
    pub until: Moment,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Candidacy {
    pub stage: Stage,
    pub answers: BTreeMap<NodeId, Answer>,
    /// When this node became a candidate. Later campaigns don't change this unless there was a leader in between.
    pub since: Moment,
    /// When to repeat the requests to voters that haven't answered.
    pub retry_at: Moment,
    /// The voter to fetch missing entries from.
    pub source: Option<CatchUpSource>,
}

/// A voter's answer to a candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Answer {
    Yes,
    No,
    /// The voter refuses only because the candidate's log is behind. It can provide the missing entries up to here.
    Ahead(LogPosition),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Stage {
    /// Asks whether it would win an election (§9.6).
    PreVote,
    /// Requests votes.
    Vote {
        /// Whether the last leader asked for this campaign.
        transfer: bool,
    },
}

/// A voter with entries that a candidate lacks. The greatest source is the one with the newest log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct CatchUpSource {
    /// The end of its log.
    pub last: LogPosition,
    pub node: NodeId,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Leadership {
    pub since: Moment,
    /// The log time at which this leadership began.
    pub time: LogTime,
    /// The first entry of its term.
    pub first: LogIndex,
    /// All other members, and removed ones that haven't learned of their removal.
    pub peers: BTreeMap<NodeId, Progress>,
    pub appended: Appended,
    /// The size of its own uncommitted entries.
    pub uncommitted_bytes: usize,
    /// The last mark for which it appended an agreement.
    pub agreed: LogIndex,
    pub heartbeat_at: Moment,
    pub rounds: Rounds,
    /// The end of its durable log, as last announced to followers.
    pub announced_durable: LogIndex,
    /// The longest recent delay of its own heartbeats.
    pub lateness: DecayingMax,
    /// Whether the membership may need to change.
    pub review_due: bool,
    pub transfer: Option<Transfer>,
    /// The changes to the membership that members asked for, by their author.
    pub requests: BTreeMap<NodeId, MembershipRequest>,
    /// The last node that failed to take over.
    pub failed_successor: Option<NodeId>,
}

/// A leadership transfer in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Transfer {
    pub target: NodeId,
    /// When the leader gives up and accepts commands again.
    pub until: Moment,
    /// Whether the target has been told to campaign.
    pub is_sent: bool,
}

impl RoleState {
    pub fn kind(&self) -> Role {
        match self {
            Self::Follower(_) => Role::Follower,
            Self::Candidate(_) => Role::Candidate,
            Self::Leader(_) => Role::Leader,
        }
    }

    pub fn leadership(&self) -> Option<&Leadership> {
        match self {
            Self::Leader(leadership) => Some(leadership),
            _ => None,
        }
    }

    pub fn leadership_mut(&mut self) -> Option<&mut Leadership> {
        match self {
            Self::Leader(leadership) => Some(leadership),
            _ => None,
        }
    }
}

impl Leadership {
    /// Returns whether an entry of its own term is committed, given the commit index. Before that, a leader doesn't
    /// know which entries earlier leaders have committed.
    pub fn has_committed(&self, commit: LogIndex) -> bool {
        self.first <= commit
    }

    /// Returns the current log time. It advances with the leader's own clock and never runs backwards.
    pub fn time(&self, now: Moment, last: LogTime) -> LogTime {
        let elapsed = u64::try_from((now - self.since).as_millis()).unwrap_or(u64::MAX);
        LogTime(self.time.0.saturating_add(elapsed)).max(last)
    }

    /// Appends one author's commands with consecutive serials, starting at `first`. Returns the next serial.
    pub fn append_commands(
        &mut self,
        log: &mut Log,
        term: Term,
        now: Moment,
        author: NodeId,
        first: Serial,
        bodies: impl ExactSizeIterator<Item = Bytes>,
    ) -> Serial {
        let next = Serial(first.0 + bodies.len() as u64);
        let time = self.time(now, log.time());
        self.uncommitted_bytes += log.append_commands(term, time, author, first, bodies);
        self.appended.append(author, Serial(next.0 - 1));
        next
    }
}
