//! Leads a copy from the value that it has shown to another timeline.

use super::frames::Anchor;

/// How many seconds a fade takes.
const DURATION: f64 = 0.25;
/// How long it waits for a timeline that comes closer.
const WAIT_MAX: f64 = 0.5;

pub(super) struct Fade<T> {
    pub origin: T,
    pub frame: Anchor,
    age: f64,
    /// The time that has passed since the last step.
    pub due: f64,
    /// While it waits: how far away the timeline was in the last step.
    distance: Option<f32>,
}

impl<T> Fade<T> {
    pub fn new(origin: T, frame: Anchor) -> Self {
        Self { origin, frame, age: 0.0, due: 0.0, distance: None }
    }

    /// A new owner goes on from what it has shown, so its path begins behind the old one. Fading at once would move a ball
    /// backwards, and extrapolating the old path could move it through a wall.
    pub fn waiting(self) -> Self {
        Self { distance: Some(f32::INFINITY), ..self }
    }

    /// Returns the part of the way to the timeline. `distance` is how far that is from the origin, if it can come closer.
    pub fn step(&mut self, distance: Option<f32>) -> f32 {
        let delta = std::mem::take(&mut self.due);
        self.age += delta;
        if let Some(before) = self.distance {
            if delta == 0.0 {
                return 0.0;
            }
            self.distance = distance.filter(|distance| *distance <= before && self.age < WAIT_MAX);
            if self.distance.is_some() {
                return 0.0;
            }
            let has_met = distance.is_some_and(|distance| distance >= 2.0 * before);
            self.age = if has_met { DURATION } else { delta };
        }
        let left = (1.0 - self.age / DURATION).max(0.0);
        (1.0 - left * left) as f32
    }
}
