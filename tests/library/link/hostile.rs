//! Links through a hostile signaling server, which reads, changes, replays and forges signals.

use axum::{
    Router,
    extract::{
        Path, State,
        ws::{Message, WebSocket, WebSocketUpgrade},
    },
    routing::any,
};
use bevy_quorum::{
    link::{
        Link, LinkEvent, Plane,
        matchbox::{
            MatchboxConfig, MatchboxLink,
            fuzzing::{forge_signal, read_signal},
        },
    },
    raft::NodeId,
    wire::Secret,
};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::{Ipv4Addr, SocketAddr},
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

const TIMEOUT: Duration = Duration::from_secs(60);
/// Longer than WebRTC tries to complete a DTLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(22);

/// What the server does with a signal.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Attack {
    /// Forwards it.
    None,
    /// Changes a character.
    Change,
    /// Names a different sender.
    Redirect,
    /// Forwards it several times, among forged signals.
    Flood,
    /// Has the room's key and replaces the fingerprints of certificates.
    Counterfeit,
    /// Accepts connections and closes them immediately.
    HangUp,
}

/// The state of the server.
struct Hub {
    attack: Attack,
    /// The number of connections so far.
    visits: usize,
    /// All messages received.
    received: Vec<String>,
    /// The peers that sent a signal.
    senders: BTreeSet<String>,
    /// The room and the channel of each connected peer.
    peers: BTreeMap<String, (String, UnboundedSender<String>)>,
}

#[derive(Clone)]
struct Server {
    hub: Arc<Mutex<Hub>>,
    address: SocketAddr,
    _runtime: Arc<tokio::runtime::Runtime>,
}

fn name(number: usize) -> String {
    format!("00000000-0000-4000-8000-{number:012x}")
}

impl Server {
    fn start(attack: Attack) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let hub = Arc::new(Mutex::new(Hub {
            attack,
            visits: 0,
            received: Vec::new(),
            senders: BTreeSet::new(),
            peers: BTreeMap::new(),
        }));
        let listener = runtime.block_on(tokio::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))).unwrap();
        let address = listener.local_addr().unwrap();
        let enter = |Path(room): Path<String>, State(hub): State<Arc<Mutex<Hub>>>, upgrade: WebSocketUpgrade| async move {
            upgrade.on_upgrade(move |socket| serve(hub, room, socket))
        };
        let app = Router::new().route("/{room}", any(enter)).with_state(hub.clone());
        runtime.spawn(async move { axum::serve(listener, app).await });
        Self { hub, address, _runtime: Arc::new(runtime) }
    }

    fn link(&self, node: u64, key: u8) -> MatchboxLink {
        let urls = [format!("ws://{}", self.address)];
        let config =
            MatchboxConfig::new(NodeId(node), urls, "room", Secret::from_bytes([key; 32])).without_ice_servers();
        MatchboxLink::new(config).unwrap()
    }

    /// Asserts that, on each plane, one peer calls and the other doesn't answer.
    fn assert_unanswered(&self) {
        assert_eq!(self.hub.lock().unwrap().senders.len(), 2);
    }

    fn signals(&self) -> usize {
        self.hub.lock().unwrap().received.iter().filter(|text| text.contains("Signal")).count()
    }
}

async fn serve(hub: Arc<Mutex<Hub>>, room: String, mut socket: WebSocket) {
    let (sender, mut outgoing) = unbounded_channel();
    let own = {
        let mut hub = hub.lock().unwrap();
        hub.visits += 1;
        if hub.attack == Attack::HangUp {
            return;
        }
        let own = name(hub.peers.len() + 1);
        let _ = sender.send(json!({ "IdAssigned": own }).to_string());
        for (_, peer) in hub.peers.values().filter(|(other, _)| *other == room) {
            let _ = peer.send(json!({ "NewPeer": own }).to_string());
        }
        hub.peers.insert(own.clone(), (room, sender));
        own
    };
    loop {
        tokio::select! {
            Some(text) = outgoing.recv() => if socket.send(Message::Text(text.into())).await.is_err() { return },
            message = socket.recv() => match message {
                Some(Ok(Message::Text(text))) => hub.lock().unwrap().forward(&own, text.as_str()),
                Some(Ok(_)) => {}
                _ => return,
            },
        }
    }
}

