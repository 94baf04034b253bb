//! Leads elbow arrows round shapes. The person who draws an arrow or moves one of its shapes stores the way, so an arrow's
//! picture depends only on its own shapes.

use super::{
    Shown,
    arrows::{self, GAP_PX, propose_places},
    detour::{self, Port},
    line_handles::{changes, through},
};
use crate::{
    board::{Area, Assign, Bends, Board, Drafts, Drawn, ElementId, End, Hold, Kind, Look, Record, Reroute, ShapeKind},
    drawing::hit,
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::{
    cell::OnceCell,
    collections::{BTreeMap, BTreeSet},
};

/// The maximum number of arrows that one movement leads round shapes.
pub const ARROWS_MAX: usize = 100;
/// An end within this share of a shape's size means the whole shape, and not one of its sides.
const MIDDLE_SHARE: f32 = 0.6;
/// An arrow that comes this close to a shape touches it.
const TOUCH_PX: f32 = 2.0;

/// The shapes of a board, some of which have moved.
pub struct Shapes<'a> {
    board: &'a Board,
    shown: &'a Shown,
    moved: &'a BTreeMap<ElementId, Record>,
    /// Only obstacles in this part of the board count.
    within: Option<Rect>,
    obstacles: OnceCell<Vec<Rect>>,
}

impl<'a> Shapes<'a> {
    pub fn new(board: &'a Board, shown: &'a Shown) -> Self {
        Self { board, shown, moved: &shown.moving, within: None, obstacles: OnceCell::new() }
    }

    /// Ignores the shapes that are too far from these arrows to matter.
    pub fn near(self, lines: impl Iterator<Item = &'a Drawn>) -> Self {
        Self {
            within: lines.map(|line| line.extent().inflate(detour::REACH_PX)).reduce(|all, it| all.union(it)),
            ..self
        }
    }

    /// Binds these ends of an elbow arrow to the nearest sides of the shapes there, and finds a way between them.
    pub fn connected(&self, line: Drawn, ends: &[End]) -> Drawn {
        let (found, before) = (arrows::holds(&line, self.board, self.shown), line.area.ends());
        let (mut holds, mut after) = (line.holds, before);
        for end in ends.iter().map(|end| *end as usize) {
            holds[end] = found[end];
            let shape = found[end].and_then(|hold| self.get(hold.shape));
            after[end] =
                shape.and_then(|it| on_outline(&it.drawn, before[end], before[1 - end])).unwrap_or(before[end]);
        }
        let routed = self.routed(&Drawn { holds, ..line.clone() }, after);
        routed.unwrap_or_else(|| arrows::connected(line, ends, self.board, self.shown))
    }

    /// Leads an elbow arrow from a shape to another one that lies in a direction. That one needn't be on the board yet.
    pub fn joining(&self, look: Look, shapes: [(ElementId, &Drawn); 2], direction: IVec2) -> Option<Drawn> {
        let port = |shape: &Drawn, out: IVec2| {
            let area = shape.area.bounds();
            Some(Port { at: on_outline(shape, area.center(), area.center() + out.as_vec2())?, side: Some((area, out)) })
        };
        let ports = [port(shapes[0].1, direction)?, port(shapes[1].1, -direction)?];
        let way = detour::find(ports, self.obstacles()).unwrap_or_else(|| ports.map(|port| port.at).into());
        let line =
            Drawn::shape(ShapeKind::Arrow, Area::default(), Look { bends: Some(Bends::Elbows), ..look }, None).ok()?;
        let holds = [(0, 1), (1, way.len() - 2)]
            .map(|(end, next)| Hold::new(shapes[end].0, shapes[end].1.area, ports[end].at, way[next]));
        Some(Drawn { holds, ..through(&line, &way)? })
    }

    /// Returns an elbow arrow with another way if it touches a shape. Otherwise, it keeps the bends that somebody has chosen.
    pub fn detour(&self, line: &Drawn) -> Option<Drawn> {
        let (way, ends) = (is_elbow(line).then(|| line.corners())?, line.area.ends());
        let extent = line.extent().inflate(TOUCH_PX);
        let is_touched = |area: &Rect| {
            let mut sizes = [TOUCH_PX, -TOUCH_PX].into_iter().map(|by| area.inflate(by));
            sizes.find(|area| !ends.iter().any(|end| area.contains(*end))).is_some_and(|it| detour::crosses(&way, it))
        };
        self.obstacles()
            .iter()
            .any(|area| hit::overlap(*area, extent) && is_touched(area))
            .then(|| self.routed(line, ends))?
    }

    /// Returns an elbow arrow through these corners. Its ends are bound again only if they would otherwise aim elsewhere.
    pub fn through(&self, line: &Drawn, corners: &[Vec2]) -> Option<Drawn> {
        let mut line = through(line, corners)?;
        let (corners, last) = (line.corners(), line.corners().len() - 1);
        for (end, [at, from]) in [[0, 1], [last, last - 1]].into_iter().enumerate() {
            let mut aimed = line.clone();
            aimed.holds[1 - end] = None;
            aimed.aim(|id| self.get(id).map(|shape| &shape.drawn));
            if let Some(hold) = line.holds[end].filter(|_| (aimed.area, &aimed.route) != (line.area, &line.route)) {
                line.holds[end] = Hold::new(hold.shape, self.get(hold.shape)?.drawn.area, corners[at], corners[from]);
            }
        }
        Some(line)
    }

