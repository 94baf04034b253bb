//! What keeps people's work when they draw apart. Their commands are then decided again, on a board that has changed.
//!
//! Only boards with the [`rule`] use these commands, because older builds don't know them.

use super::{
    AddShape, Area, Content, ElementId, ShapeKind, append,
    editor::{BoardParams, Editor},
    element::{Aspect, Elements, Property},
    shared_elements::SharedElements,
    undo::{Rule, StepName},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, replicate::GoOn};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

/// How long people wait for those who are missing.
pub const PATIENCE: Duration = Duration::from_secs(2);
/// The space between two versions.
const GAP: i32 = 12 * super::STEPS_PER_PX as i32;
/// The size of the note for another version of a line's label or a frame's name.
const NOTE: i32 = 160 * super::STEPS_PER_PX as i32;

/// Returns the rule with which whoever is there goes on.
pub fn rule() -> GoOn {
    GoOn::after(PATIENCE).even_offline().sparing_older_builds()
}

/// Undoes or redoes one of the author's steps. If the board has rejected that step, no other one is taken back instead.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct TakeBack {
    pub is_undo: bool,
    pub step: StepName,
}

/// Precedes a [`Rewrite`](super::Rewrite). If the element says something that the author hasn't seen, a copy above it keeps
/// that. If somebody has erased it, it comes back.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct SpareText {
    pub id: ElementId,
    /// The hashes of the text that the author replaces, and of the new one.
    pub known: [u64; 2],
}

impl SpareText {
    pub fn new(id: ElementId, known: [Option<&Content>; 2]) -> Self {
        Self { id, known: known.map(|text| text.map_or(0, hash_of_text)) }
    }

    /// Returns the copy to add for an element of this kind, unless its text is known or has a copy already.
    pub(super) fn copy(&self, elements: &SharedElements, kind: ShapeKind) -> Option<AddShape> {
        let Property::Text(Some(text)) = elements.property(self.id, Aspect::Text)?.0 else { return None };
        // So the copy is the same element wherever it is made.
        let id = ElementId(self.id.0 ^ hash_of_text(&text));
        if self.known.contains(&hash_of_text(&text)) || elements.ids.get(&id).is_some() {
            return None;
        }
        let look = elements.style(elements.ids.get(&self.id)?)?.look;
        let (mut area, mut kind) = (elements.area(self.id)?, kind);
        let mut top = area.y.min(area.y + area.height);
        if kind.is_line() || matches!(kind, ShapeKind::Frame | ShapeKind::Polygon) {
            (area, kind) = (Area { width: NOTE, height: NOTE, turn: 0, ..area }, ShapeKind::Rectangle);
        }
        // Earlier versions may be there already.
        let column = elements.placements.iter().map(|(_, it)| it.area).filter(|other| other.x == area.x);
        let mut column: BTreeMap<_, _> = column.map(|it| (it.y + it.height.max(0), it.y + it.height.min(0))).collect();
        while let Some(higher) = column.remove(&(top - GAP)) {
            top = higher;
        }
        let above = Area { y: top - GAP - area.height.max(0), ..area };
        let area = if above.is_valid() { above } else { area };
        Some(AddShape { id, continued: false, kind, area, look, text: Some(text), route: None, holds: None })
    }
}

/// A text from a file may end with spaces that its field drops.
fn hash_of_text(text: &Content) -> u64 {
    u64::from_le_bytes(append::hash(text.as_str().trim_end()))
}

pub(super) fn take_back(take: In<Decided<TakeBack>>, board: BoardParams) -> Result<(), Reject> {
    let (mut editor, rule) = (Editor::new(board, &take), Rule::Named(take.step.clone()));
    if take.is_undo { editor.undo(&rule) } else { editor.redo(&rule) }
}

pub(super) fn spare_text(spare: In<Decided<SpareText>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &spare).spare_text(&spare)
}
