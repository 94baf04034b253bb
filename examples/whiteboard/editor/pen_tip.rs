//! The stroke under this person's pen.

use super::Toolbox;
use crate::board::{
    ElementId, Look, Pressure, Stroke, StrokeError,
    simplify::{Press, simplify},
};
use bevy::prelude::*;

/// The fraction of the distance to the pointer that the pen covers with each motion.
const SMOOTHING: f32 = 0.55;

/// The stroke that is being drawn, if any.
#[derive(Resource, Default)]
pub struct PenTip(pub Option<Drawing>);

/// A stroke under the pen, in board pixels.
pub struct Drawing {
    /// The ID that the stroke will have on the board.
    pub id: ElementId,
    pub look: Look,
    pub presses: Vec<Press>,
    pub tip: Vec2,
    /// The pressure at the tip, from 0 to 1, smoothed like the position.
    pub tip_pressure: f32,
    pointer: Vec2,
    pointer_pressure: Pressure,
}

impl Drawing {
    pub fn begin(toolbox: &Toolbox, at: Vec2, pressure: Pressure) -> Self {
        Self {
            id: ElementId::random(),
            look: toolbox.stroke_look(),
            presses: vec![((at.x, at.y), pressure)],
            tip: at,
            tip_pressure: pressure.share(),
            pointer: at,
            pointer_pressure: pressure,
        }
    }

    /// Returns the smoothed points so far. There is always at least one.
    pub fn presses(&self) -> &[Press] {
        &self.presses
    }

    /// Returns the stroke so far, with a line to the pointer, which hides the delay from the person drawing.
    pub fn to_pointer(&self) -> Option<Stroke> {
        let presses = self.presses.iter().copied();
        let presses = presses.chain([((self.pointer.x, self.pointer.y), self.pointer_pressure)]);
        Stroke::pressed(self.look.color, self.look.width_px(), presses).ok()
    }

    /// Moves the pen towards the pointer.
    pub fn follow(&mut self, pointer: Vec2, pressure: Pressure, distance_min: f32) {
        (self.pointer, self.pointer_pressure) = (pointer, pressure);
        self.tip = self.tip.lerp(pointer, SMOOTHING);
        self.tip_pressure = self.tip_pressure.lerp(pressure.share(), SMOOTHING);
        self.press(self.tip, Pressure::of_share(self.tip_pressure), distance_min);
    }

    /// Adds a point, or raises the pressure of the last one if the new one is too close to it.
    fn press(&mut self, at: Vec2, pressure: Pressure, distance_min: f32) {
        match self.presses.last_mut() {
            Some((last, hardest)) if Vec2::from(*last).distance(at) < distance_min => *hardest = pressure.max(*hardest),
            _ => self.presses.push(((at.x, at.y), pressure)),
        }
    }

    /// Ends the stroke at the pointer.
    pub fn finish(mut self, distance_min: f32) -> (ElementId, Result<Stroke, StrokeError>) {
        self.press(self.pointer, self.pointer_pressure, distance_min);
        (self.id, Stroke::pressed(self.look.color, self.look.width_px(), simplify(&self.presses)))
    }
}
