//! Has the leader take a snapshot before one is due, where newcomers would get it much sooner than the log.

use super::{components::*, snapshots::FETCH_BYTES_MIN};
use crate::{
    raft::{LogIndex, Moment, Node, Payload, Role},
    wire::{Worth, bare},
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// The shortest time between two early snapshots.
const MARK_INTERVAL: Duration = Duration::from_secs(10);
/// A room rests when no player has given a command for this long.
const REST: Duration = Duration::from_secs(2);

/// Which early snapshots suit a game.
#[derive(Clone, Copy, Default)]
pub(crate) struct MarkPolicy {
    /// The number of entries from which on a small state is worth a snapshot.
    pub entries: Option<u64>,
    /// Whether a long log is replaced while the room rests.
    pub at_rest: bool,
}

#[derive(Component)]
pub struct EarlyMarks {
    policy: MarkPolicy,
    marked_at: Moment,
    /// Set while the log is long.
    rest: Option<Rest>,
}

struct Rest {
    since: Moment,
    /// The last entry that has been looked at.
    seen: LogIndex,
}

impl EarlyMarks {
    pub fn new(now: Moment, policy: MarkPolicy) -> Self {
        Self { policy, marked_at: now, rest: None }
    }

    /// Returns when to take a snapshot if nothing more happens.
    fn due(&mut self, now: Moment, node: &Node) -> Option<Moment> {
        let rest = self.rest.take();
        if node.role() != Role::Leader {
            return None;
        }
        let (entries, bytes) = node.since_last_mark();
        let state_bytes = node.snapshot().map_or(0, |snapshot| snapshot.state.len() as u64);
        let earliest = self.marked_at + MARK_INTERVAL;
        if self.policy.entries.is_some_and(|least| entries >= least) && bytes >= 2 * state_bytes {
            return Some(earliest);
        }
        if !self.policy.at_rest || bytes < FETCH_BYTES_MIN.max(state_bytes / 10) {
            return None;
        }
        let since = rest.filter(|rest| !has_work_after(node, rest.seen)).map_or(now, |rest| rest.since);
        self.rest = Some(Rest { since, seen: node.last() });
        Some(earliest.max(since + REST))
    }
}

fn has_work_after(node: &Node, seen: LogIndex) -> bool {
    let mut entries = (seen.0 + 1..=node.last().0).filter_map(|index| node.entry(LogIndex(index)));
    entries.any(|entry| match &entry.payload {
        Payload::Command(command) => Worth::of(bare(&command.as_given(entry.term).body)) == Worth::Work,
        _ => false,
    })
}

pub fn request(mut clock: ResMut<Clock>, mut nodes: Query<(&mut ConsensusNode, &mut EarlyMarks)>) {
    for (mut node, mut marks) in &mut nodes {
        match marks.due(clock.now, &node.0) {
            Some(due) if due <= clock.now => {
                marks.marked_at = clock.now;
                node.0.request_mark();
            }
            Some(due) => clock.wake_at(due),
            None => {}
        }
    }
}
