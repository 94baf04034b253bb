//! Finds the shapes that the ends of a line touch, and binds the ends to them.

use super::Shown;
use crate::{
    board::{
        Area, Board, Drafts, Drawn, ElementId, End, Hold, Holds, Kind, Place, PlaceEnd, Record, ShapeKind,
        sheets::SheetMove,
    },
    drawing::hit,
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::{cell::Cell, collections::BTreeMap};

/// How far from a shape an arrow may end and be bound to it, in board pixels.
const REACH_PX: f32 = 8.0;
/// The same inside an empty shape, unless the arrow comes from outside.
const DEPTH_PX: f32 = 32.0;
/// The distance between a shape and an arrow that has been shortened for it.
pub(super) const GAP_PX: f32 = 6.0;
/// The maximum number of times that a shape is compared with an end, so that a crowded board can't freeze the window.
const SHAPE_COMPARISONS_MAX: usize = 20_000_000;
/// The number of comparisons that take as long as following the outline of a shape.
const OUTLINE_COMPARISONS: usize = 500;

/// Returns holds for the ends of a line that touch shapes. They leave the ends where they are.
pub fn holds(line: &Drawn, board: &Board, shown: &Shown) -> Holds {
    Holders::of(board, shown).holds(line)
}

/// The shapes that lines can be bound to. All searches among them share one budget.
pub struct Holders<'a> {
    shapes: Vec<(ElementId, &'a Record, Rect)>,
    budget: Budget,
}

impl<'a> Holders<'a> {
    pub fn of(board: &'a Board, shown: &'a Shown) -> Self {
        // An arrow that ends in a frame is bound to what is there, and not to the frame.
        let shapes = shown.unsorted(board).filter(|(_, it)| it.drawn.can_hold() && !it.drawn.is_frame());
        let shapes = shapes.map(|(id, record)| (id, record, record.drawn.area.bounds())).collect();
        Self { shapes, budget: Budget::new(SHAPE_COMPARISONS_MAX) }
    }

    /// Returns whether the budget is used up. Further searches find nothing.
    pub fn is_exhausted(&self) -> bool {
        !self.budget.spend(0)
    }

    /// Returns holds for the ends of a line that touch shapes.
    pub fn holds(&self, line: &Drawn) -> Holds {
        let corners = line.corners();
        let gaps_px = line.route.as_ref().map_or([0; 2], |route| route.gaps_px);
        let ends = [[corners[0], corners[1]], [corners[corners.len() - 1], corners[corners.len() - 2]]];
        [0, 1].map(|end| {
            let ([at, neighbour], reach) = (ends[end], REACH_PX + f32::from(gaps_px[end]));
            self.budget.spend(self.shapes.len()).then_some(())?;
            let near = self.shapes.iter().filter(|(.., bounds)| bounds.inflate(2.0 * reach).contains(at));
            let mut near: Vec<_> = near.map(|&(id, record, _)| (id, record)).collect();
            near.sort_by_key(|(id, record)| (record.level, *id));
            let (shape, record) = holder(&near, [at, ends[1 - end][0]], reach, &self.budget)?;
            Hold::new(shape, record.drawn.area, at, neighbour)
        })
    }
}

/// Binds these ends of a line to the shapes there. An arrow that leads into a shape stops outside, unless the
/// shape only surrounds other things.
pub fn connected(line: Drawn, ends: &[End], board: &Board, shown: &Shown) -> Drawn {
    let (found, corners) = (holds(&line, board, shown), line.corners());
    let (neighbours, before) = ([corners[1], corners[corners.len() - 2]], line.area.ends());
    let mut after = before;
    for end in ends.iter().map(|end| *end as usize).filter(|_| line.kind == Kind::Shape(ShapeKind::Arrow)) {
        let shape = found[end].and_then(|hold| shown.get(board, hold.shape)).map(|record| &record.drawn);
        let edge = shape
            .filter(|it| stops_arrows(it, before[end], board, shown))
            .and_then(|it| hit::exit(it, before[end], neighbours[end]));
        after[end] = edge.map_or(before[end], |edge| edge.move_towards(neighbours[end], GAP_PX));
    }
    // Between overlapping shapes, nothing would be left of it.
    let is_shorter = after != before && (corners.len() > 2 || (after[1] - after[0]).dot(before[1] - before[0]) > 0.0);
    let shorter = line.area.with_ends(after).filter(|_| is_shorter).and_then(|area| line.placed(area).ok());
    let mut line = shorter.unwrap_or(line);
    let at = line.area.ends();
    // An elbow arrow looks for its own way between the shapes.
    let from = if corners.len() == 2 || line.route.is_none() { [at[1], at[0]] } else { neighbours };
    for end in ends.iter().map(|end| *end as usize) {
        line.holds[end] = found[end].and_then(|hold| Hold::new(hold.shape, hold.seen, at[end], from[end]));
    }
    line
}

/// An empty shape stops them too, because its label usually comes later. An end on its outline stays there.
fn stops_arrows(shape: &Drawn, end: Vec2, board: &Board, shown: &Shown) -> bool {
    let (area, end) = (shape.area.bounds(), shape.area.turn_back(end));
    let is_inside = |other: &Drawn| other.area != shape.area && hit::encloses(area, other.area.bounds());
    hit::has_solid_inside(shape)
        || !shape.is_solid()
            && !hit::touches(&shape.line, end, end, REACH_PX)
            && !shown.unsorted(board).any(|(_, other)| is_inside(&other.drawn))
}

/// Proposes new areas as one action. If `continued`, that is the previous one.
pub fn propose_places<'a>(
    areas: impl IntoIterator<Item = (ElementId, Area)>,
    present: impl Fn(ElementId) -> Option<&'a Record>,
    mut continued: bool,
    drafts: &mut Drafts,
    room: &Room,
) -> Result<(), ProposeError> {
    let areas: Vec<_> = areas.into_iter().collect();
    let sheets = areas.iter().filter_map(|&(id, to)| {
        let from = present(id).filter(|record| record.drawn.sheet.is_some())?.drawn.area;
        Some(SheetMove { id, from, to: to.upright() })
    });
    let moves: Vec<_> = sheets.filter(|one| one.from != one.to).collect();
    drafts.move_sheets(room, &moves, continued)?;
    continued |= !moves.is_empty();

    let mut by_end: BTreeMap<Option<End>, Vec<_>> = BTreeMap::new();
    for (id, area) in areas {
        let Some(record) = present(id).filter(|record| record.drawn.area != area) else { continue };
        // Writing follows its sheet by itself.
        if record.drawn.sheet.is_some() || moves.iter().any(|one| Some(one.id) == record.drawn.lies_on) {
            continue;
        }
        let is_all = |end: &End| record.drawn.is_line() && end.copy(area, record.drawn.area) == Some(area);
        by_end.entry([End::Start, End::Tip].into_iter().find(is_all)).or_default().push((id, area));
    }
    for (end, areas) in by_end {
        for Place { areas, .. } in Place::all(areas) {
            match end {
                Some(end) => drafts.edit(room, [PlaceEnd { end, areas, continued }])?,
                None => drafts.edit(room, [Place { areas, continued }])?,
            }
            continued = true;
        }
    }
    Ok(())
}

