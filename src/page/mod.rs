//! What a game needs as a web page: its room, its link, and a field for pasting one. Only pages have this module.
//!
//! A page works under any path of any static site, and inside a frame. [`Room::for_page`] is all that most games need:
//!
//! ```ignore
//! fn enter(mut commands: Commands) {
//!     commands.spawn(Room::for_page());
//! }
//! ```
//!
//! In a page, an [`Invitation`] displays as a link to that page.

mod link_field;

pub use crate::room::{Site, SiteError};
pub use link_field::{ask_for_link, offer_link_field};

use crate::{replicate::Room, room::OpenMode, wire::Invitation};
use wasm_bindgen::JsValue;

/// # Entering a room from a web page
impl Room {
    /// Joins the room whose invitation is in the page's address. If the address has none, this opens a new room at the
    /// servers that the page's [`Site`] names.
    ///
    /// With a [`store`](Self::store), the page returns to its last room instead of opening a new one. Inside an iframe,
    /// this also [offers a field](offer_link_field) into which the player can paste an invitation.
    ///
    /// Only available in browsers. Needs the feature `webrtc`.
    pub fn for_page() -> Self {
        offer_link_field();
        link()
            .map_or_else(|| Self::enter(OpenMode::OpenOrResume { rendezvous: String::new() }), Self::join)
            .loading_site()
    }

    /// Opens a new room at the servers that the page's [`Site`] names, even if the page's address contains an
    /// invitation.
    ///
    /// Only available in browsers. Needs the feature `webrtc`.
    pub fn open_for_page() -> Self {
        Self::open("").loading_site()
    }
}

/// Returns the page's address if it contains an invitation, valid or not.
pub fn link() -> Option<String> {
    let location = web_sys::window()?.location();
    location.href().ok().filter(|_| location.hash().is_ok_and(|hash| hash.len() > 1))
}

/// Shows an invitation in the address bar, for people who reload the page or copy its address.
pub fn show_link(invitation: &Invitation) {
    show_fragment(&invitation.link_at(""));
}

/// Removes the invitation from the address bar, so that reloading the page doesn't return to a room that was left.
pub fn hide_link() {
    show_fragment("#");
}

fn show_fragment(fragment: &str) {
    let history = web_sys::window().and_then(|window| window.history().ok());
    let shown = history.map(|history| history.replace_state_with_url(&JsValue::NULL, "", Some(fragment)));
    if !matches!(shown, Some(Ok(()))) {
        tracing::warn!("the link in the address bar can't be changed");
    }
}
