//! The page's address: the board's link after the `#`, and options after the `?`.

use super::events::listen;
use std::time::Duration;
use wasm_bindgen::JsValue;
use web_sys::{Event, Location, Window};

/// The address that the page was opened with.
pub struct Address {
    origin: String,
    hash: String,
    query: Vec<(String, String)>,
}

impl Address {
    pub fn read() -> Result<Self, String> {
        let location = window()?.location();
        let part = |read: fn(&Location) -> Result<String, JsValue>| {
            read(&location).map_err(|_| "The browser doesn't let this page read its own address.".to_owned())
        };
        let query = part(Location::search)?;
        let query = query.trim_start_matches('?').split('&').map(parameter).collect();
        Ok(Self { origin: part(Location::origin)?, hash: part(Location::hash)?, query })
    }

    /// Returns the link to a board, if the address is one.
    pub fn invitation(&self) -> Option<String> {
        (self.hash.len() > 1).then(|| format!("{}/{}", self.origin, self.hash))
    }

    /// Returns this person's name.
    pub fn name(&self) -> Option<String> {
        self.get("name")
    }

    /// Returns the URL of a stroke file to draw.
    pub fn draw(&self) -> Option<String> {
        self.get("draw")
    }

    /// Returns whether to hide panels and cursors.
    pub fn board_only(&self) -> bool {
        self.get("board-only").is_some()
    }

    /// Returns when to take a picture, counting from the start.
    pub fn picture(&self) -> Option<Duration> {
        let seconds = self.get("picture")?.parse().ok()?;
        Duration::try_from_secs_f64(seconds).ok()
    }

    /// Returns whether to connect to other people only through relays.
    pub fn relay_only(&self) -> bool {
        self.get("relay-only").is_some()
    }

    /// Returns whether to broadcast the board to an audience.
    pub fn broadcast(&self) -> bool {
        self.get("broadcast").is_some()
    }

    /// Returns whether to publish the status for scripts.
    pub fn status_json(&self) -> bool {
        self.get("status-json").is_some()
    }

    fn get(&self, name: &str) -> Option<String> {
        self.query.iter().find(|(known, _)| known == name).map(|(_, value)| value.clone())
    }
}

/// Splits a parameter into its name and its decoded value.
fn parameter(text: &str) -> (String, String) {
    let (name, value) = text.split_once('=').unwrap_or((text, ""));
    let value = value.replace('+', " ");
    let decoded = js_sys::decode_uri_component(&value).ok().and_then(|decoded| decoded.as_string());
    (name.to_owned(), decoded.unwrap_or(value))
}

/// Loads the page again when a person enters the link to a different board. Browsers merely scroll if only the part after
/// the `#` differs.
pub fn reload_on_change() {
    let Ok(window) = window() else { return };
    if let Ok(address) = window.location().href() {
        show(&without_marker(&address));
    }
    listen(&window, "hashchange", move |change: Event| {
        let part = |name: &str| js_sys::Reflect::get(&change, &name.into()).ok()?.as_string();
        if let Some((shown, wanted)) = part("oldURL").zip(part("newURL")) {
            // The person may yet choose to stay, and would then copy the other board's link.
            show(&shown);
            load(&wanted, Location::replace);
        }
    });
}

/// Loads the page with another link.
pub fn open(link: &str) {
    load(link, Location::assign);
}

/// Navigates to this page with the link's fragment. The address changes only once the page has been left.
fn load(link: &str, navigate: fn(&Location, &str) -> Result<(), JsValue>) {
    let Ok(location) = window().map(|window| window.location()) else { return };
    let (Ok(path), Ok(query)) = (location.pathname(), location.search()) else { return };
    // An empty parameter makes it another address for the browser, although it is the same page.
    let marker = if query.is_empty() { '?' } else { '&' };
    let fragment = link.find('#').map_or("", |start| &link[start..]);
    let _ = navigate(&location, &format!("{path}{query}{marker}{fragment}"));
}

/// Takes back what [`load`] has added.
fn without_marker(address: &str) -> String {
    let (page, fragment) = address.split_at(address.find('#').unwrap_or(address.len()));
    [page.trim_end_matches(['?', '&']), fragment].concat()
}

fn show(address: &str) {
    if let Some(history) = window().ok().and_then(|window| window.history().ok()) {
        let _ = history.replace_state_with_url(&JsValue::NULL, "", Some(address));
    }
}

/// Loads the page without a board's link, which starts a new board.
pub fn open_new_board() {
    let Ok(location) = window().map(|window| window.location()) else { return };
    if let (Ok(path), Ok(query)) = (location.pathname(), location.search()) {
        let _ = location.assign(&format!("{path}{query}"));
    }
}

pub fn window() -> Result<Window, String> {
    web_sys::window().ok_or_else(|| "The whiteboard needs a browser window.".to_owned())
}
