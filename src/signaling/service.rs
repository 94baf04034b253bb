//! The signaling service: answers requests, counts them, and turns clients away.

use super::{
    Limits, Refusal, RelayLimits,
    client_address::{client_address_behind, is_forwarded},
    connection_limit::ConnectionLimit,
    list::List,
    offer::{IceSource, Offer},
    origin::{Distance, is_accepted},
    relay::{PACKET_BYTES_MAX, Relay},
    rooms::Rooms,
    websocket,
};
use crate::{
    link::{IceServer, services},
    wire::listing::{LIST_QUERY, REQUEST_BYTES_MAX},
};
use axum::{
    extract::{FromRequestParts, Request, WebSocketUpgrade},
    http::{StatusCode, header},
    response::{Html, IntoResponse, Response},
};
use std::{
    collections::BTreeMap,
    net::{IpAddr, SocketAddr},
    panic::AssertUnwindSafe,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::{sync::watch, time::timeout};

/// The page that browsers show when somebody opens an invitation to a server that has no pages of its own.
pub const PAGE: &str = include_str!("page.html");

/// The maximum length of a room's name, in bytes. This crate uses names of 66 bytes.
const ROOM_NAME_BYTES_MAX: usize = 128;
/// The maximum number of refused clients that receive the reason at the same time. Any others receive a plain HTTP
/// error.
const REFUSALS_MAX: usize = 1_024;
/// The same limit for a single address.
const REFUSALS_PER_ADDRESS_MAX: usize = 64;
/// The maximum payload of a close frame (RFC 6455, section 5.5). Nothing larger is read from a refused client.
const CLOSE_BYTES_MAX: usize = 125;
/// The size of a connection's buffers. Most messages are small, and most connections are idle.
const BUFFER_BYTES: usize = 4 * 1024;
/// How long connections may take to close.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// Answers signaling requests within an HTTP server. Clones share their rooms.
///
/// ```
/// use axum::{Router, extract::{ConnectInfo, Request}, routing::any};
/// use bevy_quorum::signaling::{Limits, Signaling};
/// use std::net::SocketAddr;
///
/// let signaling = Signaling::new(Limits::default()).behind_proxy(true);
/// let answer = |ConnectInfo(peer): ConnectInfo<SocketAddr>, request: Request| async move {
///     signaling.answer(peer, request).await
/// };
/// let router: Router = Router::new().fallback(answer);
/// ```
#[derive(Clone)]
pub struct Signaling {
    pub(super) limits: Limits,
    pub(super) proxies: usize,
    page: &'static str,
    origins: Arc<[String]>,
    pub(super) relay: Option<Arc<Relay>>,
    pub(super) ice: Option<Arc<IceSource>>,
    pub(super) stun_port: Option<u16>,
    pub(super) rooms: Rooms,
    pub(super) list: Arc<Mutex<List>>,
    connections: ConnectionLimit,
    refusals: ConnectionLimit,
    counters: Arc<Mutex<Counters>>,
    /// True once all connections must close.
    pub(super) closing: Arc<watch::Sender<bool>>,
}

#[derive(Default)]
struct Counters {
    signals: u64,
    refusals: BTreeMap<Refusal, u64>,
}

/// A signaling server's current load, and its totals since it started.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Statistics {
    /// The number of rooms. A game's room counts as two.
    pub rooms: usize,
    /// The number of connections in all rooms.
    pub connections: usize,
    /// The number of signals delivered since the server started.
    pub signals: u64,
    /// The number of connections refused or closed since the server started, by reason.
    pub refusals: BTreeMap<Refusal, u64>,
}

impl Default for Signaling {
    fn default() -> Self {
        Self::new(Limits::default())
    }
}

impl Signaling {
    /// Creates a service with no rooms.
    pub fn new(limits: Limits) -> Self {
        Self {
            limits,
            proxies: 0,
            page: PAGE,
            origins: Arc::default(),
            relay: None,
            ice: None,
            stun_port: None,
            rooms: Rooms::new(limits),
            list: Arc::new(List::new(limits).into()),
            connections: ConnectionLimit::new(limits.connections, limits.connections_per_address),
            refusals: ConnectionLimit::new(REFUSALS_MAX, REFUSALS_PER_ADDRESS_MAX),
            counters: Arc::default(),
            closing: Arc::new(watch::Sender::new(false)),
        }
    }

