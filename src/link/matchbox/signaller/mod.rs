//! Signaling: exchanges matchbox's signals with peers, through every path that reaches them.
//!
//! matchbox has a signaller for a single server, and stops making links once that server is lost. So each of its
//! sockets gets a signaller that never fails, and the [`SignalingClient`] behind them does the real work. The client is
//! connected to all servers at the same time, so that a peer connected to any of them can find this node. Signals for a
//! node that no server knows are forwarded by members of the room. Tunnels use the same paths.

mod calls;
mod from_servers;

use super::{
    Routing,
    carriers::Carriers,
    exchange::Exchanges,
    ice_choice::IceChoice,
    nostr::Nostr,
    notice::Notice,
    pump::Start,
    remote::SignalPath,
    roster::{Action, Roster},
    seal::{Route, Seal},
    server::PING_TIMEOUT,
    servers::{Server, Servers},
    shared::Shared,
    signal::Request,
};
use crate::{
    link::{CROWD_PEERS, IceServer, LinkError, NetworkReport, Plane, Rendezvous, forwarding},
    raft::{Moment, NodeId},
    wire::Secret,
};
use futures::{
    FutureExt, StreamExt,
    channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded},
    future::Fuse,
    select_biased,
};
use futures_timer::Delay;
use matchbox_socket::{PeerEvent, PeerId, PeerRequest, RtcIceServerConfig};
use std::{cell::RefCell, net::IpAddr, rc::Rc, time::Duration};
use web_time::Instant;

/// The interval at which servers get a message, so that they and the proxies before them keep the connection.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(10);
/// How long a server may take to answer after a connection to a peer has stalled.
const CHECK_TIMEOUT: Duration = Duration::from_millis(1_500);
/// The maximum number of ticks in a row. One may make the next due.
const TICKS_AT_ONCE_MAX: usize = 3;

/// The channels between a signaling client and the connections of its plane.
pub(super) struct Signaling {
    /// What matchbox sends to peers.
    pub(super) requests: UnboundedSender<PeerRequest>,
    /// What matchbox has to do, by the id of the attempt.
    pub(super) events: UnboundedReceiver<(PeerId, PeerEvent)>,
    /// The STUN and TURN servers for the next attempt.
    pub(super) ice: Rc<RefCell<IceServer>>,
}

/// Carries signals between matchbox, the servers and the link.
struct SignalingClient {
    plane: Plane,
    own: NodeId,
    signal_key: Secret,
    seal: Seal,
    relay_only: bool,
    routing: Routing,
    requests: UnboundedReceiver<PeerRequest>,
    events: UnboundedSender<(PeerId, PeerEvent)>,
    notices: UnboundedReceiver<Notice>,
    servers: Servers,
    /// Exists once a Nostr relay has been reached.
    nostr: Option<Nostr>,
    roster: Roster,
    exchanges: Exchanges,
    carriers: Carriers,
    ice_choice: IceChoice,
    ice: Rc<RefCell<IceServer>>,
    public_address: Option<IpAddr>,
    /// Why WebRTC doesn't work on this machine.
    webrtc_failure: Option<LinkError>,
    origin: Instant,
    shared: Shared,
}

/// Whether an input may have changed more than the contents of tunnels.
#[derive(PartialEq)]
enum Effect {
    Data,
    Change,
}

