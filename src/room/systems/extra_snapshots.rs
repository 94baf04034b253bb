//! Has the leader take a snapshot after an update of the game, and before this node leaves a long log or a witness behind.

use super::{background::Background, components::*, newcomers::Newcomers, patches::Patches};
use crate::{
    raft::{Kept, LogIndex, LogPosition, Moment, Node, Payload, Role},
    wire::{Notice, Worth},
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// From this many entries on, opening the room would take noticeably longer than from a snapshot.
const LONG_LOG_ENTRIES: u64 = 2_048;
const ASK_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Component, Default)]
pub struct ExtraSnapshots {
    /// The entry that a snapshot has to cover before this node leaves.
    before_leaving: Option<LogIndex>,
    next_ask: Moment,
}

pub fn request(
    mut clock: ResMut<Clock>,
    mut nodes: Query<(
        &mut ConsensusNode,
        &mut ExtraSnapshots,
        &mut Shutdown,
        &Patches,
        &Background,
        &Notices,
        &Sessions,
        &Newcomers,
    )>,
) {
    for (node, mut extra, mut shutdown, patches, background, notices, sessions, newcomers) in &mut nodes {
        let node = &mut node.into_inner().0;
        for (_, _, notice) in notices.0.iter().filter(|(_, permission, _)| permission.may_edit()) {
            if let Notice::AskForSnapshot { covering, is_outdated } = *notice {
                answer(node, covering, is_outdated);
            }
        }
        if shutdown.asked_at.is_some() && !shutdown.has_snapshot && !newcomers.is_needed_by_witness(node) {
            let index = *extra.before_leaving.get_or_insert_with(|| needed_before_leaving(node, patches));
            let is_possible = node.leader().is_some() && background.runner().is_some_and(|it| !it.has_stopped());
            let is_missing =
                index > node.snapshot_index() || (index > LogIndex(0) && node.witness_lacks_snapshot(index));
            if !(is_possible && is_missing) {
                shutdown.has_snapshot = true;
                extra.before_leaving = None;
            }
        }
        let wanted = node.outdated_until().or(extra.before_leaving).and_then(|index| node.position_at(index));
        let Some((covering, leader)) = wanted.zip(node.leader()) else { continue };
        if clock.now >= extra.next_ask {
            extra.next_ask = clock.now + ASK_INTERVAL;
            let is_outdated = node.outdated_until().is_some();
            if leader == node.id() {
                answer(node, covering, is_outdated);
            } else {
                let _ = sessions.lock().send(leader, Notice::AskForSnapshot { covering, is_outdated }.payload());
            }
        }
        clock.wake_at(extra.next_ask);
    }
}

fn answer(node: &mut Node, covering: LogPosition, is_outdated: bool) {
    if node.role() != Role::Leader || !node.continues(covering) {
        return;
    }
    let (entries, _) = node.since_last_mark();
    if is_outdated {
        node.outdate_entries(covering.index);
    } else if node.last().0 - entries < covering.index.0 {
        node.request_mark();
    }
}

/// Returns zero if no snapshot is needed. A witness needs one, because it can't give players any other state.
fn needed_before_leaving(node: &Node, patches: &Patches) -> LogIndex {
    let is_long = patches.is_on() && node.last().0 - node.snapshot_index().0 >= LONG_LOG_ENTRIES;
    let has_work = || {
        node.entries().filter(|entry| entry.index > node.snapshot_index()).any(|entry| match &entry.payload {
            Payload::Command(command) => Kept::in_entry(entry).is_some() || Worth::of(&command.body) != Worth::Local,
            _ => false,
        })
    };
    let is_needed = is_long || (node.witness_lacks_snapshot(node.last()) && has_work());
    if is_needed && node.membership().may_edit(node.id()) { node.last() } else { LogIndex(0) }
}
