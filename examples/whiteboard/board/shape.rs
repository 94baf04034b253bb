//! Rectangles, ellipses, diamonds, lines and arrows.
//!
//! The outline of every shape is a [`Stroke`], so shapes are drawn, erased and selected in the same way. Handlers use
//! outlines, too, so only integers are involved.

use super::{
    Area, Bends, Look, Route, Stroke, StrokeError,
    stroke::{COORDINATE_MAX, Point, STEPS_PER_PX},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::LogIndex, wire};
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;

/// The largest radius of a rectangle's corners, in grid steps.
const CORNER_MAX: i32 = 32 * STEPS_PER_PX as i32;
/// The longest side of an arrow's head, in grid steps.
const HEAD_MAX: i64 = 24 * STEPS_PER_PX as i64;
/// The points of a quarter of an ellipse with a radius of [`RADIUS`]. They lie slightly outside, because a line passes
/// between its points and not through them.
const QUARTER: [i64; 13] = [16419, 16279, 15860, 15169, 14219, 13026, 11610, 9995, 8210, 6283, 4250, 2143, 0];
const RADIUS: i64 = 1 << 14;

/// A shape, which never becomes another one. Its place and colours are in components of their own.
#[derive(Component, Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[component(immutable)]
#[portable(version = 1, migrate = Shape::without_route)]
pub struct Shape {
    pub author: NodeId,
    /// The log index of the command that added it.
    pub index: LogIndex,
    pub kind: ShapeKind,
    pub route: Option<Box<Route>>,
}

