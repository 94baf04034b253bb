//! Pen pressure, which Bevy doesn't report.
//!
//! To Bevy, a pen is a mouse: winit doesn't report pressure in native windows or in browsers (bevy#21460), so native
//! pens draw lines of even width. On the web, the page listens to pen events itself and records their pressure here.
//! The pointer looks it up when Bevy reports the same positions, in the same order.

use crate::board::Pressure;
use bevy::prelude::*;
use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, PoisonError},
};

/// More positions than any pen reports in a second.
#[cfg(any(target_arch = "wasm32", test))]
const RECORDS_MAX: usize = 1024;
/// How much the same position may differ between the browser and Bevy.
const TOLERANCE_PX: f32 = 0.05;

/// The recorded pressures that haven't been looked up yet.
#[derive(Resource, Clone, Debug, Default)]
pub struct PenPressure(Arc<Mutex<VecDeque<(Vec2, Pressure)>>>);

impl PenPressure {
    /// Records the pressure at a position in the window.
    #[cfg(any(target_arch = "wasm32", test))]
    pub fn record(&self, position: Vec2, pressure: Pressure) {
        let mut records = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        records.push_back((position, pressure));
        if records.len() > RECORDS_MAX {
            records.pop_front();
        }
    }

    /// Returns the pressure at this position and drops all earlier records.
    pub fn take(&self, position: Vec2) -> Option<Pressure> {
        let mut records = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let index = records.iter().position(|(recorded, _)| recorded.distance(position) < TOLERANCE_PX)?;
        records.drain(..=index).next_back().map(|(_, pressure)| pressure)
    }

    /// Drops the records of positions that Bevy didn't report.
    pub fn clear(&self) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pressures_are_looked_up_by_position_and_in_order() {
        let pen = PenPressure::default();
        for (x, pressure) in [(0.0, 1), (1.0, 2), (2.0, 3), (1.0, 4)] {
            pen.record(Vec2::new(x, 0.0), Pressure(pressure));
        }
        let at = |x: f32| pen.take(Vec2::new(x, 0.0)).map(|pressure| pressure.0);
        assert_eq!([at(0.0), at(5.0), at(2.001), at(1.0), at(1.0)], [Some(1), None, Some(3), Some(4), None]);
    }

    #[test]
    fn the_number_of_records_is_limited() {
        let pen = PenPressure::default();
        (0..RECORDS_MAX + 5).for_each(|i| pen.record(Vec2::new(i as f32, 0.0), Pressure(9)));
        assert_eq!(pen.take(Vec2::new(4.0, 0.0)), None);
        assert_eq!(pen.take(Vec2::new(5.0, 0.0)), Some(Pressure(9)));
    }
}
