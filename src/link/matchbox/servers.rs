//! The servers at which one plane looks for peers: signaling servers, Nostr relays, and the servers of members.

use super::{
    server::{AnyConnected, Manners, Reports, ServerConnection, ServerEvent, ServerHandle},
    signal::Request,
    websocket::{Message, printable},
};
use crate::{
    link::{
        LinkError, LocalServers, Plane, Rendezvous, ServerKind, ServerReport,
        services::{self, Services},
    },
    wire::{PUBLIC_NOSTR_RELAYS, nostr_relay},
};
use futures::{
    FutureExt, StreamExt,
    channel::mpsc::{Receiver, channel},
    future::LocalBoxFuture,
    select_biased,
    stream::FuturesUnordered,
};
use matchbox_socket::PeerId;
use std::{collections::BTreeMap, future::pending, time::Duration};

/// The number of events that wait for the client before the sockets stop reading.
const EVENTS_MAX: usize = 32;
/// The number of bytes waiting for a socket from which on unreliable packets are dropped. Sessions limit the others.
const BACKLOG_BYTES_MAX: usize = 256 * 1024;

/// The servers of one plane, by an index that is never used twice.
pub(super) struct Servers {
    plane: Plane,
    /// What follows the address of a signaling server.
    room_path: String,
    invited: Vec<String>,
    local: LocalServers,
    /// Whether all public Nostr relays are used, because those in the invitation have failed.
    uses_spares: bool,
    servers: BTreeMap<usize, Server>,
    next_index: usize,
    connections: FuturesUnordered<LocalBoxFuture<'static, ()>>,
    reports: Reports,
    events: Receiver<(usize, ServerEvent)>,
    any_connected: AnyConnected,
    any_relay_connected: AnyConnected,
}

pub(super) struct Server {
    pub(super) url: String,
    pub(super) kind: ServerKind,
    /// `None` if the server is no longer used.
    pub(super) handle: Option<ServerHandle>,
    /// The server's id for this node, while connected.
    pub(super) own: Option<PeerId>,
    /// What the server offers, while connected.
    pub(super) services: Option<Services>,
    state: Rendezvous,
}

impl Servers {
    /// Each plane meets in its own room.
    pub(super) fn new(plane: Plane, room_name: &str, has_services: bool) -> Self {
        let suffix = if plane == Plane::Consensus { 'c' } else { 'b' };
        let query = if has_services { format!("?{}", services::QUERY) } else { String::new() };
        let (reports, events) = channel(EVENTS_MAX);
        Self {
            plane,
            room_path: format!("/{room_name}-{suffix}{query}"),
            invited: Vec::new(),
            local: LocalServers::default(),
            uses_spares: false,
            servers: BTreeMap::new(),
            next_index: 0,
            connections: FuturesUnordered::new(),
            reports,
            events,
            any_connected: AnyConnected::default(),
            any_relay_connected: AnyConnected::default(),
        }
    }

    /// Replaces the invitation's addresses. Returns the servers that are no longer used.
    pub(super) fn set_invited(&mut self, addresses: Vec<String>) -> Vec<usize> {
        (self.invited, self.uses_spares) = (addresses, false);
        self.reconcile()
    }

    /// Does the same for the servers on the local network.
    pub(super) fn set_local(&mut self, local: LocalServers) -> Vec<usize> {
        self.local = local;
        self.reconcile()
    }

    /// Runs the connections until one has an event. Cancel safe.
    pub(super) async fn next_event(&mut self) -> (usize, ServerEvent) {
        loop {
            select_biased! {
                event = self.events.select_next_some() => return event,
                () = self.connections.select_next_some() => {}
                complete => return pending().await,
            }
        }
    }

    pub(super) fn get(&self, index: usize) -> Option<&Server> {
        self.servers.get(&index)
    }

