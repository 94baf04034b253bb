//! The box around the selected elements, with the handles that stretch and turn them.

use crate::board::{Area, Drawn, Kind, Record, ShapeKind};
use bevy::math::{Rect, Rot2, Vec2};
use std::f32::consts::{FRAC_PI_2, PI};

/// With Shift, the box turns in steps of this angle.
const ANGLE_STEP: f32 = PI / 12.0;

/// The box around the selected elements, in board pixels. A single element's box is turned like the element.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct SelectionFrame(Area);

/// A handle at an edge or a corner of the box. Each part is -1, 0 or 1.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Handle(pub Vec2);

/// The handles, the corners first.
pub const HANDLES: [Handle; 8] = [
    Handle(Vec2::new(-1.0, -1.0)),
    Handle(Vec2::new(1.0, -1.0)),
    Handle(Vec2::new(1.0, 1.0)),
    Handle(Vec2::new(-1.0, 1.0)),
    Handle(Vec2::new(0.0, -1.0)),
    Handle(Vec2::new(1.0, 0.0)),
    Handle(Vec2::new(0.0, 1.0)),
    Handle(Vec2::new(-1.0, 0.0)),
];

impl SelectionFrame {
    /// Returns the box around these elements, or `None` if there are none.
    pub fn around<'a>(elements: impl IntoIterator<Item = &'a Record>) -> Option<Self> {
        let elements: Vec<_> = elements.into_iter().map(|record| &record.drawn).collect();
        if let [one] = elements[..]
            && one.extent() == one.area.bounds()
        {
            return Some(Self(one.area.upright()));
        }
        let bounds = elements.into_iter().map(Drawn::extent).reduce(|all, area| all.union(area))?;
        Area::between(bounds.min, bounds.max).map(Self)
    }

    pub fn is_upright(self) -> bool {
        self.0.turn == 0
    }

    /// Returns the corners, clockwise from the top left one, `gap` outside the box.
    pub fn corners(self, gap: f32) -> [Vec2; 4] {
        [0, 1, 2, 3].map(|corner| self.at(HANDLES[corner], gap))
    }

    /// Returns the position of a handle, `gap` outside the box.
    pub fn at(self, handle: Handle, gap: f32) -> Vec2 {
        let area = self.0.px();
        self.0.turn_point(area.center() + handle.0 * (area.size() / 2.0 + gap))
    }

    /// Returns whether a point is inside the box.
    pub fn contains(self, point: Vec2) -> bool {
        self.0.px().contains(self.0.turn_back(point))
    }

    /// Returns where an area in the box lies after a handle has been dragged. The opposite side stays where it is.
    pub fn stretch(self, area: Area, handle: Handle, by: Vec2, keeps_proportions: bool) -> Option<Area> {
        let bounds = self.0.px();
        let by = Rot2::radians(-self.0.angle()) * by;
        let scale = handle.scale(bounds, by, keeps_proportions);
        let fixed = bounds.center() - handle.0 * bounds.size() / 2.0;
        let (from, to) = area.corners();
        let stretched = Area::between(fixed + (from - fixed) * scale, fixed + (to - fixed) * scale)?;
        let stretched = Area { turn: area.turn, ..stretched };
        // A turned area turns about its new middle, which would move the fixed side.
        let drift = self.0.turn_point(fixed) - Area { turn: self.0.turn, ..stretched }.turn_point(fixed);
        if self.0.turn == 0 { Some(stretched) } else { stretched.moved_to(stretched.corners().0 + drift) }
    }

    /// Returns the angle by which the box turns when its upper handle is dragged to a point.
    pub fn angle_to(self, point: Vec2, is_stepwise: bool) -> f32 {
        let angle = (point - self.0.px().center()).to_angle() + FRAC_PI_2;
        let angle = if is_stepwise { (angle / ANGLE_STEP).round() * ANGLE_STEP } else { angle };
        angle - self.0.angle()
    }

    /// Returns where an element lies after the box has been turned by an angle. Frames other than sheets stay, because what is
    /// inside them doesn't turn.
    pub fn turn(self, drawn: &Drawn, area: Area, angle: f32) -> Option<Area> {
        let (middle, rotation) = (self.0.px().center(), Rot2::radians(angle));
        let turned = |point: Vec2| middle + rotation * (point - middle);
        match drawn.kind {
            Kind::Shape(ShapeKind::Frame) if drawn.sheet.is_none() => None,
            Kind::Shape(kind) if kind.is_line() && drawn.route.is_none() => area.with_ends(area.ends().map(turned)),
            _ => {
                let by = turned(area.px().center()) - area.px().center();
                Some(area.moved_to(area.corners().0 + by)?.turned_to(area.angle() + angle))
            }
        }
    }
}

