//! Rectangles on the board's grid, which can be turned.

use super::stroke::{COORDINATE_MAX, Point, STEPS_PER_PX};
use bevy::math::{Rect, Rot2, Vec2};
use serde::{Deserialize, Serialize};
use std::f32::consts::TAU;

/// The area that an element covers, in grid steps. Negative lengths mirror the element. A line runs from the first
/// corner to the opposite one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Area {
    pub x: i32,
    pub y: i32,
    pub width: i32,
    pub height: i32,
    /// How far the area is turned clockwise about its middle, in parts of [`FULL_TURN`].
    pub turn: u16,
}

/// The number of angles that an area can have.
const FULL_TURN: f32 = 65_536.0;

impl Area {
    /// Returns the area between two corners, given in pixels. Returns `None` if it isn't on the board.
    pub fn between(from: Vec2, to: Vec2) -> Option<Self> {
        let (from, to) = (Point::nearest(from.x, from.y)?, Point::nearest(to.x, to.y)?);
        Some(Self { x: from.x, y: from.y, width: to.x - from.x, height: to.y - from.y, turn: 0 })
    }

    /// Returns the smallest area that contains all points. There must be at least one.
    pub fn around(points: &[Point]) -> Self {
        let (mut low, mut high) = (points[0], points[0]);
        for point in points {
            (low.x, low.y) = (low.x.min(point.x), low.y.min(point.y));
            (high.x, high.y) = (high.x.max(point.x), high.y.max(point.y));
        }
        Self { x: low.x, y: low.y, width: high.x - low.x, height: high.y - low.y, turn: 0 }
    }

    /// Returns whether the whole area is on the board.
    pub fn is_valid(self) -> bool {
        let ends = [(self.x, self.width), (self.y, self.height)].map(|(from, length)| {
            let from = i64::from(from);
            from.abs().max((from + i64::from(length)).abs())
        });
        ends.iter().all(|farthest| *farthest <= i64::from(COORDINATE_MAX))
    }

    /// Returns the same area without negative lengths.
    pub fn upright(self) -> Self {
        let Self { x, y, width, height, turn } = self;
        Self { x: x.min(x + width), y: y.min(y + height), width: width.abs(), height: height.abs(), turn }
    }

    /// Returns an area of the same size with its first corner at this position, given in pixels.
    pub fn moved_to(self, corner: Vec2) -> Option<Self> {
        let corner = Point::nearest(corner.x, corner.y)?;
        Some(Self { x: corner.x, y: corner.y, ..self }).filter(|area| area.is_valid())
    }

    /// Returns the same area, turned to this angle in radians.
    pub fn turned_to(self, angle: f32) -> Self {
        Self { turn: (angle.rem_euclid(TAU) / TAU * FULL_TURN).round() as u32 as u16, ..self }
    }

    /// Returns how far the area is turned clockwise, in radians.
    pub fn angle(self) -> f32 {
        f32::from(self.turn) / FULL_TURN * TAU
    }

    /// Returns where a point of the area lies after it has been turned, in pixels.
    pub fn turn_point(self, point: Vec2) -> Vec2 {
        self.rotate(point, self.angle())
    }

    /// Returns the corners of a rectangle that turns with this area.
    pub fn turn_corners(self, Rect { min, max }: Rect) -> [Vec2; 4] {
        [min, min.with_x(max.x), max, max.with_x(min.x)].map(|corner| self.turn_point(corner))
    }

    /// Returns the first corner and the size of a whole picture, before it is turned, if these shares of it fill the area.
    /// Mirrored sides are negative.
    pub fn uncropped(self, part: Option<Rect>) -> (Vec2, Vec2) {
        let ((from, to), part) = (self.corners(), part.unwrap_or(Rect::new(0.0, 0.0, 1.0, 1.0)));
        let size = (to - from) / part.size();
        (from - part.min * size, size)
    }

    /// Returns the part with these shares of the width and height, turned like the whole.
    pub fn part(self, shares: Rect) -> Option<Self> {
        let whole = self.px();
        let middle = self.turn_point(whole.min + shares.center() * whole.size());
        let half = shares.half_size() * whole.size();
        Some(Self { turn: self.turn, ..Self::between(middle - half, middle + half)? })
    }

    /// Returns where a point of the turned area was before, in pixels.
    pub fn turn_back(self, point: Vec2) -> Vec2 {
        self.rotate(point, -self.angle())
    }

    fn rotate(self, point: Vec2, angle: f32) -> Vec2 {
        if self.turn == 0 {
            return point;
        }
        let middle = self.px().center();
        middle + Rot2::radians(angle) * (point - middle)
    }

    /// Returns the smallest upright rectangle around the turned area, in pixels.
    pub fn bounds(self) -> Rect {
        let area = self.px();
        if self.turn == 0 {
            return area;
        }
        let turn = Rot2::radians(self.angle());
        let (sin, cos) = (turn.sin.abs(), turn.cos.abs());
        let Vec2 { x, y } = area.size();
        Rect::from_center_size(area.center(), Vec2::new(x * cos + y * sin, x * sin + y * cos))
    }

