//! The arena as a web page.

use bevy::prelude::*;
use bevy_quorum::{lobby::Place, prelude::*};

/// A page has a window, and a person at it.
#[derive(Resource, Default)]
pub struct Options {
    pub headless: bool,
    pub bots: bool,
}

impl Options {
    pub fn read() -> Self {
        Self::default()
    }

    pub fn room(&self) -> Room {
        Room::for_page()
    }

    pub fn place(&self) -> Place {
        Place::here()
    }

    pub fn new_room(&self) -> Room {
        Room::open_for_page()
    }
}

pub fn plugin(app: &mut App) {
    app.add_systems(Last, crate::loading_screen::hide);
}

/// Keeps this player's key, so that reloading doesn't undo a vote.
pub fn with_profile(room: Room) -> Room {
    room.profile("arena")
}

pub fn window() -> Window {
    Window { canvas: Some("#board".into()), fit_canvas_to_parent: true, ..default() }
}

/// Returns whether the browser has been asked to copy the text. Only secure pages may.
pub fn copy(text: &str) -> bool {
    let window = web_sys::window().filter(web_sys::Window::is_secure_context);
    window.map(|window| window.navigator().clipboard().write_text(text)).is_some()
}
