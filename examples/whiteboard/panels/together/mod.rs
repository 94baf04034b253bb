//! Panels for working together: following somebody, what others have selected, and the time-lapse.

use bevy::prelude::*;

pub fn plugin(_: &mut App) {}
