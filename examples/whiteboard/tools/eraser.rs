//! The eraser removes every stroke and shape that it touches between press and release. The inside of a note or
//! a filled shape counts only if nothing else is touched, so that people can erase what they drew on it.

use crate::{
    board::{Board, Drafts, ElementId},
    drawing::hit,
    editor::{Motion, Notice, Pointer, Shown, Tool, View},
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;

/// The eraser's radius on the screen.
const RADIUS_PX: f32 = 6.0;

#[derive(Resource, Default)]
pub struct Eraser {
    /// The last position on the board.
    last: Vec2,
    /// The shape that is marked only because the eraser is inside it.
    beneath: Option<ElementId>,
}

/// Marks what the eraser touches and erases them on release.
pub fn erase(
    mut eraser: ResMut<Eraser>,
    mut shown: ResMut<Shown>,
    (mut drafts, mut notice): (ResMut<Drafts>, ResMut<Notice>),
    rooms: Query<&Room>,
    (pointer, view, board): (Res<Pointer>, Res<View>, Res<Board>),
) {
    for motion in pointer.motions_of(Tool::Eraser) {
        let (Motion::Press(position) | Motion::Drag(position) | Motion::Release(position)) = motion else {
            shown.erasing.clear();
            continue;
        };
        let to = view.to_board(position);
        if matches!(motion, Motion::Press(_)) {
            *eraser = Eraser { last: to, beneath: None };
        }
        eraser.mark(&mut shown, &board, to, RADIUS_PX / view.zoom);
        if matches!(motion, Motion::Release(_)) {
            erase_marked(&mut shown, &board, &mut drafts, &mut notice, &rooms);
        }
    }
}

impl Eraser {
    fn mark(&mut self, shown: &mut Shown, board: &Board, to: Vec2, radius: f32) {
        let touched = hit::touched(shown.unsorted(board), std::mem::replace(&mut self.last, to), to, radius);
        if let Some(beneath) = self.beneath.take_if(|_| !touched.is_empty()) {
            shown.erasing.remove(&beneath);
        }
        shown.erasing.extend(touched);
        if shown.erasing.is_empty() {
            self.beneath = hit::erasable_beneath(shown.unsorted(board), to);
            shown.erasing.extend(self.beneath);
        }
    }
}

fn erase_marked(shown: &mut Shown, board: &Board, drafts: &mut Drafts, notice: &mut Notice, rooms: &Query<&Room>) {
    let marked = std::mem::take(&mut shown.erasing);
    if let (false, Some(room)) = (marked.is_empty(), rooms.iter().next())
        && let Err(error) = drafts.erase(room, marked.into_iter().map(|id| (id, shown.text(board, id))))
    {
        notice.show(format!("Can't erase this: {error}."));
    }
}