impl Hub {
    fn forward(&mut self, sender: &str, text: &str) {
        self.received.push(text.to_owned());
        let Ok(Value::Object(request)) = serde_json::from_str(text) else { return };
        let Some(signal) = request.get("Signal") else { return };
        self.senders.insert(sender.to_owned());
        let id = signal["receiver"].as_str().unwrap_or_default();
        let Some((room, receiver)) = self.peers.get(id) else { return };
        let send = |sender: &str, data: &Value| {
            let _ = receiver.send(json!({ "Signal": { "sender": sender, "data": data } }).to_string());
        };
        let data = &signal["data"];
        match self.attack {
            Attack::None | Attack::HangUp => send(sender, data),
            Attack::Change => send(sender, &changed(data)),
            Attack::Redirect => send(&name(77), data),
            Attack::Counterfeit => send(sender, &counterfeit(room, sender, id, data)),
            Attack::Flood => {
                for forged in forged_signals() {
                    send(sender, &forged);
                    send(&name(78), &forged);
                }
                (0..5).for_each(|_| send(sender, data));
                for number in 100..200 {
                    let _ = receiver.send(json!({ "PeerLeft": name(number) }).to_string());
                }
                let _ = receiver.send("no JSON".to_owned());
            }
        }
    }
}

/// Changes a character in the middle.
fn changed(data: &Value) -> Value {
    let mut text: Vec<char> = data.as_str().unwrap().chars().collect();
    let middle = text.len() / 2;
    text[middle] = if text[middle] == 'A' { 'B' } else { 'A' };
    text.into_iter().collect::<String>().into()
}

/// Replaces the fingerprint in a signal, if it has one.
fn counterfeit(room: &str, from: &str, to: &str, data: &Value) -> Value {
    let (key, plane) = (Secret::from_bytes([7; 32]), if room.ends_with('c') { Plane::Consensus } else { Plane::Bulk });
    let text = read_signal(&key, plane, from, to, data.as_str().unwrap()).unwrap();
    let mut signal: Value = serde_json::from_str(&text).unwrap();
    for place in ["Offer/fingerprint", "Answer/0/fingerprint"] {
        if let Some(fingerprint) = signal.pointer_mut(&format!("/body/Attempt/step/{place}")) {
            *fingerprint = json!(vec![1; 32]);
        }
    }
    forge_signal(&key, plane, from, to, &signal.to_string()).unwrap().into()
}

/// Signals that would make matchbox's parsers panic.
fn forged_signals() -> Vec<Value> {
    let signals = [json!({ "Offer": "v=nonsense" }), json!({ "Answer": "" }), json!({ "IceCandidate": "{" })];
    let plain = signals
        .into_iter()
        .flat_map(|signal| (0..3).map(move |attempt| json!({ "attempt": attempt, "signal": signal })));
    plain.chain([Value::Null, "AAAA".into(), "A".repeat(100_000).into()]).collect()
}

