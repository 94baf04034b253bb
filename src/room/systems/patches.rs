//! Stores the state that the game has reached since its snapshot, so that an update of the game can't rewrite the past.
//!
//! `docs/design/snapshots.md` explains how.

use super::{background::Background, components::*, held_writes::HeldWrites};
use crate::{
    raft::{LogIndex, LogPosition, Moment, Node},
    room::{
        LogUpdate, Ticket,
        branches::{Branches, Item, Shelf},
    },
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

/// How long a command's effects may stay unsaved.
const INTERVAL: Duration = Duration::from_secs(3);

/// What the commands in a part of the log have changed. It also fits any state within that part.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Patch {
    pub after: LogIndex,
    pub last: LogPosition,
    /// Whether the bytes are a whole state, as in a snapshot.
    pub is_whole: bool,
    pub bytes: Bytes,
}

/// The patches in the store.
///
/// Invariant: each begins no later than the previous one ends, and the first no later than the snapshot.
#[derive(Component, Default)]
pub struct Patches {
    /// Whether the store lasts, and the game's state can be saved without its frames.
    is_on: bool,
    /// By their numbers on the shelf.
    stored: BTreeMap<u32, Patch>,
    /// Those up to this number belong to a log that is being replaced.
    replaced: u32,
    /// Where the patches begin that the state machine has been asked for.
    asked: BTreeMap<Ticket, LogIndex>,
    last_ticket: Ticket,
    /// Everything up to here has been asked for. No patch reaches across `mark`, because a snapshot needs the state there.
    covered: LogIndex,
    mark: LogIndex,
    /// The snapshot whose write has been submitted.
    snapshot: LogIndex,
    due: Option<Moment>,
    stage: Stage,
    pub(super) held: HeldWrites,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Stage {
    /// The node has just been read from its store.
    #[default]
    Starting,
    /// The state machine is comparing its state with the stored one.
    Resuming,
    Running,
    /// The last patch has been asked for.
    Closing,
}

impl Patches {
    pub fn new(is_on: bool, stored: BTreeMap<u32, Patch>) -> Self {
        Self { is_on, stored, ..Self::default() }
    }

    /// Keeps the patches that continue the snapshot of a new node along its log.
    pub fn start(&mut self, node: &mut Node, shelf: &mut Shelf) {
        self.snapshot = node.snapshot_index();
        self.mark = self.snapshot;
        self.covered = self.snapshot;
        for (number, patch) in std::mem::take(&mut self.stored) {
            let fits = patch.after <= self.covered && patch.last.index > self.covered && node.continues(patch.last);
            if fits && number > self.replaced {
                node.recall_commit(patch.last);
                self.covered = patch.last.index;
                self.stored.insert(number, patch);
            } else {
                shelf.remove(number);
            }
        }
        self.asked.clear();
        self.held.start_over();
        self.stage = Stage::Starting;
    }

    /// Stores a patch, which may be for a log that is about to replace this node's.
    pub fn add(&mut self, patch: Patch, shelf: &mut Shelf) {
        self.stored.insert(shelf.add(&Item::Patch(patch.clone())), patch);
    }

    /// Stores the state machine's answer.
    pub fn receive(&mut self, ticket: Ticket, last: Option<LogPosition>, bytes: Bytes, shelf: &mut Shelf) {
        let Some((after, last)) = self.asked.remove(&ticket).zip(last) else { return };
        self.add(Patch { after, last, is_whole: false, bytes }, shelf);
        shelf.adopt();
    }

    pub fn is_resuming(&self) -> bool {
        matches!(self.stage, Stage::Starting | Stage::Resuming)
    }

    pub fn finish_resuming(&mut self) {
        if self.stage == Stage::Resuming {
            self.stage = Stage::Running;
        }
    }

    pub fn is_on(&self) -> bool {
        self.is_on
    }

    /// Removes the patches that the snapshot or the latest patch includes, once a crash would leave that usable.
    fn remove_included(&mut self, durable: LogIndex, shelf: &mut Shelf) {
        let snapshot = self.snapshot;
        self.remove(|patch| patch.last.index <= snapshot, shelf);
        if let Some(&Patch { after, last, .. }) = self.stored.values().rfind(|patch| patch.last.index <= durable) {
            self.remove(|patch| patch.after >= after && patch.last.index < last.index, shelf);
        }
    }

    fn remove(&mut self, is_needless: impl Fn(&Patch) -> bool, shelf: &mut Shelf) {
        self.stored.extract_if(.., |_, patch| is_needless(patch)).for_each(|(number, _)| shelf.remove(number));
    }

    /// Gives the state machine the stored patches, between the snapshot and the commands.
    fn resume(&mut self, updates: &mut Vec<LogUpdate>) {
        if !self.stored.is_empty() {
            self.stage = Stage::Resuming;
            let position = updates.iter().position(|it| matches!(it, LogUpdate::Restore(_))).map_or(0, |it| it + 1);
            updates.insert(position, LogUpdate::Resume(self.stored.values().cloned().collect()));
        }
    }