/// The number of comparisons that a search has left.
pub(super) struct Budget(Cell<usize>);

impl Budget {
    pub fn new(comparisons: usize) -> Self {
        Self(Cell::new(comparisons))
    }

    /// Returns `false` once the budget is used up.
    pub fn spend(&self, comparisons: usize) -> bool {
        self.0.set(self.0.get().saturating_sub(comparisons));
        self.0.get() > 0
    }
}

/// Returns the topmost shape that the end of an arrow touches, or a smaller one that the arrow leads into.
fn holder<'a>(
    shapes: &[(ElementId, &'a Record)],
    [end, other_end]: [Vec2; 2],
    reach: f32,
    budget: &Budget,
) -> Option<(ElementId, &'a Record)> {
    let is_near = |area: Area, point| area.px().inflate(reach).contains(area.turn_back(point));
    let near = || {
        let all = shapes.iter().rev().copied().take_while(|_| budget.spend(1));
        all.filter(|(_, record)| is_near(record.drawn.area, end)).take_while(|_| budget.spend(OUTLINE_COMPARISONS))
    };
    let touched = near().find(|&(id, record)| {
        let radius = if record.drawn.area.px().contains(record.drawn.area.turn_back(end)) { DEPTH_PX } else { reach };
        hit::topmost(&[(id, record)], end, radius).is_some()
    });
    let is_covered = |record: &Record| touched.is_some_and(|(_, above)| above.level > record.level);
    let entered = near().filter(|(_, it)| !is_covered(it) && !is_near(it.drawn.area, other_end));
    let candidates = touched.into_iter().chain(entered.filter(|(_, it)| hit::is_inside(&it.drawn, end)));
    candidates.min_by_key(|(_, it)| it.drawn.area.px().size().element_product() as u64)
}
