//! Lines and arrows that touch a shape stay attached to it when it is moved or resized.
//!
//! Nothing stores which arrow belongs to which shape: an arrow is attached as long as it ends there.

use crate::{
    board::{Area, Board, ElementId, Kind, Record},
    canvas::{Shown, hit},
};
use bevy::prelude::*;
use std::collections::BTreeMap;

/// How far from a shape an arrow may end and still be attached to it, in board pixels.
const REACH_PX: f32 = 8.0;
/// The same inside an empty shape.
const DEPTH_PX: f32 = 32.0;

/// The lines and arrows that end at one of the elements that somebody is about to move.
#[derive(Clone, Debug, Default)]
pub struct Attached(Vec<(ElementId, Area, [Option<ElementId>; 2])>);

impl Attached {
    pub fn to(moving: &BTreeMap<ElementId, Area>, board: &Board, shown: &Shown) -> Self {
        let elements = shown.elements(board);
        let arrows =
            elements.iter().copied().filter(|(id, it)| is_line(it) && !it.ties.is_locked && !moving.contains_key(id));
        let shapes: Vec<_> = elements.iter().copied().filter(|(_, record)| holds_arrows(record)).collect();
        let moving_shapes: Vec<_> = shapes.iter().copied().filter(|(id, _)| moving.contains_key(id)).collect();
        let shape_at = |end: Vec2| {
            // Usually few shapes move, so this spares most arrows a search of the whole board.
            holder(&moving_shapes, end)?;
            holder(&shapes, end).filter(|id| moving.contains_key(id))
        };
        let attached = arrows.map(|(id, record)| {
            let (from, to) = record.drawn.area.corners();
            (id, record.drawn.area, [shape_at(from), shape_at(to)])
        });
        Self(attached.filter(|(.., ends)| ends.iter().any(Option::is_some)).collect())
    }

    /// Returns where the arrows lie after the elements have moved from `before` to `after`. Their other ends stay
    /// where they are at `present`, because somebody else may have moved them.
    pub fn follow<'a>(
        &'a self,
        before: &'a BTreeMap<ElementId, Area>,
        after: &'a BTreeMap<ElementId, Area>,
        present: impl Fn(ElementId) -> Option<Area> + 'a,
    ) -> impl Iterator<Item = (ElementId, Area)> + 'a {
        self.0.iter().filter_map(move |(id, area, [from, to])| {
            let moved = |end: Vec2, shape: &Option<ElementId>| {
                let areas = shape.and_then(|shape| Some((before.get(&shape)?, after.get(&shape)?)));
                areas.map(|(before, after)| place_in(end, *before, *after))
            };
            let (start, tip) = area.corners();
            let (present_start, present_tip) = present(*id)?.corners();
            Some((
                *id,
                Area::between(moved(start, from).unwrap_or(present_start), moved(tip, to).unwrap_or(present_tip))?,
            ))
        })
    }
}

/// Returns the topmost shape that the end of an arrow touches.
fn holder(shapes: &[(ElementId, &Record)], end: Vec2) -> Option<ElementId> {
    shapes.iter().rev().find_map(|&(id, record)| {
        let (area, upright_end) = (record.drawn.area.px(), record.drawn.area.turn_back(end));
        let reach = if area.contains(upright_end) { DEPTH_PX } else { REACH_PX };
        area.inflate(REACH_PX).contains(upright_end).then(|| hit::topmost(&[(id, record)], end, reach))?
    })
}

/// An arrow that ends in a frame is attached to what is there, and not to the frame.
fn holds_arrows(record: &Record) -> bool {
    !is_line(record) && !record.drawn.is_frame() && record.drawn.kind != Kind::Stroke
}

pub fn is_line(record: &Record) -> bool {
    matches!(record.drawn.kind, Kind::Shape(kind) if kind.is_line())
}

/// Moves a point with the area that it is attached to, also if that is turned.
fn place_in(point: Vec2, before: Area, after: Area) -> Vec2 {
    let ((from, to), (new_from, new_to)) = (before.corners(), after.corners());
    let size = to - from;
    let scale = Vec2::select(size.cmpeq(Vec2::ZERO), Vec2::ONE, (new_to - new_from) / size);
    after.turn_point(new_from + (before.turn_back(point) - from) * scale)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn an_arrow_follows_the_shape_that_it_touches() {
        let area = |x: f32, y: f32, width| Area::between(Vec2::new(x, y), Vec2::new(x + width, y + 50.0)).unwrap();
        let (arrow, shape) = (ElementId(1), ElementId(2));
        let attached = Attached(vec![(arrow, area(100.0, 25.0, 200.0), [Some(shape), None])]);
        let before = BTreeMap::from([(shape, area(0.0, 0.0, 100.0))]);
        let after = BTreeMap::from([(shape, area(10.0, 20.0, 200.0))]);
        let (_, followed) = attached.follow(&before, &after, |_| Some(area(100.0, 25.0, 200.0))).next().unwrap();
        assert_eq!(followed.corners(), (Vec2::new(210.0, 45.0), Vec2::new(300.0, 75.0)));
    }
}
