//! What a node reports about itself.

use super::{Blocked, LogIndex, Node, NodeId, Standing, Term, log_replication::progress::Progress};
use std::collections::BTreeMap;

/// A summary of a node's state, for user interfaces and logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The node's role in its room.
    pub role: Role,
    /// The leader that the node follows, if known.
    pub leader: Option<NodeId>,
    /// The current term.
    pub term: Term,
    /// The commit index, as far as this node knows.
    pub commit: LogIndex,
    /// The last index of the log.
    pub last: LogIndex,
    /// The number of this node's commands that aren't settled yet.
    pub waiting: usize,
    /// What is blocking them, or `None` if they are only waiting for their turn.
    pub blocked: Option<Blocked>,
    /// What a leader knows about each other member. Empty on other nodes.
    pub followers: BTreeMap<NodeId, Follower>,
    /// Whether this node is a voter or a learner. `None` if it isn't a member of the configuration in force.
    pub standing: Option<Standing>,
    /// The last index that the newest snapshot covers.
    pub snapshot: LogIndex,
    /// The size of the entries since then, in bytes.
    pub log_bytes: usize,
    /// What is wrong with the node's state, or why the log can't be compacted.
    pub trouble: Option<Trouble>,
}

/// What is wrong with a node's state, or why its log can't be compacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum Trouble {
    /// The log is full, and no member has taken the next snapshot.
    #[error("no member is taking snapshots; bring the app to the foreground on one device")]
    SnapshotMissing,
    /// The game's state is larger than [`SNAPSHOT_BYTES_MAX`](super::SNAPSHOT_BYTES_MAX).
    #[error(
        "the state has {bytes} bytes, which is larger than the limit of {limit}; remove something from it",
        limit = super::SNAPSHOT_BYTES_MAX
    )]
    TooLarge {
        /// The size of the state.
        bytes: usize,
    },
    /// This node's store lost entries that it had confirmed.
    #[error(
        "this device lost some of its data, for example because a backup was restored; it is being brought up to date"
    )]
    LostEntries,
    /// This node's state differs from the one that the other members agreed on: the game isn't deterministic.
    #[error("this node's state differs from the other members'; it will be replaced by theirs")]
    Diverged,
    /// The voters' snapshots differ, and no majority has the same one.
    #[error("the members' states differ; make sure that everybody runs the same version of the game")]
    Split,
}

/// A node's role in its room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Role {
    /// Isn't a member yet and waits for a leader to admit it.
    #[default]
    Waiting,
    /// Follows a leader or waits for one.
    Follower,
    /// Requests votes or pre-votes.
    Candidate,
    /// Leads the room.
    Leader,
}

impl std::fmt::Display for Role {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Waiting => "waiting",
            Self::Follower => "follower",
            Self::Candidate => "candidate",
            Self::Leader => "leader",
        })
    }
}

/// What a leader knows about another member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Follower {
    /// The match index: the last entry known to be durable on that member.
    pub matched: LogIndex,
    /// Whether it has answered recently.
    pub heard: bool,
}

impl Node {
    /// Summarizes the node's state.
    pub fn status(&self) -> Status {
        let follower = |(node, progress): (&NodeId, &Progress)| {
            let heard = progress.is_heard(self.now, self.quorum_timeout());
            (*node, Follower { matched: progress.matched, heard })
        };
        let followers = self.role.leadership().map(|leadership| leadership.peers.iter().map(follower).collect());
        Status {
            role: self.role(),
            leader: self.leader(),
            term: self.term(),
            commit: self.commit,
            last: self.last(),
            waiting: self.outbox.waiting(),
            blocked: self.blocked(),
            followers: followers.unwrap_or_default(),
            standing: self.membership().members.get(&self.id).map(|member| member.standing),
            snapshot: self.snapshots.stored_index(),
            log_bytes: usize::try_from(self.log_bytes()).unwrap_or(usize::MAX),
            trouble: self.trouble(),
        }
    }
}
