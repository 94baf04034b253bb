//! Has the state machine run while the app draws no frames, for example in a hidden tab.

use super::components::*;
use crate::{raft::Moment, room::FRAME_PATIENCE};
use bevy_ecs::prelude::*;

/// Runs a room's state machine outside of the app's frames.
pub(crate) trait Runner: Send + Sync {
    /// Starts the work elsewhere, or does a short slice of it. Returns whether to call this again at once.
    fn run(&self) -> bool;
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
}

pub fn run(mut clock: ResMut<Clock>, mut nodes: Query<(&mut Background, &Bridge)>) {
    for (background, bridge) in &mut nodes {
        let Background { runner: Some(runner), not_before } = background.into_inner() else { continue };
        let due =
            bridge.0.shared.waiting_since().map_or(Moment::NEVER, |since| (since + FRAME_PATIENCE).max(*not_before));
        if due <= clock.now {
            *not_before = if runner.run() { clock.now } else { clock.now + FRAME_PATIENCE };
        }
        clock.wake_at(due.max(*not_before));
    }
}
