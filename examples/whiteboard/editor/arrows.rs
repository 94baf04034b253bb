//! Lines and arrows that touch a shape stay attached to it when it is moved or resized.
//!
//! Nothing stores which arrow belongs to which shape: an arrow is attached as long as it ends there. Likewise, a text
//! is the label of an arrow as long as it lies on the arrow's middle.

use super::Shown;
use crate::{
    board::{Area, Board, Drafts, ElementId, End, Kind, Place, PlaceEnd, Record, ShapeKind},
    drawing::hit,
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::{cell::Cell, collections::BTreeMap};

/// How far from a shape an arrow may end and still be attached to it, in board pixels.
const REACH_PX: f32 = 8.0;
/// The same inside an empty shape, unless the arrow comes from outside.
const DEPTH_PX: f32 = 32.0;
/// The distance between a shape and an arrow that has been shortened for it.
const GAP_PX: f32 = 6.0;
/// The maximum number of times that a text is compared with an arrow, so that a crowded board can't freeze the window.
const TEXT_COMPARISONS_MAX: usize = 10_000_000;
/// The same for shapes. Beyond that, the remaining arrows stay where they are.
const SHAPE_COMPARISONS_MAX: usize = 20_000_000;
/// The number of comparisons that take as long as following the outline of a shape.
const OUTLINE_COMPARISONS: usize = 500;

/// What follows the elements that somebody is about to move.
#[derive(Clone, Debug, Default)]
pub struct Attached {
    /// Lines and arrows, each with its area and the moving shapes at its ends.
    arrows: Vec<(ElementId, Area, [Option<ElementId>; 2])>,
    /// The arrow of each label.
    labels: BTreeMap<ElementId, ElementId>,
}

impl Attached {
    pub fn to(moving: &BTreeMap<ElementId, Area>, board: &Board, shown: &Shown) -> Self {
        let elements = shown.elements(board);
        let mut labels = labels(&elements);
        let arrows = elements
            .iter()
            .copied()
            .filter(|(id, it)| it.drawn.is_line() && !it.ties.is_locked && !moving.contains_key(id));
        let shapes: Vec<_> =
            elements.iter().copied().filter(|(id, it)| holds_arrows(it) && !labels.contains_key(id)).collect();
        let moving_shapes: Vec<_> = shapes.iter().copied().filter(|(id, _)| moving.contains_key(id)).collect();
        let around = moving_shapes.iter().fold(Rect::EMPTY, |all, (_, it)| all.union(it.drawn.area.bounds()));
        let budget = Budget::new(SHAPE_COMPARISONS_MAX);
        let shape_at = |ends: [Vec2; 2], gap_px: u8| {
            let reach = REACH_PX + f32::from(gap_px);
            // Usually few shapes move, so this spares most arrows a search of the whole board.
            if !around.inflate(2.0 * reach).contains(ends[0]) {
                return None;
            }
            holder(&moving_shapes, ends, reach, &budget)?;
            holder(&shapes, ends, reach, &budget).filter(|id| moving.contains_key(id))
        };
        let arrows = arrows.map(|(id, Record { drawn, .. })| {
            let (ends, gaps_px) = (drawn.area.ends(), drawn.route.as_ref().map_or([0; 2], |route| route.gaps_px));
            (id, drawn.area, [0, 1].map(|end| shape_at([ends[end], ends[1 - end]], gaps_px[end])))
        });
        labels.retain(|label, _| !moving.contains_key(label));
        Self { arrows: arrows.filter(|(.., ends)| ends.iter().any(Option::is_some)).collect(), labels }
    }

    /// Returns where the arrows and labels lie after the elements have moved from `before` to `after`. The arrows' other
    /// ends stay where they are at `present`, because somebody else may have moved them.
    pub fn follow<'a>(
        &self,
        before: &BTreeMap<ElementId, Area>,
        after: &BTreeMap<ElementId, Area>,
        present: impl Fn(ElementId) -> Option<&'a Record>,
    ) -> BTreeMap<ElementId, Area> {
        let arrows = self.arrows.iter().filter_map(|(id, area, shapes)| {
            let now = present(*id)?.drawn.area;
            let ends = [0, 1].map(|end| {
                let areas = shapes[end].and_then(|shape| before.get(&shape).zip(after.get(&shape)));
                areas.map_or(now.ends()[end], |(before, after)| place_in(area.ends()[end], *before, *after))
            });
            Some((*id, now.with_ends(ends)?))
        });
        let arrows: BTreeMap<_, _> = arrows.collect();
        let labels = self.labels.iter().filter_map(|(id, arrow)| {
            let moved = *arrows.get(arrow).or(after.get(arrow))?;
            let (label, arrow) = (present(*id)?.drawn.area, &present(*arrow)?.drawn);
            Some((*id, label.moved_to(label.corners().0 + arrow.middle_in(moved) - arrow.middle_in(arrow.area))?))
        });
        labels.chain(arrows.clone()).collect()
    }
}