    /// Sets whether to take a client's address from the last entry of `X-Forwarded-For`. Leave this off unless the
    /// server is behind a proxy: clients could otherwise choose their own address.
    #[must_use]
    pub fn behind_proxy(self, is_behind_proxy: bool) -> Self {
        self.behind_proxies(is_behind_proxy.into())
    }

    /// Does the same for this many proxies in a row, such as a CDN and nginx. Clients must not be able to skip any.
    #[must_use]
    pub fn behind_proxies(self, proxies: usize) -> Self {
        Self { proxies, ..self }
    }

    /// Sets the HTML page for requests that aren't websockets, replacing [`PAGE`].
    #[must_use]
    pub fn page(self, page: &'static str) -> Self {
        Self { page, ..self }
    }

    /// Adds websites that may use the server, by their origin: `https://` or `http://`, the host, and the port unless
    /// it is the scheme's default.
    ///
    /// The server always accepts programs other than browsers, and pages from its own host. Which other pages it
    /// accepts depends on where the browser is:
    ///
    /// | browser | without this list | with this list |
    /// |---|---|---|
    /// | on the server's machine | pages from that machine | also those on the list |
    /// | in the same local network | pages from local networks | also those on the list |
    /// | on the internet, or behind a proxy | all pages | pages from local networks, and those on the list |
    ///
    /// So a website that is open in another tab can't use a server on the same machine.
    ///
    /// ```
    /// # use bevy_quorum::signaling::Signaling;
    /// let signaling = Signaling::default().origins(["https://board.example"]);
    /// ```
    #[must_use]
    pub fn origins(self, origins: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self { origins: origins.into_iter().map(Into::into).collect(), ..self }
    }

    /// Relays for peers that WebRTC hasn't connected yet, or can't. Their tunnels are encrypted from end to end.
    #[must_use]
    pub fn relay(self, limits: RelayLimits) -> Self {
        Self { relay: Some(Arc::new(Relay::new(limits))), ..self }
    }

    /// Tells peers that a [STUN server](super::StunServer) listens on this UDP port of the same host.
    #[must_use]
    pub fn stun_port(self, port: u16) -> Self {
        Self { stun_port: Some(port), ..self }
    }

    /// Tells peers about other STUN and TURN servers. `servers` gets the client's IPv4 address or IPv6 /64 network. It
    /// is called again after each `renewal`, at most once a second, so that credentials can expire.
    ///
    /// ```
    /// # use bevy_quorum::{link::IceServer, signaling::Signaling};
    /// # use std::time::Duration;
    /// let signaling = Signaling::default().ice_servers(Duration::MAX, |_| vec!["stun:stun.example:3478".into()]);
    /// ```
    #[must_use]
    pub fn ice_servers(
        self,
        renewal: Duration,
        servers: impl Fn(IpAddr) -> Vec<IceServer> + Send + Sync + 'static,
    ) -> Self {
        let source =
            IceSource { servers: AssertUnwindSafe(Box::new(servers)), renewal: renewal.max(Duration::from_secs(1)) };
        Self { ice: Some(Arc::new(source)), ..self }
    }

