//! Removes the hidden parts of a path, such as half of a signature, without changing what can be seen of it.

use super::{
    plane::{Openings, Plane},
    survey::subpaths,
};
use hayro::kurbo::{Affine, BezPath, PathEl, Point, Rect};

/// A hidden stretch with fewer segments has no shape to speak of.
const SEGMENTS_MIN: usize = 3;

/// A doubtful path.
pub struct Outline {
    pub path: BezPath,
    pub to_pixels: Affine,
    /// How far its ink can be from the path, in pixels.
    pub reach: f64,
    pub has_dashes: bool,
    pub ink: Plane,
    pub is_too_thin: bool,
    /// The area of one tile in pixels, if it is painted with a pattern that has pictures or letters.
    pub detailed_tile: Option<f64>,
}

impl Outline {
    /// Returns `None` if there is nothing to remove.
    ///
    /// A straight line replaces each stretch whose box is hidden. That changes the fill and the stroke only inside the box.
    pub fn cut(&self, openings: &Openings) -> Option<BezPath> {
        let is_hidden = |area: Rect| {
            !openings.any_in(self.to_pixels.transform_rect_bbox(area).inflate(self.reach + 1.0, self.reach + 1.0))
        };
        let mut kept = BezPath::new();
        for subpath in subpaths(&self.path) {
            let Some(start) = subpath[0].end_point() else { continue };
            let around_start = Rect::from_points(start, start);
            if is_hidden(subpath.iter().fold(around_start, grown)) {
                continue;
            }
            // A shorter line would have its dashes elsewhere.
            if self.has_dashes {
                kept.extend(subpath.iter().copied());
            } else {
                kept.move_to(start);
                add_shortened(&subpath[1..], start, is_hidden, &mut kept);
            }
        }
        (kept.elements().len() < self.path.elements().len()).then_some(kept)
    }
}

fn add_shortened(mut segments: &[PathEl], mut pen: Point, is_hidden: impl Fn(Rect) -> bool, kept: &mut BezPath) {
    while !segments.is_empty() {
        let boxes = segments.iter().scan(Rect::from_points(pen, pen), |area, segment| {
            segment.end_point()?;
            *area = grown(*area, segment);
            Some(*area)
        });
        let hidden = boxes.take_while(|area| is_hidden(*area)).count();
        let count = if hidden >= SEGMENTS_MIN { hidden } else { 1 };
        let last = segments[count - 1];
        pen = last.end_point().unwrap_or(pen);
        kept.push(if count > 1 { PathEl::LineTo(pen) } else { last });
        segments = &segments[count..];
    }
}

fn grown(area: Rect, segment: &PathEl) -> Rect {
    match *segment {
        PathEl::MoveTo(to) | PathEl::LineTo(to) => area.union_pt(to),
        PathEl::QuadTo(by, to) => area.union_pt(by).union_pt(to),
        PathEl::CurveTo(first, second, to) => area.union_pt(first).union_pt(second).union_pt(to),
        PathEl::ClosePath => area,
    }
}
