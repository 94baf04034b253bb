//! Draws lines with few triangles, for boards that are seen from afar.

use super::{Triangles, brush, tessellation};
use crate::board::{
    Pressure,
    path::{self, Dab},
};
use bevy::math::Vec2;
use std::f32::consts::PI;

/// A line has square ends and corners if it is thinner than this many times the tolerance: about a pixel on screen.
const THIN_WIDTH_MAX: f32 = 15.0;
/// Such a line may leave its path by this many times the tolerance, a fifth of a pixel. Its exact edge can't be seen.
const THIN_SLACK: f32 = 2.0;
/// The cosine of half the sharpest turn that a ribbon makes with a single pair of corners, 60°.
const HALF_TURN_COSINE_MIN: f32 = 0.866;

/// Tessellates a line. `pressures` is empty if all are even.
pub fn line(points: &[(f32, f32)], pressures: &[Pressure], width: f32, tolerance: f32) -> Triangles {
    // One half for following the curves, and one for dropping discs.
    let half = tolerance / 2.0;
    let even = if pressures.is_empty() { vec![Pressure::EVEN; points.len()] } else { Vec::new() };
    let all = if pressures.is_empty() { &even } else { pressures };
    let dabs = path::dabs(points, all, width, |curve| brush::pieces(curve, half));
    if dabs.iter().all(|dab| 2.0 * dab.radius < THIN_WIDTH_MAX * tolerance) {
        return ribbon(&thin_out(&dabs, THIN_SLACK * tolerance), None);
    }
    let dabs = thin_out(&dabs, half);
    if dabs.windows(2).all(|ends| widens_gently(ends[0], ends[1], half)) {
        ribbon(&dabs, Some(half))
    } else {
        brush::paint(&dabs, half)
    }
}

/// Returns whether a ribbon between two discs is within the tolerance of their outer tangents.
fn widens_gently(from: Dab, to: Dab, tolerance: f32) -> bool {
    let length_squared = Vec2::from(from.center).distance_squared(to.center.into());
    from.radius.max(to.radius) * (to.radius - from.radius).powi(2) <= 2.0 * tolerance * length_squared
}

/// Drops the discs that lie on straight lines between others, within the tolerance.
fn thin_out(dabs: &[Dab], tolerance: f32) -> Vec<Dab> {
    let (Some(first), Some(last)) = (dabs.first(), dabs.last()) else { return Vec::new() };
    let mut kept = vec![*first];
    let mut chord = Chord::from(*first);
    for pair in dabs.windows(2) {
        if !chord.reaches(pair[1], tolerance) {
            kept.push(pair[0]);
            chord = Chord::from(pair[0]);
            chord.reaches(pair[1], tolerance);
        }
    }
    if dabs.len() > 1 {
        kept.push(*last);
    }
    kept
}

/// The straight lines from a disc that pass all later ones within the tolerance.
struct Chord {
    from: Dab,
    /// The outermost directions.
    sides: Option<[Vec2; 2]>,
    length: f32,
}

impl Chord {
    fn from(from: Dab) -> Self {
        Self { from, sides: None, length: 0.0 }
    }

    /// Returns whether the line can end at a disc. If so, the line has to pass this disc, too.
    fn reaches(&mut self, to: Dab, tolerance: f32) -> bool {
        let way = Vec2::from(to.center) - Vec2::from(self.from.center);
        let length = way.length();
        let is_inside = self.sides.is_none_or(|[right, left]| right.perp_dot(way) >= 0.0 && way.perp_dot(left) >= 0.0);
        let turns_back = length < self.length - tolerance;
        if !is_inside || turns_back || (to.radius - self.from.radius).abs() > tolerance {
            return false;
        }
        self.length = self.length.max(length);
        if length > tolerance {
            let sine = tolerance / length;
            let [right, left] = [-sine, sine].map(|sine| Vec2::new((1.0 - sine * sine).sqrt(), sine).rotate(way));
            self.sides = Some(match self.sides {
                None => [right, left],
                Some([old_right, old_left]) => [
                    if old_right.perp_dot(right) > 0.0 { right } else { old_right },
                    if left.perp_dot(old_left) > 0.0 { left } else { old_left },
                ],
            });
        }
        true
    }
}

