//! Computes where the bound ends of a line lie, and what a frame hides.
//!
//! An end stays at its point of the shape as long as the line arrives from the same direction. Otherwise, the line aims
//! at the point inside the shape that it aimed at before, and stops at the same distance from the outline.

use super::{Bends, Drawn, ElementId, Hold, Kind, Point, Route, ShapeKind};
use bevy::math::{Rect, Rot2, Vec2};

/// An end that lies deeper inside its shape points at something there, and stays at that point.
const DEPTH_PX: f32 = 8.0;
/// The range of the gap between a shape and an end that aims again.
const GAP_MAX_PX: f32 = 40.0;
const ELBOW_GAP_MIN_PX: f32 = 4.0;
/// Directions are the same if the sine between them is smaller.
const SINE_MAX: f32 = 0.004;
/// The largest radius of round corners.
const CORNER_PX: f32 = 32.0;

impl Drawn {
    /// Moves the bound ends to their shapes, and finds what the element's frame hides. `find` returns other elements.
    pub fn aim<'a>(&mut self, find: impl Fn(ElementId) -> Option<&'a Self>) {
        let anchors = self.holds.map(|hold| Anchor::new(hold?, find(hold?.shape)?));
        if let Some(aimed) = anchors.iter().any(Option::is_some).then(|| aimed(self, &anchors)).flatten() {
            *self = if aimed.is_affordable() { aimed } else { return };
        }
        let frame = self.frame.and_then(find).filter(|frame| frame.is_frame() && frame.area.turn == 0);
        self.clip = frame.map(|frame| frame.area).filter(|frame| {
            let (frame, own) = (frame.px(), self.bounds());
            !frame.intersect(own).is_empty() && frame.union(own) != frame
        });
    }

    /// Returns whether the ends of lines can be bound to this.
    pub fn can_hold(&self) -> bool {
        !self.is_line() && !matches!(self.kind, Kind::Stroke | Kind::Shape(ShapeKind::Polygon))
    }
}

fn aimed(line: &Drawn, anchors: &[Option<Anchor>; 2]) -> Option<Drawn> {
    let stored = line.area.ends();
    let pinned = [0, 1].map(|end| anchors[end].as_ref().map_or(stored[end], |anchor| anchor.pinned));
    let with_ends = |ends: [Vec2; 2]| match ends == stored {
        true => Some(line.clone()),
        false => line.placed(line.area.with_ends(ends)?).ok(),
    };
    let at_rest = with_ends(pinned)?;
    let corners = at_rest.corners();
    let neighbours = [corners[1], corners[corners.len() - 2]];
    let turning = [0, 1].map(|end| anchors[end].as_ref().filter(|anchor| anchor.aims_again(neighbours[end])));
    if turning.iter().all(Option::is_none) {
        return Some(at_rest);
    }
    if line.bends() == Bends::Elbows {
        return with_new_elbows(line, anchors, pinned).or(Some(at_rest));
    }
    let is_straight = corners.len() == 2;
    let ends = [0, 1].map(|end| {
        let from = turning[1 - end].filter(|_| is_straight).map_or(neighbours[end], |other| other.focus);
        turning[end].and_then(|anchor| anchor.stop(from, anchor.focus, anchor.gap)).unwrap_or(pinned[end])
    });
    // Between shapes that overlap, nothing would be left of the line.
    let [start, tip] = [0, 1].map(|end| turning[end].map_or(pinned[end], |anchor| anchor.focus));
    if is_straight && (ends[1] - ends[0]).dot(tip - start) <= 0.0 { Some(at_rest) } else { with_ends(ends) }
}

/// Connects the sides of the shapes that face each other.
fn with_new_elbows(line: &Drawn, anchors: &[Option<Anchor>; 2], pinned: [Vec2; 2]) -> Option<Drawn> {
    let anchors = anchors.each_ref().map(|anchor| anchor.as_ref().filter(|anchor| anchor.gap >= -DEPTH_PX));
    let boxes = [0, 1].map(|end| {
        anchors[end].map_or(Rect::from_corners(pinned[end], pinned[end]), |anchor| anchor.shape.area.bounds())
    });
    let between = boxes[1].center() - boxes[0].center();
    let space = between.abs() - boxes[0].half_size() - boxes[1].half_size();
    let axis = if space.x >= space.y { Vec2::X } else { Vec2::Y };
    let [start, tip] = [(0, 1.0), (1, -1.0)].map(|(end, sign)| {
        let Some(anchor) = anchors[end] else { return Some(pinned[end]) };
        let outwards = axis * between.signum() * sign * (boxes[end].size() + 2.0 * GAP_MAX_PX);
        anchor.stop(boxes[end].center() + outwards, boxes[end].center(), anchor.gap.max(ELBOW_GAP_MIN_PX))
    });
    let (start, tip) = (start?, tip?);
    let half = (tip - start) * axis / 2.0;
    let points = [start, start + half, tip - half, tip].into_iter().map(|at| Point::nearest(at.x, at.y));
    let route = Route { points: points.collect::<Option<_>>()?, ..line.route_or_straight().into_owned() };
    Drawn { area: route.area(), ..line.clone() }.along(Some(Box::new(route))).ok()
}

