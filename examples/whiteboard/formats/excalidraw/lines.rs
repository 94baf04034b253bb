//! Turns Excalidraw's lines, arrows and pen strokes into the board's.

use super::{
    EVEN_WIDENING, PEN_SIZE, WIDENING, points,
    style::{self, HEADS, number},
    widening,
};
use crate::{
    board::{Area, Bends, Drawn, Head, Look, Point, Pressure, ROUTE_POINTS_MAX, Route, ShapeKind, Stroke},
    formats::json::{self, Object},
};
use bevy::math::{Rect, Rot2, Vec2};
use std::{cmp::Reverse, collections::BinaryHeap};

/// Excalidraw fills a line whose ends are at most this far apart.
const LOOP_GAP_PX: f32 = 8.0;
/// Longer strokes are split before they are checked. A stroke on the board has at most twice as many points.
const PIECE_POINTS: usize = 2_048;

pub fn line(element: &Object) -> Option<Vec<Drawn>> {
    let (look, points) = (style::look(element, 1.0), on_board(element)?);
    let bends = match element.is_true("elbowed") {
        true => Bends::Elbows,
        false if points.len() > 2 && (style::is_round(element) || element.says("type", "draw")) => Bends::Curved,
        false => Bends::Sharp,
    };
    let is_closed = is_loop(&points) && (look.fill.is_some() || points.first() == points.last());
    let shape = match element.says("type", "arrow") {
        true => open_line(ShapeKind::Arrow, &points, bends, heads(element), look),
        false if is_closed => polygon(&points, bends, look),
        false => open_line(ShapeKind::Line, &points, bends, [Head::None; 2], look),
    };
    shape.filter(Drawn::is_affordable).map(|shape| vec![shape]).or_else(|| pieces(&points, &[], look))
}

pub fn stroke(element: &Object) -> Option<Vec<Drawn>> {
    let is_even = element.object("strokeOptions").says("variability", "constant");
    let (look, points) = (style::look(element, if is_even { EVEN_WIDENING } else { WIDENING }), on_board(element)?);
    let pressures = match element.present("pressures") {
        _ if is_even => Vec::new(),
        _ if element.is_true("simulatePressure") => simulated_pressures(&points, look.width_px() / WIDENING * PEN_SIZE),
        pressures => json::numbers(pressures.unwrap_or_default()).take(points.len()).map(|it| it as f32).collect(),
    };
    let pressures: Vec<_> = pressures.into_iter().map(|pressure| Pressure::of_widening(widening(pressure))).collect();
    // Strokes have no fill, so a filled one becomes a polygon of its average width.
    if look.fill.is_some() && is_loop(&points) {
        let sum: f32 = pressures.iter().map(|pressure| pressure.widening()).sum();
        let average = if pressures.is_empty() { 1.0 } else { sum / pressures.len() as f32 };
        let width = (f32::from(look.width) * average).max(1.0) as u16;
        let look = Look { width, is_sketchy: false, line: Default::default(), ..look };
        if let Some(polygon) = polygon(&points, Bends::Sharp, look).filter(Drawn::is_affordable) {
            return Some(vec![polygon]);
        }
    }
    pieces(&points, &pressures, look)
}

/// Unknown heads look like the usual one. The oldest files name none, and have one at the end.
fn heads(arrow: &Object) -> [Head; 2] {
    [("startArrowhead", Head::None), ("endArrowhead", Head::Arrow)].map(|(end, usual)| match arrow.get(end) {
        None => usual,
        Some("null") => Head::None,
        Some(_) => HEADS.read(arrow, end).unwrap_or(Head::Arrow),
    })
}

fn open_line(kind: ShapeKind, points: &[Vec2], bends: Bends, heads: [Head; 2], look: Look) -> Option<Drawn> {
    let route = route(points, bends)?;
    let [start_head, end_head] = [(heads[0], Head::None), (heads[1], Head::Arrow)]
        .map(|(head, usual)| Some(head).filter(|head| kind == ShapeKind::Arrow && *head != usual));
    let line = Drawn::shape(kind, route.area(), Look { start_head, end_head, ..look }, None).ok()?;
    line.along((route.points.len() > 2 || bends == Bends::Elbows).then(|| route.into())).ok()
}

