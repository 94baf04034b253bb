//! Finds space for sheets, which lie in rows. Handlers do this, so that pages don't cover each other after people have added
//! or reordered them apart. It therefore uses only integers.

use crate::board::{Area, ElementId, STEPS_PER_PX};
use bevy::math::{IRect, IVec2};
use std::collections::BTreeMap;

/// The number of a new document's sheets in each row.
pub const ROW_LENGTH: usize = 10;
/// The space between sheets, in grid steps. It leaves room to turn an A4 page sideways.
pub const GAP: i32 = 180 * STEPS_PER_PX as i32;
pub const QUARTER_TURN: u16 = 1 << 14;

/// Returns how far a new row has to move down.
pub fn way_down(present: &BTreeMap<ElementId, Area>, row: impl IntoIterator<Item = Area>, is_last: bool) -> i32 {
    let row = row.into_iter().fold(IRect::EMPTY, |all, new| all.union(bounds(new)));
    let taken = || present.values().copied().map(bounds);
    if !is_last && taken().all(|other| other.intersect(row).is_empty()) {
        return 0;
    }
    taken().map(|other| other.max.y + GAP - row.min.y).fold(0, i32::max)
}

/// Takes a sheet out of its row, and puts it beside another one. Returns the new areas of all sheets, or `None` if either
/// is gone or there is no space.
pub fn reordered(
    mut sheets: BTreeMap<ElementId, Area>,
    moved: ElementId,
    neighbour: ElementId,
    is_after: bool,
) -> Option<BTreeMap<ElementId, Area>> {
    let mut area = sheets.remove(&moved)?;
    let from = bounds(area);
    let width = IVec2::new(from.width() + GAP, 0);
    shift_where(&mut sheets, -width, |other| is_in_row(other, from) && other.min.x > from.min.x);

    let beside = bounds(*sheets.get(&neighbour)?);
    let corner = IVec2::new(if is_after { beside.max.x + GAP } else { beside.min.x }, beside.min.y);
    let first_pushed = beside.min.x + i32::from(is_after);
    shift_where(&mut sheets, width, |other| is_in_row(other, beside) && other.min.x >= first_pushed);

    // A tall sheet also pushes the later rows down.
    let is_below = |other: IRect| !is_in_row(other, beside) && other.min.y > beside.min.y;
    let next_row = sheets.values().copied().map(bounds).filter(|other| is_below(*other)).map(|other| other.min.y).min();
    if let Some(overlap @ 1..) = next_row.map(|top| corner.y + from.height() - top) {
        shift_where(&mut sheets, IVec2::new(0, overlap + GAP), is_below);
    }
    shift(&mut area, corner - from.min);
    sheets.insert(moved, area);
    sheets.values().all(|area| area.is_valid()).then_some(sheets)
}

fn is_in_row(one: IRect, other: IRect) -> bool {
    one.min.y < other.center().y && other.min.y < one.center().y
}

fn shift_where(sheets: &mut BTreeMap<ElementId, Area>, by: IVec2, is_shifted: impl Fn(IRect) -> bool) {
    sheets.values_mut().filter(|area| is_shifted(bounds(**area))).for_each(|area| shift(area, by));
}

fn shift(area: &mut Area, by: IVec2) {
    area.x += by.x;
    area.y += by.y;
}

/// Returns what a sheet covers. People turn sheets only by right angles.
fn bounds(area: Area) -> IRect {
    let Area { x, y, width, height, turn } = area.upright();
    let size = IVec2::new(width, height);
    let turned = if turn / QUARTER_TURN % 2 == 1 { IVec2::new(height, width) } else { size };
    let min = IVec2::new(x, y) + (size - turned) / 2;
    IRect { min, max: min + turned }
}
