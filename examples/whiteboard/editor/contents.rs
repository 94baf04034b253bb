//! What lies inside frames, and moves with them. Nothing stores that: the elements in a frame are those that lie entirely
//! inside it when somebody moves it, and those that it clips. A sheet also has the elements that are pinned to it.

use super::Shown;
use crate::{
    board::{Board, ElementId, Record},
    drawing::hit::encloses,
};
use bevy::math::Rect;
use std::collections::{BTreeMap, BTreeSet};

/// If more frames are selected, only the first of them count, so that a board full of frames can't freeze the window.
const FRAMES_MAX: usize = 100;

/// Whether locked frames and elements count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Locked {
    /// For copies and pictures.
    Included,
    /// For movements: a locked frame stays, but any other takes its locked elements along.
    Carried,
    /// For other changes.
    Excluded,
}

/// Adds what lies in selected frames.
pub fn with_contents(
    selected: &BTreeSet<ElementId>,
    locked: Locked,
    board: &Board,
    shown: &Shown,
) -> BTreeSet<ElementId> {
    selected.iter().copied().chain(contents(selected, locked, board, shown).into_keys()).collect()
}

/// Returns the elements that lie in selected frames, each with the smallest of the frames around it.
///
/// If something in a frame is selected, too, the frame counts as empty: the person has chosen what belongs together. So a
/// duplicate that covers the original takes only its own elements with it. Locked elements can't be chosen, and always belong
/// to it.
pub fn contents(
    selected: &BTreeSet<ElementId>,
    locked: Locked,
    board: &Board,
    shown: &Shown,
) -> BTreeMap<ElementId, ElementId> {
    let counts = |record: &Record| locked == Locked::Included || !record.ties.is_locked;
    let records: Vec<_> = selected.iter().filter_map(|id| Some((*id, shown.get(board, *id)?))).collect();
    let frames = records.iter().filter(|(_, record)| record.drawn.is_frame() && counts(record)).take(FRAMES_MAX);
    let frames = frames.map(|(id, record)| (*id, record.drawn.area.bounds()));
    let sheets = records.iter().filter(|(_, record)| record.drawn.sheet.is_some() && counts(record));
    let sheets: BTreeSet<_> = sheets.map(|(id, _)| *id).collect();
    let is_whole = |(frame, area): &(ElementId, Rect)| {
        !records.iter().any(|(id, record)| id != frame && encloses(*area, record.drawn.area.bounds()))
    };
    let mut frames: Vec<_> = frames.map(|frame| (frame.0, frame.1, is_whole(&frame))).collect();
    if frames.is_empty() {
        return BTreeMap::new();
    }
    frames.sort_by(|(_, a, _), (_, b, _)| a.size().element_product().total_cmp(&b.size().element_product()));
    let others = shown
        .elements(board)
        .into_iter()
        .filter(|(id, record)| if record.ties.is_locked { locked != Locked::Excluded } else { !selected.contains(id) });
    let inside = others.filter_map(|(id, record)| {
        if let Some(sheet) = record.drawn.lies_on.filter(|sheet| sheets.contains(sheet)) {
            return Some((id, sheet));
        }
        // A sheet that lies over another one takes nothing of it.
        let is_taken = record.drawn.sheet.is_some() || record.drawn.lies_on.is_some();
        let bounds = record.drawn.area.bounds();
        let mut frames = frames
            .iter()
            .filter(|(frame, ..)| !is_taken || !sheets.contains(frame))
            .filter(|(.., is_whole)| *is_whole || record.ties.is_locked);
        let (frame, ..) = frames.find(|(frame, area, _)| {
            encloses(*area, bounds) || record.drawn.clip.is_some() && record.drawn.frame == Some(*frame)
        })?;
        Some((id, *frame))
    });
    inside.collect()
}

/// Adds what is pinned to the sheets among these elements.
pub fn with_writing(mut ids: BTreeSet<ElementId>, board: &Board, shown: &Shown) -> BTreeSet<ElementId> {
    let writing =
        shown.unsorted(board).filter(|(_, record)| record.drawn.lies_on.is_some_and(|sheet| ids.contains(&sheet)));
    ids.extend(writing.map(|(id, _)| id).collect::<Vec<_>>());
    ids
}
