//! How the router exchanges signals and the packets of tunnels at each kind of [`Address`].

use super::{
    Command, PLANES, Router,
    client::{Client, text},
};
use crate::{
    link::{
        LinkError, LinkEvent, Plane, Rendezvous, ServerKind, forwarding,
        meet::{
            Address, Event, Request, ServerId, Signal, SignalBody, Step,
            nostr::{Nostr, Output},
            seal::{Route, Seal},
        },
        net::websocket::Message,
        paths::Peer,
        services::{self, ADDRESS_BYTES, Services},
        timing::*,
    },
    raft::NodeId,
};
use matchbox_socket::PeerId;
use serde_json::Value;
use uuid::Uuid;

/// A packet on the game's transport begins with its plane, to which a signal adds this.
const SIGNAL_MARK: u8 = 2;

impl Router {
    pub(super) fn review_servers(&mut self, clock: &mut Clock) {
        for id in self.servers.review(clock, self.paths[0].present() == 0) {
            self.lose_server(id, None);
        }
        let needs: Vec<_> = self.servers.all.iter().map(|(id, server)| (*id, self.servers.need(server))).collect();
        for (id, is_needed) in needs {
            let Some(server) = self.servers.all.get_mut(&id) else { continue };
            // Each plane meets in its own room.
            let suffix = ["c", "b"][server.plane as usize];
            let mut client = Client { id, server, commands: &mut self.commands };
            client.connect(clock, is_needed, || {
                let room = format!("/{}-{suffix}", self.config.room_name);
                if self.routing.has_services { format!("{room}?{}", services::QUERY) } else { room }
            });
            if let Err(error) = client.watch(clock, self.nostr.as_mut().and_then(Nostr::idle_relays)) {
                self.lose_server(id, Some(error));
            }
        }
    }

    /// Asks the servers for a sign of life, because a change of address breaks connections without closing them.
    pub(super) fn check_servers(&mut self) {
        // A crowd's server may only be busy, and reconnecting would end all tunnels through it.
        let by = self.now + if is_crowd(self.paths[0].present()) { SERVER_PING_TIMEOUT } else { SERVER_CHECK_TIMEOUT };
        for (id, server) in self.servers.all.iter_mut().filter(|(_, server)| server.own.is_some()) {
            self.commands.extend(server.ping(by).map(|ping| Command::Write(*id, ping)));
        }
        if let Some(nostr) = &mut self.nostr {
            nostr.relays.check(self.now, SERVER_CHECK_TIMEOUT);
        }
    }

    pub(super) fn open_server(&mut self, id: ServerId) {
        if self.servers.all.get_mut(&id).is_some_and(|server| server.hear(self.now) && server.kind == ServerKind::Nostr)
        {
            let new = || Nostr::new(&self.config.signal_key, &self.seed, self.paths[0].signal(SignalBody::Here));
            self.nostr.get_or_insert_with(new).relays.add(self.now, id);
        }
    }

    /// Removes all addresses at a server that has failed, or is no longer used.
    pub(super) fn lose_server(&mut self, id: ServerId, error: Option<LinkError>) {
        let reason = error.as_ref().map_or("the server is no longer used".to_owned(), ToString::to_string);
        tracing::debug!("server {id}: {reason}");
        if let Some((server, error)) = self.servers.all.get_mut(&id).zip(error) {
            server.lose(self.now, error, &mut self.dice);
        }
        if let Some(nostr) = &mut self.nostr {
            nostr.relays.lose(self.now, id);
        }
        self.commands.push_back(Command::Disconnect(id));
        self.lose_addresses(|address| address.is_at(id), &reason);
    }

    fn lose_addresses(&mut self, is_lost: impl Fn(Address) -> bool, reason: &str) {
        for (paths, tunnels) in self.paths.iter_mut().zip(&mut self.tunnels) {
            paths.lose(self.now, &is_lost, reason);
            tunnels.lose(&is_lost);
        }
        self.review_at = self.now;
    }

    pub(super) fn set_transport_peer(&mut self, peer: u64, is_connected: bool) {
        self.lose_addresses(|address| address == Address::Transport(peer), "the transport has lost the peer");
        for paths in self.paths.iter_mut().filter(|_| is_connected) {
            paths.meet(self.now, Address::Transport(peer));
        }
    }

    pub(super) fn receive_from_server(&mut self, id: ServerId, message: Message) {
        let Some(server) = self.servers.all.get_mut(&id) else { return };
        let (plane, at) = (server.plane, |peer| Address::Server(id, peer));
        let text = match message {
            _ if !server.hear(self.now) => return,
            Message::Text(text) => text,
            Message::Binary(bytes) if server.relays() => {
                let Some((sender, packet)) = bytes.split_first_chunk::<ADDRESS_BYTES>() else { return };
                return self.receive_packet(plane, at(PeerId(Uuid::from_bytes(*sender))), packet);
            }
            _ => return,
        };
        self.review_at = self.now;
        if let (ServerKind::Nostr, Some(nostr)) = (server.kind, &mut self.nostr) {
            return nostr.receive(self.now, self.unix_time, id, &text, &self.paths[0]);
        }
        match (serde_json::from_str(&text), server.own) {
            // Only the first id counts. With a second one, a server could pass our own signals off as a peer's.
            (Ok(Event::IdAssigned(own)), None) => (server.own, server.status) = (Some(own), Rendezvous::Connected),
            (Ok(Event::Services(services)), _) => self.set_services(id, services),
            (Ok(Event::NewPeer(peer)), _) => self.paths[plane as usize].meet(self.now, at(peer)),
            (Ok(Event::PeerLeft(peer)), _) => self.lose_addresses(|it| it == at(peer), "the peer left the server"),
            (Ok(Event::Signal { sender, data: Value::String(sealed) }), Some(to)) => {
                self.receive_signal(plane, at(sender), Route::Server { from: sender, to }, &sealed);
            }
            _ => {}
        }
    }

