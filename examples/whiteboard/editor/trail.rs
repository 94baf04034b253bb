//! The trails of laser pointers.

use bevy::prelude::*;
use std::{collections::VecDeque, time::Duration};
use web_time::Instant;

/// How long a point of the trail stays visible.
const FADE: Duration = Duration::from_millis(900);
/// The maximum number of points in a trail.
const POINTS_MAX: usize = 400;

/// The trail of this person's laser pointer.
#[derive(Resource, Default)]
pub struct Laser(pub Trail);

/// Where a laser pointer has been, in board pixels.
#[derive(Clone, Debug, Default)]
pub struct Trail(VecDeque<(Vec2, Instant)>);

impl Trail {
    pub fn push(&mut self, at: Vec2) {
        self.0.retain(|(_, when)| when.elapsed() < FADE);
        if self.0.len() == POINTS_MAX {
            self.0.pop_front();
        }
        self.0.push_back((at, Instant::now()));
    }

    /// Returns the points that are still visible, each with its strength from 0 to 1.
    pub fn points(&self) -> impl Iterator<Item = (Vec2, f32)> {
        let strength = |when: &Instant| 1.0 - when.elapsed().as_secs_f32() / FADE.as_secs_f32();
        self.0.iter().map(move |(at, when)| (*at, strength(when))).filter(|(_, strength)| *strength > 0.0)
    }
}