/// Creates the signaling for one plane. Returns the future that runs the client, and the channels to it.
pub(super) fn signaling(start: Start, exchanges: Exchanges) -> (impl Future<Output = ()>, Signaling) {
    let Start { config, routing, plane, shared, notices } = start;
    let ((request, requests), (event, events)) = (unbounded(), unbounded());
    let RtcIceServerConfig { urls, username, credential } = config.ice_server;
    let mut servers = Servers::new(plane, &config.room_name, routing.has_services);
    servers.set_invited(config.rendezvous);
    let client = SignalingClient {
        plane,
        own: config.node,
        seal: Seal::new(&config.signal_key, plane),
        relay_only: config.relay_only,
        routing,
        requests,
        events: event,
        notices,
        servers,
        nostr: None,
        // Without random bytes, peers may not notice a quick restart.
        roster: Roster::new(config.node, getrandom::u64().unwrap_or_default()),
        exchanges,
        carriers: Carriers::new(config.node, plane, &config.signal_key),
        signal_key: config.signal_key,
        ice_choice: IceChoice::new(IceServer { urls, username, credential }),
        ice: Rc::default(),
        public_address: None,
        webrtc_failure: calls::webrtc_failure(routing),
        origin: Instant::now(),
        shared,
    };
    let signaling = Signaling { requests: request, events, ice: client.ice.clone() };
    (client.run(), signaling)
}

impl SignalingClient {
    async fn run(mut self) {
        let mut keep_alive = Delay::new(KEEP_ALIVE_INTERVAL).fuse();
        let (mut effect, mut deadline, mut due) = (Effect::Change, None, Fuse::terminated());
        loop {
            self.settle(effect);
            let next = self.catch_up();
            if std::mem::replace(&mut deadline, next) != next {
                due = next.map_or(Fuse::terminated(), |next| Delay::new(next - self.now()).fuse());
            }
            effect = select_biased! {
                notice = self.notices.select_next_some() => self.handle_notice(notice),
                request = self.requests.select_next_some() => self.handle_request(request),
                () = due => {
                    deadline = None;
                    self.tick()
                }
                () = keep_alive => {
                    keep_alive = Delay::new(KEEP_ALIVE_INTERVAL).fuse();
                    self.keep_alive()
                }
                (server, event) = self.servers.next_event().fuse() => self.handle_server_event(server, event),
            };
        }
    }

    /// Carries out everything that follows from an input.
    fn settle(&mut self, effect: Effect) {
        let now = self.now();
        if !self.carriers.flush(now, &self.servers, &self.shared) && effect == Effect::Data {
            return;
        }
        self.carry_out_nostr();
        *self.ice.borrow_mut() = self.ice_choice.current(self.servers.is_online());
        while let Some(action) = self.roster.poll() {
            match action {
                Action::Call(id) => self.call(id),
                Action::Receive(id, step) => self.receive_step(id, step),
                Action::Send(path, signal) => self.send_signal(path, signal),
            }
        }
        if self.routing.has_services {
            self.carriers.review(now, &self.roster, &self.servers);
            self.roster.postpone_calls(now, |rank, remote| self.carriers.need(rank, remote, &self.servers));
        }
        self.report();
    }

    /// Does what is due already, because a hidden page's timers are up to a minute late. Returns the next deadline.
    fn catch_up(&mut self) -> Option<Moment> {
        for _ in 0..TICKS_AT_ONCE_MAX {
            match self.deadline() {
                Some(deadline) if deadline <= self.now() => {
                    let effect = self.tick();
                    self.settle(effect);
                }
                next => return next,
            }
        }
        self.deadline()
    }

    fn deadline(&self) -> Option<Moment> {
        let nostr = self.nostr.as_ref().map(Nostr::deadline);
        [self.roster.deadline(), self.carriers.tunnels.deadline(), nostr].into_iter().flatten().min()
    }

    fn tick(&mut self) -> Effect {
        let now = self.now();
        self.roster.tick(now);
        self.carriers.tunnels.tick(now);
        self.tick_nostr();
        Effect::Change
    }

    fn keep_alive(&mut self) -> Effect {
        self.servers.iter().for_each(|server| server.request(&Request::KeepAlive));
        if cfg!(target_arch = "wasm32") {
            let now = self.now();
            self.servers.iter().for_each(|server| server.check(PING_TIMEOUT));
            self.nostr.iter_mut().for_each(|nostr| nostr.check_idle_relays(now));
        }
        Effect::Change
    }

