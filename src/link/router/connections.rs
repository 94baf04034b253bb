//! How the router turns calls and tunnels into the connections that sessions use.

use super::{Command, Router};
use crate::{
    link::{
        Lane, LinkEvent, LinkId, Plane, Route,
        budget::Budget,
        meet::{Address, Step},
        paths::State,
        timing::STALLED_AFTER,
        tunnel::{Output, TunnelId},
    },
    raft::{Moment, NodeId},
};
use bytes::Bytes;
use std::time::Duration;

/// The size up to which frames are always sent through members, such as pings and votes.
const SMALL_FRAME_BYTES: usize = 128;
/// A tunnel that carries more in both directions is busy. Pings don't, but heartbeats and cursors do.
const QUIET_BYTES: Budget = Budget::new(32 * 1024, Duration::from_secs(16));
const QUIET_FRAMES: Budget = Budget::new(50, Duration::from_secs(5));

#[derive(Clone, Copy)]
pub struct Connection {
    plane: Plane,
    kind: Kind,
    heard_at: Moment,
}

#[derive(Clone, Copy)]
enum Kind {
    Call { node: NodeId, is_open: bool },
    Tunnel { id: TunnelId, address: Address, bytes: Budget, frames: Budget },
}

impl Router {
    /// Returns a connection's route. One that has just closed counts as the worst.
    pub fn route(&self, link: LinkId) -> Route {
        self.connections.get(&link).map_or(Route::Forwarded, |connection| match connection.kind {
            Kind::Call { .. } => Route::Direct,
            Kind::Tunnel { address, .. } => address.route(),
        })
    }

    pub(super) fn call(&mut self, plane: Plane, node: NodeId, link: LinkId, offer: Option<Step>) {
        if !self.has_webrtc() {
            return self.paths[plane as usize].set_call(self.now, node, link, State::Failed, "WebRTC is turned off");
        }
        self.connections
            .insert(link, Connection { plane, kind: Kind::Call { node, is_open: false }, heard_at: self.now });
        let (is_online, offer) = (self.servers.is_online(), offer.and_then(|offer| self.filter(offer)));
        let ice = self.ice.current(is_online);
        self.commands.push_back(Command::Call { link, plane, ice, offer, has_slow_signals: is_online });
    }

    pub(super) fn send_step(&mut self, link: LinkId, step: Step) {
        (self.webrtc_failure, self.public_address) = (None, step.public_address().or(self.public_address));
        if let Some(((plane, node), step)) = self.call_of(link).zip(self.filter(step)) {
            self.paths[plane as usize].send_step(node, link, step);
        }
    }

    /// Removes disallowed addresses from a step.
    pub(super) fn filter(&self, step: Step) -> Option<Step> {
        if self.config.relay_only { step.only_relays() } else { Some(step) }
    }

    pub(super) fn open_call(&mut self, link: LinkId) {
        let Some((plane, node)) = self.call_of(link) else { return };
        let Some(binding) = self.paths[plane as usize].binding(node, link) else {
            return self.close(link, State::Failed, "its certificates aren't known");
        };
        self.connections
            .insert(link, Connection { plane, kind: Kind::Call { node, is_open: true }, heard_at: self.now });
        self.set_state(link, State::Open, "the handshake succeeded");
        self.inbox.push(LinkEvent::Opened { link, plane, binding });
    }

    pub(super) fn add_connection(&mut self, link: LinkId) {
        if let Some((plane, node)) = self.call_of(link) {
            self.paths[plane as usize].add_connection(self.now, node);
        }
    }