impl Handle {
    /// Returns how much larger a box becomes when this handle is dragged.
    fn scale(self, bounds: Rect, by: Vec2, keeps_proportions: bool) -> Vec2 {
        let size = bounds.size().max(Vec2::splat(f32::EPSILON));
        let mut scale = Vec2::ONE + self.0 * by / size;
        if keeps_proportions {
            let along = Vec2::select(self.0.cmpeq(Vec2::ZERO), Vec2::ZERO, scale);
            let largest = along.abs().max_element();
            let sign = Vec2::select(self.0.cmpeq(Vec2::ZERO), Vec2::ONE, scale.signum());
            scale = Vec2::splat(largest) * sign;
        }
        // A line without a height can't get one.
        Vec2::select(bounds.size().cmpgt(Vec2::ZERO), scale, Vec2::ONE)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn area(from: (f32, f32), to: (f32, f32)) -> Area {
        Area::between(from.into(), to.into()).unwrap()
    }

    fn stretched(handle: Vec2, by: Vec2, keeps_proportions: bool) -> (Vec2, Vec2) {
        let frame = SelectionFrame(area((0.0, 0.0), (100.0, 50.0)));
        frame.stretch(area((50.0, 0.0), (100.0, 50.0)), Handle(handle), by, keeps_proportions).unwrap().corners()
    }

    #[test]
    fn a_handle_stretches_everything_in_the_box() {
        assert_eq!(
            stretched(Vec2::ONE, Vec2::new(100.0, 50.0), false),
            (Vec2::new(100.0, 0.0), Vec2::new(200.0, 100.0))
        );
        let edge = stretched(Vec2::new(-1.0, 0.0), Vec2::new(50.0, 9.0), false);
        assert_eq!(edge, (Vec2::new(75.0, 0.0), Vec2::new(100.0, 50.0)), "the right side stays");
        let proportional = stretched(Vec2::ONE, Vec2::new(100.0, 0.0), true);
        assert_eq!(proportional, (Vec2::new(100.0, 0.0), Vec2::new(200.0, 100.0)));
    }

    #[test]
    fn a_handle_dragged_across_the_box_mirrors_what_is_inside() {
        let mirrored = stretched(Vec2::new(1.0, 0.0), Vec2::new(-200.0, 0.0), false);
        assert_eq!(mirrored, (Vec2::new(-50.0, 0.0), Vec2::new(-100.0, 50.0)));
    }

    #[test]
    fn the_opposite_side_of_a_turned_element_stays_where_it_is() {
        let before = area((0.0, 0.0), (100.0, 40.0)).turned_to(1.0);
        let frame = SelectionFrame(before);
        let after = frame.stretch(before, HANDLES[2], Vec2::new(30.0, 50.0), false).unwrap();
        assert!(SelectionFrame(after).at(HANDLES[0], 0.0).distance(frame.at(HANDLES[0], 0.0)) < 0.2);
        let corner = frame.at(HANDLES[2], 0.0) + Vec2::new(30.0, 50.0);
        assert!(SelectionFrame(after).at(HANDLES[2], 0.0).distance(corner) < 0.2, "the corner follows the pointer");
    }

    #[test]
    fn elements_turn_about_the_middle_of_their_box() {
        let frame = SelectionFrame(area((0.0, 0.0), (100.0, 100.0)));
        let quarter = frame.angle_to(Vec2::new(300.0, 55.0), true);
        assert!((quarter - FRAC_PI_2).abs() < 1e-5);
        let shape = |kind| Drawn::shape(kind, Area::default(), crate::board::Look::PICTURE, None).unwrap();
        let turned = frame.turn(&shape(ShapeKind::Ellipse), area((0.0, 0.0), (20.0, 10.0)), quarter).unwrap();
        assert!(turned.px().center().distance(Vec2::new(95.0, 10.0)) < 0.1 && (turned.angle() - quarter).abs() < 1e-3);
        let line = frame.turn(&shape(ShapeKind::Line), area((0.0, 50.0), (100.0, 50.0)), quarter).unwrap();
        assert_eq!((line.corners(), line.turn), ((Vec2::new(50.0, 0.0), Vec2::new(50.0, 100.0)), 0));
    }
}
