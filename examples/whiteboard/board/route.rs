//! The bends and heads of lines and arrows, and the corners of polygons.
//!
//! Every arrow runs from the first corner of its area to the opposite one. The bends are computed from its route
//! and from these ends. So commands, whispers and undo move a bent arrow just like a straight one.
//! Handlers compute its line, too, so only integers are involved.

use super::{
    Area, Look, Stroke, StrokeError,
    shape::{bent_line, line_through, with_head},
    stroke::{COORDINATE_MAX, Point, STEPS_PER_PX},
};
use bevy::math::{BVec2, I64Vec2, IVec2};
use serde::{Deserialize, Serialize};

/// The maximum number of points in a route, including its ends.
pub const ROUTE_POINTS_MAX: usize = 256;
/// The widest gap between an arrow and its shape, in board pixels.
pub const GAP_MAX_PX: u8 = 32;
/// The number of pieces between two points of a curve.
const CURVE_PIECES: i64 = 8;
/// Coordinates are in line if they differ by at most this many grid steps.
const TOLERANCE: i32 = STEPS_PER_PX as i32;

/// How an arrow gets from its start to its end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    /// The start, the bends and the end, as they were when somebody last chose them.
    pub points: Vec<Point>,
    pub bends: Bends,
    /// Whether there is a head at the start and at the end.
    pub heads: [bool; 2],
    /// How far the start and the end may be from the shapes that [adopt](super::Adopt) them.
    pub gaps_px: [u8; 2],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Bends {
    Sharp,
    Curved,
    /// All segments stay horizontal or vertical.
    Elbows,
    /// Rounds the corners of a diamond.
    RoundCorners,
}

impl Route {
    /// Returns whether an arrow may have this route. The other methods need at least two points, all on the board.
    pub fn is_valid(&self) -> bool {
        let is_on_board = |&Point { x, y }| Area { x, y, ..Area::default() }.is_valid();
        (2..=ROUTE_POINTS_MAX).contains(&self.points.len())
            && self.points.iter().all(is_on_board)
            && self.gaps_px.iter().all(|gap| *gap <= GAP_MAX_PX)
    }

    /// Returns the area between the original ends.
    pub fn area(&self) -> Area {
        let (from, to) = (self.points[0], self.points[self.points.len() - 1]);
        Area { x: from.x, y: from.y, width: to.x - from.x, height: to.y - from.y, turn: 0 }
    }

    /// Returns the axes on which a bend lies beyond both ends.
    pub fn detours(&self) -> BVec2 {
        let (whole, ends) = (Area::around(&self.points), self.area().upright());
        IVec2::new(whole.width - ends.width, whole.height - ends.height).cmpgt(IVec2::splat(TOLERANCE))
    }

    /// Returns the start, the bends and the end of an arrow with this area.
    pub fn points_in(&self, area: Area) -> Vec<Point> {
        let original = self.area();
        let mut points: Vec<Point> = Vec::new();
        for (index, point) in self.points.iter().enumerate() {
            let nearer_end = 2 * index / self.points.len();
            let x = follow(point.x, nearer_end, (original.x, original.width), (area.x, area.width));
            let y = follow(point.y, nearer_end, (original.y, original.height), (area.y, area.height));
            if let Some(&last) = points.last()
                && self.bends == Bends::Elbows
                && (x - last.x).abs().min((y - last.y).abs()) > TOLERANCE
            {
                let before = self.points[index - 1];
                let was_horizontal = (point.y - before.y).abs() <= TOLERANCE.max((point.x - before.x).abs());
                points.extend(elbows(last, Point { x, y }, was_horizontal));
            }
            points.push(Point { x, y });
        }
        points
    }

    /// Returns where Excalidraw puts the label: on the middle bend, or halfway along the middle segment.
    pub fn middle_in(&self, area: Area) -> Point {
        let points = self.points_in(area);
        let points = if self.bends == Bends::Curved { curve(&points) } else { points };
        let (before, after) = (points[(points.len() - 1) / 2], points[points.len() / 2]);
        Point { x: before.x.midpoint(after.x), y: before.y.midpoint(after.y) }
    }