/// A hold, moved along with its shape. All points are in board pixels.
struct Anchor<'a> {
    shape: &'a Drawn,
    /// The same point of the shape as when the end was bound, and the direction in which the line arrived.
    pinned: Vec2,
    heading: Vec2,
    /// The point inside the shape that the line aims at.
    focus: Vec2,
    /// How far the end is outside the outline.
    gap: f32,
}

impl<'a> Anchor<'a> {
    fn new(hold: Hold, shape: &'a Drawn) -> Option<Self> {
        if !shape.can_hold() {
            return None;
        }
        let (seen, now) = (hold.seen, shape.area);
        let [at, from] = [hold.at, hold.from].map(|point| seen.turn_back(point.px().into()));
        let ((old_corner, old_end), (corner, end)) = (seen.corners(), now.corners());
        let size = old_end - old_corner;
        let scale = Vec2::select(size.cmpeq(Vec2::ZERO), Vec2::ONE, (end - corner) / size);
        // A gap between the point and the shape keeps its size.
        let follow = |point: Vec2| {
            let nearest = point.clamp(seen.px().min, seen.px().max);
            now.turn_point(corner + (nearest - old_corner) * scale + (point - nearest) * scale.signum())
        };
        let (middle, half) = (seen.px().center(), seen.px().half_size().max(Vec2::ONE));
        let (step, to_middle) = ((at - from) / half, (middle - at) / half);
        let nearest = at + (at - from) * (to_middle.dot(step) / step.length_squared()).max(0.0);
        let gap = distance(shape, seen.px(), at);
        let focus = if distance(shape, seen.px(), nearest) < gap.min(0.0) - 1.0 { nearest } else { middle };
        let heading = Rot2::radians(now.angle()) * ((at - from) * scale.signum()).normalize_or_zero();
        let pinned = if seen == now { hold.at.px().into() } else { follow(at) };
        Some(Self { shape, pinned, heading, focus: follow(focus), gap: gap.min(GAP_MAX_PX) })
    }

    fn aims_again(&self, neighbour: Vec2) -> bool {
        let way = self.pinned - neighbour;
        // Points lie on a grid, which turns short lines noticeably.
        let is_same =
            way.dot(self.heading) >= 0.0 && way.perp_dot(self.heading).abs() <= SINE_MAX * way.length() + 0.25;
        self.gap >= -DEPTH_PX && !is_same
    }

    /// Returns where the way to a point inside the shape comes within `gap` of it, unless it begins there.
    fn stop(&self, mut outside: Vec2, mut inside: Vec2, gap: f32) -> Option<Vec2> {
        let area = self.shape.area;
        let is_outside = |point| distance(self.shape, area.px(), area.turn_back(point)) > gap;
        if !is_outside(outside) {
            return None;
        }
        for _ in 0..f32::MANTISSA_DIGITS {
            let middle = inside.midpoint(outside);
            *(if is_outside(middle) { &mut outside } else { &mut inside }) = middle;
        }
        Some(outside)
    }
}

/// Returns about how far a point lies outside a shape in an upright area. The result is negative inside.
fn distance(shape: &Drawn, area: Rect, point: Vec2) -> f32 {
    let (at, half) = ((point - area.center()).abs(), area.half_size().max(Vec2::splat(0.5)));
    match shape.kind {
        Kind::Shape(ShapeKind::Ellipse) => {
            let (radius, slope) = ((at / half).length(), (at / (half * half)).length());
            if slope > 0.0 { (radius - 1.0) * radius / slope } else { -half.min_element() }
        }
        Kind::Shape(ShapeKind::Diamond) => ((at / half).element_sum() - 1.0) / half.recip().length(),
        kind => {
            let is_round = kind == Kind::Shape(ShapeKind::Rectangle) && !shape.look.has_sharp_corners;
            let radius = if is_round { (half.min_element() / 2.0).min(CORNER_PX) } else { 0.0 };
            let beyond = at - half + radius;
            beyond.max(Vec2::ZERO).length() + beyond.max_element().min(0.0) - radius
        }
    }
}