    /// Returns both corners in pixels, before the area is turned.
    pub fn corners(self) -> (Vec2, Vec2) {
        let corner = Vec2::new(self.x as f32, self.y as f32) / STEPS_PER_PX;
        (corner, corner + Vec2::new(self.width as f32, self.height as f32) / STEPS_PER_PX)
    }

    /// Returns both corners in pixels, after the area is turned. They are the ends of a line.
    pub fn ends(self) -> [Vec2; 2] {
        <[Vec2; 2]>::from(self.corners()).map(|corner| self.turn_point(corner))
    }

    /// Returns the area with the same turn and other [ends](Self::ends). Returns `None` if it isn't on the board.
    pub fn with_ends(self, [from, to]: [Vec2; 2]) -> Option<Self> {
        let turned = Self { turn: self.turn, ..Self::between(from, to)? };
        Some(Self { turn: self.turn, ..Self::between(turned.turn_back(from), turned.turn_back(to))? })
    }

    /// Converts to pixels, without the turn.
    pub fn px(self) -> Rect {
        let (from, to) = self.corners();
        Rect::from_corners(from, to)
    }

    /// Moves, stretches and turns this area along with another one. Returns `None` if any of them isn't on the board.
    pub fn following(self, before: Self, after: Self) -> Option<Self> {
        if ![self, before, after].into_iter().all(Self::is_valid) {
            return None;
        }
        let from = before.map(Point { x: self.x, y: self.y }, after);
        let to = before.map(Point { x: self.x + self.width, y: self.y + self.height }, after);
        let (width, height) = (to.x.checked_sub(from.x)?, to.y.checked_sub(from.y)?);
        let turn = self.turn.wrapping_add(after.turn.wrapping_sub(before.turn));
        Some(Self { x: from.x, y: from.y, width, height, turn }).filter(|area| area.is_valid())
    }

    /// Moves a point of this area to the same place in another one.
    pub fn map(self, point: Point, to: Self) -> Point {
        Point {
            x: map(point.x, (self.x, self.width), (to.x, to.width)),
            y: map(point.y, (self.y, self.height), (to.y, to.height)),
        }
    }
}

/// Moves a coordinate from one range to the same place in another one. Ranges have a start and a length.
pub(super) fn map(at: i32, (from, length): (i32, i32), (to, new_length): (i32, i32)) -> i32 {
    let offset = i64::from(at) - i64::from(from);
    let offset = if length == new_length || length == 0 {
        offset
    } else {
        // Rounds to the nearest step.
        let (part, whole) = (2 * offset * i64::from(new_length), 2 * i64::from(length));
        (part + whole.abs() / 2).div_euclid(whole)
    };
    (i64::from(to) + offset) as i32
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn areas_off_the_board_are_invalid() {
        let (from, to) = (Vec2::new(-10.0, 20.0), Vec2::new(300.5, 220.25));
        assert_eq!(Area::between(from, to).unwrap().corners(), (from, to));
        assert_eq!(Area::between(from, Vec2::splat(2e6)), None);
        assert_eq!(Area::between(Vec2::NAN, to), None);
        let valid = Area { width: 8, height: -8, ..Area::default() };
        assert!(valid.is_valid());
        for (x, width) in [(COORDINATE_MAX, 1), (i32::MIN, 0), (i32::MAX, 1), (1, i32::MAX), (0, i32::MIN)] {
            assert!(!Area { x, width, ..valid }.is_valid(), "{x}, {width}");
        }
    }

    #[test]
    fn a_point_keeps_its_place_when_an_area_is_moved_resized_or_mirrored() {
        let area = Area { x: 10, y: 10, width: 100, ..Area::default() };
        let point = Point { x: 60, y: 10 };
        assert_eq!(area.map(point, Area { x: 0, y: 50, ..area }), Point { x: 50, y: 50 });
        assert_eq!(area.map(point, Area { width: 300, height: 40, ..area }), Point { x: 160, y: 10 });
        assert_eq!(area.map(point, Area { width: 0, ..area }), Point { x: 10, y: 10 });
        let mirrored = Area { x: 110, width: -100, ..area };
        assert_eq!(area.map(Point { x: 30, y: 10 }, mirrored), Point { x: 90, y: 10 });
        assert_eq!(mirrored.map(Point { x: 90, y: 10 }, area), Point { x: 30, y: 10 });
    }

    #[test]
    fn an_area_turns_about_its_middle() {
        let area = Area::between(Vec2::new(0.0, 0.0), Vec2::new(100.0, 20.0)).unwrap();
        let upright = area.turned_to(TAU / 4.0);
        assert_eq!((upright.angle(), upright.px()), (TAU / 4.0, area.px()));
        assert!(upright.turn_point(Vec2::new(100.0, 10.0)).distance(Vec2::new(50.0, 60.0)) < 1e-4);
        assert!(upright.turn_back(Vec2::new(50.0, 60.0)).distance(Vec2::new(100.0, 10.0)) < 1e-4);
        assert!(upright.bounds().min.distance(Vec2::new(40.0, -40.0)) < 1e-4);
        assert_eq!(area.turned_to(TAU - 1e-6), area);
        assert_eq!(area.turned_to(-TAU / 4.0), area.turned_to(3.0 * TAU / 4.0));
    }
}
