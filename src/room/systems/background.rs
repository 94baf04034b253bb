//! Has the state machine run while the app draws no frames, for example in a hidden tab.

use super::components::*;
use crate::{
    raft::{LogIndex, Moment},
    room::{FRAME_PATIENCE, RoomSave},
    wire::{Tally, type_of},
};
use bevy_ecs::prelude::*;
use std::{ops::RangeInclusive, sync::Arc, task::Poll};

/// Runs a room's state machine outside of the app's frames.
pub(crate) trait Runner: Send + Sync {
    /// Starts the work elsewhere, or does a short slice of it. Returns whether to call this again at once.
    fn run(&self) -> bool;
    /// Returns whether the state machine takes no more updates.
    fn has_stopped(&self) -> bool;
    /// Returns `None` while the state machine is busy.
    fn summary(&self) -> Option<Summary>;
    /// Returns the blobs that the state refers to, or `None` while the state machine is busy or after it has failed.
    #[cfg(feature = "webrtc")]
    fn blobs(&self) -> Option<std::collections::BTreeSet<crate::blobs::BlobKey>>;

    /// Returns `None` while the state machine is busy.
    fn withhold_request(&self) -> Option<WithholdRequest>;

    /// Returns the state once all updates that have been taken are carried out, unless it can't be encoded.
    fn capture(&self) -> Poll<Option<Capture>>;
}

/// What carrying needs to know about the game's state.
#[derive(Default)]
pub(crate) struct Summary {
    pub applied: LogIndex,
    pub tally: Tally,
    /// The commands and versions that the room would reject until a player has updated.
    pub too_new: Vec<(Arc<str>, RangeInclusive<u16>)>,
    /// Whether the game syncs, so that a world can have work that no command stands for.
    pub has_director: bool,
}

impl Summary {
    pub fn is_too_new(&self, command: &[u8]) -> bool {
        let Some((name, version)) = type_of(command) else { return false };
        self.too_new.iter().any(|(other, versions)| **other == *name && versions.contains(&version))
    }
}

/// The command that a leader has to give before it admits somebody.
pub(crate) struct WithholdRequest {
    pub command: bytes::Bytes,
    /// It says nothing about the entries after this one.
    pub applied: LogIndex,
}

/// The game's state on a branch that this node is leaving.
pub(crate) struct Capture {
    pub save: RoomSave,
    pub tally: Tally,
}

/// The room's runner, if its state machine can do without the app.
#[derive(Component)]
pub struct Background {
    runner: Option<Box<dyn Runner>>,
    /// A runner that works elsewhere isn't reminded before this.
    not_before: Moment,
}

impl Background {
    pub fn new(runner: Option<Box<dyn Runner>>) -> Self {
        Self { runner, not_before: Moment::ZERO }
    }

    pub fn runner(&self) -> Option<&dyn Runner> {
        self.runner.as_deref()
    }
}

pub fn run(mut clock: ResMut<Clock>, mut nodes: Query<(&mut Background, &Bridge)>) {
    for (background, bridge) in &mut nodes {
        let Background { runner: Some(runner), not_before } = background.into_inner() else { continue };
        if bridge.0.shared.is_left() {
            if bridge.0.shared.waiting_since().is_some() && runner.run() {
                clock.waker.wake_by_ref();
            }
            continue;
        }
        let due =
            bridge.0.shared.waiting_since().map_or(Moment::NEVER, |since| (since + FRAME_PATIENCE).max(*not_before));
        if due <= clock.now {
            *not_before = if runner.run() { clock.now } else { clock.now + FRAME_PATIENCE };
        }
        clock.wake_at(due.max(*not_before));
    }
}
