//! The server's relay and its other services, for clients that ask for them.

use super::{
    LOCAL,
    client::{BINARY, Client, frame},
    game::{Game, until_open},
};
use bevy_quorum::{
    link::{IceServer, NetworkReport, Route},
    prelude::*,
    signaling::{Refusal, RelayLimits, Signaling, SignalingServer},
};
use serde_json::{Value, json};
use std::{
    io::{Read, Write},
    net::{TcpListener, TcpStream},
    sync::{
        Arc, Mutex,
        atomic::{AtomicU32, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

fn start(change: impl FnOnce(&mut RelayLimits)) -> (SignalingServer, Signaling) {
    let mut limits = RelayLimits::default();
    change(&mut limits);
    let signaling = Signaling::default().relay(limits);
    (signaling.clone().serve(LOCAL).unwrap(), signaling)
}

/// Joins a room and asks for services. Returns them too.
fn join(server: &SignalingServer, room: &str) -> (Client, Value) {
    let mut client = Client::connect(server, &format!("{room}?services"), "").unwrap();
    let services = client.event()["Services"].take();
    client.id = client.event()["IdAssigned"].as_str().unwrap().to_owned();
    (client, services)
}

fn next_services(client: &mut Client) -> Value {
    std::iter::repeat_with(|| client.event()["Services"].take()).find(Value::is_object).unwrap()
}

fn packet(peer: &Client, bytes: &[u8]) -> Vec<u8> {
    [&u128::from_str_radix(&peer.id.replace('-', ""), 16).unwrap().to_be_bytes(), bytes].concat()
}

#[test]
fn packets_reach_only_members_of_the_same_room_that_asked_for_them() {
    let (server, _) = start(|_| {});
    let ((mut ada, services), (mut bob, _), (mut elsewhere, _)) =
        (join(&server, "a"), join(&server, "a"), join(&server, "b"));
    let mut plain = Client::join(&server, "a");
    assert_eq!(services["relays"], true);
    for receiver in [&elsewhere, &plain, &bob] {
        ada.write(&frame(BINARY, &packet(receiver, b"\x01hello")));
    }
    assert_eq!(bob.binary(), packet(&ada, b"\x01hello"));
    elsewhere.write(&frame(BINARY, &[]));
    assert!(elsewhere.binary().is_empty(), "the echo is the first binary message");
    ada.send(&super::signal(&plain.id, "after it"));
    assert_eq!(plain.read_frame().map(|(kind, _)| kind), Some(super::client::TEXT));
    plain.write(&frame(BINARY, &packet(&ada, b"\x01hello")));
    ada.write(&frame(BINARY, b"no address"));
    for mut client in [plain, ada] {
        assert_eq!(client.close_frame().1, "the message is not a signal");
    }
}

#[test]
fn a_full_relay_says_so_and_still_signals() {
    let (server, signaling) = start(|limits| limits.connections = 1);
    let ((mut ada, _), (mut bob, services)) = (join(&server, "a"), join(&server, "a"));
    assert_eq!(
        (&services["relays"], &services["relay_limit"]),
        (&json!(false), &json!("the relay has too many connections"))
    );
    bob.write(&frame(BINARY, &packet(&ada, b"\x01hello")));
    bob.send(&super::signal(&ada.id, "call"));
    assert_eq!(ada.signal()["data"], "call");
    assert_eq!((signaling.relayed_bytes(), signaling.statistics().refusals[&Refusal::RelayFull]), (0, 1));
}

#[test]
fn an_address_cannot_exceed_its_bytes_by_connecting_again() {
    let (server, signaling) = start(|limits| limits.bytes_per_day = 10_000);
    let ((mut ada, _), (bob, _)) = (join(&server, "a"), join(&server, "a"));
    (0..20).for_each(|_| ada.write(&frame(BINARY, &packet(&bob, &[1; 984]))));
    for services in [next_services(&mut ada), join(&server, "b").1] {
        assert_eq!(services["relays"], false);
        assert_eq!(services["relay_limit"], "your address has used up the relay's bytes for today");
    }
    assert_eq!(signaling.relayed_bytes(), 9_000);
}

#[test]
fn a_fast_sender_is_slowed_down_and_told_and_loses_nothing() {
    let (server, _) = start(|limits| limits.bytes_per_second = 50_000);
    let ((mut ada, _), (mut bob, _), start) = (join(&server, "a"), join(&server, "a"), Instant::now());
    (1..=10).for_each(|number| ada.write(&frame(BINARY, &packet(&bob, &[number; 10_000]))));
    (1..=10).for_each(|number| assert_eq!(bob.binary(), packet(&ada, &[number; 10_000])));
    assert!(start.elapsed() >= Duration::from_secs(1), "half of it exceeds the burst");
    let services = next_services(&mut ada);
    assert!(
        services["relays"] == true && services["relay_limit"].as_str().unwrap().contains("slowed down"),
        "{services}"
    );
}

#[test]
fn a_running_room_learns_and_renews_the_servers_ice_servers() {
    let count = AtomicU32::new(0);
    let servers = move |_| {
        vec![IceServer::relay(format!("turn:127.0.0.1:{}", count.fetch_add(1, Ordering::Relaxed) + 1), "a", "b")]
    };
    let server = Signaling::default().stun_port(9).ice_servers(Duration::ZERO, servers).serve(LOCAL).unwrap();
    let mut game = Game::start(Room::open(server.url()));
    // Both planes have had their first ones by then.
    game.until("renewed servers", |world, room| {
        let urls = world.get::<NetworkReport>(room).map(|report| report.ice_servers.clone()).unwrap_or_default();
        matches!(&urls[..], [stun, turn] if stun == "stun:127.0.0.1:9" && !turn.ends_with(":1") && !turn.ends_with(":2"))
    });
}

/// Passes connections on to a server. Returns its own address, and everything that the server sends.
fn tap(server: &SignalingServer) -> (String, Arc<Mutex<Vec<u8>>>) {
    let (listener, address, seen) =
        (TcpListener::bind(LOCAL).unwrap(), server.address(), Arc::<Mutex<Vec<u8>>>::default());
    let result = (format!("ws://{}", listener.local_addr().unwrap()), seen.clone());
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let Ok(mut server) = TcpStream::connect(address) else { return };
            let (mut from, mut to, seen) = (client.try_clone().unwrap(), server.try_clone().unwrap(), seen.clone());
            thread::spawn(move || std::io::copy(&mut from, &mut to));
            thread::spawn(move || {
                let mut buffer = [0; 4_096];
                while let Ok(length @ 1..) = server.read(&mut buffer) {
                    seen.lock().unwrap().extend(&buffer[..length]);
                    let _closed = client.write_all(&buffer[..length]);
                }
            });
        }
    });
    result
}

