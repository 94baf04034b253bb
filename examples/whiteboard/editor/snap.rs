//! While elements are dragged, their edges and centres snap to those of other elements.

use super::Shown;
use crate::board::{Board, ElementId};
use bevy::prelude::*;

/// How far away on the screen something snaps.
const REACH_PX: f32 = 6.0;

/// A line that shows what two elements have in common, from end to end in board pixels.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Guide(pub Vec2, pub Vec2);

/// The elements to which others snap.
pub struct Targets(Vec<Rect>);

impl Targets {
    /// Returns the elements in sight that aren't being dragged. Lines don't count, because those that are attached to
    /// dragged elements move with them.
    pub fn in_sight(sight: Rect, board: &Board, shown: &Shown, is_dragged: impl Fn(ElementId) -> bool) -> Self {
        let others = shown.elements(board).into_iter().filter(|(id, it)| !is_dragged(*id) && !it.drawn.is_line());
        let bounds = others.map(|(_, record)| record.drawn.area.bounds());
        Self(bounds.filter(|bounds| !sight.intersect(*bounds).is_empty()).collect())
    }

    /// Returns by how much an area has to move to snap, and the lines that explain it. An edge of the area that can't
    /// move has no `freedom` along its axis.
    pub fn snap(&self, area: Rect, freedom: Vec2, zoom: f32) -> (Vec2, Vec<Guide>) {
        let nearest = |axis: Vec2| {
            let offsets = self.0.iter().flat_map(|target| {
                let own = positions(area, axis);
                positions(*target, axis).into_iter().flat_map(move |at| own.map(|own| at - own))
            });
            let near = offsets.filter(|by| by.abs() <= REACH_PX / zoom && freedom.dot(axis) != 0.0);
            near.min_by(|a, b| a.abs().total_cmp(&b.abs()))
        };
        let (across, down) = (nearest(Vec2::X), nearest(Vec2::Y));
        let by = Vec2::new(across.unwrap_or(0.0), down.unwrap_or(0.0));
        let area = Rect { min: area.min + by, max: area.max + by };
        let guides = across.and_then(|_| self.guide(area, Vec2::X)).into_iter();
        (by, guides.chain(down.and_then(|_| self.guide(area, Vec2::Y))).collect())
    }

    /// Returns the line through everything at the same position as an area.
    fn guide(&self, area: Rect, axis: Vec2) -> Option<Guide> {
        let (own, along) = (positions(area, axis), Vec2::ONE - axis);
        let shared = |target: &Rect| {
            positions(*target, axis).into_iter().find(|at| own.iter().any(|own| (own - at).abs() < 0.01))
        };
        let position = self.0.iter().find_map(shared)?;
        let same =
            self.0.iter().filter(|target| positions(**target, axis).iter().any(|at| (at - position).abs() < 0.01));
        let all = same.fold(area, |all, target| all.union(*target));
        Some(Guide(axis * position + along * all.min, axis * position + along * all.max))
    }
}

/// Returns both edges and the centre along an axis.
fn positions(area: Rect, axis: Vec2) -> [f32; 3] {
    [area.min, area.center(), area.max].map(|point| point.dot(axis))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_area_snaps_to_the_nearest_edge_or_centre() {
        let targets = Targets(vec![Rect::new(0.0, 0.0, 100.0, 40.0), Rect::new(300.0, 0.0, 400.0, 40.0)]);
        let (by, guides) = targets.snap(Rect::new(103.0, 200.0, 150.0, 260.0), Vec2::ONE, 1.0);
        assert_eq!(by, Vec2::new(-3.0, 0.0));
        assert_eq!(guides, [Guide(Vec2::new(100.0, 0.0), Vec2::new(100.0, 260.0))]);
        assert_eq!(
            targets.snap(Rect::new(103.0, 200.0, 150.0, 260.0), Vec2::ONE, 3.0),
            (Vec2::ZERO, vec![]),
            "too far"
        );
        let (by, _) = targets.snap(Rect::new(180.0, 14.0, 220.0, 28.0), Vec2::ONE, 1.0);
        assert_eq!(by, Vec2::new(0.0, -1.0), "the centres are closest");
        assert_eq!(targets.snap(Rect::new(180.0, 14.0, 220.0, 28.0), Vec2::X, 1.0).0, Vec2::ZERO);
    }
}
