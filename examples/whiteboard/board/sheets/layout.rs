//! Finds space for sheets, which lie in rows. Handlers do this, so that pages don't cover each other after people have added
//! or reordered them apart. It therefore uses only integers.

use crate::board::{Area, ElementId, STEPS_PER_PX};
use bevy::math::{IRect, IVec2};
use std::collections::BTreeMap;

/// The number of a new document's sheets in each row.
pub const ROW_LENGTH: usize = 10;
/// The space between sheets, in grid steps.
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

/// Returns a sheet after a quarter turn that leaves its top left corner in place, so that it stays in its row.
pub fn turned_in_corner(area: Area) -> Area {
    let mut turned = Area { turn: area.turn.wrapping_add(QUARTER_TURN), ..area };
    let by = bounds(area).min - bounds(turned).min;
    shift(&mut turned, by);
    turned
}

/// Gives a sheet its turned area. Its neighbours in the row keep their distances, and other rows give way if they would be covered.
pub fn turn(sheets: &mut BTreeMap<ElementId, Area>, id: ElementId, turned: Area) {
    let Some(before) = sheets.remove(&id).map(bounds) else { return };
    let after = bounds(turned);
    // Otherwise, a person has also dragged it away from its neighbours.
    if after.contains(before.center()) || after.min == before.min {
        shift_where(sheets, (after.max - before.max).with_y(0), |other| {
            is_in_row(other, before) && other.min.x > before.min.x
        });
        shift_where(sheets, (after.min - before.min).with_y(0), |other| {
            is_in_row(other, before) && other.min.x < before.min.x
        });
        let covered: Vec<IRect> =
            sheets.values().copied().map(bounds).filter(|other| !other.intersect(after).is_empty()).collect();
        let is_below = |other: IRect| !is_in_row(other, before) && other.min.y > before.min.y;
        let is_above = |other: IRect| !is_in_row(other, before) && other.min.y < before.min.y;
        let down = covered.iter().filter(|other| is_below(**other)).map(|other| after.max.y + GAP - other.min.y).max();
        let up = covered.iter().filter(|other| is_above(**other)).map(|other| after.min.y - GAP - other.max.y).min();
        shift_where(sheets, IVec2::new(0, down.unwrap_or(0)), is_below);
        shift_where(sheets, IVec2::new(0, up.unwrap_or(0)), is_above);
    }
    sheets.insert(id, turned);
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_page_that_is_turned_pushes_the_other_rows_away() {
        let area = |y, width| Area { x: 0, y, width, height: 100, turn: 0 };
        let [above, long, below] = [1, 2, 3].map(ElementId);
        let rows = BTreeMap::from([(above, area(-200, 9_000)), (long, area(0, 9_000)), (below, area(200, 9_000))]);
        for turned in [turned_in_corner(rows[&long]), Area { turn: QUARTER_TURN, ..rows[&long] }] {
            let mut sheets = rows.clone();
            turn(&mut sheets, long, turned);
            assert!(bounds(sheets[&above]).max.y < bounds(turned).min.y, "{sheets:?}");
            assert_eq!(bounds(sheets[&below]).min.y, bounds(turned).max.y + GAP);
        }
    }
}