    fn set_services(&mut self, id: ServerId, services: Services) {
        let Some(server) = self.servers.all.get_mut(&id).filter(|_| self.routing.has_services) else { return };
        // Anybody on the local network could pose as a member's server.
        if server.kind == ServerKind::Signaling {
            self.ice.offer(&server.url, &services);
        }
        self.tunnels[server.plane as usize].lose(|address| !services.relays && address.is_at(id));
        let before = server.report().relay_limit;
        server.services = Some(services);
        if let Some(limit) = server.report().relay_limit.filter(|limit| Some(limit) != before.as_ref()) {
            tracing::warn!("the relay at {} has a limit: {limit}", server.url);
        }
    }

    pub(super) fn receive_forwarded(&mut self, plane: Plane, from: NodeId, text: &str) {
        match forwarding::decode(text).filter(|_| self.routing.has_services) {
            Some(packet) => self.receive_packet(plane, Address::Members(from), &packet),
            None => {
                self.receive_signal(plane, Address::Members(from), Route::Member { from, to: self.config.node }, text)
            }
        }
    }

    pub(super) fn receive_from_transport(&mut self, peer: u64, packet: &[u8]) {
        let Some((first, rest)) = packet.split_first() else { return };
        let (plane, address) = (PLANES[usize::from(first % SIGNAL_MARK)], Address::Transport(peer));
        match first / SIGNAL_MARK {
            0 => self.receive_packet(plane, address, rest),
            _ => self.receive_signal(plane, address, Route::Transport, &String::from_utf8_lossy(rest)),
        }
    }

    fn receive_signal(&mut self, plane: Plane, address: Address, route: Route, sealed: &str) {
        let Some(signal) = Seal::new(&self.config.signal_key, plane).open(route, sealed) else { return };
        match signal.body {
            SignalBody::Stun(urls) if self.servers.is_online() => self.ice.hear(urls),
            _ => self.paths[plane as usize].receive(self.now, address, signal),
        }
        self.review_at = self.now;
    }

    /// Names an online room's own STUN servers before a signal that may lead to a call. Nostr events always name them.
    pub(super) fn tell_stun(&mut self, plane: Plane, address: Address, next: &SignalBody) {
        let is_candidate = matches!(next, SignalBody::Attempt { step: Step::Candidate(_), .. });
        let urls = self.ice.to_tell();
        if self.servers.is_online() && !(is_candidate || urls.is_empty() || matches!(address, Address::Nostr(_))) {
            self.send_signal(plane, address, self.paths[plane as usize].signal(SignalBody::Stun(urls)));
        }
    }

    fn receive_packet(&mut self, plane: Plane, address: Address, packet: &[u8]) {
        let timeout = self.tunnels[plane as usize].receive(self.now, address, packet);
        self.review_at = timeout.map_or(self.review_at, |timeout| timeout.min(self.review_at));
    }

    pub(super) fn send_signal(&mut self, plane: Plane, address: Address, signal: Signal) -> Option<()> {
        let seal = |route| Seal::new(&self.config.signal_key, plane).seal(route, &signal);
        match address {
            Address::Transport(peer) => {
                let packet = [&[SIGNAL_MARK + plane as u8], seal(Route::Transport)?.as_bytes()].concat();
                self.commands.push_back(Command::Transport { peer, packet, is_reliable: true });
            }
            Address::Server(id, to) => {
                let data = Value::String(seal(Route::Server { from: self.servers.all.get(&id)?.own?, to })?);
                self.commands.push_back(Command::Write(id, text(&Request::Signal { receiver: to, data })));
            }
            Address::Nostr(to) => self.nostr.as_mut()?.send(self.now, to, signal),
            Address::Members(to) => {
                let sealed = seal(Route::Member { from: self.config.node, to })?;
                self.inbox.push(LinkEvent::Signal { plane, to, sealed });
            }
        }
        Some(())
    }

    pub(super) fn send_packet(&mut self, plane: Plane, address: Address, packet: &[u8]) {
        match address {
            Address::Transport(peer) => {
                let (packet, is_reliable) = ([&[plane as u8], packet].concat(), !services::is_droppable(packet));
                self.commands.push_back(Command::Transport { peer, packet, is_reliable });
            }
            Address::Server(id, to) if self.servers.relay_to(address) => {
                self.commands.push_back(Command::Write(id, Message::Binary([to.0.as_bytes(), packet].concat())));
            }
            Address::Members(to) => {
                self.inbox.push(LinkEvent::Signal { plane, to, sealed: forwarding::encode(packet) })
            }
            Address::Server(..) | Address::Nostr(_) => {}
        }
    }

    pub(super) fn review_nostr(&mut self, clock: &mut Clock) {
        let (Some(nostr), [paths, _], now) = (&mut self.nostr, &mut self.paths, self.now) else { return };
        nostr.set_alone(now, !paths.peers().values().any(Peer::is_connected));
        nostr.tick(now, self.unix_time, paths, &self.ice.to_tell());
        clock.wake_at(nostr.deadline());
        while let Some(output) = nostr.poll() {
            clock.wake_at(now);
            match output {
                Output::Relay(id, output) => {
                    if let Some(server) = self.servers.all.get_mut(&id) {
                        Client { id, server, commands: &mut self.commands }.carry_out(now, output);
                    }
                }
                Output::Stun(urls) => self.ice.hear(urls),
                Output::Signal(peer, signal) => paths.receive(now, Address::Nostr(peer), signal),
                Output::Left(peer) => {
                    paths.lose(now, |it| it == Address::Nostr(peer), "its time at the relays is over")
                }
            }
        }
    }
}
