//! Plays the board's history.

use bevy::prelude::*;

pub fn plugin(app: &mut App) {
    app.init_resource::<crate::editor::Past>();
}
