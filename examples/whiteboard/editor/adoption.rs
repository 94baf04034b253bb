//! Binds the arrows of stored boards to the shapes that they touch, and makes the texts on them their labels.

use super::{
    Selection, Shown, Writing,
    arrows::{Budget, Holders},
};
use crate::board::{Adopt, AdoptedLabel, Board, ElementId, Kind, Record, STEPS_PER_PX, ShapeKind, may_draw, steps};
use crate::drawing::font_size;
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// The number of lines that are adopted in one frame, and of the proposals that may wait before more follow.
const BATCH: usize = 200;
/// The maximum number of times that a text is compared with an arrow, so that a crowded board can't freeze the window.
const TEXT_COMPARISONS_MAX: usize = 10_000_000;

/// Returns the texts that are labels, each with the topmost arrow beneath it.
fn labels(elements: &[(ElementId, &Record)]) -> BTreeMap<ElementId, ElementId> {
    let arrows = elements.iter().filter(|(_, record)| record.drawn.is_line());
    let mut arrows: Vec<_> = arrows.map(|&(id, it)| (it.drawn.middle_in(it.drawn.area), id, it)).collect();
    arrows.sort_by(|one, other| one.0.x.total_cmp(&other.0.x));
    let texts = elements.iter().filter(|(_, it)| it.drawn.kind == Kind::Shape(ShapeKind::Text) && !it.ties.is_locked);
    let budget = Budget::new(TEXT_COMPARISONS_MAX);
    let labels = texts.filter_map(|(id, text)| {
        let bounds = text.drawn.area.bounds();
        let [left, right] = [bounds.min.x, bounds.max.x].map(|x| arrows.partition_point(|(middle, ..)| middle.x < x));
        let near = arrows[left..right].iter().take_while(|_| budget.spend(1));
        let beneath = near.filter(|(middle, _, arrow)| {
            // An arrow that ends in a text usually points at it.
            let passes = || !arrow.drawn.area.ends().iter().any(|end| bounds.contains(*end));
            bounds.contains(*middle)
                && arrow.level < text.level
                && (bounds.center().distance(*middle) < 1.0 || passes())
        });
        Some((*id, beneath.max_by_key(|(.., arrow)| arrow.level)?.1))
    });
    labels.collect()
}

/// Returns whether a text looks and behaves the same as this line's label. Otherwise it stays a text.
fn can_merge(text: &Record, line: &Record) -> bool {
    let is_upright = text.drawn.area.turn == 0 && line.drawn.area.turn == 0;
    is_upright && text.drawn.look.opacity == line.drawn.look.opacity && text.groups == line.groups
}

/// Proposes what each loose line is connected to. The first proposal for a line counts, whoever makes it.
///
/// That waits until this person selects or writes something, so a board that is only looked at stays as it was stored.
pub fn adopt(
    rooms: Query<&Room>,
    (board, selection, writing): (Res<Board>, Res<Selection>, Res<Writing>),
    mut proposed: Local<BTreeSet<ElementId>>,
) {
    if selection.is_empty() && writing.0.is_none() && proposed.is_empty() {
        return;
    }
    if board.loose_lines().is_empty() {
        return proposed.clear();
    }
    let is_ready = |room: &&Room| room.is_caught_up() && may_draw(room) && room.status().pending < BATCH;
    let Some(room) = rooms.single().ok().filter(is_ready) else { return };
    let lines: Vec<_> = board.loose_lines().difference(&proposed).copied().take(BATCH).collect();
    if lines.is_empty() {
        return;
    }
    let shown = Shown::default();
    let texts = labels(&shown.elements(&board));
    let label_of: BTreeMap<_, _> = texts.iter().map(|(text, line)| (*line, *text)).collect();
    let holders = Holders::of(&board, &shown);
    for (number, (id, record)) in lines.into_iter().filter_map(|id| Some((id, board.get(id)?))).enumerate() {
        let line = &record.drawn;
        let holds = holders.holds(line).map(|hold| hold.filter(|hold| !texts.contains_key(&hold.shape)));
        // This line gets a whole budget in the next frame.
        if number > 0 && holders.is_exhausted() {
            break;
        }
        let label = label_of.get(&id).and_then(|id| {
            let text = &board.get(*id).filter(|text| can_merge(text, record))?.drawn;
            let offset = ((text.area.px().center() - line.label_center()) * STEPS_PER_PX).round().as_i16vec2().into();
            Some(AdoptedLabel { id: *id, text_size: steps(font_size(text)?), offset })
        });
        proposed.insert(id);
        if let Err(error) = room.propose(&Adopt { id, holds, label }) {
            warn!("can't bind an arrow to its shapes: {error}");
        }
    }
}