/// Collects each link's events until `done`. Fails after [`TIMEOUT`].
fn wait(links: &mut [MatchboxLink], mut done: impl FnMut(&[Vec<LinkEvent>]) -> bool) -> Vec<Vec<LinkEvent>> {
    let deadline = Instant::now() + TIMEOUT;
    let mut events = vec![Vec::new(); links.len()];
    while !done(&events) {
        assert!(Instant::now() < deadline, "timed out with {events:?}");
        for (link, events) in links.iter_mut().zip(&mut events) {
            events.extend(std::iter::from_fn(|| link.poll()));
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    events
}

/// Returns whether both links have a connection on both planes.
fn all_open(events: &[Vec<LinkEvent>]) -> bool {
    events.iter().all(|events| events.iter().filter(|event| matches!(event, LinkEvent::Opened { .. })).count() >= 2)
}

fn is_opened(events: &[Vec<LinkEvent>]) -> bool {
    events.iter().flatten().any(|event| matches!(event, LinkEvent::Opened { .. }))
}

#[test]
fn an_eavesdropping_server_learns_nothing() {
    let server = Server::start(Attack::None);
    let mut links = [server.link(1, 7), server.link(2, 7)];
    wait(&mut links, all_open);
    let hub = server.hub.lock().unwrap();
    assert!(hub.received.len() > 4);
    for word in ["fingerprint", "candidate", "Offer", "127.0.0.1", "attempt"] {
        assert!(!hub.received.iter().any(|text| text.contains(word)), "the server reads {word}");
    }
}

/// Asserts that no connection is made during the attack and that peers connect once it ends.
fn assert_prevents_connections(attack: Attack) {
    let server = Server::start(attack);
    let mut links = [server.link(1, 7), server.link(2, 7)];
    let events = wait(&mut links, |_| server.signals() >= 4);
    assert!(!is_opened(&events), "{events:?}");
    server.assert_unanswered();
    server.hub.lock().unwrap().attack = Attack::None;
    wait(&mut links, all_open);
}

#[test]
fn changed_signals_make_no_connection() {
    assert_prevents_connections(Attack::Change);
}

#[test]
fn signals_with_a_forged_sender_make_no_connection() {
    assert_prevents_connections(Attack::Redirect);
}

#[test]
fn a_peer_without_the_rooms_key_is_not_answered() {
    let server = Server::start(Attack::None);
    let mut links = [server.link(1, 7), server.link(2, 8)];
    let events = wait(&mut links, |_| server.signals() >= 4);
    assert!(!is_opened(&events), "{events:?}");
    server.assert_unanswered();
}

#[test]
fn a_flood_of_forged_signals_does_no_harm() {
    let server = Server::start(Attack::Flood);
    let mut links = [server.link(1, 7), server.link(2, 7)];
    let events = wait(&mut links, all_open);
    let lost = |event: &LinkEvent| matches!(event, LinkEvent::Closed(_));
    assert!(!events.iter().flatten().any(lost), "{events:?}");
}

/// matchbox panics when a handshake fails.
#[test]
fn a_false_certificate_ends_no_other_connection() {
    let server = Server::start(Attack::None);
    let mut links = [server.link(8, 7), server.link(9, 7)];
    wait(&mut links, all_open);
    server.hub.lock().unwrap().attack = Attack::Counterfeit;
    let mut newcomer = [server.link(1, 7)];
    let joined = Instant::now();
    let events = wait(&mut links, |_| joined.elapsed() > HANDSHAKE_TIMEOUT);
    assert!(!events.iter().flatten().any(|event| matches!(event, LinkEvent::Closed(_))), "{events:?}");
    assert!(!is_opened(&wait(&mut newcomer, |_| true)) && !is_opened(&events), "the certificate was false");
    server.hub.lock().unwrap().attack = Attack::None;
    wait(&mut newcomer, |events| {
        events[0].iter().filter(|event| matches!(event, LinkEvent::Opened { .. })).count() >= 4
    });
}

#[test]
fn a_server_that_hangs_up_is_retried_with_backoff() {
    let server = Server::start(Attack::HangUp);
    let start = Instant::now();
    let mut links = [server.link(1, 7), server.link(2, 7)];
    // Each link connects once per plane. The fifth connection comes after delays of at least a quarter, a half, one and
    // two seconds.
    wait(&mut links, |_| server.hub.lock().unwrap().visits >= 4 * 5);
    assert!(start.elapsed() >= Duration::from_millis(3_750), "{:?}", start.elapsed());
    server.hub.lock().unwrap().attack = Attack::None;
    wait(&mut links, all_open);
}
