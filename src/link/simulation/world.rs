//! Real sessions and routers in virtual time. `internet.rs` stands in for their sockets.

use super::{
    internet::{Internet, Kind},
    log,
};
use crate::{
    link::{
        Credentials, Lane, Link, LinkEvent, LinkId, NetworkReport, PeerSessions, Plane, Route,
        matchbox::{MatchboxConfig, Routing},
        router::{Input, Router},
    },
    mutex::lock,
    raft::{Dice, Moment, NodeId, Permission},
    wire::{Invitation, Secret},
};
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    task::Waker,
    time::Duration,
};

const STEP: Duration = Duration::from_millis(25);

pub struct World {
    pub net: Internet,
    pub nodes: BTreeMap<NodeId, Node>,
    pub dice: Dice,
    invitation: Invitation,
}

pub struct Node {
    pub sessions: PeerSessions,
    pub router: Arc<Mutex<Router>>,
    /// An overloaded node runs only at this interval.
    pub pause: Duration,
    /// Every change of a route.
    pub changes: Vec<(NodeId, Option<Route>)>,
    routes: BTreeMap<NodeId, Route>,
    ran_at: Moment,
    due: Moment,
}

impl World {
    pub fn new(seed: u64, address: &str) -> Self {
        let invitation = Invitation::new([address], Permission::Editor).unwrap();
        Self { net: Internet::new(!seed), nodes: BTreeMap::new(), dice: Dice::new(seed), invitation }
    }

    pub fn join(&mut self, kind: Kind) -> NodeId {
        let seed = *blake3::hash(&self.dice.roll().to_le_bytes()).as_bytes();
        let credentials = Credentials::new(SigningKey::from_bytes(&seed), &self.invitation);
        let (id, routing) = (credentials.node(), Routing { has_services: true, has_webrtc: true });
        let config = MatchboxConfig::new(id, self.invitation.rendezvous(), "room", self.invitation.signal_key());
        let router = Arc::new(Mutex::new(Router::new(config.without_ice_servers(), routing, Secret::from_bytes(seed))));
        let sessions = PeerSessions::new(Box::new(Simulated(router.clone())), credentials, seed);
        let (pause, changes, routes, ran_at, due) = Default::default();
        self.nodes.insert(id, Node { sessions, router, pause, changes, routes, ran_at, due });
        self.net.add(id, kind);
        id
    }

    pub fn remove(&mut self, id: NodeId, says_goodbye: bool) {
        let mut node = self.nodes.remove(&id).unwrap();
        if says_goodbye {
            node.sessions.leave();
            log::take(self.net.now, id);
            lock(&node.router).commands.drain(..).for_each(|command| self.net.carry_out(id, command));
        }
        self.net.remove(id, says_goodbye);
    }

    pub fn run(&mut self, milliseconds: u64) {
        let end = self.net.now + Duration::from_millis(milliseconds);
        while self.net.now < end {
            self.net.advance(STEP);
            self.nodes.iter_mut().for_each(|(id, node)| node.step(*id, &mut self.net));
        }
    }

    pub fn route(&self, from: NodeId, to: NodeId) -> Option<Route> {
        self.nodes[&from].sessions.route(to)
    }

    pub fn node(&mut self, id: NodeId) -> &mut Node {
        self.nodes.get_mut(&id).unwrap()
    }
}

impl Node {
    fn step(&mut self, id: NodeId, net: &mut Internet) {
        let now = net.now;
        if now < self.ran_at + self.pause
            || (now < self.due && net.inbox(id).is_empty() && lock(&self.router).commands.is_empty())
        {
            return;
        }
        lock(&self.router).set_time(now, now - Moment::ZERO);
        for input in std::mem::take(net.inbox(id)) {
            Simulated(self.router.clone()).handle(input);
        }
        lock(&self.router).settle();
        self.drain(now);
        self.sessions.tick(now);
        self.drain(now);
        (self.ran_at, self.due) = (now, self.sessions.deadline().min(lock(&self.router).settle()));
        lock(&self.router).commands.drain(..).for_each(|command| net.carry_out(id, command));

        let lines = log::take(now, id);
        let routes = self.sessions.linked().filter_map(|peer| Some((peer, self.sessions.route(peer)?)));
        let before = std::mem::replace(&mut self.routes, routes.collect());
        let lost = before.keys().filter(|peer| !self.routes.contains_key(peer));
        for peer in self.routes.keys().chain(lost).filter(|peer| before.get(peer) != self.routes.get(peer)) {
            let route = self.routes.get(peer).copied();
            let (start, end) =
                (format!("route: {}: ", route.map_or("none", Route::name)), format!(" {peer} Consensus"));
            let mut reasons = lines.iter().filter_map(|line| line.strip_prefix(&start)?.strip_suffix(&end));
            assert!(reasons.any(|reason| !reason.is_empty()), "the log doesn't explain {start}{peer}: {lines:?}");
            self.changes.push((*peer, route));
        }
    }

    fn drain(&mut self, now: Moment) {
        while self.sessions.poll(now).is_some() || std::mem::take(&mut lock(&self.router).inbox.has_news) {}
    }
}

struct Simulated(Arc<Mutex<Router>>);

impl Simulated {
    fn handle(&self, input: Input) {
        let mut router = lock(&self.0);
        router.handle(input);
        router.settle();
    }
}

impl Link for Simulated {
    fn poll(&mut self) -> Option<LinkEvent> {
        let inbox = &mut lock(&self.0).inbox;
        inbox.pop().inspect(|_| inbox.has_news = true)
    }

    fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        self.handle(Input::Send(link, lane, frame));
    }

    fn close(&mut self, link: LinkId) {
        self.handle(Input::Close(link));
    }

    fn redial(&mut self, link: LinkId) {
        self.handle(Input::Redial(link));
    }

    fn seek(&mut self, plane: Plane, node: NodeId) {
        self.handle(Input::Seek(plane, node));
    }

    fn stop_seeking(&mut self, plane: Plane, node: NodeId) {
        self.handle(Input::StopSeeking(plane, node));
    }

    fn receive_signal(&mut self, plane: Plane, from: NodeId, sealed: String) {
        self.handle(Input::Forwarded(plane, from, sealed));
    }

    fn set_stalled(&mut self, link: LinkId, is_stalled: bool) {
        self.handle(Input::Stalled(link, is_stalled));
    }

    fn add_connection(&mut self, link: LinkId) {
        self.handle(Input::AddConnection(link));
    }

    fn route(&self, link: LinkId) -> Route {
        lock(&self.0).route(link)
    }

    fn report(&self) -> Option<Arc<NetworkReport>> {
        Some(lock(&self.0).report.clone())
    }

    fn wake(&mut self, _: Waker) {}
}