fn polygon(points: &[Vec2], bends: Bends, look: Look) -> Option<Drawn> {
    let mut route = route(points, bends)?;
    if route.points.len() > 2 && route.points.first() == route.points.last() {
        route.points.pop();
    }
    Drawn::shape(ShapeKind::Polygon, Area::around(&route.points), look, None).ok()?.along(Some(route.into())).ok()
}

fn route(points: &[Vec2], bends: Bends) -> Option<Route> {
    let mut points: Vec<_> = thinned(points).iter().map(|at| Point::nearest(at.x, at.y)).collect::<Option<_>>()?;
    points.dedup();
    points.resize(points.len().max(2), points[0]);
    Some(Route { points, bends, heads: [false, true], gaps_px: [0; 2] })
}

/// Returns as many points as a route can have: the ends, and those that are farthest from the line through the others.
fn thinned(points: &[Vec2]) -> Vec<Vec2> {
    if points.len() <= ROUTE_POINTS_MAX {
        return points.to_vec();
    }
    let farthest = |from: usize, to: usize| {
        let (start, way) = (points[from], points[to] - points[from]);
        let along = |at: Vec2| ((at - start).dot(way) / way.length_squared().max(f32::EPSILON)).clamp(0.0, 1.0);
        // The bits of positive numbers are ordered like the numbers.
        let distance = |at: Vec2| at.distance_squared(start + way * along(at)).to_bits();
        (from + 1..to).map(|index| (distance(points[index]), Reverse(index), from, to)).max()
    };
    let mut chosen = vec![0, points.len() - 1];
    let mut stretches = BinaryHeap::from_iter(farthest(0, points.len() - 1));
    while let Some((_, Reverse(index), from, to)) = stretches.pop().filter(|_| chosen.len() < ROUTE_POINTS_MAX) {
        chosen.push(index);
        stretches.extend(farthest(from, index).into_iter().chain(farthest(index, to)));
    }
    chosen.sort_unstable();
    chosen.into_iter().map(|index| points[index]).collect()
}

/// Returns a stroke as the board will store it: in pieces that each fit into a command.
fn pieces(points: &[Vec2], pressures: &[Pressure], look: Look) -> Option<Vec<Drawn>> {
    let mut pieces = Vec::new();
    for start in (0..(points.len() - 1).max(1)).step_by(PIECE_POINTS) {
        let press = |index: usize| (points[index].into(), pressures.get(index).copied().unwrap_or(Pressure::EVEN));
        let presses = (start..points.len().min(start + PIECE_POINTS + 1)).map(press);
        let stroke = Stroke::pressed(look.color, look.width_px(), presses).ok()?;
        pieces.extend(stroke.pieces().into_iter().map(|piece| Drawn::stroke(piece).with_opacity(look.opacity)));
    }
    Some(pieces)
}

/// Returns the pressures that Excalidraw computes for a mouse: the faster, the lighter.
fn simulated_pressures(points: &[Vec2], pen_size: f32) -> Vec<f32> {
    let distances = std::iter::once(0.0).chain(points.windows(2).map(|ends| ends[0].distance(ends[1])));
    let pressures = distances.scan(0.25, |pressure, distance| {
        let speed = (distance / pen_size).min(1.0);
        *pressure = (*pressure + (1.0 - speed - *pressure) * speed * 0.275).min(1.0);
        Some(*pressure)
    });
    pressures.collect()
}

fn is_loop(points: &[Vec2]) -> bool {
    matches!(points, [first, _, .., last] if first.distance(*last) <= LOOP_GAP_PX)
}

/// Returns an element's points as they lie on the board. There is at least one.
fn on_board(element: &Object) -> Option<Vec<Vec2>> {
    let corner = Vec2::new(number(element, "x", 0.0), number(element, "y", 0.0));
    let mut points: Vec<_> = match element.present("points") {
        Some(points) => points::parse(points).map(|[x, y]| corner + Vec2::new(x as f32, y as f32)).collect(),
        // Excalidraw lets such a line cross its box.
        None => vec![corner, corner + Vec2::new(number(element, "width", 0.0), number(element, "height", 0.0))],
    };
    points.retain(|at| at.is_finite());
    let first = *points.first()?;
    let middle = points.iter().fold(Rect::from_corners(first, first), |all, at| all.union_point(*at)).center();
    if let Some(turn) = Some(number(element, "angle", 0.0)).filter(|angle| angle.is_normal()).map(Rot2::radians) {
        points.iter_mut().for_each(|at| *at = middle + turn * (*at - middle));
    }
    Some(points)
}
