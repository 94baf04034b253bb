//! Fills shapes with parallel, crossing or zigzag lines.

use super::{Triangles, brush, polyline};
use crate::board::{Drawn, FillStyle};
use bevy::math::Vec2;

/// The most lines in one direction. A larger shape has wider lines that lie further apart.
pub const LINES_MAX: usize = 200;
/// The distance between lines, as a multiple of their width.
const SPACING: f32 = 8.0;
/// In board pixels.
const WIDTH_MIN_PX: f32 = 1.0;
/// Lines are at least this many times as wide as the tolerance, so that they don't fall between the pixels.
const WIDTH_PER_TOLERANCE: f32 = 10.0;
/// The direction of the lines in radians, as in Excalidraw.
const ANGLE: f32 = -0.855;
/// How far the ends of the lines may miss a curved outline, in board pixels.
const OUTLINE_TOLERANCE_PX: f32 = 0.25;

/// The lines inside a shape, before its area is turned.
pub struct Hatching {
    pub lines: Vec<[Vec2; 2]>,
    pub width: f32,
}

impl Hatching {
    /// Returns `None` unless the element has a fill that consists of lines.
    pub fn of(drawn: &Drawn, tolerance: f32) -> Option<Self> {
        let style = drawn.look.fill.map(|_| drawn.look.fill_style).filter(|style| *style != FillStyle::Solid)?;
        let points: Vec<_> = drawn.line.points().collect();
        let outline = polyline::straight_pieces(&points, |curve| brush::pieces(curve, OUTLINE_TOLERANCE_PX));
        let mut width = (drawn.line.width() / 2.0).max(WIDTH_MIN_PX);
        // Doubling keeps every second line in place.
        loop {
            let lines = (width >= WIDTH_PER_TOLERANCE * tolerance).then(|| lines(&outline, style, SPACING * width));
            if let Some(lines) = lines.flatten() {
                return Some(Self { lines, width });
            }
            width *= 2.0;
        }
    }

    pub fn triangles(&self) -> Triangles {
        let mut triangles = Triangles::with_capacity(4 * self.lines.len(), 6 * self.lines.len());
        for &[from, to] in &self.lines {
            let (side, first) = ((to - from).perp().normalize_or_zero() * self.width / 2.0, triangles.vertices.len());
            triangles.vertices.extend([from - side, from + side, to + side, to - side].map(|at| at.to_array()));
            triangles.indices.extend([0, 1, 2, 0, 2, 3].map(|corner| first as u32 + corner));
        }
        triangles
    }
}

/// Returns `None` if there would be too many lines.
fn lines(outline: &[Vec2], style: FillStyle, spacing: f32) -> Option<Vec<[Vec2; 2]>> {
    let along = Vec2::from_angle(ANGLE);
    Some(match style {
        FillStyle::Solid | FillStyle::Hachure => rows(outline, along, spacing)?.concat(),
        FillStyle::CrossHatch => {
            [rows(outline, along, spacing)?.concat(), rows(outline, along.perp(), spacing)?.concat()].concat()
        }
        FillStyle::Zigzag => zigzag(&rows(outline, along, spacing / 2.0)?),
    })
}

/// Returns what lies inside a closed outline of each of many parallel lines, or `None` if there are too many pieces.
fn rows(outline: &[Vec2], along: Vec2, spacing: f32) -> Option<Vec<Vec<[Vec2; 2]>>> {
    // The lines move with the shape.
    let origin = outline.first().copied().unwrap_or_default();
    let row_of = |at: Vec2| along.perp_dot(at - origin) / spacing - 0.5;
    let mut crossings = Vec::new();
    for (&from, &to) in outline.iter().zip(outline.iter().cycle().skip(1)) {
        let (start, end) = (row_of(from), row_of(to));
        for row in start.min(end).ceil() as i32..start.max(end).ceil() as i32 {
            if crossings.len() == 2 * LINES_MAX {
                return None;
            }
            crossings.push((row, from.lerp(to, (row as f32 - start) / (end - start))));
        }
    }
    crossings.sort_by(|(a, at_a), (b, at_b)| a.cmp(b).then(along.dot(*at_a).total_cmp(&along.dot(*at_b))));
    let pieces = |row: &[(i32, Vec2)]| row.as_chunks().0.iter().map(|[from, to]| [from.1, to.1]).collect();
    Some(crossings.chunk_by(|a, b| a.0 == b.0).map(pieces).collect())
}

/// Leads each line to the other end of its neighbour. Lines stay parallel where the outline has a notch between two rows.
fn zigzag(rows: &[Vec<[Vec2; 2]>]) -> Vec<[Vec2; 2]> {
    let lines = rows.iter().enumerate().flat_map(|(index, row)| {
        let next = rows.get(index + 1).filter(|next| next.len() == row.len()).unwrap_or(row);
        row.iter().zip(next).map(move |(line, next)| [line[index % 2], next[1 - index % 2]])
    });
    lines.collect()
}
