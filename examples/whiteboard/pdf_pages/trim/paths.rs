//! Removes the parts of paths that are out of sight. Some documents draw all of a page's letters as one path.

use super::content::{Walk, numbers};
use hayro::kurbo::{Point, Rect, Vec2};
use lopdf::content::Operation;

/// How far a sharp corner can reach beyond its point, as a multiple of the line's width. This is PDF's default.
const CORNER_REACH: f64 = 5.0;
/// Readers draw every line at least a pixel wide. In points.
const HAIRLINE: f64 = 0.5;
/// A rectangle has four corners, and may return to the first.
const RECTANGLE_POINTS_MAX: usize = 5;

/// The path that is being built.
#[derive(Default)]
pub struct Path {
    parts: Vec<Subpath>,
    /// The instruction that makes it a clipping path.
    clipping: Option<Operation>,
}

struct Subpath {
    operations: Vec<Operation>,
    /// The box around its points, in the content's own coordinates.
    area: Rect,
    points: usize,
}

impl Path {
    pub fn add(&mut self, operation: Operation) {
        let points: Vec<Point> = match (&*operation.operator, &numbers(&operation)[..]) {
            ("W" | "W*", _) => return self.clipping = Some(operation),
            ("re", &[x, y, width, height]) => vec![Point::new(x, y), Point::new(x, y) + Vec2::new(width, height)],
            (_, numbers) => numbers.as_chunks().0.iter().map(|&[x, y]| Point::new(x, y)).collect(),
        };
        if matches!(&*operation.operator, "m" | "re") || self.parts.is_empty() {
            let start = points.first().copied().unwrap_or_default();
            self.parts.push(Subpath { operations: Vec::new(), area: Rect::from_points(start, start), points: 0 });
        }
        let part = self.parts.last_mut().expect("one was just added");
        part.area = points.iter().fold(part.area, |area, point| area.union_pt(*point));
        part.points += points.len();
        part.operations.push(operation);
    }
}

impl Walk<'_, '_> {
    pub(super) fn paint_path(&mut self, mut painting: Operation) {
        let Path { mut parts, clipping } = std::mem::take(&mut self.path);
        let count = parts.len();
        if self.is_in_hidden_layer() {
            painting = Operation::new("n", Vec::new());
        }
        let paints = painting.operator != "n";
        let has_line = painting.operator.starts_with(['S', 's', 'B', 'b']);
        let reach = if has_line { CORNER_REACH * self.state.line_width.abs() } else { 0.0 };
        let transform = self.state.transform;
        parts.retain(|part| {
            let area = transform.transform_rect_bbox(part.area.inflate(reach, reach)).inflate(HAIRLINE, HAIRLINE);
            (paints || clipping.is_some()) && self.state.clipped(area).is_some()
        });
        self.removed += count - parts.len();

        let area = parts.iter().map(|part| transform.transform_rect_bbox(part.area)).reduce(|all, one| all.union(one));
        let shown = area.and_then(|area| self.state.clipped(area));
        if let Some(shown) = shown.filter(|_| painting.operator.starts_with(['f', 'F', 'B', 'b'])) {
            self.note_fill(shown, matches!(&parts[..], [only] if only.points <= RECTANGLE_POINTS_MAX));
        }
        if clipping.is_some() && count > 0 {
            self.state.clip = shown;
        }
        if parts.is_empty() && (clipping.is_none() || count == 0) {
            return;
        }
        self.drawn += usize::from(paints && !parts.is_empty());
        // A clipping path that has lost all of its parts still hides everything.
        self.output.extend(parts.is_empty().then(|| Operation::new("re", vec![0.into(); 4])));
        self.output.extend(parts.into_iter().flat_map(|part| part.operations).chain(clipping).chain([painting]));
    }

    fn note_fill(&mut self, shown: Rect, is_rectangle: bool) {
        let state = &self.state;
        match state.tile {
            Some(tile) if tile.width() > shown.width() || tile.height() > shown.height() => {
                self.survey.check_cut(tile, shown);
            }
            Some(_) => {}
            None => {
                self.survey.add_fill(shown, state.brightness, is_rectangle && state.opacity >= 1.0 && !state.blends)
            }
        }
    }
}
