//! Links in a room with a malicious peer, which has the key for signals like everybody who was invited.

use async_tungstenite::{smol::connect_async, tungstenite::Message};
use bevy_quorum::{
    link::{
        Link, LinkEvent, Plane, Rendezvous,
        matchbox::{MatchboxConfig, MatchboxLink, fuzzing::forge_signal},
    },
    raft::NodeId,
    signaling::SignalingServer,
    wire::Secret,
};
use futures::StreamExt;
use serde_json::{Value, json};
use std::{
    net::Ipv4Addr,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

const TIMEOUT: Duration = Duration::from_secs(60);
/// How long the peers have to stay connected.
const CALM: Duration = Duration::from_secs(5);
/// How often the attacker sends all its signals on each plane. The server disconnects peers that send too many.
const ROUNDS: usize = 4;
/// How long the attacker waits before each round, so that attempts to connect are under way.
const PAUSE: Duration = Duration::from_millis(300);
const KEY: [u8; 32] = [7; 32];

/// Returns a valid description, apart from one field.
fn description(field: &str, value: Value) -> Value {
    let candidate = |kind: &str, address: &str, port: u16| json!({ "foundation": "1", "priority": 1, "address": { kind: address }, "port": port });
    let mut description = json!({
        "username": "abcd",
        "password": "a".repeat(22),
        "fingerprint": vec![0; 32],
        "candidates": [
            candidate("Host", "0.0.0.0", 0),
            candidate("Host", "255.255.255.255", 9),
            candidate("Host", "ff02::1", 5353),
            candidate("Mdns", "00000000-0000-0000-0000-000000000000", 65_535),
            candidate("ServerReflexive", "::", 1),
            candidate("Relay", "224.0.0.1", 443),
        ],
    });
    description[field] = value;
    description
}

/// Returns invalid descriptions, and a valid one at the end.
fn descriptions() -> Vec<Value> {
    let nowhere = json!([{ "foundation": "1", "priority": 1, "address": { "Host": "?" }, "port": 1 }]);
    vec![
        description("username", "abcd\r\na=setup:holdconn\r\na=mid:".into()),
        description("username", "".into()),
        description("password", "\r\nm=audio\r\n".into()),
        description("fingerprint", json!([])),
        description("candidates", nowhere),
        "v=nonsense".into(),
        Value::Null,
        description("comment", "nothing is wrong".into()),
    ]
}

/// Returns signals from nodes that call the others, and from one that the others call. Only the first valid answer to a
/// call and the first offer with its number would count.
fn signals() -> Vec<String> {
    let signal = |node: u64, body: Value| json!({ "node": node, "incarnation": 1, "body": body }).to_string();
    let attempt = |node, number, step| signal(node, json!({ "Attempt": { "number": number, "step": step } }));
    let mut signals = vec![signal(0, "Here".into()), "{".to_owned()];
    for (description, caller) in descriptions().into_iter().zip(1_000..) {
        signals.push(attempt(caller, 1, json!({ "Offer": description })));
        signals.push(attempt(caller, 1, json!({ "Candidate": description })));
        signals.extend((1..=3).map(|number| attempt(0, number, json!({ "Answer": [description, "Active"] }))));
    }
    signals
}

/// Joins a plane's room and sends all signals to each peer that joins or answers. Counts the rounds.
async fn attack(url: String, plane: Plane, rounds: Arc<AtomicUsize>) {
    let room = if plane == Plane::Consensus { "room-c" } else { "room-b" };
    let (mut socket, _) = connect_async(format!("{url}/{room}")).await.unwrap();
    let mut own = String::new();
    for _ in 0..ROUNDS {
        let peer = loop {
            let Some(Ok(Message::Text(text))) = socket.next().await else { return };
            let event: Value = serde_json::from_str(&text).unwrap();
            if let Some(id) = event["IdAssigned"].as_str() {
                own = id.to_owned();
            }
            if let Some(id) = event["NewPeer"].as_str().or(event["Signal"]["sender"].as_str()) {
                break id.to_owned();
            }
        };
        thread::sleep(PAUSE);
        for signal in signals() {
            let data = forge_signal(&Secret::from_bytes(KEY), plane, &own, &peer, &signal).unwrap();
            let request = json!({ "Signal": { "receiver": peer, "data": data } });
            socket.send(Message::Text(request.to_string().into())).await.unwrap();
        }
        rounds.fetch_add(1, Ordering::Relaxed);
    }
}

/// Returns whether both links have a connection on both planes.
fn all_open(events: &[Vec<LinkEvent>]) -> bool {
    events.iter().all(|events| events.iter().filter(|event| matches!(event, LinkEvent::Opened { .. })).count() >= 2)
}

#[test]
fn a_malicious_peer_cannot_keep_others_from_connecting() {
    let server = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let rounds = Arc::new(AtomicUsize::new(0));
    for plane in [Plane::Consensus, Plane::Bulk] {
        let (url, rounds) = (server.url(), rounds.clone());
        thread::spawn(move || futures::executor::block_on(attack(url, plane, rounds)));
    }
    let mut links = [1, 2].map(|node| {
        let config = MatchboxConfig::new(NodeId(node), [server.url()], "room", Secret::from_bytes(KEY));
        MatchboxLink::new(config.without_ice_servers()).unwrap()
    });
    let (began, mut connected_at) = (Instant::now(), None);
    let mut events = vec![Vec::new(); links.len()];
    while connected_at.is_none_or(|connected_at: Instant| connected_at.elapsed() < CALM) {
        assert!(began.elapsed() < TIMEOUT, "timed out with {events:?}");
        for (link, events) in links.iter_mut().zip(&mut events) {
            events.extend(std::iter::from_fn(|| link.poll()));
        }
        if all_open(&events) && rounds.load(Ordering::Relaxed) == 2 * ROUNDS {
            connected_at.get_or_insert_with(Instant::now);
        }
        thread::sleep(Duration::from_millis(5));
    }
    let is_harm =
        |event: &LinkEvent| matches!(event, LinkEvent::Closed(_) | LinkEvent::Rendezvous(Rendezvous::Lost(_)));
    assert!(!events.iter().flatten().any(is_harm), "{events:?}");
}
