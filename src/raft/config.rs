//! Node settings.

use super::Mutant;
use std::time::Duration;

/// The timeouts and limits of the consensus algorithm. The defaults suit most games. To change them, pass a `Config` to
/// `Room::config`.
///
/// A *node* is one app in a room. *Voters* are the members that count towards the majority, and *learners* are the
/// other members. The room's *log* is the ordered list of its commands, and a *snapshot* of the shared state replaces
/// the log's old entries.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Config {
    /// The lower bound of the election timeout, which adapts to the room's round trips. The default is 400 ms.
    ///
    /// A voter that has heard from the leader within the election timeout doesn't vote for anybody else. The leader
    /// sends five heartbeats in that time.
    pub election_timeout_min: Duration,
    /// The upper bound of the election timeout, however long the round trips are. The default is 3 s.
    pub election_timeout_max: Duration,
    /// How long a voter may be silent before it loses its vote, if the other voters can continue without it. The
    /// default is 5 s.
    pub silence: Duration,
    /// How long a learner must answer without a break before it becomes a voter. The default is 500 ms.
    pub settling: Duration,
    /// How late a timer may fire before the node assumes that its device was suspended. The default is 250 ms.
    pub oversleep: Duration,
    /// How long the node may put off storing its commit index while it has nothing else to store. The default is 500
    /// ms.
    pub commit_lag: Duration,
    /// How long an absent learner may go without a command before the room may forget it. This is measured in the
    /// room's time. The default is 24 hours.
    pub session_idle: Duration,
    /// How long `Room::read` waits before it fails. The default is 5 s.
    pub read_timeout: Duration,
    /// Whether this node is a witness, which only votes and stores the room. `Room::witness` sets this. A witness
    /// neither proposes nor applies commands, and leads only until it can hand over to another voter.
    pub witness: bool,
    /// The leader makes learners voters until the room has this many voters. The default is 5.
    pub voters_max: usize,
    /// The maximum number of encoded bytes of log entries or commands in one message. The default is 14 KiB.
    pub append_bytes_max: usize,
    /// The maximum number of bytes in flight from the leader to one follower. The leader sends less on a slow
    /// connection. The default is 512 KiB.
    pub window_bytes: usize,
    /// The maximum number of bytes of a node's own commands in flight to the leader. The default is 128 KiB.
    pub forward_window_bytes: usize,
    /// The maximum number of uncommitted bytes in a leader's log. The default is 4 MiB.
    pub uncommitted_bytes_max: usize,
    /// Whether this node takes snapshots. If so, its driver has to answer
    /// [`Effect::Snapshot`](super::Effect::Snapshot). Without snapshots the log is never compacted.
    #[doc(hidden)]
    pub makes_snapshots: bool,
    /// Whether this node, as a leader, admits only the newcomers that its driver has cleared.
    #[doc(hidden)]
    pub holds_newcomers: bool,
    /// The size in bytes from which on this node fetches a snapshot from all members, instead of receiving it from the
    /// leader. Its driver has to look after [`Node::wanted_snapshot`](super::Node::wanted_snapshot). By default, every
    /// snapshot comes from the leader.
    #[doc(hidden)]
    pub fetch_bytes_min: u64,
    /// The leader asks for the next snapshot when the log has grown by this many bytes. The default is 4 MiB.
    pub mark_bytes: usize,
    /// The leader also asks for the next snapshot when the log has grown by this many entries, however small they are.
    /// The default is 16,384.
    pub mark_entries: u64,
    /// How many bytes of the entries before a snapshot stay in the log, for followers that are slightly behind. The
    /// default is 1 MiB.
    pub tail_bytes: usize,
    /// The maximum number of bytes by which the log may grow before the room has agreed on the next snapshot. The
    /// default is 64 MiB.
    pub log_bytes_max: usize,
    /// The maximum number of a node's own commands that are waiting to be settled. The default is 100,000.
    pub outbox_commands_max: usize,
    /// The maximum total size of a node's own commands that are waiting to be settled. The default is 64 MiB.
    pub outbox_bytes_max: usize,
    /// The maximum number of a node's reads that wait at the same time. The default is 4,096.
    pub reads_max: usize,
    /// A mistake that the node makes on purpose to prove that the checks detect it.
    #[doc(hidden)]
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
            holds_newcomers: false,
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
