//! The commands and whispers with which people work together.

use bevy::prelude::*;

pub fn plugin(_: &mut App) {}
