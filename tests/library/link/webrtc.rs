//! Links over real WebRTC, with a real signaling server that stops and restarts.
//!
//! These tests run in real time. They wait for events, with a generous timeout.

use bevy_quorum::{
    link::{
        Credentials, Lane, Link, LinkEvent, LinkId, PeerSessions, Plane, Rendezvous, SessionEvent, UnlinkReason,
        matchbox::{MatchboxConfig, MatchboxLink},
    },
    raft::{Moment, NodeId, Permission},
    signaling::SignalingServer,
    wire::{ClusterId, Frame, Invitation, Payload, Secret, SessionTag, Whisper},
};
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{Ipv4Addr, SocketAddr},
    sync::{Arc, Mutex},
    task::{Wake, Waker},
    thread::{self, Thread},
    time::{Duration, Instant},
};

const TIMEOUT: Duration = Duration::from_secs(60);

/// A signaling server that a test can stop.
struct Signaling {
    address: SocketAddr,
    server: SignalingServer,
}

impl Signaling {
    fn start() -> Self {
        Self::start_at((Ipv4Addr::LOCALHOST, 0).into())
    }

    fn start_at(address: SocketAddr) -> Self {
        let server = SignalingServer::start(address).unwrap();
        Self { address: server.address(), server }
    }

    fn config(&self) -> MatchboxConfig {
        config(&[self])
    }

    /// Stops the server without closing its connections. Returns its address.
    fn kill(self) -> SocketAddr {
        drop(self.server);
        self.address
    }
}

/// Returns a configuration for these servers. The node is set later.
fn config(servers: &[&Signaling]) -> MatchboxConfig {
    let urls = servers.iter().map(|server| format!("ws://{}", server.address));
    MatchboxConfig::new(NodeId(0), urls, "room", Secret::from_bytes([7; 32])).without_ice_servers()
}

/// Creates `N` links, each for its own node.
fn links<const N: usize>(config: &MatchboxConfig) -> [MatchboxLink; N] {
    let node = |number| NodeId(number as u64 + 1);
    std::array::from_fn(|number| MatchboxLink::new(MatchboxConfig { node: node(number), ..config.clone() }).unwrap())
}

/// The sessions whose connections the test has broken.
type Severed = Arc<Mutex<BTreeSet<SessionTag>>>;

/// A link whose connections the test can break one by one.
struct Severable {
    link: MatchboxLink,
    severed: Severed,
    tags: BTreeMap<LinkId, SessionTag>,
}

impl Link for Severable {
    fn poll(&mut self) -> Option<LinkEvent> {
        let severed = self.severed.lock().unwrap();
        let broken = self.tags.iter().find(|(_, tag)| severed.contains(tag)).map(|(link, _)| *link);
        let Some(broken) = broken else { return self.link.poll() };
        self.tags.remove(&broken);
        self.link.redial(broken);
        Some(LinkEvent::Closed(broken))
    }

    fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        let (tag, _) = Frame::split(&frame, lane.bytes_max()).unwrap();
        self.tags.insert(link, tag);
        self.link.send(link, lane, frame);
    }

    fn close(&mut self, link: LinkId) {
        self.tags.remove(&link);
        self.link.close(link);
    }

    fn redial(&mut self, link: LinkId) {
        self.tags.remove(&link);
        self.link.redial(link);
    }

    fn seek(&mut self, plane: Plane, node: NodeId) {
        self.link.seek(plane, node);
    }

    fn stop_seeking(&mut self, plane: Plane, node: NodeId) {
        self.link.stop_seeking(plane, node);
    }

    fn receive_signal(&mut self, plane: Plane, from: NodeId, sealed: String) {
        self.link.receive_signal(plane, from, sealed);
    }

    fn wake(&mut self, waker: Waker) {
        self.link.wake(waker);
    }
}

struct Unpark(Thread);

impl Wake for Unpark {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

fn waker() -> Waker {
    Arc::new(Unpark(thread::current())).into()
}

struct Peer {
    node: NodeId,
    sessions: PeerSessions,
    severed: Severed,
    events: Vec<SessionEvent>,
}

/// Peers that run on the test's thread.
struct Party {
    began: Instant,
    peers: Vec<Peer>,
}

impl Party {
    fn new() -> Self {
        Self { began: Instant::now(), peers: Vec::new() }
    }

