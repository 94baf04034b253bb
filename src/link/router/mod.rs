//! A whole link without I/O: it joins the paths of both planes with servers, Nostr and tunnels.
//!
//! Its driver passes in what sockets and the sessions report, calls [`Router::settle`], and carries out the
//! [commands](Command). `matchbox/` drives it with real sockets, and the simulation in virtual time.

mod client;
mod connections;
mod inbox;
mod meeting;
pub mod topic;

pub use client::run_socket;
pub use inbox::{INBOX_BYTES_MAX, INBOX_FRAMES_MAX};

use super::{
    IceServer, Lane, LinkError, LinkEvent, LinkId, LocalServers, NetworkReport, Plane, Rendezvous,
    budget::Budget,
    forwarding,
    matchbox::{MatchboxConfig, Routing},
    meet::{Address, IceChoice, Server, ServerId, Servers, Step, nostr::Nostr},
    net::websocket::Message,
    paths::{Action, Paths, Peer, State, Surroundings},
    timing::{Clock, FIRST_CONTACT, is_crowd},
    tunnel::{TunnelId, Tunnels},
};
use crate::{
    raft::{Dice, Moment, NodeId},
    wire::Secret,
};
use bytes::Bytes;
use connections::Connection;
use inbox::Inbox;
use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::Duration,
};

const PLANES: [Plane; 2] = [Plane::Consensus, Plane::Bulk];

/// What a router learns.
pub enum Input {
    // From the sessions, as in `Link`.
    Send(LinkId, Lane, Bytes),
    Close(LinkId),
    Redial(LinkId),
    Stalled(LinkId, bool),
    AddConnection(LinkId),
    Seek(Plane, NodeId),
    StopSeeking(Plane, NodeId),
    Forwarded(Plane, NodeId, String),
    Rendezvous(Vec<String>),
    // From servers, the local network and the game's transport.
    /// A server's machine has accepted the connection, although the server may be busy.
    ServerReached(ServerId),
    ServerOpened(ServerId),
    ServerMessage(ServerId, Message),
    ServerLost(ServerId, LinkError),
    #[cfg_attr(any(not(feature = "signaling"), target_arch = "wasm32"), allow(dead_code))]
    LocalServers(LocalServers),
    TransportPeer {
        peer: u64,
        is_connected: bool,
    },
    TransportPacket(u64, Vec<u8>),
    // From WebRTC.
    Step(LinkId, Step),
    Connected(LinkId),
    Frame(LinkId, Lane, Bytes),
    Relayed(LinkId, bool),
    Ended(LinkId, String),
    /// WebRTC doesn't work on this machine.
    NoWebRtc(LinkError),
}

/// What a router's driver has to do.
pub enum Command {
    /// Open a websocket. Errors name only the `url`, because the `path` has the room's name.
    Connect {
        server: ServerId,
        plane: Plane,
        url: String,
        path: String,
    },
    Write(ServerId, Message),
    Disconnect(ServerId),
    /// Begin a WebRTC connection, or answer an offer. Signals through Nostr relays are slow.
    Call {
        link: LinkId,
        plane: Plane,
        ice: IceServer,
        offer: Option<Step>,
        has_slow_signals: bool,
    },
    Step(LinkId, Step),
    Frame(LinkId, Lane, Bytes),
    HangUp(LinkId),
    Transport {
        peer: u64,
        packet: Vec<u8>,
        is_reliable: bool,
    },
}

pub struct Router {
    pub commands: VecDeque<Command>,
    pub inbox: Inbox,
    pub report: Arc<NetworkReport>,
    config: MatchboxConfig,
    routing: Routing,
    seed: Secret,
    dice: Dice,
    now: Moment,
    /// The seconds since 1970.
    unix_time: u64,
    review_at: Moment,
    paths: [Paths; 2],
    tunnels: [Tunnels<Address>; 2],
    connections: BTreeMap<LinkId, Connection>,
    tunnel_links: BTreeMap<(Plane, TunnelId), LinkId>,
    /// What each plane may still send through members.
    forwarded: [Budget; 2],
    servers: Servers,
    /// Exists once a Nostr relay has been reached.
    nostr: Option<Nostr>,
    ice: IceChoice,
    public_address: Option<std::net::IpAddr>,
    webrtc_failure: Option<LinkError>,
    rendezvous: Option<Rendezvous>,
    /// Since when the report has had other nodes without a break.
    found_since: Option<Moment>,
}

