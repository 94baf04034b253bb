//! The handles of a selected line: its ends, its bends, and the middles between them.

use super::{
    Selection, Shown,
    arrows::{connected, propose_places},
    detour::{MARGINS_PX, only_bends},
    elbows::Shapes,
};
use crate::board::{
    Assign, Bends, Board, Drafts, Drawn, ElementId, End, Point, Property, ROUTE_POINTS_MAX, Record, Route,
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;

/// Shorter segments have no handle in their middle, so that people can still grab the line. On the screen.
const SEGMENT_MIN_PX: f32 = 48.0;
/// A bend disappears when it is dragged this close to the straight way. On the screen.
const STRAIGHT_PX: f32 = 3.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum LineHandle {
    End(End),
    /// An index into [`Drawn::corners`].
    Bend(usize),
    /// The middle between this corner and the next.
    Middle(usize),
}

/// Returns the line if it is all that is selected, and can be changed.
pub fn selected_line<'a>(selection: &Selection, board: &'a Board, shown: &'a Shown) -> Option<(ElementId, &'a Drawn)> {
    let id = *selection.ids().first().filter(|_| selection.ids().len() == 1)?;
    shown.get(board, id).filter(|it| it.drawn.is_line() && !it.ties.is_locked).map(|record| (id, &record.drawn))
}

/// Returns the line through these corners, which are in board pixels. Returns `None` if the board can't show it.
pub fn through(line: &Drawn, corners: &[Vec2]) -> Option<Drawn> {
    let points = corners.iter().map(|at| Point::nearest(at.x, at.y)).collect::<Option<_>>()?;
    let route = Route { points, gaps_px: [0; 2], ..line.route_or_straight().into_owned() };
    Drawn { area: route.area(), ..line.clone() }.along(Some(Box::new(route))).ok().filter(Drawn::is_affordable)
}

impl LineHandle {
    /// Returns the handles of a line with their places, the ends first.
    pub fn all(line: &Drawn, zoom: f32) -> Vec<(Self, Vec2)> {
        let (corners, is_elbow) = (line.corners(), line.bends() == Bends::Elbows);
        let last = corners.len() - 1;
        let ends = End::BOTH.map(Self::End).into_iter().zip([corners[0], corners[last]]);
        let bends = (1..last).filter(|_| !is_elbow).map(|index| (Self::Bend(index), corners[index]));

        let is_long = |index: &usize| corners[*index].distance(corners[index + 1]) * zoom >= SEGMENT_MIN_PX;
        let curve: Vec<_> = if line.bends() == Bends::Curved { line.points().collect() } else { Vec::new() };
        let middles = (0..last).filter(|_| corners.len() < ROUTE_POINTS_MAX).filter(is_long).map(|index| {
            let middle = corners[index].midpoint(corners[index + 1]);
            let on_curve = curve.iter().min_by(|a, b| a.distance(middle).total_cmp(&b.distance(middle)));
            (Self::Middle(index), *on_curve.unwrap_or(&middle))
        });
        ends.chain(bends).chain(middles).collect()
    }

    /// Returns the line after this handle has been dragged to a point.
    pub fn dragged(self, line: &Drawn, to: Vec2, zoom: f32, board: &Board, shown: &Shown) -> Option<Drawn> {
        let (mut corners, is_elbow) = (line.corners(), line.bends() == Bends::Elbows);
        let last = corners.len() - 1;
        match self {
            Self::End(end) if last == 1 || is_elbow => {
                let mut ends = line.area.ends();
                ends[end as usize] = to;
                let line = line.placed(line.area.with_ends(ends)?).ok()?;
                return Some(if is_elbow {
                    Shapes::new(board, shown).connected(line, &[end])
                } else {
                    connected(line, &[end], board, shown)
                });
            }
            Self::End(end) => {
                corners[end as usize * last] = to;
                return Some(connected(through(line, &corners)?, &[end], board, shown));
            }
            Self::Middle(index) if is_elbow => {
                return Shapes::new(board, shown).through(line, &with_segment_at(&corners, index, to));
            }
            Self::Middle(index) => corners.insert(index + 1, to),
            Self::Bend(index) => {
                let straight = Segment2d::new(corners[index - 1], corners[index + 1]).closest_point(to);
                corners[index] = to;
                if straight.distance(to) * zoom < STRAIGHT_PX {
                    corners.remove(index);
                }
            }
        }
        through(line, &corners)
    }

    /// Proposes a dragged line as one action. Only the dragged end gets another shape.
    pub fn propose(
        self,
        id: ElementId,
        line: &Drawn,
        board: &Board,
        shown: &Shown,
        drafts: &mut Drafts,
        room: &Room,
    ) -> Result<(), ProposeError> {
        let Some(present) = shown.settled(board, id).filter(|record| !record.ties.is_locked) else { return Ok(()) };
        let properties = changes(present, line, if let Self::End(end) = self { Some(end) } else { None });
        // A command without an effect doesn't begin an action, so the next one can't continue it.
        let continued = !properties.is_empty();
        drafts.edit(room, continued.then_some(Assign { id, properties, continued: false }))?;
        propose_places([(id, line.area)], |_| Some(present), continued, drafts, room)
    }
}

/// Returns the holds and the route that make the `present` line another one.
pub fn changes(present: &Record, line: &Drawn, dragged: Option<End>) -> Vec<Property> {
    let shape = |line: &Drawn, end: End| line.holds[end as usize].map(|hold| hold.shape);
    let is_elbow = line.bends() == Bends::Elbows;
    let ends = End::BOTH
        .into_iter()
        .filter(|end| dragged == Some(*end) || is_elbow && shape(line, *end) == shape(&present.drawn, *end));
    let route = (is_elbow || line.route != present.drawn.route).then(|| Property::Route(line.route.clone()));
    let properties = ends.map(|end| Property::Hold(end, line.holds[end as usize])).chain(route);
    properties.filter(|new| present.property(new.aspect()).is_some_and(|(old, _)| old != *new)).collect()
}

/// Moves a segment of an elbow arrow sideways. A short piece stays at an end, so that the arrow keeps its direction there.
fn with_segment_at(corners: &[Vec2], index: usize, to: Vec2) -> Vec<Vec2> {
    let (start, end) = (corners[index], corners[index + 1]);
    let along = (end - start).abs();
    let by = (to - start) * if along.x > along.y { Vec2::Y } else { Vec2::X };
    let piece = ((end - start) / 3.0).clamp_length_max(MARGINS_PX[0]);
    let first = if index == 0 { vec![start, start + piece, start + piece + by] } else { vec![start + by] };
    let last = if index + 2 == corners.len() { vec![end - piece + by, end - piece, end] } else { vec![end + by] };
    only_bends([&corners[..index], &first, &last, &corners[index + 2..]].concat())
}
