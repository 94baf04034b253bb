//! What clicks and double clicks on elements select.

use super::{Hands, Held, REACH_PX, Write};
use crate::{board::ElementId, drawing::hit, editor::groups};
use bevy::math::Vec2;
use std::collections::BTreeSet;

/// What happens if the pointer is released without having moved.
#[derive(Clone, Copy)]
pub enum Click {
    SelectAlone(ElementId),
    /// Selects an element without its groups.
    SelectInside(ElementId),
    Deselect(ElementId),
}

impl Hands<'_> {
    pub(super) fn unlocked_at(&self, at: Vec2, zoom: f32) -> Option<ElementId> {
        let mut elements = self.shown.elements(self.board);
        elements.retain(|(_, record)| !record.ties.is_locked);
        hit::topmost(&elements, at, REACH_PX / zoom)
    }

    /// Selects an element, so that a drag can move it.
    pub(super) fn press_on(&mut self, id: ElementId, held: Held) -> Option<Click> {
        let was_selected = self.selection.ids().contains(&id);
        if !was_selected {
            self.selection.replace(if held.shift {
                self.selection.ids() | &self.clicked(id)
            } else {
                self.clicked(id)
            });
        }
        match held {
            Held { shift: true, .. } => was_selected.then_some(Click::Deselect(id)),
            Held { control: true, .. } => Some(Click::SelectInside(id)),
            _ => was_selected.then_some(Click::SelectAlone(id)),
        }
    }

    pub(super) fn click(&mut self, click: Click) {
        self.selection.replace(match click {
            Click::SelectAlone(id) => self.clicked(id),
            Click::SelectInside(id) => [id].into(),
            Click::Deselect(id) => self.selection.ids() - &self.clicked(id),
        });
    }

    /// A click selects a sheet, but a drag that begins on it selects its writing.
    pub(super) fn click_on_sheet(&mut self, at: Vec2) {
        let unlocked = self.shown.sheets(self.board).filter(|(_, sheet)| !sheet.ties.is_locked);
        let selected: Vec<_> = self.selection.ids().iter().copied().chain(hit::sheet_at(unlocked, at)).collect();
        self.selection.replace(selected);
    }

    /// Goes into a group, or begins to crop a picture. Otherwise, returns where to write.
    pub(super) fn double_click(&mut self, at: Vec2, zoom: f32) -> Option<Write> {
        match self.unlocked_at(at, zoom) {
            Some(id) if let Some(part) = groups::inner_part(id, self.selection, self.board, self.shown) => {
                self.selection.replace(part)
            }
            Some(id) if self.shown.get(self.board, id)?.is_picture() => self.selection.switch_cropping(id),
            _ => return Some(Write::At(at)),
        }
        None
    }

    fn clicked(&self, id: ElementId) -> BTreeSet<ElementId> {
        groups::clicked(id, self.selection, self.board, self.shown)
    }
}
