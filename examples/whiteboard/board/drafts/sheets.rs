//! Proposes sheets, and pins whatever this person adds or moves to the sheet beneath it. So no tool has to know about that.

use super::{Action, Drafts};
use crate::board::{
    Area, Board, ElementId, Version,
    edits::{Areas, Ids},
    element::Elements,
    sheets::{AddSheets, EditSheets, MOVED_MAX, SheetChange, SheetMove, layout, sheet_beneath},
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::{collections::BTreeMap, sync::Arc};

impl Drafts {
    pub fn add_sheets(&mut self, room: &Room, add: AddSheets) -> Result<(), ProposeError> {
        let proposal = self.propose_in_step(room, &add, add.continued)?;
        // The room will move the new sheets away from those that they cover, and writing that is added now belongs to them.
        self.sheets.retain(|_, old| add.sheets.iter().all(|new| new.area.bounds().intersect(old.bounds()).is_empty()));
        self.sheets.extend(add.sheets.iter().map(|new| (new.id, new.area)));
        self.wait(proposal, Action::Sheets(Arc::new(add)));
        Ok(())
    }

    pub fn move_sheets(&mut self, room: &Room, moves: &[SheetMove], continued: bool) -> Result<(), ProposeError> {
        match *moves {
            [SheetMove { id, from, to }] if from.turn != to.turn && self.sheets.contains_key(&id) => {
                self.rearrange(room, |sheets| layout::turn(sheets, id, to), continued)
            }
            _ => self.propose_moves(room, moves, continued),
        }
    }

    /// Turns each of these sheets by a quarter, and makes room for it.
    pub fn turn_sheets(&mut self, room: &Room, ids: &[ElementId]) -> Result<(), ProposeError> {
        let turn_all = |sheets: &mut BTreeMap<ElementId, Area>| {
            for id in ids {
                if let Some(area) = sheets.get(id).copied() {
                    layout::turn(sheets, *id, layout::turned_in_corner(area));
                }
            }
        };
        self.rearrange(room, turn_all, false)
    }

    /// Returns the leftmost sheet that an area covers a part of, and whether the area begins after that sheet does.
    pub fn sheet_in_the_way(&self, area: Area) -> Option<(ElementId, bool)> {
        let new = area.bounds();
        let covered =
            self.sheets.iter().map(|(id, old)| (*id, old.bounds())).filter(|(_, old)| !old.intersect(new).is_empty());
        let (id, old) = covered.min_by(|(_, one), (_, other)| one.min.x.total_cmp(&other.min.x))?;
        Some((id, new.min.x >= old.min.x))
    }

    fn rearrange(
        &mut self,
        room: &Room,
        change: impl FnOnce(&mut BTreeMap<ElementId, Area>),
        continued: bool,
    ) -> Result<(), ProposeError> {
        let mut after = self.sheets.clone();
        change(&mut after);
        let moves = after.into_iter().map(|(id, to)| SheetMove { id, from: self.sheets[&id], to });
        let moves: Vec<SheetMove> = moves.filter(|one| one.from != one.to).collect();
        self.propose_moves(room, &moves, continued)
    }

    fn propose_moves(&mut self, room: &Room, moves: &[SheetMove], continued: bool) -> Result<(), ProposeError> {
        self.sheets.extend(moves.iter().map(|one| (one.id, one.to)));
        self.change_sheets(room, moves.chunks(MOVED_MAX).map(|moves| SheetChange::Move(moves.to_vec())), continued)
    }

    /// Proposes changes as one action.
    pub fn change_sheets(
        &mut self,
        room: &Room,
        changes: impl IntoIterator<Item = SheetChange>,
        continued: bool,
    ) -> Result<(), ProposeError> {
        changes.into_iter().enumerate().try_for_each(|(index, change)| {
            self.propose_edit(room, EditSheets { change, continued: continued || index > 0 })
        })
    }

    pub(super) fn erase_sheets(
        &mut self,
        room: &Room,
        ids: Vec<ElementId>,
        continued: bool,
    ) -> Result<(), ProposeError> {
        self.change_sheets(room, Ids::lists(ids).into_iter().map(SheetChange::Erase), continued)
    }

    /// Pins a new element, as a part of the previous action.
    pub(super) fn pin_new(&mut self, room: &Room, id: ElementId, area: Area) -> Result<(), ProposeError> {
        match sheet_beneath(area, &self.sheets) {
            Some(_) => self.pin(room, vec![(id, area)]),
            None => Ok(()),
        }
    }

    /// Pins or unpins elements that have got these areas, as a part of the previous action.
    pub(super) fn pin(&mut self, room: &Room, areas: Vec<(ElementId, Area)>) -> Result<(), ProposeError> {
        if self.sheets.is_empty() && !self.has_pins {
            return Ok(());
        }
        let mut by_sheet: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (id, area) in areas.into_iter().filter(|(id, area)| area.is_valid() && !self.sheets.contains_key(id)) {
            by_sheet.entry(sheet_beneath(area, &self.sheets)).or_default().push((id, area));
        }
        let mut changes = Vec::new();
        for (sheet, areas) in by_sheet {
            changes.extend(Areas::lists(areas).into_iter().map(|elements| match sheet {
                Some(sheet) => SheetChange::Pin { elements, sheet, seen: self.sheets[&sheet] },
                None => SheetChange::Unpin(elements),
            }));
        }
        self.change_sheets(room, changes, true)
    }
}

/// Notes where this person sees the sheets in this frame.
pub fn follow_sheets(
    room: Single<&Room>,
    board: Res<Board>,
    mut drafts: ResMut<Drafts>,
    mut known: Local<(Version, u64)>,
) {
    let versions = (board.version(), drafts.version());
    if std::mem::replace(&mut *known, versions) == versions {
        return;
    }
    let drafts = drafts.bypass_change_detection();
    drafts.has_pins = board.has_had_sheets();
    // Other boards don't pay for a second preview.
    if drafts.has_pins || drafts.waiting.values().any(|draft| matches!(draft.action, Action::Sheets(_))) {
        let (overlay, _) = drafts.overlay(&board, room.status().node.unwrap_or(NodeId(0)));
        drafts.sheets = overlay.sheets();
    } else {
        drafts.sheets.clear();
    }
}
