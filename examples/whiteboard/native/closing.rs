//! Closes the window on request, once this person's work is saved or they have chosen to close it anyway.

use crate::editor::leaving::{Gate, Way};
use bevy::{
    prelude::*,
    window::{ClosingWindow, ExitSystems, RequestRedraw, WindowCloseRequested, close_when_requested},
};

pub struct ClosingPlugin {
    /// A window without panels can't ask, so it closes at once.
    pub can_ask: bool,
}

impl Plugin for ClosingPlugin {
    fn build(&self, app: &mut App) {
        // By `Last`, a half-written text has been proposed.
        match self.can_ask {
            true => app.add_systems(Last, close.before(ExitSystems)),
            false => app.add_systems(Last, close_when_requested.before(ExitSystems)),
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
