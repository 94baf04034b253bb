//! Closes the window on request, once this person's work is saved or they have chosen to close it anyway.

use crate::editor::leaving::{Gate, Way};
use bevy::{
    app::MainScheduleOrder,
    ecs::schedule::ScheduleLabel,
    prelude::*,
    window::{ClosingWindow, RequestRedraw, WindowCloseRequested, close_when_requested},
};

pub struct ClosingPlugin {
    /// A window without panels can't ask, so it closes at once.
    pub can_ask: bool,
}

/// Runs after `PostUpdate`, which proposes a half-written text, and before `Last`. Bevy panics if a window is despawned there
/// while its cursor changes.
#[derive(ScheduleLabel, Clone, Debug, PartialEq, Eq, Hash)]
struct Closing;

impl Plugin for ClosingPlugin {
    fn build(&self, app: &mut App) {
        app.world_mut().resource_mut::<MainScheduleOrder>().insert_after(PostUpdate, Closing);
        match self.can_ask {
            true => app.add_systems(Closing, close),
            false => app.add_systems(Closing, close_when_requested),
        };
    }
}

/// Like [`close_when_requested`], this gives the renderer a frame to let go of the window.
fn close(
    mut requests: MessageReader<WindowCloseRequested>,
    mut gate: Gate<Entity>,
    closing: Query<Entity, With<ClosingWindow>>,
    mut commands: Commands,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    closing.iter().for_each(|window| commands.entity(window).despawn());
    let request = requests.read().last().map(|request| request.window);
    if let Some(window) = gate.pass(Way::CloseWindow, request) {
        commands.entity(window).try_insert(ClosingWindow);
        redraw.write(RequestRedraw);
    }
}
