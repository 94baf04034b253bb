//! What keeps writing on its sheet.
//!
//! Commands store only how both lay when somebody placed the writing. Each app computes where it lies now. So moving a sheet
//! is one change, and it makes no difference whether that is decided before or after the writing.

use crate::board::{Area, ElementId, Property};
use bevy::prelude::*;
use bevy_quorum::{prelude::Portable, raft::LogIndex};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// An element that begins beside a sheet belongs to it if this share of its area lies on it.
const OVERLAP_MIN: f32 = 0.25;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pin {
    pub sheet: ElementId,
    /// The sheet's area and the element's, as their author saw them.
    pub seen: Area,
    pub area: Area,
}

impl Pin {
    pub fn is_valid(&self) -> bool {
        self.seen.is_valid() && self.area.is_valid()
    }

    /// Returns where the element lies if the sheet has this area. Returns `None` if that isn't on the board.
    pub fn area_on(&self, sheet: Area) -> Option<Area> {
        let Self { seen, area, .. } = *self;
        if (Area { x: seen.x, y: seen.y, ..sheet }) == seen {
            return area.following(seen, sheet);
        }
        let scale = sheet.px().width() / seen.px().width();
        let from_middle = seen.turn_back(area.px().center()) - seen.px().center();
        let middle = sheet.turn_point(sheet.px().center() + from_middle * scale);
        let (from, to) = area.corners();
        let half = (to - from) * scale / 2.0;
        let turn = area.turn.wrapping_add(sheet.turn.wrapping_sub(seen.turn));
        Some(Area { turn, ..Area::between(middle - half, middle + half)? })
    }
}

/// An element's pin, and the command that last changed it. Elements have this once somebody puts them on a sheet.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Pinning {
    pub pin: Option<Pin>,
    pub writer: LogIndex,
}

impl Pinning {
    pub fn property(self) -> (Property, LogIndex) {
        (Property::Pin(self.pin.map(Box::new)), self.writer)
    }
}

/// Returns the sheet that an element with this area belongs to.
pub fn sheet_beneath(area: Area, sheets: &BTreeMap<ElementId, Area>) -> Option<ElementId> {
    // A straight line has no area.
    let element = area.bounds().inflate(1.0);
    let [start, _] = area.ends();
    let shares = sheets.iter().filter_map(|(id, sheet)| {
        let share = (sheet.bounds().intersect(element).size() / element.size()).element_product();
        (share >= OVERLAP_MIN || sheet.bounds().contains(start)).then_some((*id, share))
    });
    shares.max_by(|(_, one), (_, other)| one.total_cmp(other)).map(|(id, _)| id)
}
