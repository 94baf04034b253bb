//! Where to look for rooms, and the servers that are there.

use super::{LobbyError, task::unless};
use crate::{
    link::net::is_public_page,
    mutex::lock,
    wire::{Invitation, NO_SERVER, PUBLIC_NOSTR_RELAYS, Secret, is_local_address, nostr_address, nostr_relay},
};
use futures::{StreamExt, channel::oneshot, future::pending, stream::FuturesUnordered};
use futures_timer::Delay;
use std::{
    any::Any,
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};

/// The number of addresses on the local network that are used. Everybody chooses the same, oldest ones.
const LOCAL_MAX: usize = 8;
const REVIEW_INTERVAL: Duration = Duration::from_millis(100);

/// Where to look for a room that has a code or is listed. Needs the feature `webrtc`.
///
/// Unlike a link, a code doesn't contain the address of a server. So choose the place that matches how your game opens
/// its rooms.
///
/// ```
/// # use bevy_quorum::lobby::Place;
/// let place = Place::here().and(Place::server("wss://signal.example"));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    addresses: Vec<String>,
    pub(crate) is_here: bool,
}

/// What a program does on the local network.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Role {
    Serves,
    Searches,
    Both,
}

/// The servers of a place.
pub(super) struct Servers {
    pub named: Vec<String>,
    /// This program's server for the local network, and those that are announced there.
    pub own: Option<String>,
    found: Arc<Mutex<Vec<String>>>,
    /// Dropping these ends that server, and the search.
    _server: Option<Box<dyn Any + Send + Sync>>,
    pub search: Option<Box<dyn Any + Send + Sync>>,
}

impl Place {
    /// Looks on the local network, for rooms from `Room::open_here`. This needs the feature `signaling`. In a browser,
    /// it looks at the servers of the page's site instead.
    pub fn here() -> Self {
        Self { addresses: Vec::new(), is_here: true }
    }

    /// Looks at the signaling server with this `ws://` or `wss://` address.
    pub fn server(url: impl Into<String>) -> Self {
        Self { addresses: vec![url.into()], is_here: false }
    }

    /// Looks at the public Nostr relays, for rooms from [`Room::open_online`](crate::replicate::Room::open_online).
    /// Codes work there, but lists of rooms don't.
    pub fn online() -> Self {
        Self::online_at(PUBLIC_NOSTR_RELAYS)
    }

    /// Looks at these Nostr relays instead of the public ones. Codes work there, but lists of rooms don't.
    pub fn online_at(relays: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self { addresses: relays.into_iter().map(|url| nostr_address(url.as_ref())).collect(), is_here: false }
    }

    /// Combines two places, so that a search looks in both.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self { addresses: [self.addresses, other.addresses].concat(), is_here: self.is_here || other.is_here }
    }

    /// Returns where a room's members meet.
    pub(crate) fn of(invitation: &Invitation, may_announce: bool) -> Self {
        let is_usable = |it: &&String| *it != NO_SERVER && !(is_public_page() && is_local_address(it));
        let can_announce = cfg!(all(feature = "signaling", not(target_arch = "wasm32")));
        let addresses = invitation.rendezvous().iter().filter(is_usable).cloned().collect();
        Self { addresses, is_here: can_announce && may_announce && invitation.is_local() }
    }

    /// On the local network, only programs with the same `topic` meet.
    pub(super) async fn open(self, topic: &Secret, role: Role) -> Result<Servers, LobbyError> {
        let mut servers =
            Servers { named: self.addresses, own: None, found: Arc::default(), _server: None, search: None };
        if self.is_here
            && let Err(error) = servers.look_here(topic, role).await
            && servers.named.is_empty()
        {
            return Err(LobbyError::Unavailable(error.to_string()));
        }
        if !self.is_here && servers.named.is_empty() {
            return Err(LobbyError::Unavailable(
                "there is no server, and this room doesn't use the local network".into(),
            ));
        }
        servers.named.iter_mut().for_each(|address| address.truncate(address.trim_end_matches('/').len()));
        Ok(servers)
    }

    /// Does the same for a game's list.
    pub(super) async fn open_list(self, game: &str, role: Role) -> Result<Servers, LobbyError> {
        let topic = Secret::from_bytes(blake3::derive_key("bevy_quorum 2026-12 list of a game", game.as_bytes()));
        let mut servers = self.open(&topic, role).await?;
        servers.named.retain(|address| nostr_relay(address).is_none());
        Some(servers).filter(|it| !it.named.is_empty() || it.search.is_some()).ok_or(LobbyError::NoList)
    }
}

impl Servers {
    #[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
    async fn look_here(&mut self, topic: &Secret, role: Role) -> Result<(), Box<dyn std::error::Error>> {
        use crate::signaling::{LocalDiscovery, LocalSearch};

        if role != Role::Searches {
            let server = LocalDiscovery::start(topic, Box::new(drop))?;
            self.own = Some(server.url());
            self._server = Some(Box::new(Mutex::new(server)));
        }
        if role != Role::Serves {
            let found = self.found.clone();
            let search =
                LocalSearch::start(topic, Box::new(move |servers| *lock(&found) = servers.neighbours.concat()))?;
            self.search = Some(Box::new(search));
        }
        Ok(())
    }

    #[cfg(target_arch = "wasm32")]
    async fn look_here(&mut self, _: &Secret, _: Role) -> Result<(), crate::room::SiteError> {
        crate::room::Site::load().await.map(|site| self.named.extend(site.addresses()))
    }

    #[cfg(not(any(feature = "signaling", target_arch = "wasm32")))]
    async fn look_here(&mut self, _: &Secret, _: Role) -> Result<(), &'static str> {
        Err("the local network needs the feature `signaling`")
    }

    /// Returns the addresses that are known now: the named ones, then the local ones from the oldest on.
    pub fn all(&self) -> Vec<String> {
        self.named.iter().chain(lock(&self.found).iter().take(LOCAL_MAX)).chain(&self.own).cloned().collect()
    }

    /// Runs `visit` once for each address, as long as that is known. Never returns.
    pub async fn visit_each(&self, visit: impl AsyncFn(String)) {
        let (mut guards, mut visits) = (BTreeMap::new(), FuturesUnordered::new());
        loop {
            let all = self.all();
            guards.retain(|address, _| all.contains(address));
            for address in all {
                guards.entry(address).or_insert_with_key(|address| {
                    let (guard, dropped) = oneshot::channel::<()>();
                    visits.push(unless(dropped, visit(address.clone())));
                    guard
                });
            }
            let run = async {
                while visits.next().await.is_some() {}
                pending::<()>().await;
            };
            if self.search.is_some() { _ = unless(Delay::new(REVIEW_INTERVAL), run).await } else { run.await }
        }
    }
}