impl Shape {
    fn without_route(version: u16, bytes: &[u8]) -> Option<Self> {
        let (author, index, kind) = wire::decode(bytes, bytes.len()).ok().filter(|_| version == 0)?;
        Some(Self { author, index, kind, route: None })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ShapeKind {
    Rectangle,
    Ellipse,
    Diamond,
    /// A straight line from the first corner of its area to the opposite one.
    Line,
    Arrow,
    /// A text, which fills its area. What it says is in a component of its own.
    Text,
    /// A rectangle with a name above it, which moves with everything inside it.
    Frame,
    /// A closed line through the points of a route, which are stretched to its area.
    Polygon,
}

impl ShapeKind {
    /// Returns whether the shape has an inside.
    pub fn is_closed(self) -> bool {
        matches!(self, Self::Rectangle | Self::Ellipse | Self::Diamond | Self::Polygon)
    }

    pub fn is_line(self) -> bool {
        matches!(self, Self::Line | Self::Arrow)
    }

    /// Returns the line that draws the shape. The area must be valid.
    pub fn outline(self, area: Area, look: &Look) -> Result<Stroke, StrokeError> {
        let from = Point { x: area.x, y: area.y };
        let to = Point { x: area.x + area.width, y: area.y + area.height };
        let points = match self {
            Self::Rectangle => rectangle(area.upright(), look.has_sharp_corners),
            Self::Frame | Self::Polygon => rectangle(area.upright(), true),
            Self::Ellipse => ellipse(area.upright()),
            Self::Diamond => diamond(area.upright(), look.bends == Some(Bends::RoundCorners)),
            Self::Line => vec![from, to],
            Self::Arrow => with_head(vec![from, to], &[from, to], look.width),
            // This line isn't drawn.
            Self::Text => vec![from, to],
        };
        line_through(points, look)
    }
}

pub(super) fn line_through(mut points: Vec<Point>, look: &Look) -> Result<Stroke, StrokeError> {
    for point in &mut points {
        // A line can pass slightly outside an area at the edge of the board.
        point.x = point.x.clamp(-COORDINATE_MAX, COORDINATE_MAX);
        point.y = point.y.clamp(-COORDINATE_MAX, COORDINATE_MAX);
    }
    points.dedup();
    Stroke::from_grid(look.color, look.width, points, Vec::new())
}

fn rectangle(Area { x, y, width, height, .. }: Area, has_sharp_corners: bool) -> Vec<Point> {
    let (right, bottom, middle) = (x + width, y + height, x + width / 2);
    if has_sharp_corners {
        let corners = [(right, y), (right, bottom), (x, bottom), (x, y)].map(|(x, y)| Point { x, y });
        return with_sharp_corners(Point { x: middle, y }, &corners, Point { x: middle, y });
    }
    // A corner begins and ends at twice its radius, because the line only touches it.
    let bend = (width.min(height) / 2).min(2 * CORNER_MAX);
    let corners = [
        ((right - bend, y), (right, y), (right, y + bend)),
        ((right, bottom - bend), (right, bottom), (right - bend, bottom)),
        ((x + bend, bottom), (x, bottom), (x, bottom - bend)),
        ((x, y + bend), (x, y), (x + bend, y)),
    ];
    let corners = corners.into_iter().flat_map(|(before, corner, after)| [before, corner, after]);
    [(middle, y)].into_iter().chain(corners).chain([(middle, y)]).map(|(x, y)| Point { x, y }).collect()
}

fn ellipse(Area { x, y, width, height, .. }: Area) -> Vec<Point> {
    let quarter = || (0..QUARTER.len() - 1).map(|step| (QUARTER[step], QUARTER[QUARTER.len() - 1 - step]));
    let circle = quarter()
        .chain(quarter().map(|(x, y)| (-y, x)))
        .chain(quarter().map(|(x, y)| (-x, -y)))
        .chain(quarter().map(|(x, y)| (y, -x)));
    let on = |from: i32, length: i32, part: i64| {
        let twice = i64::from(length) * (RADIUS + part) + RADIUS;
        (i64::from(from) + twice.div_euclid(2 * RADIUS)) as i32
    };
    let mut points: Vec<_> = circle.map(|(dx, dy)| Point { x: on(x, width, dx), y: on(y, height, dy) }).collect();
    // The line begins and ends between two points, where it touches the ellipse.
    let (first, last) = (points[0], points[points.len() - 1]);
    let start = Point { x: i32::midpoint(first.x, last.x), y: i32::midpoint(first.y, last.y) };
    points.insert(0, start);
    points.push(start);
    points
}

fn diamond(Area { x, y, width, height, .. }: Area, has_round_corners: bool) -> Vec<Point> {
    let (middle_x, middle_y) = (x + width / 2, y + height / 2);
    let corners = [(x + width, middle_y), (middle_x, y + height), (x, middle_y), (middle_x, y)];
    let corners = corners.map(|(x, y)| Point { x, y });
    let start = Point { x: i32::midpoint(middle_x, x + width), y: i32::midpoint(y, middle_y) };
    if !has_round_corners {
        return with_sharp_corners(start, &corners, start);
    }
    let near =
        |corner: Point, to: Point| Point { x: corner.x + (to.x - corner.x) / 3, y: corner.y + (to.y - corner.y) / 3 };
    let bend =
        |at: usize| [near(corners[at], corners[(at + 3) % 4]), corners[at], near(corners[at], corners[(at + 1) % 4])];
    [start].into_iter().chain((0..4).flat_map(bend)).chain([start]).collect()
}

/// Adds a head to the end of a line. Its size depends on the length of the arrow, which runs through `points`.
pub(super) fn with_head(mut line: Vec<Point>, points: &[Point], width: u16) -> Vec<Point> {
    let [.., before, tip] = line[..] else { return line };
    let whole = points.windows(2).map(|ends| length(ends[0], ends[1])).sum();
    let [side, other] = arrow_head(before, tip, whole, width);
    line.truncate(line.len() - 2);
    line.extend(with_sharp_corners(before, &[tip, side, tip], other));
    line
}

/// Returns which points of an arrow's line lie between its heads.
pub fn shaft(line: &[Point]) -> RangeInclusive<usize> {
    // A line passes the tip of a head twice, this many points from its end.
    const INNER: usize = 8;
    const OUTER: usize = 2;
    let last = line.len() - 1;
    let end = if last > INNER && line[last - INNER] == line[last - OUTER] { last - INNER } else { last };
    let start = if end > INNER && line[INNER] == line[OUTER] { INNER } else { 0 };
    start..=end
}

/// Returns a line with sharp corners. It must have at least two points.
pub(super) fn bent_line(points: &[Point]) -> Vec<Point> {
    with_sharp_corners(points[0], &points[1..points.len() - 1], points[points.len() - 1])
}

/// Returns the ends of both sides of an arrow's head. Short arrows have small heads.
fn arrow_head(before: Point, tip: Point, line: i64, width: u16) -> [Point; 2] {
    let (dx, dy) = (i64::from(tip.x) - i64::from(before.x), i64::from(tip.y) - i64::from(before.y));
    let head = (HEAD_MAX + 2 * i64::from(width)).min(line / 2);
    let length = length(before, tip);
    // Both sides of the head are at 30 degrees: the cosine is 887 / 1024, and the sine is 1 / 2.
    let side = |sign: i64| {
        let x = dx * 887 - sign * dy * 512;
        let y = dy * 887 + sign * dx * 512;
        let back = |along: i64| (along / 1024 * head / length) as i32;
        Point { x: tip.x - back(x), y: tip.y - back(y) }
    };
    [side(1), side(-1)]
}

fn length(from: Point, to: Point) -> i64 {
    let (dx, dy) = (i64::from(to.x) - i64::from(from.x), i64::from(to.y) - i64::from(from.y));
    (dx * dx + dy * dy).isqrt().max(1)
}

/// Returns a line with sharp corners. Without the additional points, it would be a curve.
fn with_sharp_corners(from: Point, corners: &[Point], to: Point) -> Vec<Point> {
    let mut points = vec![from];
    for (index, &corner) in corners.iter().enumerate() {
        let before = points[points.len() - 1];
        let after = corners.get(index + 1).copied().unwrap_or(to);
        points.extend([next_to(corner, before), corner, next_to(corner, after)]);
    }
    points.push(to);
    points
}

/// Returns the neighbour of a point on the grid that lies in the direction of another one.
fn next_to(point: Point, other: Point) -> Point {
    let (dx, dy) = (i64::from(other.x) - i64::from(point.x), i64::from(other.y) - i64::from(point.y));
    let longest = dx.abs().max(dy.abs()).max(1);
    let step = |distance: i64| ((2 * distance + longest).div_euclid(2 * longest)) as i32;
    Point { x: point.x + step(dx), y: point.y + step(dy) }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::{cost::COST_MAX, path::dabs};

    const LOOK: Look = Look::plain([0; 3], 16);
    const KINDS: [ShapeKind; 6] = [
        ShapeKind::Rectangle,
        ShapeKind::Ellipse,
        ShapeKind::Diamond,
        ShapeKind::Line,
        ShapeKind::Arrow,
        ShapeKind::Frame,
    ];

    fn line(kind: ShapeKind, area: Area) -> Vec<Vec2> {
        let outline = kind.outline(area, &LOOK).unwrap();
        let (points, pressures): (Vec<_>, Vec<_>) = outline.presses().map(|(point, pen)| (point.px(), pen)).unzip();
        let line: Vec<_> = dabs(&points, &pressures, 2.0, |_| 8).iter().map(|dab| dab.center.into()).collect();
        assert!(line.len() > 1);
        line
    }

    #[test]
    fn an_ellipse_is_round() {
        for radius in [20.0, 300.0] {
            let middle = Vec2::new(50.0, 70.0);
            let area = Area::between(middle - radius, middle + radius).unwrap();
            for point in line(ShapeKind::Ellipse, area) {
                let off = (point.distance(middle) - radius).abs();
                assert!(off < 0.1 + radius / 800.0, "{off} px off at {point}");
            }
        }
    }

    #[test]
    fn outlines_fill_their_areas() {
        let area = Area { x: -800, y: 160, width: 3200, height: 1600, turn: 0 };
        for kind in KINDS {
            let points = line(kind, area);
            let bounds = points.iter().fold(Rect::from_corners(points[0], points[0]), |all, at| all.union_point(*at));
            // An arrow's head reaches beyond its tip.
            let (wanted, most) = (area.px(), if kind == ShapeKind::Arrow { 5.0 } else { 0.3 });
            assert!((bounds.min - wanted.min).abs().max_element() < most, "{kind:?}: {bounds:?}");
            assert!((bounds.max - wanted.max).abs().max_element() < most, "{kind:?}: {bounds:?}");
        }
    }

    #[test]
    fn every_valid_area_has_an_outline_that_people_can_afford() {
        arbtest::arbtest(|u| {
            let mut side = || {
                let longest = *u.choose(&[3, 300, 30_000, COORDINATE_MAX])?;
                u.int_in_range(0..=longest)
            };
            let (x, y) = (side()?, side()?);
            let area =
                Area { x, y, width: side()?.min(COORDINATE_MAX - x), height: side()?.min(COORDINATE_MAX - y), turn: 0 };
            assert!(area.is_valid());
            let kind = *u.choose(&KINDS)?;
            let outline = kind.outline(area, &Look { width: u.int_in_range(1..=2048)?, ..LOOK }).unwrap();
            assert!(outline.cost() <= COST_MAX, "{kind:?} in {area:?} costs {}", outline.cost());
            Ok(())
        });
    }
}