impl Router {
    /// All random choices follow from `seed`, which must never have been used before.
    pub fn new(config: MatchboxConfig, routing: Routing, seed: Secret) -> Self {
        let mut dice = Dice::new(hidden_number(&seed, 0));
        let (mut servers, ice) = (Servers::default(), config.ice_server.clone());
        servers.invite(&config.rendezvous);
        Self {
            commands: VecDeque::new(),
            inbox: Inbox::default(),
            report: Arc::default(),
            now: Moment::ZERO,
            unix_time: 0,
            review_at: Moment::ZERO,
            paths: PLANES.map(|plane| Paths::new(config.node, plane, dice.roll())),
            tunnels: PLANES.map(|plane| Tunnels::new(&config.signal_key, plane)),
            connections: BTreeMap::new(),
            tunnel_links: BTreeMap::new(),
            forwarded: forwarding::SENT,
            nostr: None,
            ice: IceChoice::new(IceServer { urls: ice.urls, username: ice.username, credential: ice.credential }),
            public_address: None,
            webrtc_failure: None,
            rendezvous: None,
            found_since: None,
            servers,
            config,
            routing,
            seed,
            dice,
        }
    }

    /// Sets the time of the next inputs.
    pub fn set_time(&mut self, now: Moment, since_1970: Duration) {
        (self.now, self.unix_time) = (now, since_1970.as_secs());
    }

    pub fn handle(&mut self, input: Input) {
        let now = self.now;
        match input {
            // These are frequent, and ask for a review only if they change something.
            Input::Send(link, lane, frame) => return self.send(link, lane, frame),
            Input::Frame(link, lane, frame) => return self.receive(link, lane, frame),
            Input::ServerMessage(server, message) => return self.receive_from_server(server, message),
            Input::Forwarded(plane, from, text) => return self.receive_forwarded(plane, from, &text),
            Input::TransportPacket(peer, packet) => return self.receive_from_transport(peer, &packet),
            Input::Relayed(link, relayed) => return self.inbox.push(LinkEvent::Relayed { link, relayed }),

            Input::Close(link) => self.close(link, State::Closed, "the session has ended"),
            Input::Redial(link) => self.close(link, State::Failed, "the peer stays silent"),
            Input::Ended(link, reason) => self.lose(link, &reason),
            Input::Stalled(link, is_stalled) => self.set_stalled(link, is_stalled),
            Input::AddConnection(link) => self.add_connection(link),
            Input::Seek(plane, node) => self.paths[plane as usize].seek(now, node),
            Input::StopSeeking(plane, node) => self.paths[plane as usize].stop_seeking(now, node),
            Input::Rendezvous(addresses) => self.servers.invite(&addresses),
            Input::LocalServers(local) => self.servers.local = local,
            Input::ServerReached(server) => _ = self.servers.all.entry(server).and_modify(|it| it.was_reached = true),
            Input::ServerOpened(server) => self.open_server(server),
            Input::ServerLost(server, error) => self.lose_server(server, Some(error)),
            Input::TransportPeer { peer, is_connected } => self.set_transport_peer(peer, is_connected),
            Input::Step(link, step) => self.send_step(link, step),
            Input::Connected(link) => self.open_call(link),
            Input::NoWebRtc(error) => self.webrtc_failure = Some(error),
        }
        self.review_at = now;
    }

    /// Does everything that is due, or follows from the inputs. Returns when to call this again.
    pub fn settle(&mut self) -> Moment {
        /// One review can make another one due.
        const REVIEWS_MAX: usize = 8;
        for _ in 0..REVIEWS_MAX {
            PLANES.into_iter().for_each(|plane| self.flush_tunnels(plane));
            if self.now < self.review_at {
                break;
            }
            let mut clock = Clock::new(self.now);
            self.review_at = Moment::NEVER;
            PLANES.into_iter().for_each(|plane| self.review_paths(plane, &mut clock));
            self.review_nostr(&mut clock);
            self.review_servers(&mut clock);
            self.publish(&mut clock);
            self.review_at = self.review_at.min(clock.next);
        }
        self.review_at
    }