/// Draws two triangles for each straight piece. With a tolerance, ends and corners are round within it.
fn ribbon(dabs: &[Dab], tolerance: Option<f32>) -> Triangles {
    let mut triangles = Triangles::with_capacity(2 * dabs.len(), 6 * dabs.len());
    let (Some(first), Some(last)) = (dabs.first(), dabs.last()) else { return triangles };
    let ways =
        dabs.windows(2).map(|pair| (Vec2::from(pair[1].center) - Vec2::from(pair[0].center)).normalize_or(Vec2::X));
    let ways: Vec<_> = ways.collect();
    let [start, end] = [ways.first(), ways.last()].map(|way| way.copied().unwrap_or(Vec2::X));
    // A square end is as large as half a disc.
    let overhang = if tolerance.is_some() { 0.0 } else { PI / 4.0 };
    pair(&mut triangles, Vec2::from(first.center) - start * first.radius * overhang, start.perp() * first.radius);
    for (dab, turn) in dabs[1..].iter().zip(ways.windows(2)) {
        let (center, middle) = (Vec2::from(dab.center), (turn[0] + turn[1]).normalize_or_zero());
        let cosine = middle.dot(turn[0]);
        if cosine >= HALF_TURN_COSINE_MIN && tolerance.is_none_or(|limit| dab.radius / cosine - dab.radius <= limit) {
            pair(&mut triangles, center, middle.perp() * (dab.radius / cosine));
        } else {
            // Pairs that rotate around the corner make it round.
            let angle = turn[0].angle_to(turn[1]);
            let steps = tolerance.map_or(1, |tolerance| brush::arc_pieces(angle, dab.radius, tolerance));
            let turns = (0..=steps).map(|step| Vec2::from_angle(angle * step as f32 / steps as f32));
            turns.for_each(|by| pair(&mut triangles, center, by.rotate(turn[0].perp()) * dab.radius));
        }
    }
    pair(&mut triangles, Vec2::from(last.center) + end * last.radius * overhang, end.perp() * last.radius);
    for disc in [first, last].into_iter().filter_map(|dab| Some(tessellation::disc(dab.center, dab.radius, tolerance?)))
    {
        tessellation::append(&mut triangles, &disc, |at| at);
    }
    triangles
}

/// Continues a ribbon to the corners on both sides of a point.
fn pair(triangles: &mut Triangles, center: Vec2, side: Vec2) {
    let next = triangles.vertices.len() as u32;
    triangles.vertices.extend([(center + side).to_array(), (center - side).to_array()]);
    if next >= 2 {
        triangles.indices.extend([next - 2, next - 1, next, next, next - 1, next + 1]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A hundred points on a circle.
    fn circle(radius: f32) -> Vec<(f32, f32)> {
        let angles = (0..=100).map(|point| point as f32 / 100.0 * 2.0 * PI);
        angles.map(|angle| (radius * angle.cos(), radius * angle.sin())).collect()
    }

    #[test]
    fn a_greater_tolerance_takes_fewer_triangles_and_is_kept() {
        let mut before = usize::MAX;
        for tolerance in [0.05, 0.2, 1.0, 4.0] {
            let triangles = line(&circle(50.0), &[], 2.0, tolerance);
            let count = triangles.indices.len() / 3;
            assert!(count < before, "{count} triangles for {tolerance}");
            before = count;
            for [x, y] in triangles.vertices {
                // Corners are mitred, and the ends are square.
                assert!((49.0 - 2.0 * tolerance..51.5 + tolerance).contains(&x.hypot(y)), "{x}, {y} for {tolerance}");
            }
        }
        assert!(before <= 24, "{before}");
    }

    #[test]
    fn lines_that_turn_back_keep_their_ends() {
        let triangles = line(&[(0.0, 0.0), (100.0, 0.0), (2.0, 0.0)], &[], 1.0, 1.0);
        let farthest = triangles.vertices.iter().map(|[x, _]| *x).fold(0.0, f32::max);
        assert!(farthest > 70.0, "{farthest}");
    }

    #[test]
    fn a_dot_is_a_square() {
        let triangles = line(&[(7.0, 7.0)], &[], 2.0, 1.0);
        assert_eq!((triangles.vertices.len(), triangles.indices.len()), (4, 6));
    }
}
