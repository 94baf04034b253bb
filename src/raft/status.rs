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

/// What is wrong with this app's shared state, or why the room can't replace old log entries with a snapshot. It
/// displays as a sentence for the player.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum Trouble {
    /// The room's log is full, and no member has taken the next snapshot. A player should bring the game to the
    /// foreground on one device.
    #[error("no member is taking snapshots; bring the app to the foreground on one device")]
    SnapshotMissing,
    /// The shared state is larger than the 64 MiB that a snapshot can hold. The game has to remove something from it.
    #[error(
        "the state has {bytes} bytes, which is larger than the limit of {limit}; remove something from it",
        limit = super::SNAPSHOT_BYTES_MAX
    )]
    TooLarge {
        /// The size of the state.
        bytes: usize,
    },
    /// This app's store has lost log entries that it had confirmed, for example because a backup was restored. The app
    /// fetches them again automatically.
    #[error(
        "this device lost some of its data, for example because a backup was restored; it is being brought up to date"
    )]
    LostEntries,
    /// This app's shared state differs from the state that the other members agree on, so a handler isn't
    /// deterministic. The app's state is replaced with theirs automatically. As the developer, fix that handler.
    #[error("this node's state differs from the other members'; it will be replaced by theirs")]
    Diverged,
    /// The voters have different shared states, and no majority has the same one. Check that all players run the same
    /// version of the game, and that its handlers are deterministic.
    #[error("the members' states differ; make sure that everybody runs the same version of the game")]
    Split,
}

/// This app's role in the room's consensus. The role is independent of whether the app is the director.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Role {
    /// The app isn't a member yet, and waits for a leader to admit it.
    #[default]
    Waiting,
    /// The app follows a leader, or waits for one to be elected.
    Follower,
    /// The app asks the other voters to elect it as the leader.
    Candidate,
    /// The app leads the room, which means that it puts the room's commands in order.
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
