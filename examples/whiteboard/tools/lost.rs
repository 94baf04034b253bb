//! Brings back elements that somebody else deleted while this person was dragging them.

use super::copies::Copies;
use crate::{
    board::{Board, Drafts, ElementId},
    editor::{Command, Motion, Notice, Pointer, Selection, Shown, Toolbox},
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;

/// What disappeared during this person's latest drag. The offer to bring it back ends with the next press.
#[derive(Resource, Default)]
pub struct Lost {
    ids: Vec<ElementId>,
    /// How far this person had moved the elements, in board pixels.
    moved_by: Vec2,
}

impl Lost {
    /// Returns those of the dragged elements that are no longer on the board.
    pub fn among(dragged: impl IntoIterator<Item = ElementId>, board: &Board, shown: &Shown) -> Self {
        let ids = dragged.into_iter().filter(|id| shown.settled(board, *id).is_none()).collect();
        Self { ids, moved_by: shown.moved_by }
    }

    pub fn is_empty(&self) -> bool {
        self.ids.is_empty()
    }
}

/// Adds copies where the elements had been moved to. The originals stay deleted, because only the person who deleted
/// them can undo that.
pub fn bring_back(
    mut commands: MessageReader<Command>,
    (mut lost, mut drafts, mut selection): (ResMut<Lost>, ResMut<Drafts>, ResMut<Selection>),
    (board, shown, pointer, toolbox): (Res<Board>, Res<Shown>, Res<Pointer>, Res<Toolbox>),
    rooms: Query<&Room>,
    mut notice: ResMut<Notice>,
) {
    let is_erased = |id| board.get(id).is_some_and(|record| !record.is_shown()) && shown.get(&board, id).is_none();
    lost.ids.retain(|id| is_erased(*id) && !toolbox.only_watches);
    let mut has_ended = pointer.motions.iter().any(|(_, motion, _)| matches!(motion, Motion::Press(_)));
    for command in commands.read() {
        if let (Command::BringBack, Some(room)) = (command, rooms.iter().next()) {
            let mut elements: Vec<_> = lost.ids.drain(..).filter_map(|id| Some((id, board.get(id)?))).collect();
            elements.sort_by_key(|(id, record)| (record.level, *id));
            Copies::of_elements(elements).add(lost.moved_by, room, &mut drafts, &mut selection, &mut notice);
        }
        has_ended |= *command == Command::Close;
    }
    if has_ended {
        lost.ids.clear();
    }
}
