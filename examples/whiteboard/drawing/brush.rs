//! Tessellates lines of varying width: the area swept by a disc that changes size as it moves along a path.
//!
//! Two neighbouring discs are joined by a straight piece, bounded by their outer tangents. Sectors of the discs fill
//! the gaps between the pieces where the line turns or changes width, and round off its ends. Pieces and sectors share
//! their corners, so there are no cracks between them. They overlap on the inside of turns, which opaque ink hides.

use super::Triangles;
use crate::board::path::{Curve, Dab};
use bevy::math::{Rot2, Vec2};
use std::f32::consts::{PI, TAU};

/// The smallest turn with a visible gap, in radians.
const TURN_MIN: f32 = 1e-4;
/// From this turn on, about 172°, rounding errors decide which side the gap is on, so the whole disc is drawn.
const TURN_BACK: f32 = 3.0;
/// The maximum number of straight pieces per curve.
pub const PIECES_MAX: f32 = 64.0;

/// Returns the number of straight pieces that approximate a curve within the tolerance.
pub fn pieces(curve: Curve, tolerance: f32) -> u16 {
    (bend(curve) / (4.0 * tolerance)).sqrt().ceil().clamp(1.0, PIECES_MAX) as u16
}

/// Returns the same for an arc.
pub fn arc_pieces(angle: f32, radius: f32, tolerance: f32) -> u32 {
    let step = 2.0 * (1.0 - tolerance / radius).clamp(0.0, 1.0).acos();
    (angle.abs() / step).ceil().max(1.0) as u32
}

/// Returns how far a curve is from a straight line that is travelled at constant speed.
pub fn bend(curve: Curve) -> f32 {
    let [from, control, to] = curve.map(Vec2::from);
    (from - 2.0 * control + to).length()
}

/// Tessellates the line through these discs.
pub fn paint(dabs: &[Dab], tolerance: f32) -> Triangles {
    let mut canvas = Canvas { triangles: Triangles::new(), tolerance };
    let Some((&first, rest)) = dabs.split_first() else { return canvas.triangles };
    let mut from = canvas.disc(first);
    let mut before: Option<Sides> = None;
    for &dab in rest {
        let to = canvas.disc(dab);
        let Some(sides) = Sides::between(&from, &to) else { continue };
        match before {
            Some(before) => canvas.turn(&from, before, sides),
            None => canvas.sector(&from, sides.right, -(PI + 2.0 * sides.lean)),
        }
        canvas.piece(&from, &to, sides);
        (from, before) = (to, Some(sides));
    }
    match before {
        Some(sides) => canvas.sector(&from, sides.left, -(PI - 2.0 * sides.lean)),
        None => canvas.sector(&from, Vec2::X, TAU),
    }
    canvas.triangles
}

#[derive(Clone, Copy)]
struct Disc {
    middle: Vec2,
    radius: f32,
    /// The vertex in the middle.
    corner: u32,
}

/// The directions from the centres of two discs to the points where their outer tangents touch them.
#[derive(Clone, Copy)]
struct Sides {
    left: Vec2,
    right: Vec2,
    /// The angle between these directions and the perpendicular. Positive where the line narrows, negative where it
    /// widens.
    lean: f32,
}

impl Sides {
    /// Returns `None` if both discs have the same centre.
    fn between(from: &Disc, to: &Disc) -> Option<Self> {
        let way = to.middle - from.middle;
        let ahead = way.try_normalize()?;
        // If one disc contains the other, there are no tangents. With the maximum lean, the piece lies within the
        // larger disc.
        let lean = ((from.radius - to.radius) / way.length()).clamp(-1.0, 1.0).asin();
        let (left, right) = (Rot2::radians(PI / 2.0 - lean), Rot2::radians(lean - PI / 2.0));
        Some(Self { left: left * ahead, right: right * ahead, lean })
    }
}

struct Canvas {
    triangles: Triangles,
    tolerance: f32,
}

