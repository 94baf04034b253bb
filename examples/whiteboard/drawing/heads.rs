//! The heads of arrows. The usual one is part of an arrow's line, and the others are drawn here.

use super::{
    line_style::{Outline, Part},
    polyline,
};
use crate::board::Head;
use bevy::math::Vec2;
use std::f32::consts::TAU;

/// The length of a head on a line without width, in board pixels.
const SIZE_PX: f32 = 13.0;
/// The number of points on a round head.
const CIRCLE_POINTS: u16 = 16;
/// The diameter of a round head, as a share of the size.
const DIAMETER: f32 = 0.8;

// The corners of heads, as shares of their size. `x` runs from the tip along the arrow.
const TRIANGLE: [[f32; 2]; 4] = [[0.0, 0.0], [1.0, 0.45], [1.0, -0.45], [0.0, 0.0]];
const DIAMOND: [[f32; 2]; 5] = [[0.0, 0.0], [0.625, 0.35], [1.25, 0.0], [0.625, -0.35], [0.0, 0.0]];
const CROWS_FOOT: [[f32; 2]; 3] = [[0.0, 0.5], [1.0, 0.0], [0.0, -0.5]];

/// Returns the length of a head on a line of this width, unless the line is short.
pub fn size(width: f32) -> f32 {
    SIZE_PX + 1.5 * width
}

/// The end of a line.
pub struct Tip {
    at: Vec2,
    /// Points along the line, and is as long as the head.
    back: Vec2,
}

impl Tip {
    pub fn at_start(line: &[Vec2], size: f32) -> Self {
        let covered = polyline::between(line, 0.0, size);
        let [at, behind] = [line.first(), covered.last()].map(|at| at.copied().unwrap_or_default());
        Self { at, back: (behind - at).normalize_or_zero() * size }
    }

    /// Adds a head to an outline. Returns the length of the line that the head replaces.
    pub fn draw(&self, head: Head, outline: &mut Outline) -> f32 {
        let bar = |x| self.corners(&[[x, 0.5], [x, -0.5]]);
        let (lines, replaced) = match head {
            _ if self.back == Vec2::ZERO => return 0.0,
            Head::None | Head::Arrow => return 0.0,
            Head::Triangle | Head::HollowTriangle => (vec![self.corners(&TRIANGLE)], 1.0),
            Head::Diamond | Head::HollowDiamond => (vec![self.corners(&DIAMOND)], DIAMOND[2][0]),
            Head::Dot | Head::Circle => (vec![self.circle()], DIAMETER),
            Head::Bar => (vec![bar(0.0)], 0.0),
            Head::One => (vec![bar(1.0)], 0.0),
            Head::Many => (vec![self.corners(&CROWS_FOOT)], 0.0),
            Head::OneOrMany => (vec![self.corners(&CROWS_FOOT), bar(1.0)], 0.0),
        };
        if matches!(head, Head::Triangle | Head::Diamond | Head::Dot) {
            outline.areas.extend(lines.iter().cloned());
        }
        outline.parts.extend(lines.into_iter().map(Part::solid));
        replaced * self.back.length()
    }

    fn place(&self, shares: Vec2) -> Vec2 {
        self.at + self.back.rotate(shares)
    }

    fn corners(&self, corners: &[[f32; 2]]) -> Vec<(f32, f32)> {
        polyline::with_corners(&corners.iter().map(|&corner| self.place(corner.into())).collect::<Vec<_>>())
    }

    fn circle(&self) -> Vec<(f32, f32)> {
        let angles = (0..=CIRCLE_POINTS).map(|point| f32::from(point % CIRCLE_POINTS) / f32::from(CIRCLE_POINTS) * TAU);
        angles.map(|angle| self.place((Vec2::X + Vec2::from_angle(angle)) * DIAMETER / 2.0).into()).collect()
    }
}
