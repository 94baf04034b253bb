//! Node settings.

use super::Mutant;
use std::time::Duration;

/// A node's timeouts and limits. The defaults are what ships.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Config {
    /// A room's shortest election timeout, however short its round trips are. A voter that has heard from the leader
    /// within the election timeout doesn't vote for anybody else. The leader sends five heartbeats in that time.
    pub election_timeout_min: Duration,
    /// The longest election timeout, however long the round trips are.
    pub election_timeout_max: Duration,
    /// How long a voter may be silent before it loses its vote, if the other voters can continue without it.
    pub silence: Duration,
    /// How long a learner must answer without a break before it gets a vote.
    pub settling: Duration,
    /// How late a wake-up may come before the node assumes that it was asleep.
    pub oversleep: Duration,
    /// How long the commit index may stay unwritten while nothing else is written.
    pub commit_lag: Duration,
    /// How long, in log time, an absent learner may go without a command before its session may be dropped.
    pub session_idle: Duration,
    /// How long a read waits before it fails.
    pub read_timeout: Duration,
    /// Whether this node only votes and stores, for rooms too small to survive a loss. A witness neither proposes nor
    /// applies commands, and leads only until it can hand over.
    pub witness: bool,
    /// A leader promotes learners until the room has this many voters.
    pub voters_max: usize,
    /// The maximum number of encoded bytes of entries or commands in one message.
    pub append_bytes_max: usize,
    /// The maximum number of bytes in flight to one follower. The leader sends less on a slow line.
    pub window_bytes: usize,
    /// The maximum number of bytes of a node's own commands in flight to the leader.
    pub forward_window_bytes: usize,
    /// The maximum number of uncommitted bytes in a leader's log.
    pub uncommitted_bytes_max: usize,
    /// Whether this node takes snapshots. If so, its driver has to answer
    /// [`Effect::Snapshot`](super::Effect::Snapshot). Without snapshots the log is never compacted.
    pub makes_snapshots: bool,
    /// The size in bytes from which on this node fetches a snapshot from all members, instead of receiving it from the
    /// leader. Its driver has to look after [`Node::wanted_snapshot`](super::Node::wanted_snapshot). By default, every
    /// snapshot comes from the leader.
    pub fetch_bytes_min: u64,
    /// The number of bytes of entries after which the leader marks the position of the next snapshot.
    pub mark_bytes: usize,
    /// The number of entries after which the leader marks that position, even if they are small.
    pub mark_entries: u64,
    /// The number of bytes of entries that stay in the log before a snapshot, for followers that are slightly behind.
    pub tail_bytes: usize,
    /// The maximum number of bytes of entries that accumulate before the room agrees on the next snapshot.
    pub log_bytes_max: usize,
    /// The maximum number of unsettled commands in a node's outbox.
    pub outbox_commands_max: usize,
    /// The maximum number of bytes in a node's outbox.
    pub outbox_bytes_max: usize,
    /// The maximum number of a node's reads that wait at the same time.
    pub reads_max: usize,
    /// A mistake that the node makes on purpose to prove that the checks detect it.
    #[cfg(feature = "playtest")]
    pub mutant: Option<Mutant>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            election_timeout_min: Duration::from_millis(400),
            election_timeout_max: Duration::from_secs(3),
            silence: Duration::from_secs(5),
            settling: Duration::from_millis(500),
            oversleep: Duration::from_millis(250),
            commit_lag: Duration::from_millis(500),
            session_idle: Duration::from_secs(24 * 60 * 60),
            read_timeout: Duration::from_secs(5),
            witness: false,
            voters_max: 5,
            append_bytes_max: 14 * 1024,
            window_bytes: 512 * 1024,
            forward_window_bytes: 128 * 1024,
            uncommitted_bytes_max: 4 * 1024 * 1024,
            makes_snapshots: false,
            fetch_bytes_min: u64::MAX,
            mark_bytes: 4 * 1024 * 1024,
            mark_entries: 16 * 1024,
            tail_bytes: 1024 * 1024,
            log_bytes_max: 64 * 1024 * 1024,
            outbox_commands_max: 100_000,
            outbox_bytes_max: 64 * 1024 * 1024,
            reads_max: 4_096,
            #[cfg(feature = "playtest")]
            mutant: None,
        }
    }
}

impl Config {
    /// Returns whether the node should make this mistake.
    #[cfg(feature = "playtest")]
    pub(super) fn errs(&self, mutant: Mutant) -> bool {
        self.mutant == Some(mutant)
    }

    /// Without playtests, a node makes no mistakes.
    #[cfg(not(feature = "playtest"))]
    pub(super) const fn errs(&self, _: Mutant) -> bool {
        false
    }
}
