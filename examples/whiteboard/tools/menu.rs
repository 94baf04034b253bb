//! Opens the menu where the pointer is, and selects what lies there.

use super::select::{Gesture, REACH_PX, abandon};
use crate::{
    board::Board,
    drawing::hit,
    editor::{Motion, Open, Pointer, Selection, Shown, Tool, Toolbox, View, groups},
};
use bevy::{prelude::*, window::RequestRedraw};
use std::time::Duration;

/// How long a finger rests on the board until the menu opens.
const LONG_PRESS: Duration = Duration::from_millis(500);
/// The most that one frame counts towards that. During a slow frame, the finger may have moved unnoticed.
const FRAME_MAX: Duration = Duration::from_millis(50);
/// How far the finger may move in the meantime.
const STILL_PX: f32 = 8.0;

/// The position of the menu in the window.
#[derive(Resource, Default)]
pub struct MenuPosition(pub Vec2);

/// Turns a finger that rests where it came down into a right click, and discards what it has begun.
pub fn detect_long_press(
    mut pointer: ResMut<Pointer>,
    (time, toolbox): (Res<Time<Real>>, Res<Toolbox>),
    mut resting: Local<Option<(Vec2, Duration)>>,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    for (tool, motion, _) in &pointer.motions {
        // These tools act as soon as they are pressed.
        let has_acted = matches!(tool, Tool::Text | Tool::Note | Tool::Laser | Tool::Dropper);
        *resting = match *motion {
            Motion::Press(at) if pointer.is_finger && !has_acted && !toolbox.only_watches => Some((at, Duration::ZERO)),
            Motion::Drag(to) => resting.filter(|(at, _)| at.distance(to) <= STILL_PX),
            _ => None,
        };
    }
    let Some((at, rested)) = &mut *resting else { return };
    *rested += time.delta().min(FRAME_MAX);
    if *rested >= LONG_PRESS {
        pointer.cancel();
        pointer.right_click = Some(*at);
        *resting = None;
    }
    redraw.write(RequestRedraw);
}

pub fn open_menu(
    pointer: Res<Pointer>,
    (mut toolbox, mut selection, mut gesture): (ResMut<Toolbox>, ResMut<Selection>, ResMut<Gesture>),
    (mut open, mut position, mut shown): (ResMut<Open>, ResMut<MenuPosition>, ResMut<Shown>),
    (board, view): (Res<Board>, Res<View>),
) {
    let Some(at) = pointer.right_click.filter(|_| !toolbox.only_watches) else { return };
    abandon(&mut gesture, &mut shown, &mut selection);
    let on_board = view.to_board(at);
    let hit = hit::topmost(&shown.elements(&board), on_board, REACH_PX / view.zoom);
    let is_selected = match hit {
        Some(id) => selection.ids().contains(&id),
        None => selection.bounds(&board, &shown).is_some_and(|bounds| bounds.contains(on_board)),
    };
    if !is_selected {
        let hit = hit.or_else(|| hit::sheet_at(shown.sheets(&board), on_board));
        let clicked = hit.map(|id| groups::clicked(id, &selection, &board, &shown));
        selection.replace(clicked.unwrap_or_default());
    }
    if !selection.is_empty() {
        toolbox.tool = Tool::Select;
    }
    (*open, position.0) = (Open::Menu, at);
}
