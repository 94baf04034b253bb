//! Which elements are selected.

use super::{Guide, SelectionFrame, Shown};
use crate::{
    board::{Board, ElementId},
    drawing::hit,
};
use bevy::prelude::*;
use std::collections::BTreeSet;

/// The elements that this person has selected.
#[derive(Resource, Clone, Debug, Default, PartialEq)]
pub struct Selection {
    ids: BTreeSet<ElementId>,
    /// The area or path that this person is drawing to select what lies inside, in board pixels.
    pub lasso: Vec<Vec2>,
    /// The lines to which the selected elements snap.
    pub guides: Vec<Guide>,
    is_cropping: bool,
}

impl Selection {
    pub fn ids(&self) -> &BTreeSet<ElementId> {
        &self.ids
    }

    pub fn is_empty(&self) -> bool {
        self.ids.is_empty()
    }

    pub fn replace(&mut self, ids: impl IntoIterator<Item = ElementId>) {
        (self.ids, self.is_cropping) = (ids.into_iter().collect(), false);
    }

    /// Returns the picture that the handles crop instead of stretching it.
    pub fn cropped(&self) -> Option<ElementId> {
        self.ids.first().copied().filter(|_| self.is_cropping)
    }

    /// Selects a picture for cropping, or ends that.
    pub fn switch_cropping(&mut self, picture: ElementId) {
        self.is_cropping = self.cropped().is_none();
        self.ids = [picture].into();
    }

    /// Returns the smallest rectangle around the selected elements, in board pixels.
    pub fn bounds(&self, board: &Board, shown: &Shown) -> Option<Rect> {
        let areas = self.ids.iter().filter_map(|id| Some(shown.get(board, *id)?.drawn.extent()));
        areas.reduce(|all, area| all.union(area))
    }

    pub fn frame(&self, board: &Board, shown: &Shown) -> Option<SelectionFrame> {
        SelectionFrame::around(self.ids.iter().filter_map(|id| shown.get(board, *id)))
    }
}

/// Adds everything that is in a group with one of these elements.
pub fn with_groups(ids: impl IntoIterator<Item = ElementId>, board: &Board, shown: &Shown) -> BTreeSet<ElementId> {
    let mut ids: BTreeSet<_> = ids.into_iter().collect();
    let group = |id: &ElementId| shown.get(board, *id)?.ties.group;
    let groups: BTreeSet<_> = ids.iter().filter_map(group).collect();
    if !groups.is_empty() {
        let elements = shown.elements(board).into_iter();
        ids.extend(elements.filter(|(_, it)| it.ties.group.is_some_and(|it| groups.contains(&it))).map(|(id, _)| id));
    }
    ids
}

/// Drops elements from the selection that have been erased, by whomever.
pub fn drop_erased(mut selection: ResMut<Selection>, board: Res<Board>, shown: Res<Shown>) {
    let is_gone = |id: &ElementId| shown.get(&board, *id).is_none();
    if selection.ids.iter().any(is_gone) {
        selection.ids.retain(|id| !is_gone(id));
    }
}

/// Returns the elements inside a closed path. A path of two points is a rectangle, which must contain them entirely.
pub fn enclosed(board: &Board, shown: &Shown, lasso: &[Vec2]) -> Vec<ElementId> {
    let elements = shown.elements(board).into_iter().filter(|(_, record)| !record.ties.is_locked);
    let ids = elements.filter(|(_, record)| match lasso {
        [from, to] => hit::encloses(Rect::from_corners(*from, *to), record.drawn.bounds()),
        _ => record.drawn.points().any(|point| hit::surrounds(lasso, point)),
    });
    ids.map(|(id, _)| id).collect()
}