    fn handle_notice(&mut self, notice: Notice) -> Effect {
        let now = self.now();
        match notice {
            Notice::Frame(id, lane, frame) => {
                return if self.carriers.send(now, id, lane, &frame) { Effect::Change } else { Effect::Data };
            }
            Notice::Signal { from, sealed } => return self.receive_forwarded(from, &sealed),
            Notice::CloseTunnel(id) => _ = self.carriers.tunnels.close(id),
            Notice::Connected(id) => self.roster.connected(id),
            Notice::Failed { id, reason } => {
                // matchbox panics at the beginning of an attempt if WebRTC finds no network.
                if !self.exchanges.has_sent(id) {
                    self.webrtc_failure = Some(LinkError::NoWebRtc { reason });
                }
                self.roster.broken(now, id);
            }
            Notice::Stalled(id) => self.roster.stalled(now, id),
            Notice::Broken(id) => self.roster.broken(now, id),
            Notice::Closed(id) => self.roster.closed(id),
            Notice::Seek(node) => {
                self.carriers.sought.insert(node);
                self.roster.seek(now, node);
            }
            Notice::StopSeeking(node) => {
                self.carriers.sought.remove(&node);
                self.roster.stop_seeking(node);
            }
            Notice::CheckServers => {
                // A crowd's server may only be busy, and reconnecting would end all tunnels through it.
                let timeout = if self.roster.head_count() > CROWD_PEERS { PING_TIMEOUT } else { CHECK_TIMEOUT };
                self.servers.iter().for_each(|server| server.check(timeout));
                self.nostr.iter_mut().for_each(|nostr| nostr.check_relays(now, CHECK_TIMEOUT));
            }
            Notice::Stun(urls) => self.ice_choice.hear(urls),
            Notice::Rendezvous(addresses) => {
                self.servers.set_invited(addresses).into_iter().for_each(|it| self.forget(it))
            }
            Notice::LocalServers(local) => self.servers.set_local(local).into_iter().for_each(|it| self.forget(it)),
        }
        Effect::Change
    }

    fn receive_forwarded(&mut self, from: NodeId, sealed: &str) -> Effect {
        let (now, path) = (self.now(), SignalPath::Members(from));
        if let Some(packet) = forwarding::decode(sealed).filter(|_| self.routing.has_services) {
            self.carriers.tunnels.receive(now, path, &packet);
            return Effect::Data;
        }
        if let Some(signal) = self.seal.open(Route::Member { from, to: self.own }, sealed) {
            self.roster.receive(now, path, signal);
        }
        Effect::Change
    }

    /// Reports whether newcomers can connect: they need a server, and WebRTC or a relay.
    fn report(&self) {
        let failure = self.webrtc_failure.clone().filter(|_| !self.servers.iter().any(Server::relays));
        let state = match (self.servers.state(), failure) {
            (Rendezvous::Connecting, _) if self.routing.has_services => Rendezvous::Connecting,
            (state, failure) => failure.map_or(state, Rendezvous::Lost),
        };
        self.shared.update(|shared| shared.set_rendezvous(self.plane, state));
        if self.plane == Plane::Consensus {
            self.shared.set_report(NetworkReport {
                servers: self.servers.iter().map(Server::report).collect(),
                ice_servers: self.ice.borrow().urls.clone(),
                public_address: self.public_address,
                is_webrtc_off: !self.routing.has_webrtc,
                webrtc_failure: self.webrtc_failure.clone(),
                nodes_found: self.nodes_found(),
            });
        }
    }

    fn nodes_found(&self) -> usize {
        let remotes = self.roster.remotes().values().filter(|remote| !remote.is_unwanted());
        let found = remotes.filter(|remote| remote.paths.iter().any(|path| path.server().is_some())).count();
        found.max(self.nostr.as_ref().is_some_and(|nostr| nostr.has_unreached(self.now())).into())
    }

    fn now(&self) -> Moment {
        Moment::ZERO + self.origin.elapsed()
    }
}
