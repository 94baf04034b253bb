//! The settings of the site that a page comes from.

use super::{NostrRelays, OpenMode, RoomError, RoomOptions, Transport};
use crate::{
    link::IceServer,
    raft::Permission,
    wire::{Invitation, PUBLIC_NOSTR_RELAYS, nostr_address},
};
use futures_timer::Delay;
use serde::Deserialize;
use std::time::Duration;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use web_sys::{Response, Url};

/// The maximum size of the settings, in bytes.
const SETTINGS_BYTES_MAX: usize = 64 * 1024;

/// The settings in a website's `config.json`, which say at which servers the game's page opens its rooms. Exists only
/// in browsers, and needs the feature `webrtc`.
///
/// The file is next to the page, unless `<body data-settings="…">` names another one. All of its keys are optional:
///
/// | key | meaning |
/// |---|---|
/// | `rendezvous` | The signaling servers of new rooms. Without this and `online`, the site itself has to be one. |
/// | `online` | Whether new rooms are [online](crate::replicate::Room::open_online). |
/// | `nostr_relays` | The Nostr relays to use in place of the public ones. |
/// | `ice_servers` | STUN and TURN servers, in the form of [`IceServer`]. |
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct Site {
    rendezvous: Vec<String>,
    online: bool,
    nostr_relays: Vec<String>,
    ice_servers: Vec<IceServer>,
}

/// Why a site's `config.json` can't be fetched or parsed. Exists only in browsers, and needs the feature `webrtc`.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("can't read the site's config.json: {0}")]
pub struct SiteError(String);

const UNAVAILABLE: &str = "the site doesn't answer; reload the page";

impl SiteError {
    /// Returns `true` if the network or the server has failed, and `false` if the file is malformed. After a temporary
    /// failure, try again instead of using the default settings, with which a new room might get a link that doesn't
    /// work.
    pub fn is_temporary(&self) -> bool {
        self.0 == UNAVAILABLE
    }
}

impl Site {
    /// Fetches the settings. A site without the file has the defaults.
    ///
    /// # Errors
    /// Returns an error if the file is malformed, or can't be fetched in four attempts.
    pub async fn load() -> Result<Self, SiteError> {
        let mut answer = fetch().await;
        for seconds in 1..4 {
            if answer.is_none() {
                Delay::new(Duration::from_secs(seconds)).await;
                answer = fetch().await;
            }
        }
        let Some(json) = answer.ok_or_else(|| SiteError(UNAVAILABLE.into()))? else { return Ok(Self::default()) };
        if json.len() > SETTINGS_BYTES_MAX {
            return Err(SiteError(format!("it is larger than {SETTINGS_BYTES_MAX} bytes")));
        }
        serde_json::from_str(json.trim_start_matches('\u{feff}')).map_err(|error| SiteError(error.to_string()))
    }

    /// Returns the site's Nostr relays, or the public ones.
    pub fn nostr_relays(&self) -> Vec<String> {
        let public = || PUBLIC_NOSTR_RELAYS.iter().map(ToString::to_string).collect();
        if self.nostr_relays.is_empty() { public() } else { self.nostr_relays.clone() }
    }

    /// Returns the address of the first server at which the site opens new rooms.
    pub fn first_server(&self) -> String {
        let online = || self.online.then(|| nostr_address(&self.nostr_relays()[0]));
        self.rendezvous.first().cloned().or_else(online).unwrap_or_else(own_server)
    }

    /// Returns all addresses at which the site's rooms may meet.
    pub(crate) fn addresses(&self) -> Vec<String> {
        let relays = if self.online { self.nostr_relays() } else { self.nostr_relays.clone() };
        let own = (self.rendezvous.is_empty() && !self.online).then(own_server);
        self.rendezvous.iter().cloned().chain(own).chain(relays.iter().map(|url| nostr_address(url))).collect()
    }

    /// Applies the settings to a room that waits for them. Uses the defaults if they are malformed.
    pub(super) async fn load_for(mut options: RoomOptions) -> Result<RoomOptions, RoomError> {
        if options.loads_site {
            let site = Self::load().await.inspect_err(|error| tracing::error!("{error}"));
            if site.as_ref().is_err_and(SiteError::is_temporary) && new_address(&mut options).is_some() {
                return Err(RoomError::SiteUnavailable);
            }
            site.unwrap_or_default().apply(&mut options);
        }
        Ok(options)
    }

    /// Gives a room the site's STUN and TURN servers. If the room may be new, it gets the site's addresses too.
    pub(crate) fn apply(&self, options: &mut RoomOptions) {
        if let Transport::Network(network) = &mut options.node.transport
            && network.ice_servers.is_empty()
        {
            network.ice_servers.clone_from(&self.ice_servers);
        }
        if let Some(rendezvous) = new_address(options) {
            *rendezvous = self.first_server();
            options.node.added_rendezvous.extend(self.rendezvous.iter().skip(1).cloned());
            if self.online {
                options.node.nostr_relays = NostrRelays::These(self.nostr_relays());
            }
        }
    }
}

/// Returns the first address of a room that may be new.
fn new_address(options: &mut RoomOptions) -> Option<&mut String> {
    match &mut options.store.mode {
        OpenMode::Open { rendezvous }
        | OpenMode::OpenOrResume { rendezvous }
        | OpenMode::Copy { rendezvous, .. }
        | OpenMode::Continue { rendezvous, .. } => Some(rendezvous),
        _ => None,
    }
}

fn settings_url() -> Option<Url> {
    let window = web_sys::window()?;
    let named = window.document()?.body().and_then(|body| body.get_attribute("data-settings"));
    Url::new_with_base(named.as_deref().unwrap_or("config.json"), &window.location().href().ok()?).ok()
}

/// Returns the address of a signaling server in the folder of the settings.
fn own_server() -> String {
    let Some(url) = settings_url() else { return String::new() };
    // `http` becomes `ws`, and `https` becomes `wss`.
    let (origin, path) = (url.origin().replacen("http", "ws", 1), url.pathname());
    let folder = format!("{origin}{}", path.rsplit_once('/').map_or("", |(folder, _)| folder));
    if Invitation::new([&folder], Permission::Editor).is_ok() { folder } else { origin }
}

/// Returns `None` after a failure, and `Some(None)` if there is no such file. Some static servers answer with a page instead.
async fn fetch() -> Option<Option<String>> {
    let Some(url) = settings_url() else { return Some(None) };
    let response = JsFuture::from(web_sys::window()?.fetch_with_str(&url.href())).await.ok()?;
    let response = response.dyn_into::<Response>().ok().filter(|it| !matches!(it.status(), 408 | 429 | 500..))?;
    let text = JsFuture::from(response.text().ok()?).await.ok()?.as_string();
    Some(text.filter(|text| response.ok() && !text.trim_start().starts_with('<')))
}
