//! Backpressure: the limits of a node's queues, and why its commands have to wait.

use super::rounds::ROUNDS_MAX;
use crate::raft::{
    Blocked, Mutant, Node, RECENT_MAX,
    log_replication::inflight::MESSAGES_MAX,
    persistence::{
        entry::{COMMAND_BYTES_MAX, ENTRY_BYTES, MEMBERSHIP_BYTES_MAX},
        pending_writes::HELD_MAX,
    },
    role::{Leadership, RoleState},
};

/// One queue of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Queue {
    /// What the queue contains.
    pub content: &'static str,
    /// The current length.
    pub length: usize,
    /// The maximum length.
    pub limit: usize,
}

impl Node {
    /// Returns what blocks this node's commands, or `None` if they are only waiting their turn. A viewer has none, but
    /// it also learns when nobody who could change the room is there.
    pub fn blocked(&self) -> Option<Blocked> {
        match (&self.role, self.forward_target()) {
            _ if self.misses_editors() => Some(Blocked::NoEditor),
            _ if self.outbox.waiting() == 0 => None,
            (RoleState::Leader(_), _) => self.leader_blocked(),
            (_, None) => Some(Blocked::NoLeader),
            _ if !self.membership().members.contains_key(&self.id) => Some(Blocked::NotMember),
            _ => self.forwarding.blocked(),
        }
    }

    /// Returns whether this node is a viewer and isn't linked to anybody who may edit.
    pub(in crate::raft) fn misses_editors(&self) -> bool {
        self.leader().is_none() && self.is_viewer() && !self.links.has_editor()
    }

    /// Returns why this leader isn't appending commands, or can't commit any.
    pub(in crate::raft) fn leader_blocked(&self) -> Option<Blocked> {
        let no_majority = self.silence_of_majority().is_some_and(|silence| silence > self.election_timeout);
        self.append_blocked().or_else(|| no_majority.then_some(Blocked::NoMajority))
    }

    /// Returns the number of bytes of commands that this leader may append now.
    pub(in crate::raft) fn append_budget(&self) -> usize {
        let Some(leadership) = self.role.leadership().filter(|_| self.append_blocked().is_none()) else { return 0 };
        let uncommitted = self.config.uncommitted_bytes_max.saturating_sub(leadership.uncommitted_bytes);
        self.log_budget().min(uncommitted)
    }

    /// Returns why this leader isn't appending commands.
    pub(in crate::raft) fn append_blocked(&self) -> Option<Blocked> {
        let leadership = self.role.leadership()?;
        match () {
            () if self.is_transferring() => Some(Blocked::Transferring),
            () if self.is_log_full() => Some(Blocked::SnapshotMissing),
            () if self.has_too_much_uncommitted(leadership) => Some(Blocked::Full),
            () => None,
        }
    }

    fn has_too_much_uncommitted(&self, leadership: &Leadership) -> bool {
        leadership.uncommitted_bytes >= self.config.uncommitted_bytes_max && !self.config.errs(Mutant::AppendWithoutEnd)
    }

    /// Returns the lengths of all queues that other nodes or the game can influence.
    pub fn queues(&self) -> impl Iterator<Item = Queue> {
        let config = &self.config;
        let peers = self.role.leadership().into_iter().flat_map(|leadership| leadership.peers.values());
        let (messages, bytes) = peers.fold((0, 0), |(messages, bytes), peer| {
            let (more, size) = peer.in_flight();
            (messages.max(more), bytes.max(size))
        });
        let uncommitted = self.role.leadership().map_or(0, |leadership| leadership.uncommitted_bytes);
        // A message contains at least one entry, however large.
        let message = config.append_bytes_max.max(MEMBERSHIP_BYTES_MAX);
        [
            ("own commands", self.outbox.waiting(), config.outbox_commands_max),
            ("own reads", self.reads.waiting(), config.reads_max),
            ("rounds in progress", self.role.leadership().map_or(0, |it| it.rounds.in_progress()), ROUNDS_MAX),
            ("remembered outcomes of one member", self.sessions.recent(), RECENT_MAX),
            ("bytes of own commands", self.outbox.bytes(), config.outbox_bytes_max),
            ("messages waiting for the disk", self.durability.held(), HELD_MAX),
            ("uncommitted bytes", uncommitted, config.uncommitted_bytes_max + UNCOMMITTED_EXTRA_MAX),
            ("messages in flight to one follower", messages, MESSAGES_MAX),
            ("bytes in flight to one follower", bytes, config.window_bytes + message),
        ]
        .into_iter()
        .map(|(content, length, limit)| Queue { content, length, limit })
    }
}

/// What may exceed the limit on uncommitted bytes: the command that reached it, and the entries that a leader appends
/// on its own.
const UNCOMMITTED_EXTRA_MAX: usize = ENTRY_BYTES + COMMAND_BYTES_MAX + 2 * MEMBERSHIP_BYTES_MAX;
