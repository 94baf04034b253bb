//! Hit testing: what the eraser touches, and what lies under the pointer.

use super::{
    bounds, clip,
    paint::{label_area, layout},
    polyline,
};
use crate::board::{
    Drawn, ElementId, Kind, Record, Stroke,
    path::{self, Dab},
};
use bevy::prelude::*;

/// The number of straight pieces per curve when measuring distances. For hand-drawn curves, the error is below a tenth
/// of a pixel.
const PIECES_PER_CURVE: u16 = 3;

/// Returns the strokes and shapes that an eraser touches as it moves between two points. All lengths are in board
/// pixels.
pub fn touched<'a>(
    elements: impl IntoIterator<Item = (ElementId, &'a Record)>,
    from: Vec2,
    to: Vec2,
    radius: f32,
) -> Vec<ElementId> {
    let way = Rect::from_corners(from, to).inflate(radius);
    let near = elements.into_iter().filter(|(_, record)| can_erase(record) && overlap(bounds(&record.drawn), way));
    let is_touched = |record: &Record| {
        let Some(way) = visible_way(&record.drawn, from, to, radius) else { return false };
        let [from, to] = way.map(|at| record.drawn.area.turn_back(at));
        match record.drawn.is_solid() {
            true => overlap(record.drawn.area.px(), Rect::from_corners(from, to).inflate(radius)),
            false => touches(&record.drawn.line, from, to, radius) || crosses_label(&record.drawn, from, to),
        }
    };
    near.filter(|(_, record)| is_touched(record)).map(|(id, _)| id).collect()
}

/// Returns the part of a way that passes where an element's frame doesn't hide it.
fn visible_way(drawn: &Drawn, from: Vec2, to: Vec2, radius: f32) -> Option<[Vec2; 2]> {
    let Some(frame) = drawn.clip else { return Some([from, to]) };
    let shares = polyline::shares_inside(frame.turn_back(from), frame.turn_back(to), frame.px().inflate(radius))?;
    Some(shares.map(|share| from.lerp(to, share)))
}

/// Returns whether the way between two points crosses the label of an arrow or a line.
fn crosses_label(drawn: &Drawn, from: Vec2, to: Vec2) -> bool {
    label_area(drawn).is_some_and(|label| polyline::shares_inside(from, to, label).is_some())
}

/// Returns the note or filled shape whose inside is visible at a point, if the eraser may erase it.
pub fn erasable_beneath<'a>(elements: impl Iterator<Item = (ElementId, &'a Record)>, at: Vec2) -> Option<ElementId> {
    let here = elements.filter(|&(id, record)| topmost(&[(id, record)], at, 0.0).is_some());
    here.max_by_key(|(id, record)| (record.level, *id)).filter(|(_, record)| can_erase(record)).map(|(id, _)| id)
}

/// Pictures and sheets stay, because people draw on them.
fn can_erase(record: &Record) -> bool {
    !record.is_picture() && record.drawn.sheet.is_none() && !record.ties.is_locked
}

/// Returns whether two rectangles have a point in common. Unlike `Rect::intersect`, this includes empty rectangles.
pub fn overlap(a: Rect, b: Rect) -> bool {
    a.min.cmple(b.max).all() && a.max.cmpge(b.min).all()
}

/// Returns whether a rectangle lies entirely inside another one.
pub fn encloses(outer: Rect, inner: Rect) -> bool {
    outer.contains(inner.min) && outer.contains(inner.max)
}

/// Returns the topmost element at a point. A shape without a colour inside is only its line.
pub fn topmost(elements: &[(ElementId, &Record)], at: Vec2, radius: f32) -> Option<ElementId> {
    let is_here = |record: &Record| {
        let drawn = &record.drawn;
        if !bounds(drawn).inflate(radius).contains(at) || clip::hides(drawn, at, radius) {
            return false;
        }
        let at = drawn.area.turn_back(at);
        match drawn.is_solid() {
            true => drawn.area.px().inflate(radius).contains(at),
            false => touches(&drawn.line, at, at, radius) || is_on_inside(drawn, at),
        }
    };
    elements.iter().rev().find(|(_, record)| is_here(record)).map(|(id, _)| *id)
}

/// Returns the topmost of these sheets at a point.
pub fn sheet_at<'a>(sheets: impl Iterator<Item = (ElementId, &'a Record)>, at: Vec2) -> Option<ElementId> {
    let here = sheets.filter(|(_, sheet)| sheet.drawn.area.bounds().contains(at));
    here.max_by_key(|(id, sheet)| (sheet.level, *id)).map(|(id, _)| id)
}

/// Returns whether a point lies inside a shape that people can grab there, on the name of a frame, or on the
/// label of an arrow.
fn is_on_inside(drawn: &Drawn, at: Vec2) -> bool {
    if drawn.is_frame() {
        return layout(drawn).is_some_and(|name| name.contains(at));
    }
    crosses_label(drawn, at, at) || has_solid_inside(drawn) && outline_surrounds(drawn, at)
}

/// Returns whether an element is a shape with a fill or a text inside it.
pub fn has_solid_inside(drawn: &Drawn) -> bool {
    matches!(drawn.kind, Kind::Shape(kind) if kind.is_closed()) && (drawn.look.fill.is_some() || drawn.text.is_some())
}

