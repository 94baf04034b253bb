//! Estimates how many vertices a stroke takes, so that nobody can make everybody's windows slow with a few bytes.
//!
//! All peers must refuse the same strokes, so this uses only integers.

use super::{LineStyle, STEPS_PER_PX, Stroke, pressure::Pressure, stroke::Point};

/// The maximum cost of a stroke. A stroke drawn by hand is far below it; longer ones are split.
pub const COST_MAX: u64 = 60_000;
/// The number of vertices per straight piece of the line.
const PIECE_VERTICES: u64 = 7;
/// The maximum number of straight pieces per curve.
const PIECES_MAX: u64 = 64;
/// The most dashes or dots that count towards a line's cost. If it has more, they are drawn with fewer corners.
pub const DASHES_MAX: u64 = 120;
/// The most points that a line gets so that it looks drawn by hand.
pub const SKETCH_POINTS_MAX: u64 = 48;
/// Turns are measured in thousandths of a full turn's gap.
const FULL_TURN: u64 = 1_000;

/// Returns the approximate number of vertices of the line through these points. `width` is in grid steps.
pub fn cost(points: &[Point], pressures: &[Pressure], width: u16) -> u64 {
    let widening = if pressures.is_empty() { 1 } else { 2 };
    let circle = circle(u64::from(width) * widening);
    let corners = points.windows(3).map(|corner| {
        let (from, to) = (step(corner[0], corner[1]), step(corner[1], corner[2]));
        pieces(from, to) * PIECE_VERTICES + circle * turn(from, to) / FULL_TURN
    });
    let tapers = points.windows(2).zip(pressures.windows(2)).map(|(ends, pressures)| {
        let (x, y) = step(ends[0], ends[1]);
        let length = (x.unsigned_abs() + y.unsigned_abs()).max(1);
        let widening = u64::from(width) * u64::from(pressures[0].0.abs_diff(pressures[1].0)) / 256;
        circle * (2 * FULL_TURN * widening / length).min(FULL_TURN) / FULL_TURN
    });
    2 * circle + corners.sum::<u64>() + tapers.sum::<u64>()
}

/// Returns the approximate number of vertices of a shape's line.
pub fn line_cost(line: &Stroke, style: LineStyle, is_sketchy: bool) -> u64 {
    let cost = line.cost() + if is_sketchy { SKETCH_POINTS_MAX * PIECE_VERTICES } else { 0 };
    if style == LineStyle::Solid {
        return if is_sketchy { 2 * cost } else { cost };
    }
    let lengths =
        line.grid().windows(2).map(|ends| step(ends[0], ends[1])).map(|(x, y)| x.unsigned_abs() + y.unsigned_abs());
    let shortest = 6 * STEPS_PER_PX as u64 + u64::from(line.width_steps());
    let dashes = (lengths.sum::<u64>() / shortest + 1).min(DASHES_MAX);
    cost + 2 * dashes * circle(u64::from(line.width_steps()))
}

/// Returns how many vertices all dashes of a long line may take. Elements take up to three times their cost.
pub fn dash_vertices_max(width: u16) -> u64 {
    5 * DASHES_MAX * circle(width.into())
}

/// Returns the approximate number of vertices of a circle. It needs about 14 √r, with the radius in pixels, and a grid
/// step is an eighth of a pixel.
fn circle(diameter: u64) -> u64 {
    5 * (diameter / 2).isqrt() + 8
}

/// Returns the approximate number of vertices that fill the inside of a line.
pub fn fill_cost(points: &[Point]) -> u64 {
    let corners = points.windows(3).map(|corner| pieces(step(corner[0], corner[1]), step(corner[1], corner[2])));
    corners.sum::<u64>() + 2
}

/// Returns the approximate number of straight pieces that replace a curve.
fn pieces(from: (i64, i64), to: (i64, i64)) -> u64 {
    let bend = (to.0 - from.0).unsigned_abs() + (to.1 - from.1).unsigned_abs();
    bend.isqrt().clamp(1, PIECES_MAX)
}

fn step(from: Point, to: Point) -> (i64, i64) {
    (i64::from(to.x) - i64::from(from.x), i64::from(to.y) - i64::from(from.y))
}

/// Returns how sharply a line turns, from zero to [`FULL_TURN`]. A curve makes a wide turn in many small steps.
fn turn(from: (i64, i64), to: (i64, i64)) -> u64 {
    let dot = from.0 * to.0 + from.1 * to.1;
    if dot <= 0 {
        return FULL_TURN;
    }
    let cross = (from.0 * to.1 - from.1 * to.0).unsigned_abs();
    // The tangent of the angle is at least as large as the angle.
    (cross.saturating_mul(FULL_TURN) / dot.unsigned_abs()).min(FULL_TURN)
}