impl Canvas {
    fn corner(&mut self, point: Vec2) -> u32 {
        self.triangles.vertices.push(point.to_array());
        self.triangles.vertices.len() as u32 - 1
    }

    fn disc(&mut self, dab: Dab) -> Disc {
        let middle = Vec2::from(dab.center);
        Disc { middle, radius: dab.radius, corner: self.corner(middle) }
    }

    fn piece(&mut self, from: &Disc, to: &Disc, sides: Sides) {
        for side in [sides.left, sides.right] {
            let edge = [from, to].map(|disc| self.corner(disc.middle + side * disc.radius));
            self.triangles.indices.extend([from.corner, edge[0], edge[1], from.corner, edge[1], to.corner]);
        }
    }

    /// Fills the gap between two pieces that meet at a disc.
    fn turn(&mut self, disc: &Disc, before: Sides, after: Sides) {
        let left = before.left.angle_to(after.left);
        let right = before.right.angle_to(after.right);
        if left.abs().max(right.abs()) >= TURN_BACK {
            return self.sector(disc, Vec2::X, TAU);
        }
        // Angles increase to the left, so the gap on the left opens clockwise, and the one on the right
        // counterclockwise.
        if left < -TURN_MIN {
            self.sector(disc, before.left, left);
        }
        if right > TURN_MIN {
            self.sector(disc, before.right, right);
        }
    }

    /// Draws a sector of a disc, starting in the direction `from`.
    fn sector(&mut self, disc: &Disc, from: Vec2, angle: f32) {
        let steps = arc_pieces(angle, disc.radius, self.tolerance);
        let mut last = self.corner(disc.middle + from * disc.radius);
        for i in 1..=steps {
            let direction = Rot2::radians(angle * i as f32 / steps as f32) * from;
            let next = self.corner(disc.middle + direction * disc.radius);
            self.triangles.indices.extend([disc.corner, last, next]);
            last = next;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{super::tessellation::TOLERANCE_PX, *};

    fn dab(x: f32, y: f32, radius: f32) -> Dab {
        Dab { center: (x, y), radius }
    }

    /// Returns the height of the triangles at `x`.
    fn height(triangles: &Triangles, x: f32) -> f32 {
        let ys = triangles.vertices.iter().filter(|[at, _]| (at - x).abs() < 1e-3).map(|[_, y]| *y);
        ys.clone().fold(f32::MIN, f32::max) - ys.fold(f32::MAX, f32::min)
    }

    #[test]
    fn the_outline_is_as_wide_as_the_discs() {
        let triangles = paint(&[dab(0.0, 0.0, 2.0), dab(50.0, 0.0, 2.0), dab(100.0, 0.0, 2.0)], TOLERANCE_PX);
        for x in [0.0, 50.0, 100.0] {
            assert!((height(&triangles, x) - 4.0).abs() < 1e-3);
        }
        let farthest = triangles.vertices.iter().map(|[x, _]| *x).fold(0.0, f32::max);
        assert!((101.95..=102.001).contains(&farthest), "the end is round: {farthest}");
    }

    #[test]
    fn the_larger_of_two_nested_discs_is_drawn() {
        for dabs in [[dab(0.0, 0.0, 5.0), dab(1.0, 0.0, 2.0)], [dab(1.0, 0.0, 2.0), dab(0.0, 0.0, 5.0)]] {
            let triangles = paint(&dabs, TOLERANCE_PX);
            let farthest = triangles.vertices.iter().map(|[x, y]| x.hypot(*y)).fold(0.0, f32::max);
            assert!((farthest - 5.0).abs() < 1e-3, "{farthest}");
        }
    }

    #[test]
    fn gentle_lines_take_few_triangles() {
        let gentle: Vec<_> = (0..100).map(|i| dab(i as f32, (i as f32 / 50.0).sin(), 2.0 + i as f32 / 100.0)).collect();
        let triangles = paint(&gentle, TOLERANCE_PX).indices.len() / 3;
        assert!(triangles <= 700, "{triangles} triangles");
    }
}
