//! Measures and cuts lines that consist of straight pieces.

use super::{brush, tessellation::TOLERANCE_PX};
use crate::board::{
    Pressure,
    path::{self, Curve},
};
use bevy::math::{Rect, Vec2};

/// How far from a corner the points lie that keep it sharp, in board pixels.
const CORNER_PX: f32 = 0.125;

/// Replaces the curves of the line through some points with straight pieces.
pub fn straight_pieces(points: &[(f32, f32)], pieces: impl Fn(Curve) -> u16) -> Vec<Vec2> {
    let pressures = vec![Pressure::EVEN; points.len()];
    path::dabs(points, &pressures, 1.0, pieces).iter().map(|dab| dab.center.into()).collect()
}

/// Does the same with so many pieces that nobody sees them.
pub fn exact(points: &[(f32, f32)]) -> Vec<Vec2> {
    straight_pieces(points, |curve @ [from, control, to]| {
        // A line that is cut several times would otherwise get more pieces each time, even where it is straight.
        let bulge = path::distance_to_line(control, from, to);
        brush::pieces(curve, TOLERANCE_PX).min((bulge / TOLERANCE_PX).sqrt().ceil().max(1.0) as u16)
    })
}

/// Returns the points of a line again. They lie so close together in its curves that it keeps its shape.
pub fn points(line: &[Vec2]) -> Vec<(f32, f32)> {
    line.iter().map(|&at| at.into()).collect()
}

/// Returns the points of a line with sharp corners. Without further points beside them, it would be a curve.
pub fn with_corners(corners: &[Vec2]) -> Vec<(f32, f32)> {
    let sides = corners.windows(2).flat_map(|ends| {
        let step = (ends[1] - ends[0]).clamp_length_max(2.0 * CORNER_PX) / 2.0;
        [ends[0], ends[0] + step, ends[1] - step]
    });
    sides.chain(corners.last().copied()).map(Into::into).collect()
}

pub fn length(line: &[Vec2]) -> f32 {
    line.windows(2).map(|ends| ends[0].distance(ends[1])).sum()
}

/// Returns the part of a line between two distances from its beginning.
pub fn between(line: &[Vec2], from: f32, to: f32) -> Vec<Vec2> {
    let (mut part, mut walked) = (Vec::new(), 0.0);
    for ends in line.windows(2) {
        let length = ends[0].distance(ends[1]);
        let at =
            |distance: f32| ends[0].lerp(ends[1], ((distance - walked) / length.max(f32::EPSILON)).clamp(0.0, 1.0));
        if part.is_empty() && from <= walked + length {
            part.push(at(from));
        }
        if !part.is_empty() && to > from {
            part.push(at(to.min(walked + length)));
        }
        walked += length;
        if to <= walked {
            break;
        }
    }
    part
}

/// Returns the parts of a line that lie outside a rectangle.
pub fn outside(line: &[Vec2], gap: Rect) -> Vec<Vec<Vec2>> {
    let (mut parts, mut part) = (Vec::new(), line[..line.len().min(1)].to_vec());
    for ends in line.windows(2) {
        let Some([enters, leaves]) = shares_inside(ends[0], ends[1], gap) else {
            part.push(ends[1]);
            continue;
        };
        part.extend((enters > 0.0).then(|| ends[0].lerp(ends[1], enters)));
        let next = (leaves < 1.0).then(|| ends[0].lerp(ends[1], leaves)).into_iter().chain([ends[1]]).collect();
        parts.extend(Some(std::mem::replace(&mut part, next)).filter(|part| part.len() > 1));
    }
    parts.extend(Some(part).filter(|part| part.len() > 1));
    parts
}

/// Returns where the way between two points enters and leaves a rectangle, as shares of its length.
pub fn shares_inside(from: Vec2, to: Vec2, rect: Rect) -> Option<[f32; 2]> {
    let (way, mut enters, mut leaves) = (to - from, 0.0_f32, 1.0_f32);
    for axis in 0..2 {
        if way[axis] == 0.0 {
            (rect.min[axis]..=rect.max[axis]).contains(&from[axis]).then_some(())?;
            continue;
        }
        let [a, b] = [rect.min, rect.max].map(|side| (side[axis] - from[axis]) / way[axis]);
        (enters, leaves) = (enters.max(a.min(b)), leaves.min(a.max(b)));
    }
    (enters <= leaves).then_some([enters, leaves])
}