    /// Sends the tunnels' packets and delivers their frames.
    pub(super) fn flush_tunnels(&mut self, plane: Plane) {
        while let Some(output) = self.tunnels[plane as usize].poll() {
            match output {
                Output::Send(address, packet) => self.send_packet(plane, address, &packet),
                Output::Opened(id, address, binding) => {
                    let link = self.paths[plane as usize].new_link();
                    let kind = Kind::Tunnel { id, address, bytes: QUIET_BYTES, frames: QUIET_FRAMES };
                    self.connections.insert(link, Connection { plane, kind, heard_at: self.now });
                    self.tunnel_links.insert((plane, id), link);
                    self.set_state(link, State::Open, "the handshake succeeded");
                    self.inbox.push(LinkEvent::Opened { link, plane, binding });
                }
                Output::Frame(id, lane, frame) => {
                    if let Some(link) = self.tunnel_links.get(&(plane, id)) {
                        self.receive(*link, lane, frame.into());
                    }
                }
                Output::Closed(id) => {
                    if let Some(link) = self.tunnel_links.remove(&(plane, id)) {
                        self.lose(link, "the peer ended it, or a packet is missing");
                    }
                }
            }
        }
    }

    pub(super) fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        let Some(&mut Connection { plane, kind, .. }) = self.count(link, frame.len()) else { return };
        let Kind::Tunnel { id, address, .. } = kind else {
            return self.commands.push_back(Command::Frame(link, lane, frame));
        };
        let fits = address.route() != Route::Forwarded || self.forwarded[plane as usize].take(self.now, frame.len());
        if fits || frame.len() <= SMALL_FRAME_BYTES {
            self.tunnels[plane as usize].send(id, lane, &frame);
        }
    }

    pub(super) fn receive(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        let now = self.now;
        if let Some(connection) = self.count(link, frame.len()) {
            connection.heard_at = now;
            self.inbox.push(LinkEvent::Received { link, lane, frame });
        }
    }

    pub(super) fn set_stalled(&mut self, link: LinkId, is_stalled: bool) {
        if !is_stalled {
            return self.set_state(link, State::Open, "pings are answered again");
        }
        self.set_state(link, State::Stalled, "pings go unanswered");
        // If other frames still arrive, this machine has the same address as before.
        let is_silent = |it: &Connection| it.plane == Plane::Consensus && self.now >= it.heard_at + STALLED_AFTER / 2;
        if self.connections.get(&link).is_some_and(is_silent) {
            self.check_servers();
        }
    }

    /// Removes a connection that has ended by itself.
    pub(super) fn lose(&mut self, link: LinkId, reason: &str) {
        if self.connections.get(&link).is_some_and(|it| !matches!(it.kind, Kind::Call { is_open: false, .. })) {
            self.inbox.push(LinkEvent::Closed(link));
        }
        self.close(link, State::Failed, reason);
    }

    pub(super) fn close(&mut self, link: LinkId, state: State, reason: &str) {
        // Tunnels are cheap, so they are dialled again in any case.
        self.set_state(link, if self.route(link).is_tunnel() { State::Failed } else { state }, reason);
        match self.connections.remove(&link) {
            Some(Connection { plane, kind: Kind::Tunnel { id, .. }, .. }) => self.tunnels[plane as usize].close(id),
            Some(_) => self.commands.push_back(Command::HangUp(link)),
            None => {}
        }
    }

    fn set_state(&mut self, link: LinkId, state: State, reason: &str) {
        let Some(connection) = self.connections.get(&link) else { return };
        let paths = &mut self.paths[connection.plane as usize];
        match connection.kind {
            Kind::Call { node, .. } => paths.set_call(self.now, node, link, state, reason),
            Kind::Tunnel { address, .. } => paths.set_tunnel(self.now, address, state, reason),
        }
        self.review_at = self.now;
    }

    /// Counts a frame in either direction, and returns its connection.
    fn count(&mut self, link: LinkId, size: usize) -> Option<&mut Connection> {
        let connection = self.connections.get_mut(&link)?;
        if let Kind::Tunnel { address, bytes, frames, .. } = &mut connection.kind
            && !(bytes.take(self.now, size) && frames.take(self.now, 1))
        {
            (*bytes, *frames, self.review_at) = (QUIET_BYTES, QUIET_FRAMES, self.now);
            self.paths[connection.plane as usize].set_busy(self.now, *address);
        }
        Some(connection)
    }

    fn call_of(&self, link: LinkId) -> Option<(Plane, NodeId)> {
        let connection = self.connections.get(&link)?;
        if let Kind::Call { node, .. } = connection.kind { Some((connection.plane, node)) } else { None }
    }
}
