//! Aligns elements with each other, or gives them equal distances.

use crate::board::{Area, Drawn};
use bevy::math::{Rect, Vec2};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Alignment {
    Left,
    /// The centres lie above each other.
    Center,
    Right,
    Top,
    /// The centres lie next to each other.
    Middle,
    Bottom,
    SpreadAcross,
    SpreadDown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Axis {
    Across,
    Down,
}

/// Returns an area as it appears in a mirror in the middle of the `frame`.
fn mirrored(area: Area, frame: Rect, axis: Axis) -> Option<Area> {
    let (from, to) = area.corners();
    let mirror = |point: Vec2| match axis {
        Axis::Across => Vec2::new(frame.min.x + frame.max.x - point.x, point.y),
        Axis::Down => Vec2::new(point.x, frame.min.y + frame.max.y - point.y),
    };
    Some(Area::between(mirror(from), mirror(to))?.turned_to(-area.angle()))
}

/// Returns the area of an element's mirror image. An arrow's detour keeps its side wherever the ends are, so it takes
/// half a turn to get to the other side.
pub fn flipped(drawn: &Drawn, frame: Rect, axis: Axis) -> Option<Area> {
    let area = mirrored(drawn.area, frame, axis)?;
    let has_detour = drawn.route.as_ref().is_some_and(|route| match axis {
        Axis::Across => route.detours().x,
        Axis::Down => route.detours().y,
    });
    if has_detour { area.turned_to(area.angle() + std::f32::consts::PI).with_ends(area.ends()) } else { Some(area) }
}

/// Returns how far each area has to move. All stay within the rectangle around them.
pub fn offsets(areas: &[Rect], alignment: Alignment) -> Vec<Vec2> {
    let Some(all) = areas.iter().copied().reduce(|all, area| all.union(area)) else { return Vec::new() };
    let each = |offset: fn(Rect, Rect) -> Vec2| areas.iter().map(|area| offset(all, *area)).collect();
    match alignment {
        Alignment::Left => each(|all, area| Vec2::new(all.min.x - area.min.x, 0.0)),
        Alignment::Center => each(|all, area| Vec2::new(all.center().x - area.center().x, 0.0)),
        Alignment::Right => each(|all, area| Vec2::new(all.max.x - area.max.x, 0.0)),
        Alignment::Top => each(|all, area| Vec2::new(0.0, all.min.y - area.min.y)),
        Alignment::Middle => each(|all, area| Vec2::new(0.0, all.center().y - area.center().y)),
        Alignment::Bottom => each(|all, area| Vec2::new(0.0, all.max.y - area.max.y)),
        Alignment::SpreadAcross => spread(areas, all, Vec2::X),
        Alignment::SpreadDown => spread(areas, all, Vec2::Y),
    }
}

/// Leaves equal gaps between the areas along an axis.
fn spread(areas: &[Rect], all: Rect, axis: Vec2) -> Vec<Vec2> {
    let mut order: Vec<usize> = (0..areas.len()).collect();
    order.sort_by(|a, b| areas[*a].center().dot(axis).total_cmp(&areas[*b].center().dot(axis)));
    let lengths: f32 = areas.iter().map(|area| area.size().dot(axis)).sum();
    let gap = (all.size().dot(axis) - lengths) / (areas.len() as f32 - 1.0).max(1.0);
    let (mut next, mut offsets) = (all.min.dot(axis), vec![Vec2::ZERO; areas.len()]);
    for index in order {
        offsets[index] = axis * (next - areas[index].min.dot(axis));
        next += areas[index].size().dot(axis) + gap;
    }
    offsets
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[allow(clippy::unwrap_used)]
    fn mirroring_twice_changes_nothing() {
        let area = Area::between(Vec2::new(10.0, 20.0), Vec2::new(60.0, 40.0)).unwrap().turned_to(0.5);
        let frame = Rect::new(0.0, 0.0, 100.0, 100.0);
        let once = mirrored(area, frame, Axis::Across).unwrap();
        assert_eq!(once.corners(), (Vec2::new(90.0, 20.0), Vec2::new(40.0, 40.0)));
        assert_eq!(mirrored(once, frame, Axis::Across), Some(area));
    }

    #[test]
    fn areas_are_aligned_or_spread() {
        let areas =
            [Rect::new(0.0, 0.0, 10.0, 10.0), Rect::new(90.0, 50.0, 100.0, 90.0), Rect::new(20.0, 5.0, 40.0, 9.0)];
        let after = |alignment| {
            let moved = areas.iter().zip(offsets(&areas, alignment));
            moved.map(|(area, by)| Rect { min: area.min + by, max: area.max + by }).collect::<Vec<_>>()
        };
        assert!(after(Alignment::Right).iter().all(|area| area.max.x == 100.0));
        assert!(after(Alignment::Middle).iter().all(|area| area.center().y == 45.0));
        let spread: Vec<_> = after(Alignment::SpreadAcross).iter().map(|area| area.min.x).collect();
        assert_eq!(spread, [0.0, 90.0, 40.0], "30 pixels between them");
        assert_eq!(offsets(&[], Alignment::SpreadDown), []);
    }
}