    fn routed(&self, line: &Drawn, ends: [Vec2; 2]) -> Option<Drawn> {
        let ports = [0, 1].map(|end| {
            let shape = line.holds[end].and_then(|hold| self.get(hold.shape)).map(|it| it.drawn.area.bounds());
            Port { at: ends[end], side: shape.map(|area| (area, side(area, ends[end]))) }
        });
        self.through(line, &detour::find(ports, self.obstacles())?)
    }

    fn get(&self, id: ElementId) -> Option<&'a Record> {
        self.moved.get(&id).or_else(|| self.shown.settled(self.board, id)).or_else(|| self.board.get(id))
    }

    pub fn obstacles(&self) -> &[Rect] {
        self.obstacles.get_or_init(|| {
            let near = self
                .shown
                .obstacles(self.board)
                .iter()
                .filter(|(_, area)| self.within.is_none_or(|it| hit::overlap(it, *area)));
            let resting = near.filter(|(id, _)| !self.moved.contains_key(id)).map(|(_, area)| *area);
            resting.chain(self.moved.values().filter_map(obstacle)).collect()
        })
    }
}

/// Returns the rectangle that arrows go round. A text has none, because people put texts on arrows.
pub fn obstacle(Record { drawn, .. }: &Record) -> Option<Rect> {
    (drawn.can_hold() && !drawn.is_frame() && drawn.kind != Kind::Shape(ShapeKind::Text)).then(|| drawn.area.bounds())
}

/// Returns whether all segments of a line are horizontal or vertical.
pub fn is_elbow(line: &Drawn) -> bool {
    line.is_line() && line.bends() == Bends::Elbows && line.area.turn == 0
}

/// Proposes new areas as one action, with the detours that arrows need then. If `continued`, that is the previous action.
pub fn propose_moves(
    areas: BTreeMap<ElementId, Area>,
    continued: bool,
    (board, shown): (&Board, &Shown),
    drafts: &mut Drafts,
    room: &Room,
) -> Result<(), ProposeError> {
    let present = |id| shown.settled(board, id);
    propose_places(areas.clone(), present, continued, drafts, room)?;
    let moved = areas.iter().filter_map(|(id, area)| {
        Some((*id, present(*id).filter(|it| it.drawn.can_hold() && it.drawn.area != *area)?.placed(*area)?))
    });
    let moved: BTreeMap<_, _> = moved.collect();
    let is_moved = |line: &Drawn| line.holds.iter().flatten().any(|hold| moved.contains_key(&hold.shape));
    let ids: BTreeSet<_> =
        moved.keys().flat_map(|id| board.followers(*id)).chain(shown.preview.shown.keys().copied()).collect();
    let lines = ids.into_iter().filter(|id| !areas.contains_key(id)).filter_map(|id| Some((id, present(id)?)));
    let lines = lines
        .filter(|(_, it)| is_elbow(&it.drawn) && is_moved(&it.drawn))
        .map(|(id, it)| (id, it.aimed(|other| present(other).filter(|other| other.drawn.sheet.is_some()))));
    propose_detours(lines.take(ARROWS_MAX).collect(), &moved, (board, shown), drafts, room)
}

/// Leads those of these arrows that touch shapes round them, as a part of the previous action.
pub fn propose_detours(
    lines: Vec<(ElementId, Drawn)>,
    moved: &BTreeMap<ElementId, Record>,
    (board, shown): (&Board, &Shown),
    drafts: &mut Drafts,
    room: &Room,
) -> Result<(), ProposeError> {
    let shapes = Shapes { moved, ..Shapes::new(board, shown) };
    let detours = lines.into_iter().take(ARROWS_MAX).filter_map(|(id, mut line)| {
        line.aim(|other| shapes.get(other).map(|shape| &shape.drawn));
        let properties = changes(shown.settled(board, id)?, &shapes.detour(&line)?, None);
        (!properties.is_empty()).then_some(Reroute {
            between: line.holds.map(|it| Some(it?.shape)),
            way: Assign { id, properties, continued: true },
        })
    });
    drafts.edit(room, detours)
}

/// Returns the direction of a rectangle's side that faces a point.
fn side(area: Rect, at: Vec2) -> IVec2 {
    let shares = (at - area.center()) / area.size().max(Vec2::ONE);
    shares.signum().as_ivec2() * if shares.x.abs() >= shares.y.abs() { IVec2::X } else { IVec2::Y }
}

/// Moves an end out of a shape: to the nearest side, or from the middle to the side that faces the other end.
fn on_outline(shape: &Drawn, at: Vec2, other: Vec2) -> Option<Vec2> {
    let area = shape.area.bounds();
    let is_middle = Rect::from_center_size(area.center(), area.size() * MIDDLE_SHARE).contains(at);
    let (from, out) = if is_middle { (area.center(), side(area, other)) } else { (at, side(area, at)) };
    Some(hit::exit(shape, from, from + out.as_vec2() * (area.size() + GAP_PX))? + out.as_vec2() * GAP_PX)
}