/// Returns the shape that each end of a line would be attached to.
pub fn holders<'a>(line: Area, board: &'a Board, shown: &'a Shown) -> [Option<&'a Record>; 2] {
    let [start, tip] = line.ends();
    let is_near = |bounds: Rect| [start, tip].iter().any(|end| bounds.inflate(2.0 * REACH_PX).contains(*end));
    let mut shapes: Vec<_> =
        shown.unsorted(board).filter(|(_, it)| holds_arrows(it) && is_near(it.drawn.bounds())).collect();
    shapes.sort_by_key(|(id, record)| (record.level, *id));
    let find = |ends| holder(&shapes, ends, REACH_PX, &Budget::new(SHAPE_COMPARISONS_MAX));
    [[start, tip], [tip, start]].map(|ends| shown.get(board, find(ends)?))
}

/// Shortens an arrow that leads into or out of a shape with a fill or a text, so that it ends just outside.
pub fn shortened(arrow: Area, board: &Board, shown: &Shown) -> Option<Area> {
    let (ends, holders) = (arrow.ends(), holders(arrow, board, shown));
    let [start, tip] = [0, 1].map(|end| {
        let shape = holders[end].map(|record| &record.drawn).filter(|drawn| hit::has_solid_inside(drawn));
        let (from, to) = (ends[end], ends[1 - end]);
        let edge = shape.and_then(|shape| hit::exit(shape, from, to));
        edge.map_or(from, |edge| edge.move_towards(to, GAP_PX))
    });
    // Between overlapping shapes, nothing is left of it.
    arrow.with_ends([start, tip]).filter(|_| (tip - start).dot(ends[1] - ends[0]) > 0.0)
}

/// Proposes new areas as one action. If `continued`, that is the previous one.
pub fn propose_places<'a>(
    areas: impl IntoIterator<Item = (ElementId, Area)>,
    present: impl Fn(ElementId) -> Option<&'a Record>,
    mut continued: bool,
    drafts: &mut Drafts,
    room: &Room,
) -> Result<(), ProposeError> {
    let mut by_end: BTreeMap<Option<End>, Vec<_>> = BTreeMap::new();
    for (id, area) in areas {
        let Some(record) = present(id).filter(|record| record.drawn.area != area) else { continue };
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
struct Budget(Cell<usize>);

impl Budget {
    fn new(comparisons: usize) -> Self {
        Self(Cell::new(comparisons))
    }

    /// Returns `false` once the budget is used up.
    fn spend(&self, comparisons: usize) -> bool {
        self.0.set(self.0.get().saturating_sub(comparisons));
        self.0.get() > 0
    }
}

/// Returns the texts that are labels, each with the topmost arrow beneath it.
fn labels(elements: &[(ElementId, &Record)]) -> BTreeMap<ElementId, ElementId> {
    let arrows = elements.iter().filter(|(_, record)| record.drawn.is_line());
    let mut arrows: Vec<_> = arrows.map(|&(id, it)| (it.drawn.middle_in(it.drawn.area), id, it)).collect();
    arrows.sort_by(|one, other| one.0.x.total_cmp(&other.0.x));
    let texts = elements.iter().filter(|(_, it)| it.drawn.kind == Kind::Shape(ShapeKind::Text) && !it.ties.is_locked);
    let budget = Budget::new(TEXT_COMPARISONS_MAX);
    let labels = texts.filter_map(|(id, text)| {
        let bounds = text.drawn.area.bounds();
        let [left, right] = [bounds.min.x, bounds.max.x].map(|x| arrows.partition_point(|(middle, ..)| middle.x < x));
        let near = arrows[left..right].iter().take_while(|_| budget.spend(1));
        let beneath = near.filter(|(middle, _, arrow)| {
            // An arrow that ends in a text usually points at it.
            let passes = || !arrow.drawn.area.ends().iter().any(|end| bounds.contains(*end));
            bounds.contains(*middle)
                && arrow.level < text.level
                && (bounds.center().distance(*middle) < 1.0 || passes())
        });
        Some((*id, beneath.max_by_key(|(.., arrow)| arrow.level)?.1))
    });
    labels.collect()
}

/// Returns the topmost shape that the end of an arrow touches, or a smaller one that the arrow leads into.
fn holder(
    shapes: &[(ElementId, &Record)],
    [end, other_end]: [Vec2; 2],
    reach: f32,
    budget: &Budget,
) -> Option<ElementId> {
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
    candidates.min_by_key(|(_, it)| it.drawn.area.px().size().element_product() as u64).map(|(id, _)| id)
}

/// An arrow that ends in a frame is attached to what is there, and not to the frame.
fn holds_arrows(record: &Record) -> bool {
    !record.drawn.is_line() && !record.drawn.is_frame() && record.drawn.kind != Kind::Stroke
}

/// Moves a point with the area that it is attached to, also if that is turned. A gap between them keeps its size.
fn place_in(point: Vec2, before: Area, after: Area) -> Vec2 {
    let ((from, to), (new_from, new_to)) = (before.corners(), after.corners());
    let size = to - from;
    let scale = Vec2::select(size.cmpeq(Vec2::ZERO), Vec2::ONE, (new_to - new_from) / size);
    let point = before.turn_back(point);
    let nearest = point.clamp(from.min(to), from.max(to));
    after.turn_point(new_from + (nearest - from) * scale + (point - nearest) * scale.signum())
}