/// Returns where the way between two points leaves a shape. Returns `None` unless only the first one is inside.
pub fn exit(drawn: &Drawn, mut inside: Vec2, mut outside: Vec2) -> Option<Vec2> {
    let outline = outline(drawn);
    if !surrounds(&outline, inside) || surrounds(&outline, outside) {
        return None;
    }
    for _ in 0..f32::MANTISSA_DIGITS {
        let middle = inside.midpoint(outside);
        *(if surrounds(&outline, middle) { &mut inside } else { &mut outside }) = middle;
    }
    Some(outside)
}

/// Returns whether a point on the board lies inside a shape, even if that is empty.
pub fn is_inside(drawn: &Drawn, at: Vec2) -> bool {
    outline_surrounds(drawn, drawn.area.turn_back(at))
}

fn outline_surrounds(drawn: &Drawn, upright: Vec2) -> bool {
    surrounds(&pieces(&drawn.line).iter().map(|dab| dab.center.into()).collect::<Vec<_>>(), upright)
}

/// Returns a path around a shape, a text or a picture on the board. It ends where it begins.
pub fn outline(drawn: &Drawn) -> Vec<Vec2> {
    let Rect { min, max } = drawn.area.px();
    let upright = match drawn.is_solid() {
        true => vec![min, min.with_x(max.x), max, max.with_x(min.x), min],
        false => pieces(&drawn.line).iter().map(|dab| dab.center.into()).collect(),
    };
    upright.into_iter().map(|point| drawn.area.turn_point(point)).collect()
}

/// Returns whether a closed path surrounds a point.
pub fn surrounds(path: &[Vec2], point: Vec2) -> bool {
    let ends = path.iter().zip(path.iter().cycle().skip(1));
    let crossings = ends.filter(|(from, to)| {
        (from.y > point.y) != (to.y > point.y)
            && point.x < from.x + (to.x - from.x) * (point.y - from.y) / (to.y - from.y)
    });
    crossings.count() % 2 == 1
}

/// Replaces the curves of a line with straight pieces.
fn pieces(line: &Stroke) -> Vec<Dab> {
    line.dabs(|_| PIECES_PER_CURVE)
}

/// Returns whether an eraser touches a stroke as it moves between two points.
pub fn touches(stroke: &Stroke, from: Vec2, to: Vec2, radius: f32) -> bool {
    let line = pieces(stroke);
    let thinnest = line.iter().map(|dab| dab.radius).fold(f32::INFINITY, f32::min);
    let steps = (from.distance(to) / (radius + thinnest)).ceil().clamp(1.0, 512.0) as u16;
    (0..=steps).any(|step| {
        let point = from.lerp(to, f32::from(step) / f32::from(steps));
        path::clearance((point.x, point.y), &line) <= radius
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::Pressure;

    #[test]
    fn the_eraser_touches_only_the_strokes_in_its_way() {
        let line = |x| Stroke::new([0; 3], 4.0, [(x, 0.0), (x, 100.0)]).unwrap();
        let records = [100.0, 200.0, 300.0].map(|x| Record::of_stroke(&line(x)));
        let touched = |from, to| touched((1..).map(ElementId).zip(&records), from, to, 5.0);
        let on_the_way = touched(Vec2::new(90.0, 50.0), Vec2::new(210.0, 50.0));
        assert_eq!(on_the_way, [ElementId(1), ElementId(2)]);
        assert_eq!(touched(Vec2::new(290.0, 120.0), Vec2::new(310.0, 120.0)), []);
        assert_eq!(touched(Vec2::new(307.0, 50.0), Vec2::new(307.0, 50.0)), [ElementId(3)]);
        assert_eq!(touched(Vec2::new(307.1, 50.0), Vec2::new(307.1, 50.0)), []);
    }

    #[test]
    fn the_eraser_respects_the_varying_width_of_a_stroke() {
        let ends = [((0.0, 0.0), Pressure(0)), ((100.0, 0.0), Pressure(255))];
        let stroke = Stroke::pressed([0; 3], 20.0, ends).unwrap();
        let at = |x: f32, y: f32| touches(&stroke, Vec2::new(x, y), Vec2::new(x, y), 1.0);
        assert!(at(99.0, 18.0) && !at(1.0, 18.0), "the stroke is wide only at its end");
        assert!(at(1.0, 3.0), "its beginning is narrow");
    }

    #[test]
    fn a_path_surrounds_what_is_inside() {
        let path = [Vec2::ZERO, Vec2::new(100.0, 0.0), Vec2::new(100.0, 100.0), Vec2::new(50.0, 10.0)];
        assert!(surrounds(&path, Vec2::new(90.0, 50.0)) && !surrounds(&path, Vec2::new(20.0, 50.0)));
    }

    #[test]
    fn a_fast_eraser_does_not_skip_thin_strokes() {
        let light = [0.0, 400.0].map(|x| ((x, 0.0), Pressure(0)));
        let stroke = Stroke::pressed([0; 3], 40.0, light).unwrap();
        for start in 0..40 {
            let from = Vec2::new(200.0, -100.0 - start as f32);
            assert!(touches(&stroke, from, from + Vec2::Y * 200.0, 1.0), "from {from}");
        }
    }
}
