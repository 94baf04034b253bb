//! Saves the board to the file named on the command line, then exits.

use super::errors::Failure;
use crate::{
    formats::Format,
    transfer::{Reason, Save, Saved, draw_queue::DrawQueue, pictures::PictureQueue},
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::{collections::BTreeSet, fs, path::PathBuf};

/// Exports the board once it has arrived, and everything from the command line is on it.
pub struct ExportPlugin {
    pub path: PathBuf,
    pub format: Format,
}

#[derive(Resource)]
struct Target {
    path: PathBuf,
    format: Format,
    is_saving: bool,
}

impl Plugin for ExportPlugin {
    fn build(&self, app: &mut App) {
        app.insert_resource(Target { path: self.path.clone(), format: self.format, is_saving: false })
            .add_systems(Update, (begin, finish).chain());
    }
}

fn begin(
    mut target: ResMut<Target>,
    rooms: Query<(&Room, &RoomState)>,
    (strokes, pictures): (Res<DrawQueue>, Res<PictureQueue>),
    mut requests: MessageWriter<Save>,
) {
    let is_complete = |(room, state): (&Room, &RoomState)| {
        // The status doesn't count what was proposed in this frame.
        let is_settled = room.status().pending == 0 && room.pending_commands().is_empty();
        matches!(state, RoomState::Open) && room.is_caught_up() && is_settled
    };
    let has_arrived = rooms.iter().any(is_complete) && strokes.is_empty() && pictures.is_empty();
    if has_arrived && !target.is_saving {
        target.is_saving = true;
        requests.write(Save { format: target.format, reason: Reason::Export, only: BTreeSet::new() });
    }
}

fn finish(mut saved: MessageReader<Saved>, target: Res<Target>, mut exit: MessageWriter<AppExit>) {
    let Some(saved) = saved.read().find(|saved| saved.request.reason == Reason::Export) else { return };
    let path = target.path.clone();
    let written = saved.file.clone().and_then(|file| fs::write(&path, file).map_err(|error| error.to_string()));
    let failure = match written {
        Ok(()) => saved.warning().map(|warning| Failure::Incomplete { path, warning }),
        Err(reason) => Some(Failure::Export { path, reason }),
    };
    exit.write(failure.map_or(AppExit::Success, |failure| {
        failure.report();
        AppExit::from_code(failure.code())
    }));
}
