//! The command that changes sheets, and what lies on them. Each change also makes sense on a board that others have changed
//! in the meantime.

use super::{Pin, layout};
use crate::board::{
    Area, ElementId, Picture, Property,
    edits::{Areas, Edit, Ids},
    element::Elements,
};
use bevy_quorum::{prelude::Portable, raft::LogIndex};
use serde::{Deserialize, Serialize};

/// The maximum number of sheets that one command moves.
pub const MOVED_MAX: usize = 60;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct EditSheets {
    pub change: SheetChange,
    pub continued: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum SheetChange {
    /// Puts elements on a sheet, whose area the author has `seen`. If somebody has erased the sheet, it comes back.
    Pin {
        elements: Areas,
        sheet: ElementId,
        seen: Area,
    },
    /// Takes elements off their sheets, if they are on any.
    Unpin(Areas),
    Move(Vec<SheetMove>),
    Reorder {
        moved: ElementId,
        neighbour: ElementId,
        is_after: bool,
    },
    /// Erases sheets, unless something is still on them. Their author has first erased the writing that they saw.
    Erase(Ids),
}

/// If the sheet is no longer where its author saw it, it moves by the same distance from where it is.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct SheetMove {
    pub id: ElementId,
    pub from: Area,
    pub to: Area,
}

impl SheetMove {
    fn change(&self, elements: &dyn Elements) -> Option<(ElementId, Property)> {
        let Self { id, from, to } = *self;
        let present = elements.area(id).filter(|_| from.is_valid() && to.is_valid())?;
        let is_resized = (from.width, from.height) != (to.width, to.height);
        let area = Area {
            x: present.x + to.x - from.x,
            y: present.y + to.y - from.y,
            turn: if from.turn == to.turn { present.turn } else { to.turn },
            ..if is_resized { to } else { present }
        };
        Some((id, Property::Area(if Picture::is_valid_area(area) { area } else { present })))
    }
}

impl Edit for EditSheets {
    fn changes(&self, elements: &dyn Elements, _: LogIndex) -> Vec<(ElementId, Property)> {
        let mut changes = Vec::new();
        match self.change {
            SheetChange::Pin { elements: ref pinned, sheet, seen } => {
                for &(id, area) in pinned.as_slice().iter().filter(|(id, _)| seen.is_valid() && elements.is_shown(*id))
                {
                    changes.push((id, Property::Area(area)));
                    changes.push((id, Property::Pin(Some(Box::new(Pin { sheet, seen, area })))));
                }
                if let Some(area) = elements.area(sheet).filter(|_| !changes.is_empty() && !elements.is_shown(sheet)) {
                    // Another sheet may have taken its place.
                    let free = Area { y: area.y + layout::way_down(&elements.sheets(), [area], false), ..area };
                    changes.push((sheet, Property::Shown(true)));
                    changes.extend(free.is_valid().then_some((sheet, Property::Area(free))));
                }
            }
            SheetChange::Unpin(ref loose) => {
                for &(id, area) in loose.as_slice() {
                    changes.extend(elements.pin(id).map(|_| (id, Property::Area(area))));
                    changes.push((id, Property::Pin(None)));
                }
            }
            SheetChange::Move(ref moves) => {
                changes.extend(moves.iter().take(MOVED_MAX).filter_map(|one| one.change(elements)))
            }
            SheetChange::Reorder { moved, neighbour, is_after } => {
                let areas = layout::reordered(elements.sheets(), moved, neighbour, is_after);
                // Changes without effect keep the command from being rejected.
                let areas = areas.unwrap_or_else(|| elements.sheets());
                changes.extend(areas.into_iter().map(|(id, area)| (id, Property::Area(area))));
            }
            SheetChange::Erase(ref sheets) => {
                let shown = sheets.as_slice().iter().filter(|id| elements.is_shown(**id));
                changes.extend(shown.map(|id| (*id, Property::Shown(!elements.writing_on(*id).is_empty()))));
            }
        }
        changes
    }

    fn is_continued(&self) -> bool {
        self.continued
    }
}
