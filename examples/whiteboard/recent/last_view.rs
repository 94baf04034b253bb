//! Reopens a board where this person has left it.

use super::store;
use crate::{
    board::Board,
    drawing::hit,
    editor::{View, ZOOM_RANGE, loading::Loading},
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct LastView {
    corner: [f32; 2],
    zoom: f32,
}

impl From<View> for LastView {
    fn from(view: View) -> Self {
        Self { corner: view.corner.into(), zoom: view.zoom }
    }
}

/// Restores the view once the board has arrived, unless this person has already moved, or there is nothing to see there.
pub fn restore(
    room: Single<(Entity, &Room)>,
    here: store::Here,
    board: Res<Board>,
    loading: Res<Loading>,
    window: Single<&Window, With<PrimaryWindow>>,
    mut view: ResMut<View>,
    mut restored: Local<Option<Entity>>,
) {
    let (entity, room) = *room;
    if *restored == Some(entity) || !loading.is_done() {
        return;
    }
    let Some(place) = store::place(room, &here) else { return };
    *restored = Some(entity);
    let Some(last) = store::card(&place).and_then(|card| card.view) else { return };
    let last = View { corner: last.corner.into(), zoom: last.zoom.clamp(ZOOM_RANGE.0, ZOOM_RANGE.1) };
    let sight = last.sight(window.size());
    if *view == View::default()
        && board.shown().chain(board.pictures()).any(|(_, it)| hit::overlap(sight, it.drawn.area.bounds()))
    {
        *view = last;
    }
}
