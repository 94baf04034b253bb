//! The arena as a web page. Its server is also the signaling server.

use bevy::prelude::*;
use bevy_quorum::prelude::*;
use web_sys::Location;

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
        match address(Location::hash) {
            hash if hash.len() > 1 => Room::join(format!("{}/{hash}", address(Location::origin))),
            _ => self.new_room(),
        }
    }

    pub fn new_room(&self) -> Room {
        Room::open(address(Location::origin).replacen("http", "ws", 1))
    }
}

pub fn plugin(app: &mut App) {
    app.add_systems(Last, crate::loading_screen::hide);
}

pub fn window() -> Window {
    Window { canvas: Some("#board".into()), fit_canvas_to_parent: true, ..default() }
}

/// Returns a link that leads to this page.
pub fn link(invitation: &Invitation) -> String {
    let link = invitation.to_string();
    format!("{}{}{}", address(Location::origin), address(Location::pathname), &link[link.find('#').unwrap_or(0)..])
}

/// Returns whether the browser has been asked to copy the text. Only secure pages may.
pub fn copy(text: &str) -> bool {
    let window = web_sys::window().filter(web_sys::Window::is_secure_context);
    window.map(|window| window.navigator().clipboard().write_text(text)).is_some()
}

fn address<E>(part: fn(&Location) -> Result<String, E>) -> String {
    web_sys::window().and_then(|window| part(&window.location()).ok()).unwrap_or_default()
}