#[derive(serde::Serialize, serde::Deserialize, Portable)]
struct Say(String);

#[test]
fn a_room_runs_on_websockets_alone_and_the_relay_reads_nothing() {
    let (server, signaling) = start(|_| {});
    let (url, seen) = tap(&server);
    let mut ada = Game::start(Room::open(url).without_webrtc());
    until_open(&mut [&mut ada]);
    ada.room().propose(&Say("a secret move".into())).unwrap();
    let mut bob = Game::start(Room::join(ada.room().invitation().unwrap().to_string()).relay_only());
    until_open(&mut [&mut ada, &mut bob]);
    let world = bob.app.world_mut();
    assert!(world.query::<&Route>().iter(world).eq([&Route::Relay]));
    assert_eq!(bob.room().status().relayed, bob.room().status().peers);
    let seen = seen.lock().unwrap();
    assert!(signaling.relayed_bytes() > 1_000 && seen.len() > 1_000);
    assert!(!seen.windows(6).any(|bytes| bytes == b"secret"));
}

#[test]
fn a_room_that_may_use_only_relays_fails_if_it_cannot_have_one() {
    let over_tls = IceServer::relay("turns:127.0.0.1:9?transport=tcp", "a", "b");
    for (room, reason) in [
        (Room::open("ws://127.0.0.1:9").ice_servers([over_tls]), "add a turn: server for UDP"),
        (Room::open_online().online_at(["ws://127.0.0.1:9"]), "no relay is configured"),
    ] {
        Game::start(room.relay_only()).until(reason, |world, room| {
            matches!(world.get(room), Some(RoomState::Failed(error)) if error.to_string().contains(reason))
        });
    }
}

#[test]
fn a_running_room_goes_online_and_stays_so_when_it_is_resumed() {
    let folder = tempfile::tempdir().unwrap();
    let is_online = |game: &Game| game.room().invitation().unwrap().is_online();
    let mut game = Game::start(Room::open("ws://127.0.0.1:9").store(folder.path()));
    until_open(&mut [&mut game]);
    assert!(game.room().set_nostr_relays(["relay.example"]).is_err() && !is_online(&game));
    game.room().set_nostr_relays(["ws://127.0.0.1:10"]).unwrap();
    game.until("a second server", |world, room| {
        world.get::<NetworkReport>(room).is_some_and(|it| it.servers.len() == 2)
    });
    game.exit();
    let mut game = Game::start(Room::resume(folder.path()));
    until_open(&mut [&mut game]);
    assert!(is_online(&game));
}
