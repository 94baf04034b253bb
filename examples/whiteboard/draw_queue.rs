//! Adds the elements of files as if a person had drawn them.

use crate::{
    board::{Change, Drafts, ElementId, Revise, Stroke, Ties},
    files::Item,
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::collections::VecDeque;

const ELEMENTS_PER_FRAME_MAX: usize = 200;
/// The queue waits while more proposals than this are in flight.
const PENDING_MAX: usize = 2_000;

/// The elements still to be drawn.
#[derive(Resource, Debug, Default)]
pub struct DrawQueue(pub VecDeque<Item>);

impl DrawQueue {
    pub fn of_strokes(strokes: Vec<Stroke>) -> Self {
        Self(strokes.into_iter().map(Item::from).collect())
    }
}

/// Returns whether the room commits commands faster than this app applies them. More drafts would only slow it down.
pub fn is_backed_up(room: &Room) -> bool {
    room.status().commit.0.saturating_sub(room.status().applied.0) >= ELEMENTS_PER_FRAME_MAX as u64
}

/// Proposes the next elements, as fast as the room commits them.
pub fn draw_next(mut queue: ResMut<DrawQueue>, rooms: Query<&Room>, mut drafts: ResMut<Drafts>) {
    // A room knows whether this person may draw as soon as it knows its node.
    let Some(room) = rooms.single().ok().filter(|room| room.status().node.is_some()) else { return };
    let free = if is_backed_up(room) { 0 } else { PENDING_MAX.saturating_sub(room.status().pending) };
    let next = queue.0.len().min(free).min(ELEMENTS_PER_FRAME_MAX);
    let next = queue.0.drain(..next).collect::<Vec<_>>();
    if let Err(error) = add_all(next, room, &mut drafts) {
        queue.0.clear();
        drafts.refusal = Some(format!("the file can't be drawn: {error}"));
    }
}

fn add_all(items: Vec<Item>, room: &Room, drafts: &mut Drafts) -> Result<(), ProposeError> {
    let mut fields = Vec::new();
    for item in items {
        let id = ElementId::random();
        drafts.add(room, id, &item.drawn, false)?;
        tie(id, item.ties, room, drafts)?;
        fields.extend(item.fields.map(|fields| (id, fields)));
    }
    drafts.keep_fields(room, fields)
}

/// Proposes what a new element is tied to.
pub fn tie(id: ElementId, ties: Ties, room: &Room, drafts: &mut Drafts) -> Result<(), ProposeError> {
    let group = ties.group.map(|group| Change::Group(Some(group)));
    let changes = group.into_iter().chain(ties.is_locked.then_some(Change::Lock(true)));
    drafts.edit(room, changes.flat_map(|change| Revise::also([id], change)))
}
