//! What keeps people's work when they draw apart. Their commands are then decided again, on a board that has changed.

use super::{
    AddShape, Append, Area, Content, ElementId, Look, ShapeKind, append,
    editor::{BoardParams, Editor},
    edits::{EDITED_MAX, Edit},
    element::{Aspect, Elements, Property},
    recall::Recalling,
    shared_elements::SharedElements,
    undo::{Rule, StepName},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::LogIndex, replicate::GoOn};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

/// How long people wait for those who are missing.
const PATIENCE: Duration = Duration::from_secs(2);
const SEEN_BYTES_MAX: usize = 500;
/// The space between two versions.
const GAP: i32 = 12 * super::STEPS_PER_PX as i32;
/// The size of the note for another version of a line's label or a frame's name.
const NOTE: i32 = 160 * super::STEPS_PER_PX as i32;

/// Returns the rule with which whoever is there goes on. A board of release 2 or 3 gets it when its owner opens it.
pub fn rule() -> GoOn {
    GoOn::after(PATIENCE).even_offline()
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
    /// The beginning of the replaced text. An undo shows it if the board has deleted the element.
    pub seen: Option<Content>,
    /// The element as the author has it, in case the board has deleted it for good.
    pub shape: (ShapeKind, Area, Look),
}

impl SpareText {
    pub fn new(id: ElementId, known: [Option<&Content>; 2], shape: (ShapeKind, Area, Look)) -> Self {
        let mut seen = known[0].cloned();
        Append::split_off(id, &mut seen, SEEN_BYTES_MAX);
        Self { id, known: known.map(|text| text.map_or(0, hash_of_text)), seen, shape }
    }

    /// Returns an element for the new text, in place of a deleted one.
    pub(super) fn substitute(&self) -> AddShape {
        standing_alone(self.id, self.shape, self.seen.clone())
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
        let area = elements.area(self.id)?;
        let mut top = area.y.min(area.y + area.height);
        let copy = standing_alone(id, (kind, area, look), Some(text));
        let area = copy.area;
        // Earlier versions may be there already.
        let column = elements.placements.iter().map(|(_, it)| it.area).filter(|other| other.x == area.x);
        let mut column: BTreeMap<_, _> = column.map(|it| (it.y + it.height.max(0), it.y + it.height.min(0))).collect();
        while let Some(higher) = column.remove(&(top - GAP)) {
            top = higher;
        }
        let above = Area { y: top - GAP - area.height.max(0), ..area };
        Some(AddShape { area: if above.is_valid() { above } else { area }, ..copy })
    }
}

/// Returns a shape for a text. The label of a line or the name of a frame becomes a note.
fn standing_alone(
    id: ElementId,
    (mut kind, mut area, look): (ShapeKind, Area, Look),
    text: Option<Content>,
) -> AddShape {
    if kind.is_line() || matches!(kind, ShapeKind::Frame | ShapeKind::Polygon) {
        (area, kind) = (Area { width: NOTE, height: NOTE, turn: 0, ..area }, ShapeKind::Rectangle);
    }
    AddShape { id, continued: false, kind, area, look, text, route: None, holds: None }
}

/// Erases elements, except those that say something that the author hasn't seen.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct EraseSeen {
    /// Each element with the hash of its text.
    elements: Vec<(ElementId, u64)>,
    continued: bool,
}

impl EraseSeen {
    /// Returns the commands that erase any number of elements as one action.
    pub fn all<'a>(seen: impl IntoIterator<Item = (ElementId, Option<&'a Content>)>) -> Vec<Self> {
        let seen: Vec<_> = seen.into_iter().map(|(id, text)| (id, text.map_or(0, hash_of_text))).collect();
        let lists = seen.chunks(EDITED_MAX / 2).enumerate();
        lists.map(|(index, list)| Self { elements: list.to_vec(), continued: index > 0 }).collect()
    }
}

impl Edit for EraseSeen {
    fn changes(&self, elements: &dyn Elements, _: LogIndex) -> Vec<(ElementId, Property)> {
        let change = |&(id, seen): &(ElementId, u64)| match elements.property(id, Aspect::Text) {
            // A change without effect keeps the command from being rejected.
            Some((Property::Text(Some(text)), _)) if hash_of_text(&text) != seen => (id, Property::Text(Some(text))),
            _ => (id, Property::Shown(false)),
        };
        self.elements.iter().take(EDITED_MAX).map(change).collect()
    }

    fn is_continued(&self) -> bool {
        self.continued
    }
}

/// A text from a file may end with spaces that its field drops.
fn hash_of_text(text: &Content) -> u64 {
    u64::from_le_bytes(append::hash(text.as_str().trim_end()))
}

pub(super) fn take_back(
    take: In<Decided<TakeBack>>,
    board: BoardParams,
    recalling: Shared<&Recalling>,
) -> Result<(), Reject> {
    let (mut editor, rule) = (Editor::new(board, &take), Rule::Named(take.step.clone()));
    recalling.iter().filter(|(_, it)| it.author == take.author).for_each(|(it, _)| editor.elements.room.despawn(it));
    if take.is_undo { editor.undo(&rule) } else { editor.redo(&rule) }
}

pub(super) fn spare_text(spare: In<Decided<SpareText>>, board: BoardParams) -> Result<(), Reject> {
    Editor::new(board, &spare).spare_text(&spare)
}
