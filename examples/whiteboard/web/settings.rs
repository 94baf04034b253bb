//! Settings from the site that the page came from: which servers to use.

use crate::platform::browser::{address::window, document, message};
use bevy::prelude::*;
use bevy_quorum::{page::Site, prelude::Room};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::Response;

#[derive(Resource, Clone, Debug)]
pub struct Settings {
    pub site: Site,
    /// Hides this browser's addresses from other people.
    relay_only: bool,
}

impl Settings {
    /// Uses the defaults if the site's settings are malformed, and tells the person so.
    pub async fn load(relay_only: bool) -> Result<Self, String> {
        let site = Site::load().await;
        if site.as_ref().is_err_and(|error| error.is_temporary()) {
            return Err("This site's settings can't be fetched. Check your connection, and reload the page.".into());
        }
        let site = site.unwrap_or_else(|error| {
            warn!("{error}");
            document::notice(
                "The settings of this server are malformed, so you may not be able to reach other people. Tell the \
                 person who runs the server to check its config.json.",
            );
            Site::default()
        });
        Ok(Self { site, relay_only })
    }

    pub fn apply(&self, room: Room) -> Room {
        let room = room.on_site(&self.site).go_on(crate::board::apart::rule()).saved_if_new();
        if self.relay_only { room.relay_only() } else { room }
    }
}

/// Loads text from a URL.
pub async fn fetch(url: &str) -> Result<String, String> {
    let response = JsFuture::from(window()?.fetch_with_str(url)).await.map_err(message)?;
    let response: Response = response.dyn_into().map_err(message)?;
    if !response.ok() {
        return Err(format!("the server answered {}", response.status()));
    }
    let text = JsFuture::from(response.text().map_err(message)?).await.map_err(message)?;
    text.as_string().ok_or_else(|| "it isn't text".to_owned())
}
