//! Describes an element's lines and areas as paths, for vector formats.

use super::{
    hatching::Hatching,
    line_style::{Outline, Part},
    paint::fill_opacity,
    tessellation::TOLERANCE_PX,
};
use crate::board::{
    Drawn, Kind, Rgb, ShapeKind,
    path::{Segment, through},
};

/// A line or an area.
pub struct Mark {
    /// It may start several times. A start on its own is a dot.
    pub path: Vec<Segment>,
    pub color: Rgb,
    pub opacity: f32,
    /// Without a pen, the path is filled by the even-odd rule.
    pub pen: Option<Pen>,
}

/// Draws lines with round ends and corners.
pub struct Pen {
    pub width: f32,
    /// The lengths of the dashes and of the gaps between them.
    pub dashes: Option<(f32, f32)>,
}

/// Returns an element's marks from bottom to top, before it is turned and clipped. Texts and strokes with pen pressure
/// have none.
pub fn marks(drawn: &Drawn) -> Vec<Mark> {
    let outline = match drawn.kind {
        Kind::Stroke if drawn.line.pressures().is_empty() => {
            Outline { parts: vec![Part::solid(drawn.line.points().collect())], areas: Vec::new() }
        }
        Kind::Stroke | Kind::Picture | Kind::Shape(ShapeKind::Text) => return Vec::new(),
        Kind::Shape(_) => Outline::of(drawn),
    };
    let ink = |points: &[(f32, f32)], pen| Mark { path: through(points), color: drawn.look.color, opacity: 1.0, pen };
    let areas = outline.areas.iter().map(|area| ink(area, None));
    let pen = |part: &Part| Pen { width: part.width(drawn.line.width()), dashes: part.dashes };
    let lines = outline.parts.iter().map(|part| ink(&part.points, Some(pen(part))));
    inside(drawn).into_iter().chain(areas).chain(lines).collect()
}

fn inside(drawn: &Drawn) -> Option<Mark> {
    let color = drawn.look.fill.filter(|_| drawn.kind != Kind::Stroke)?;
    let (path, pen) = match Hatching::of(drawn, TOLERANCE_PX) {
        Some(Hatching { lines, width }) => {
            let path = lines.into_iter().flat_map(|[from, to]| [Segment::Start(from.into()), Segment::Line(to.into())]);
            (path.collect(), Some(Pen { width, dashes: None }))
        }
        None => (through(&drawn.line.points().collect::<Vec<_>>()), None),
    };
    Some(Mark { path, color, opacity: fill_opacity(drawn), pen })
}