    pub(super) fn get_mut(&mut self, index: usize) -> Option<&mut Server> {
        self.servers.get_mut(&index)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Server> {
        self.servers.values()
    }

    /// Returns whether the invitation names a Nostr relay.
    pub(super) fn is_online(&self) -> bool {
        self.invited.iter().any(|address| nostr_relay(address).is_some())
    }

    pub(super) fn set_state(&mut self, index: usize, state: Rendezvous) {
        let Some(server) = self.servers.get_mut(&index) else { return };
        server.state = state;
        let is_connected =
            |kind| self.iter().any(|server| server.kind == kind && server.state == Rendezvous::Connected);
        self.any_connected.set(is_connected(ServerKind::Signaling) || is_connected(ServerKind::Neighbour));
        self.any_relay_connected.set(is_connected(ServerKind::Nostr));
        let relays: Vec<&Server> = self.iter().filter(|server| server.kind == ServerKind::Nostr).collect();
        // A list that somebody has chosen gets no others.
        let is_default = relays.len() > 1
            && relays.iter().map(|it| it.url.as_str()).eq(PUBLIC_NOSTR_RELAYS.iter().copied().take(relays.len()));
        if !self.uses_spares && is_default && relays.iter().all(|relay| matches!(relay.state, Rendezvous::Lost(_))) {
            self.uses_spares = true;
            self.reconcile();
        }
    }

    /// Returns the combined state of all servers. One connected server is enough.
    pub(super) fn state(&self) -> Rendezvous {
        // Bulk connections don't use Nostr relays. Members forward their signals.
        if self.plane == Plane::Bulk && self.is_online() {
            return Rendezvous::Connected;
        }
        let states = || self.iter().map(|server| &server.state);
        let best =
            [Rendezvous::Connected, Rendezvous::Connecting].into_iter().find(|one| states().any(|state| state == one));
        // "The server is full" is more useful to know than "the server is unreachable".
        let full = states().find(|state| matches!(state, Rendezvous::Lost(LinkError::Full { .. })));
        best.or_else(|| full.or(states().next()).cloned()).unwrap_or(Rendezvous::Connecting)
    }

    /// Connects to the servers that are wanted now. Returns those that no longer are.
    fn reconcile(&mut self) -> Vec<usize> {
        let invited = self.invited.iter().map(|address| match nostr_relay(address) {
            Some(url) => (url, ServerKind::Nostr),
            None => (address.trim_end_matches('/'), ServerKind::Signaling),
        });
        let spares = PUBLIC_NOSTR_RELAYS.iter().filter(|_| self.uses_spares).map(|url| (*url, ServerKind::Nostr));
        let own = self.local.own.iter().map(|url| (url.as_str(), ServerKind::Own));
        let neighbours = self.local.neighbours.iter().map(|url| (url.as_str(), ServerKind::Neighbour));
        let wanted: Vec<(String, ServerKind)> = (invited.chain(spares).chain(own).chain(neighbours))
            .filter(|(_, kind)| *kind != ServerKind::Nostr || self.plane == Plane::Consensus)
            .map(|(url, kind)| (url.to_owned(), kind))
            .collect();
        let is = |server: &Server, (url, kind): &(String, ServerKind)| server.url == *url && server.kind == *kind;
        let removed = self.servers.extract_if(.., |_, server| !wanted.iter().any(|wanted| is(server, wanted)));
        let removed = removed.map(|(index, _)| index).collect();
        for wanted in wanted {
            if !self.iter().any(|server| is(server, &wanted)) {
                self.connect(wanted.0, wanted.1);
            }
        }
        removed
    }

    fn connect(&mut self, url: String, kind: ServerKind) {
        let (path, manners, any_connected) = match kind {
            ServerKind::Nostr => ("", Manners::GUEST, self.any_relay_connected.clone()),
            _ => (self.room_path.as_str(), Manners::SIGNALING, self.any_connected.clone()),
        };
        let (index, reports) = (self.next_index, self.reports.clone());
        let connection = ServerConnection {
            url: format!("{url}{path}"),
            server: url.clone(),
            index,
            manners,
            reports,
            any_connected,
        };
        let (run, handle) = connection.start();
        self.connections.push(run.boxed_local());
        let server =
            Server { url, kind, handle: Some(handle), own: None, services: None, state: Rendezvous::Connecting };
        self.servers.insert(index, server);
        self.next_index += 1;
    }
}

impl Server {
    /// Sends a request to a signaling server, if it is connected.
    pub(super) fn request(&self, request: &Request) {
        if let Some(handle) = self.handle.as_ref().filter(|_| self.own.is_some()) {
            handle.send(Message::Text(serde_json::to_string(request).expect("ids and JSON values have a text form")));
        }
    }

    pub(super) fn relays(&self) -> bool {
        self.services.as_ref().is_some_and(|services| services.relays)
    }

    /// Sends a tunnel's packet to a peer.
    pub(super) fn relay(&self, to: PeerId, packet: &[u8]) {
        let Some(handle) = self.handle.as_ref().filter(|_| self.relays()) else { return };
        if handle.backlog() < BACKLOG_BYTES_MAX || !services::is_droppable(packet) {
            handle.send(Message::Binary([to.0.as_bytes(), packet].concat()));
        }
    }

    /// Reconnects to a signaling server unless it answers within `timeout`. A page can ask only this crate's servers.
    pub(super) fn check(&self, timeout: Duration) {
        let Some(handle) = self.handle.as_ref().filter(|_| self.own.is_some()) else { return };
        if self.services.is_some() || cfg!(not(target_arch = "wasm32")) {
            handle.send(if self.services.is_some() { Message::Binary(Vec::new()) } else { Message::Ping });
            handle.expect_answer(timeout);
        }
    }

    pub(super) fn report(&self) -> ServerReport {
        let relay_limit = self.services.as_ref().and_then(|services| services.relay_limit.as_deref()).map(printable);
        let (url, kind, state) = (self.url.clone(), self.kind, self.state.clone());
        ServerReport { url, kind, state, relays: self.relays(), relay_limit }
    }
}