    /// Answers a request from a client that connected from `peer`. A websocket enters the room named by the last
    /// segment of the path. Any other request receives the [page](Self::page).
    ///
    /// A refused client receives the reason in a close frame, because browser scripts see no other response.
    pub async fn answer(&self, peer: SocketAddr, request: Request) -> Response {
        if !is_websocket(&request) && request.uri().path().contains("/saves/") {
            // An empty answer tells a saved room that this server doesn't save. After any other, the room would keep asking.
            return [(header::ACCESS_CONTROL_ALLOW_ORIGIN, "*")].into_response();
        }
        if !is_websocket(&request) {
            return Html(self.page).into_response();
        }
        let Some(room) = room_name(request.uri().path()).map(ToOwned::to_owned) else {
            self.count_refusal(Refusal::RoomName);
            return (StatusCode::NOT_FOUND, "the room's name is too long").into_response();
        };
        let address = client_address_behind(peer, request.headers(), self.proxies);
        let browser = if is_forwarded(request.headers()) { Distance::Internet } else { Distance::of_address(address) };
        let is_accepted = is_accepted(request.headers(), browser, &self.origins);
        let [wants_services, wants_list] = [services::QUERY, LIST_QUERY].map(|it| request.uri().query() == Some(it));
        let upgrade = match WebSocketUpgrade::from_request_parts(&mut request.into_parts().0, &()).await {
            Ok(upgrade) => upgrade.read_buffer_size(BUFFER_BYTES).write_buffer_size(BUFFER_BYTES),
            Err(rejection) => return rejection.into_response(),
        };
        if !is_accepted {
            return self.refuse(upgrade, address, Refusal::Origin);
        }
        let (service, permit) = match self.connections.acquire(address) {
            Ok(permit) => (self.clone(), permit),
            Err(refusal) => return self.refuse(upgrade, address, refusal),
        };
        if wants_list {
            let upgrade = upgrade.max_message_size(REQUEST_BYTES_MAX).max_frame_size(REQUEST_BYTES_MAX);
            return upgrade.on_upgrade(move |socket| async move {
                service.serve_list(socket, address).await;
                drop(permit);
            });
        }
        let (member, events) = match self.rooms.join(&room, permit.network) {
            Ok(joined) => joined,
            Err(refusal) => return self.refuse(upgrade, address, refusal),
        };
        let offer = wants_services.then(|| Offer::new(self, permit.network));
        let packet_bytes = if offer.as_ref().is_some_and(|offer| offer.pass.is_some()) { PACKET_BYTES_MAX } else { 0 };
        let message_bytes = self.limits.message_bytes().max(packet_bytes);
        upgrade.max_message_size(message_bytes).max_frame_size(message_bytes).on_upgrade(move |socket| async move {
            service.serve_connection(socket, member, events, offer).await;
            drop(permit);
        })
    }

    /// Returns the current statistics, for metrics.
    pub fn statistics(&self) -> Statistics {
        let (rooms, connections) = self.rooms.count();
        let counters = self.lock_counters();
        Statistics { rooms, connections, signals: counters.signals, refusals: counters.refusals.clone() }
    }

    /// Returns the number of bytes that the relay has passed on since the server started.
    pub fn relayed_bytes(&self) -> u64 {
        self.relay.as_ref().map_or(0, |relay| relay.bytes())
    }

    /// Tells the clients that the server is stopping and closes all connections. Returns once they are closed, or after
    /// two seconds.
    pub async fn close(&self) {
        self.closing.send_replace(true);
        let _timed_out = timeout(CLOSE_TIMEOUT, self.closing.closed()).await;
    }

    pub(super) fn count_signal(&self) {
        self.lock_counters().signals += 1;
    }

    pub(super) fn count_refusal(&self, refusal: Refusal) {
        tracing::debug!(?refusal, "refused a signaling client");
        *self.lock_counters().refusals.entry(refusal).or_default() += 1;
    }

    fn refuse(&self, upgrade: WebSocketUpgrade, address: IpAddr, refusal: Refusal) -> Response {
        self.count_refusal(refusal);
        let Ok(permit) = self.refusals.acquire(address) else {
            return StatusCode::SERVICE_UNAVAILABLE.into_response();
        };
        let upgrade = upgrade.max_message_size(CLOSE_BYTES_MAX).max_frame_size(CLOSE_BYTES_MAX);
        upgrade.on_upgrade(move |mut socket| async move {
            websocket::close(&mut socket, refusal.close_frame()).await;
            drop(permit);
        })
    }

    fn lock_counters(&self) -> MutexGuard<'_, Counters> {
        self.counters.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns whether a request asks for a websocket and so belongs to [`Signaling::answer`].
pub fn is_websocket(request: &Request) -> bool {
    let protocol = request.headers().get(header::UPGRADE);
    protocol.is_some_and(|protocol| protocol.as_bytes().eq_ignore_ascii_case(b"websocket"))
}

/// Returns the last segment of a path, ignoring any prefix added by a proxy. The root is a room too, for matchbox's own
/// client.
fn room_name(path: &str) -> Option<&str> {
    let name = path.trim_end_matches('/').rsplit('/').next()?;
    Some(name).filter(|name| name.len() <= ROOM_NAME_BYTES_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_segment_of_a_path_names_the_room() {
        assert_eq!(room_name("/abc-c"), Some("abc-c"));
        assert_eq!(room_name("/some/where/abc-b/"), Some("abc-b"));
        assert_eq!(room_name("/"), Some(""));
        assert_eq!(room_name(&format!("/{}", "a".repeat(ROOM_NAME_BYTES_MAX + 1))), None);
    }
}