    /// Notes what the state machine is about to do, and asks it for a patch at each mark.
    fn follow(&mut self, now: Moment, is_starting: bool, updates: &mut Vec<LogUpdate>, shelf: &mut Shelf) {
        let mut position = 0;
        while let Some(update) = updates.get(position) {
            position += 1;
            match update {
                LogUpdate::Restore(snapshot) if !is_starting || snapshot.position.index != self.snapshot => {
                    self.remove(|patch| patch.last.index > snapshot.position.index, shelf);
                    self.asked.clear();
                    self.covered = snapshot.position.index;
                    self.finish_resuming();
                }
                LogUpdate::Command(applied) if self.is_on && applied.index > self.covered => {
                    self.due.get_or_insert(now + INTERVAL);
                }
                &LogUpdate::Snapshot(mark) if self.is_on => {
                    if mark.index > self.covered {
                        updates.insert(position, self.ask(mark.index));
                    }
                    self.mark = mark.index;
                }
                _ => {}
            }
        }
    }

    /// Asks for a patch that also replaces the latest ones, as far as those are of similar size. So each change is
    /// written only a few times, and only a few patches remain.
    fn ask(&mut self, last: LogIndex) -> LogUpdate {
        let mut after = self.stored.values().next_back().map_or(self.snapshot, |patch| patch.last.index);
        let mut later_bytes = 0;
        for patch in self.stored.values().rev().take_while(|patch| patch.last.index > self.mark) {
            if later_bytes > 0 && patch.bytes.len() > 2 * later_bytes {
                break;
            }
            if later_bytes > 0 {
                after = patch.after;
            }
            later_bytes += patch.bytes.len();
        }
        self.last_ticket += 1;
        self.asked.insert(self.last_ticket, after);
        self.covered = last;
        self.due = None;
        LogUpdate::Patch { ticket: self.last_ticket, after, snapshot: self.snapshot }
    }
}

/// For a room that is saved at its host.
#[cfg(feature = "webrtc")]
impl Patches {
    /// Returns the last entry whose effects are stored.
    pub fn end(&self) -> LogIndex {
        self.stored.values().map(|patch| patch.last.index).fold(self.snapshot, LogIndex::max)
    }

    pub fn after(&self, snapshot: LogIndex) -> Vec<Patch> {
        self.stored.values().filter(|patch| patch.last.index > snapshot).cloned().collect()
    }

    /// Asks for the next patch at once.
    pub fn hurry(&mut self, now: Moment) {
        if self.asked.is_empty() {
            self.due = Some(now);
        }
    }

    /// Stores the patches of a log that is about to replace this node's. Its own stay until then, in case of a crash.
    pub fn replace(&mut self, patches: &[Patch], shelf: &mut Shelf) {
        self.replaced = self.stored.keys().next_back().copied().unwrap_or_default();
        patches.iter().for_each(|patch| self.add(patch.clone(), shelf));
    }
}

/// Runs after the node's effects are collected, and before its writes are submitted.
pub fn save(
    mut clock: ResMut<Clock>,
    mut nodes: Query<(&ConsensusNode, &Background, &mut Patches, &mut Branches, &mut Effects, &mut Shutdown)>,
) {
    for (ConsensusNode(node), background, mut patches, mut branches, mut effects, mut shutdown) in &mut nodes {
        let is_starting = patches.stage == Stage::Starting;
        if is_starting {
            patches.stage = Stage::Running;
        }
        let Some(runner) = background.runner() else { continue };
        if is_starting {
            patches.resume(&mut effects.updates);
        } else if patches.is_on && effects.delivered > LogIndex(0) {
            patches.held.look_for_snapshot(&mut effects);
        }
        patches.held.hold_or_release(&mut effects, || !runner.has_stopped());
        patches.remove_included(node.durable(), &mut branches.shelf);
        patches.follow(clock.now, is_starting, &mut effects.updates, &mut branches.shelf);
        if is_starting && patches.is_on && node.applied() > LogIndex(0) {
            effects.updates.push(LogUpdate::Delivered(node.applied()));
        }
        if let Some(snapshot) = effects.writes.iter().rev().find_map(|(_, write)| write.snapshot.as_ref()) {
            patches.snapshot = snapshot.position.index;
        }

        if let Some(due) = patches.due.filter(|_| patches.asked.is_empty() && patches.stage != Stage::Closing) {
            if clock.now >= due || node.has_left() {
                effects.updates.push(patches.ask(node.applied()));
                patches.stage = if node.has_left() { Stage::Closing } else { patches.stage };
            } else {
                clock.wake_at(due);
            }
        }
        shutdown.is_saving = shutdown.leaving_since.is_some() && !patches.asked.is_empty() && !runner.has_stopped();
    }
}