    /// Returns the line that draws the arrow. The area must be valid.
    pub fn outline(&self, area: Area, look: &Look) -> Result<Stroke, StrokeError> {
        let points = self.points_in(area);
        let mut line = if self.bends == Bends::Curved { curve(&points) } else { bent_line(&points) };
        line.dedup();
        for has_head in self.heads {
            line.reverse();
            if has_head {
                line = with_head(line, &points, look.width);
            }
        }
        line_through(line, look)
    }

    /// Returns the corners of a polygon with this area.
    pub fn corners_in(&self, area: Area) -> Vec<Point> {
        let original = Area::around(&self.points);
        self.points.iter().map(|point| original.map(*point, area)).collect()
    }

    /// Returns the line that draws a polygon. The area must be valid.
    pub fn closed_outline(&self, area: Area, look: &Look) -> Result<Stroke, StrokeError> {
        let mut points = self.corners_in(area);
        points.push(points[0]);
        points.dedup();
        let is_curved = self.bends == Bends::Curved || points.len() < 2;
        line_through(if is_curved { curve(&points) } else { bent_line(&points) }, look)
    }
}

/// Moves a coordinate along with the ends of its arrow, which are given as a start and a length. Between the ends, it
/// keeps its proportions. A detour keeps its distance from the outer end instead, so that it stays clear of both shapes.
fn follow(at: i32, nearer_end: usize, before: (i32, i32), after: (i32, i32)) -> i32 {
    let [old, new] = [before, after].map(|(start, length)| [start, start + length]);
    let in_line = [nearer_end, 1 - nearer_end].into_iter().find(|end| (at - old[*end]).abs() <= TOLERANCE);
    let (low, high) = (old[0].min(old[1]), old[0].max(old[1]));
    let moved = match in_line {
        Some(end) => at - old[end] + new[end],
        None if at < low => at - low + new[0].min(new[1]),
        None if at > high => at - high + new[0].max(new[1]),
        None => super::area::map(at, before, after),
    };
    moved.clamp(-COORDINATE_MAX, COORDINATE_MAX)
}

/// Returns the two bends that a segment needs once its ends are no longer in line.
fn elbows(from: Point, to: Point, is_horizontal: bool) -> [Point; 2] {
    let (x, y) = (from.x.midpoint(to.x), from.y.midpoint(to.y));
    [from, to].map(|end| if is_horizontal { Point { x, ..end } } else { Point { y, ..end } })
}

/// Returns points on the Catmull-Rom spline through these points.
fn curve(points: &[Point]) -> Vec<Point> {
    let last = points.len() - 1;
    let at = |index: usize| I64Vec2::new(points[index].x.into(), points[index].y.into());
    let pieces = (0..last).flat_map(|index| {
        let [a, b, c, d] = [index.saturating_sub(1), index, index + 1, last.min(index + 2)].map(at);
        let [linear, square, cubic] = [c - a, 2 * a - 5 * b + 4 * c - d, 3 * (b - c) + d - a];
        (0..CURVE_PIECES).map(move |piece| {
            let sum = ((cubic * piece + square * CURVE_PIECES) * piece + linear * CURVE_PIECES.pow(2)) * piece;
            let IVec2 { x, y } = (b + sum / (2 * CURVE_PIECES.pow(3))).as_ivec2();
            Point { x, y }
        })
    });
    pieces.chain([points[last]]).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::shaft;

    #[test]
    fn any_route_ends_at_the_corners_of_any_area() {
        arbtest::arbtest(|u| {
            let (count, bends) = (u.int_in_range(2..=8)?, *u.choose(&[Bends::Sharp, Bends::Curved, Bends::Elbows])?);
            let mut route = || {
                let mut coordinate = || u.choose(&[0, 1, -9, 500, COORDINATE_MAX, -COORDINATE_MAX]).copied().unwrap();
                let points = (0..count).map(|_| Point { x: coordinate(), y: coordinate() }).collect();
                Route { points, bends, heads: [coordinate() > 0, coordinate() > 0], gaps_px: [0; 2] }
            };
            let (route, area) = (route(), route().area());
            let line = route.outline(area, &Look::plain([0; 3], 16)).unwrap();
            assert!(!line.grid()[shaft(line.grid())].is_empty());
            assert_eq!(Route { points: route.points_in(area), ..route }.area(), area);
            Ok(())
        });
    }
}