    fn join(&mut self, name: u8, config: MatchboxConfig) -> usize {
        let key = SigningKey::from_bytes(&[name; 32]);
        let mut invitation = Invitation::new(["ws://127.0.0.1:3536"], Permission::Editor).unwrap();
        (invitation.cluster, invitation.secret) = (ClusterId([1; 16]), Secret::from_bytes([2; 32]));
        invitation.meeting = Secret::from_bytes([3; 32]);
        let credentials = Credentials::new(key, &invitation);
        let node = credentials.node();
        let mut seed = [0; 32];
        getrandom::fill(&mut seed).unwrap();
        let (link, severed) = (MatchboxLink::new(MatchboxConfig { node, ..config }).unwrap(), Severed::default());
        let link = Severable { link, severed: severed.clone(), tags: BTreeMap::new() };
        let mut sessions = PeerSessions::new(Box::new(link), credentials, seed);
        sessions.wake(waker());
        self.peers.push(Peer { node, sessions, severed, events: Vec::new() });
        self.peers.len() - 1
    }

    fn step(&mut self) {
        let now = Moment::ZERO + self.began.elapsed();
        for peer in &mut self.peers {
            while let Some(event) = peer.sessions.poll(now) {
                peer.events.push(event);
            }
            if now >= peer.sessions.deadline() {
                peer.sessions.tick(now);
            }
        }
        thread::park_timeout(Duration::from_millis(10));
    }

    fn wait_until(&mut self, what: &str, condition: impl Fn(&Self) -> bool) {
        let began = Instant::now();
        while !condition(self) {
            let events: Vec<_> = self.peers.iter().map(|peer| &peer.events).collect();
            assert!(began.elapsed() < TIMEOUT, "timed out waiting until {what}: {events:#?}");
            self.step();
        }
    }

    fn all_linked(&self) -> bool {
        let all: BTreeSet<NodeId> = self.peers.iter().map(|peer| peer.node).collect();
        self.peers.iter().all(|peer| {
            let mut known: BTreeSet<NodeId> = peer.sessions.linked().collect();
            known.insert(peer.node);
            known == all
        })
    }

    /// Breaks both connections between two peers.
    fn sever(&mut self, a: usize, b: usize) {
        let node = self.peers[b].node;
        for plane in [Plane::Consensus, Plane::Bulk] {
            let tag = self.peers[a].sessions.tag(node, plane).unwrap();
            for peer in [a, b] {
                self.peers[peer].severed.lock().unwrap().insert(tag);
            }
        }
    }

    /// Returns whether two peers also have a bulk connection.
    fn has_bulk(&self, a: usize, b: usize) -> bool {
        self.peers[a].sessions.tag(self.peers[b].node, Plane::Bulk).is_some()
    }

    fn whisper(&mut self, from: usize, to: usize, sequence: u32) {
        let to = self.peers[to].node;
        let whisper = Whisper { kind: 1, sequence, body: Bytes::from_static(b"hi") };
        let _ = self.peers[from].sessions.send(to, Payload::Whisper(whisper));
    }

    fn has_received(&self, peer: usize, sequence: u32) -> bool {
        self.peers[peer].events.iter().any(|event| match event {
            SessionEvent::Frame { payload: Payload::Whisper(whisper), .. } => whisper.sequence == sequence,
            _ => false,
        })
    }

    /// Repeats a whisper until it arrives, because whispers may be lost.
    fn deliver(&mut self, from: usize, to: usize, sequence: u32) {
        let began = Instant::now();
        while !self.has_received(to, sequence) {
            assert!(began.elapsed() < TIMEOUT, "no whisper from {from} reaches {to}");
            self.whisper(from, to, sequence);
            self.step();
        }
    }

    fn unlinked(&self, by: usize, node: NodeId) -> bool {
        self.peers[by]
            .events
            .iter()
            .any(|event| matches!(event, SessionEvent::Unlinked { node: of, .. } if *of == node))
    }

