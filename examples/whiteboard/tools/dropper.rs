//! Takes the colour of an element, for the selected elements and for what this person draws next.

use super::select::REACH_PX;
use crate::{
    board::{Board, LookChange},
    drawing::hit,
    editor::{Command, Motion, Pointer, Shown, Tool, Toolbox, View},
};
use bevy::prelude::*;

pub fn take_color(
    (pointer, view): (Res<Pointer>, Res<View>),
    (board, shown): (Res<Board>, Res<Shown>),
    mut toolbox: ResMut<Toolbox>,
    mut commands: MessageWriter<Command>,
) {
    let presses = pointer.motions_of(Tool::Dropper).filter_map(|motion| match motion {
        Motion::Press(at) => Some(view.to_board(at)),
        _ => None,
    });
    for at in presses {
        let mut elements = shown.elements(&board);
        elements.retain(|(_, record)| !record.is_picture());
        let hit = hit::topmost(&elements, at, REACH_PX / view.zoom);
        if let Some(record) = hit.and_then(|id| shown.get(&board, id)) {
            commands.write(Command::Look(LookChange::Color(record.drawn.look.color)));
            toolbox.tool = toolbox.previous;
        }
    }
}