    /// Returns whether to look for members' servers on the local network.
    pub fn searches(&self) -> bool {
        self.servers.searches
    }

    /// Returns the number of records about others.
    #[cfg(test)]
    pub fn records(&self) -> usize {
        let planes = self.paths.iter().map(Paths::known).chain(self.tunnels.iter().map(Tunnels::count));
        planes.sum::<usize>() + self.connections.len() + self.tunnel_links.len()
    }

    fn review_paths(&mut self, plane: Plane, clock: &mut Clock) {
        let (present, has_webrtc, index) = (self.paths[0].present(), self.has_webrtc(), plane as usize);
        let is_arriving = is_crowd(present) && self.paths[0].is_dialling();
        let relays = &|address| self.servers.relay_to(address);
        self.paths[index].review(
            clock,
            &Surroundings { present, is_arriving, has_webrtc, has_tunnels: self.routing.has_services, relays },
        );
        while let Some(action) = self.paths[index].poll() {
            match action {
                Action::Send(address, signal) => {
                    self.tell_stun(plane, address, &signal.body);
                    self.send_signal(plane, address, signal);
                }
                Action::Call(node, link, offer) => self.call(plane, node, link, offer),
                Action::Step(link, step) => self.commands.extend(self.filter(step).map(|it| Command::Step(link, it))),
                Action::HangUp(link) => self.close(link, State::Failed, "the call was given up"),
                Action::Dial(address) => {
                    self.tunnels[index].dial(self.now, address, TunnelId(hidden_number(&self.seed, self.dice.roll())))
                }
            }
        }
        self.tunnels[index].review(clock);
    }

    /// A node that hides its address needs a TURN server. A room without servers uses only the game's transport.
    fn has_webrtc(&self) -> bool {
        let is_allowed = !self.config.relay_only || self.ice.current(false).relays_here();
        self.routing.has_webrtc && is_allowed && self.servers.are_named()
    }

    /// Tells the sessions what this node knows. Newcomers need a server, and WebRTC or a relay.
    fn publish(&mut self, clock: &mut Clock) {
        let servers = self.servers.on(Plane::Consensus);
        let failure =
            self.webrtc_failure.clone().filter(|_| self.servers.are_named() && !servers.clone().any(Server::relays));
        let status = match (self.servers.status(), failure) {
            (Rendezvous::Connecting, _) if self.routing.has_services => Rendezvous::Connecting,
            (status, failure) => failure.map_or(status, Rendezvous::Lost),
        };
        if self.rendezvous.replace(status.clone()).as_ref() != Some(&status) {
            self.inbox.push(LinkEvent::Rendezvous(status));
        }
        let is_found = |peer: &&Peer| {
            peer.webrtc.state != State::Closed && peer.addresses.keys().any(|it| !matches!(it, Address::Members(_)))
        };
        let has_unreached = self.nostr.as_ref().is_some_and(|nostr| nostr.has_unreached(self.now));
        let nodes_found = self.paths[0].peers().values().filter(is_found).count().max(has_unreached.into());
        self.found_since = (nodes_found > 0).then(|| self.found_since.unwrap_or(self.now));
        let report = NetworkReport {
            servers: servers.map(Server::report).collect(),
            ice_servers: self.ice.current(self.servers.is_online()).urls,
            public_address: self.public_address,
            is_webrtc_off: !self.routing.has_webrtc || !self.servers.are_named(),
            webrtc_failure: self.webrtc_failure.clone(),
            nodes_found,
            is_first_contact: self.found_since.is_some_and(|since| !clock.is_due(since + FIRST_CONTACT)),
            present: Some(self.paths[0].present()),
        };
        if report != *self.report {
            (self.report, self.inbox.has_news) = (Arc::new(report), true);
        }
    }
}

/// Returns a number that others can't predict.
fn hidden_number(seed: &Secret, input: u64) -> u64 {
    let bytes = seed.derive("bevy_quorum 2026-12 numbers of a link", &input.to_le_bytes());
    u64::from_le_bytes(std::array::from_fn(|index| bytes[index]))
}
