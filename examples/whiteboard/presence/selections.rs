//! Tells people what the others have selected.

use super::pacer::Pacer;
use crate::{
    board::{
        Area, Board,
        together::{SELECTED_MAX, Selected},
    },
    editor::{People, Selection, Shown},
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;

/// Ignores people who may only watch, because they can't select anything.
pub fn receive(whisper: On<Whispered<Selected>>, mut people: ResMut<People>) {
    let is_valid = whisper.permission.may_edit() && whisper.value.is_valid();
    people.entry(whisper.from).selected = if is_valid { whisper.value.clone() } else { Selected::Nothing };
}

pub fn send(selection: Res<Selection>, (board, shown): (Res<Board>, Res<Shown>), mut pacer: Pacer<Selected>) {
    pacer.keep_up(match selection.ids().len() {
        0 => Selected::Nothing,
        1..=SELECTED_MAX => Selected::Elements(selection.ids().iter().copied().collect()),
        _ => {
            let area = selection.bounds(&board, &shown).and_then(|bounds| Area::between(bounds.min, bounds.max));
            area.map_or(Selected::Nothing, Selected::Within)
        }
    });
}