    fn rendezvous(&self, of: usize) -> Option<&Rendezvous> {
        self.peers[of].events.iter().rev().find_map(|event| match event {
            SessionEvent::Rendezvous(rendezvous) => Some(rendezvous),
            _ => None,
        })
    }
}

#[test]
fn three_links_carry_frames_on_all_four_lanes() {
    let signaling = Signaling::start();
    let mut links: [_; 3] = links(&signaling.config());
    let mut opened: Vec<BTreeSet<(LinkId, Plane)>> = vec![BTreeSet::new(); 3];
    let mut received: Vec<BTreeSet<(LinkId, Lane)>> = vec![BTreeSet::new(); 3];
    let mut bindings = BTreeMap::<[u8; 32], usize>::new();
    links.iter_mut().for_each(|link| link.wake(waker()));
    let frame = |lane: Lane| Bytes::from(vec![lane as u8 + 1; lane.bytes_max()]);
    let began = Instant::now();
    while received.iter().any(|received| received.len() < 8) {
        assert!(began.elapsed() < TIMEOUT, "opened {opened:?}, received {received:?}");
        for (index, link) in links.iter_mut().enumerate() {
            while let Some(event) = link.poll() {
                match event {
                    LinkEvent::Opened { link: id, plane, binding } => {
                        opened[index].insert((id, plane));
                        *bindings.entry(binding.0).or_default() += 1;
                        link.send(id, Lane::reliable(plane), frame(Lane::reliable(plane)));
                    }
                    LinkEvent::Received { link: id, lane, frame: bytes } => {
                        assert_eq!(bytes, frame(lane));
                        received[index].insert((id, lane));
                    }
                    _ => {}
                }
            }
            // Unreliable frames may be lost, so they are repeated until all peers have received them.
            for (id, plane) in &opened[index] {
                link.send(*id, Lane::unreliable(*plane), frame(Lane::unreliable(*plane)));
            }
        }
        thread::park_timeout(Duration::from_millis(50));
    }
    assert!(opened.iter().all(|opened| opened.len() == 4));
    assert!(bindings.len() == 6 && bindings.into_values().all(|ends| ends == 2), "each connection has its own binding");
}

#[test]
fn links_survive_the_signaling_server_and_new_ones_follow_when_it_restarts() {
    let signaling = Signaling::start();
    let mut party = Party::new();
    for name in 1..=3 {
        party.join(name, signaling.config());
    }
    party.wait_until("three peers are linked", Party::all_linked);

    // The first peer dies, together with the signaling server that it hosted.
    let died = party.peers.remove(0).node;
    let address = signaling.kill();
    party.wait_until("the other peers notice that the server is gone", |party| {
        (0..2).all(|peer| matches!(party.rendezvous(peer), Some(Rendezvous::Lost(_))))
    });
    party.deliver(0, 1, 1);
    party.deliver(1, 0, 2);

    // The server and the peer return at the same address, and a new peer joins.
    let signaling = Signaling::start_at(address);
    let returned = party.join(1, signaling.config());
    assert_eq!(party.peers[returned].node, died);
    party.join(4, signaling.config());
    party.wait_until("the returned, the new and the old peers are linked", Party::all_linked);
    for (from, to) in [(0, returned), (returned, 0), (3, 1), (1, 3), (returned, 3), (0, 1)] {
        party.deliver(from, to, 10 + (from * 4 + to) as u32);
    }
    let (first, second) = (party.peers[0].node, party.peers[1].node);
    assert!(!party.unlinked(0, second) && !party.unlinked(1, first), "a link between remaining peers was interrupted");
}

#[test]
fn a_leaving_peer_says_goodbye() {
    let signaling = Signaling::start();
    let mut party = Party::new();
    party.join(1, signaling.config());
    party.join(2, signaling.config());
    party.wait_until("both are linked", Party::all_linked);
    let mut leaving = party.peers.remove(1);
    leaving.sessions.leave();
    drop(leaving.sessions);
    let left = SessionEvent::Unlinked { node: leaving.node, reason: UnlinkReason::Left };
    party.wait_until("the goodbye arrives", |party| party.peers[0].events.contains(&left));
}

#[test]
fn what_is_sent_just_before_closing_arrives() {
    const FRAMES: usize = 100;
    let signaling = Signaling::start();
    let [mut closing, mut staying] = links(&signaling.config());
    let (began, mut received) = (Instant::now(), 0);
    loop {
        assert!(began.elapsed() < TIMEOUT, "{received} frames have arrived");
        if let Some(LinkEvent::Received { link, lane, frame }) = closing.poll() {
            (0..FRAMES).for_each(|_| closing.send(link, lane, frame.clone()));
            closing.close(link);
        }
        match staying.poll() {
            Some(LinkEvent::Opened { link, plane: Plane::Consensus, .. }) => {
                staying.send(link, Lane::Reliable, vec![1; 100].into());
            }
            Some(LinkEvent::Received { .. }) => received += 1,
            Some(LinkEvent::Closed(_)) => break,
            _ => thread::sleep(Duration::from_millis(5)),
        }
    }
    assert_eq!(received, FRAMES);
}

#[test]
fn an_abandoned_link_is_replaced() {
    let signaling = Signaling::start();
    let mut links: [_; 2] = links(&signaling.config());
    let mut opened: Vec<Vec<LinkId>> = vec![Vec::new(); 2];
    let mut abandoned = false;
    let began = Instant::now();
    while opened.iter().any(|opened| opened.len() < 2) {
        assert!(began.elapsed() < TIMEOUT, "opened {opened:?}");
        for (link, opened) in links.iter_mut().zip(&mut opened) {
            while let Some(event) = link.poll() {
                if let LinkEvent::Opened { link: id, plane: Plane::Consensus, .. } = event {
                    opened.push(id);
                }
            }
        }
        if !abandoned && opened.iter().all(|opened| opened.len() == 1) {
            links.iter_mut().zip(&opened).for_each(|(link, opened)| link.redial(opened[0]));
            abandoned = true;
        }
        thread::park_timeout(Duration::from_millis(10));
    }
}

/// Connects to a signaling server and sends an invalid offer to the first peer that joins.
async fn send_invalid_offer(url: String) {
    use async_tungstenite::{smol::connect_async, tungstenite::Message};
    use futures::StreamExt;
    let (mut socket, _) = connect_async(url).await.unwrap();
    while let Some(Ok(Message::Text(text))) = socket.next().await {
        let event: serde_json::Value = serde_json::from_str(&text).unwrap();
        let Some(peer) = event.get("NewPeer") else { continue };
        let offer = serde_json::json!({ "attempt": 1, "signal": { "Offer": "nonsense" } });
        let request = serde_json::json!({ "Signal": { "receiver": peer, "data": offer } });
        socket.send(Message::Text(request.to_string().into())).await.unwrap();
        return;
    }
}

#[test]
fn peers_connect_despite_an_invalid_offer() {
    let signaling = Signaling::start();
    let mut party = Party::new();
    party.join(1, signaling.config());
    let url = format!("ws://{}/room-c", signaling.address);
    let attacker = thread::spawn(move || futures::executor::block_on(send_invalid_offer(url)));
    party.wait_until("the first peer is connected to the server", |party| {
        party.rendezvous(0) == Some(&Rendezvous::Connected)
    });
    party.join(2, signaling.config());
    attacker.join().unwrap();
    party.wait_until("both are linked despite the offer", Party::all_linked);
    party.deliver(0, 1, 1);
}

#[test]
fn peers_with_different_signaling_servers_are_linked() {
    let (first, second) = (Signaling::start(), Signaling::start());
    let mut party = Party::new();
    party.join(1, config(&[&first, &second]));
    party.join(2, config(&[&first]));
    party.join(3, config(&[&second]));
    party.wait_until("all are linked, although two of them share no server", Party::all_linked);
    first.kill();
    party.join(4, config(&[&second]));
    party.wait_until("a newcomer joins through the second server", Party::all_linked);
    let linked = |event: &&SessionEvent| matches!(event, SessionEvent::Linked { .. });
    let times: Vec<_> = party.peers.iter().map(|peer| peer.events.iter().filter(linked).count()).collect();
    assert_eq!(times, [3; 4], "no peer was linked twice");
}

#[test]
fn a_lost_link_is_repaired_through_a_third_peer_without_a_server() {
    let signaling = Signaling::start();
    let mut party = Party::new();
    for name in 1..=3 {
        party.join(name, signaling.config());
    }
    party.wait_until("three peers are linked", |party| {
        party.all_linked() && party.has_bulk(0, 1) && party.has_bulk(1, 0)
    });
    signaling.kill();
    party.sever(0, 1);
    let [first, second] = [0, 1].map(|peer| party.peers[peer].node);
    party.wait_until("two of them lose their link", |party| party.unlinked(0, second) && party.unlinked(1, first));
    party.wait_until("the link is repaired on both planes", |party| {
        party.all_linked() && party.has_bulk(0, 1) && party.has_bulk(1, 0)
    });
    party.deliver(0, 1, 1);
    party.deliver(1, 0, 2);
}

#[test]
fn an_unreachable_server_is_reported_with_its_address() {
    let signaling = Signaling::start();
    let config = signaling.config();
    let address = signaling.kill();
    let mut party = Party::new();
    party.join(1, config);
    party.wait_until("the loss is reported", |party| matches!(party.rendezvous(0), Some(Rendezvous::Lost(_))));
    let Some(Rendezvous::Lost(error)) = party.rendezvous(0) else { unreachable!() };
    assert_eq!(error.to_string(), format!("can't reach the signaling server at ws://{address}: connection refused"));
}

#[test]
fn every_plane_has_its_own_lanes() {
    for plane in [Plane::Consensus, Plane::Bulk] {
        assert_eq!(Lane::reliable(plane).plane(), plane);
        assert_eq!(Lane::unreliable(plane).plane(), plane);
    }
}
