//! How the signaling client handles what signaling servers and Nostr relays send.

use super::{Effect, SignalingClient};
use crate::link::{
    LinkError, Plane, Rendezvous, ServerKind,
    matchbox::{
        nostr::{self, Nostr, Output},
        notice::Notice,
        remote::SignalPath,
        seal::Route,
        server::ServerEvent,
        signal::Event,
        websocket::Message,
    },
    services::{ADDRESS_BYTES, Services},
};
use matchbox_socket::PeerId;
use uuid::Uuid;
use web_time::SystemTime;

impl SignalingClient {
    pub(super) fn handle_server_event(&mut self, server: usize, event: ServerEvent) -> Effect {
        // The server may have been given up since.
        let Some(kind) = self.servers.get(server).filter(|it| it.handle.is_some()).map(|it| it.kind) else {
            return Effect::Data;
        };
        match event {
            ServerEvent::Lost(error) => {
                self.forget(server);
                self.servers.set_state(server, Rendezvous::Lost(error));
            }
            event if kind == ServerKind::Nostr => self.handle_nostr_event(server, event),
            ServerEvent::Received(Message::Text(text)) => {
                serde_json::from_str(&text).into_iter().for_each(|event| self.handle_signaling_event(server, event));
            }
            ServerEvent::Received(Message::Binary(bytes)) => {
                self.receive_relayed(server, &bytes);
                return Effect::Data;
            }
            ServerEvent::Opened | ServerEvent::Received(Message::Ping) => return Effect::Data,
        }
        Effect::Change
    }

    /// Removes all paths through a server.
    pub(super) fn forget(&mut self, server: usize) {
        let now = self.now();
        self.roster.lose_server(server);
        self.carriers.tunnels.lose(|path| path.server() == Some(server));
        self.nostr.iter_mut().for_each(|nostr| nostr.lose_relay(now, server));
        if let Some(server) = self.servers.get_mut(server) {
            (server.own, server.services) = (None, None);
        }
    }

    fn handle_signaling_event(&mut self, index: usize, event: Event) {
        let (now, path) = (self.now(), |peer| SignalPath::Server { server: index, peer });
        let Some(server) = self.servers.get_mut(index) else { return };
        match event {
            Event::IdAssigned(own) => {
                // Only the first id counts. With a second one, a server could pass our own signals off as a peer's.
                server.own.get_or_insert(own);
                self.servers.set_state(index, Rendezvous::Connected);
            }
            Event::Services(services) => self.set_services(index, services),
            Event::NewPeer(peer) => self.roster.peer_joined(now, path(peer)),
            Event::PeerLeft(peer) => {
                self.roster.peer_left(path(peer));
                self.carriers.tunnels.lose(|other| other == path(peer));
            }
            Event::Signal { sender, data } => {
                let Some(to) = server.own else { return };
                let signal = data.as_str().and_then(|text| self.seal.open(Route::Server { from: sender, to }, text));
                if let Some(signal) = signal {
                    self.roster.receive(now, path(sender), signal);
                }
            }
        }
    }

    fn set_services(&mut self, index: usize, services: Services) {
        let Some(server) = self.servers.get_mut(index).filter(|_| self.routing.has_services) else { return };
        // Anybody on the local network could pose as a member's server.
        if server.kind == ServerKind::Signaling {
            self.ice_choice.offer(&server.url, &services);
        }
        if !services.relays {
            self.carriers.tunnels.lose(|path| path.server() == Some(index));
        }
        let before = server.report().relay_limit;
        server.services = Some(services);
        if let Some(limit) = server.report().relay_limit.filter(|limit| Some(limit) != before.as_ref()) {
            tracing::warn!("the relay at {} has a limit: {limit}", server.url);
        }
    }

    fn receive_relayed(&mut self, server: usize, bytes: &[u8]) {
        let Some((sender, packet)) = bytes.split_first_chunk::<ADDRESS_BYTES>() else { return };
        if self.servers.get(server).is_some_and(|server| server.relays()) {
            let path = SignalPath::Server { server, peer: PeerId(Uuid::from_bytes(*sender)) };
            self.carriers.tunnels.receive(self.now(), path, packet);
        }
    }

    fn handle_nostr_event(&mut self, relay: usize, event: ServerEvent) {
        let now = self.now();
        let nostr = self.nostr.get_or_insert_with(|| Nostr::new(&self.signal_key, self.roster.greeting()));
        match event {
            ServerEvent::Opened => nostr.add_relay(now, relay),
            ServerEvent::Received(Message::Text(text)) => nostr.receive(now, unix_time(), relay, &text, &self.roster),
            _ => {}
        }
    }

    pub(super) fn tick_nostr(&mut self) {
        let now = self.now();
        if let Some(nostr) = &mut self.nostr {
            nostr.tick(now, unix_time(), &self.roster, &self.ice_choice.to_tell());
        }
    }

    pub(super) fn carry_out_nostr(&mut self) {
        let (now, path) = (self.now(), |peer| SignalPath::Server { server: nostr::SERVER, peer });
        let is_alone = !self.roster.remotes().values().any(|remote| remote.is_connected());
        self.nostr.iter_mut().for_each(|nostr| nostr.set_alone(now, is_alone));
        while let Some(output) = self.nostr.as_mut().and_then(Nostr::poll) {
            match output {
                Output::Send { relay, text, timeout } => {
                    let Some(handle) = self.servers.get(relay).and_then(|it| it.handle.as_ref()) else { continue };
                    handle.send(Message::Text(text));
                    handle.expect_answer(timeout);
                }
                Output::Usable(relay) => self.servers.set_state(relay, Rendezvous::Connected),
                Output::Refused { relay, reason, is_final } => {
                    let Some(server) = self.servers.get_mut(relay) else { continue };
                    server.handle.take_if(|_| is_final);
                    let error = LinkError::Refused { url: server.url.clone(), reason };
                    self.servers.set_state(relay, Rendezvous::Lost(error));
                }
                Output::Stun(urls) => {
                    self.shared.lock().notify(Plane::Bulk, Notice::Stun(urls.clone()));
                    self.ice_choice.hear(urls);
                }
                Output::Signal(peer, signal) => self.roster.receive(now, path(peer), signal),
                Output::Left(peer) => self.roster.peer_left(path(peer)),
            }
        }
    }
}

/// Returns the seconds since 1970.
fn unix_time() -> u64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_or(0, |time| time.as_secs())
}
