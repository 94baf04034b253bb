//! The signaling server with real sockets: peers that meet there, and clients that attack it.

mod client;
mod game;
mod lobby;
mod relay;

use bevy_quorum::signaling::{Limits, Refusal, Signaling, SignalingServer};
use client::{Client, TIMEOUT};
use serde_json::{Value, json};
use std::{
    io::{Read, Write},
    net::{Ipv4Addr, TcpStream},
    time::{Duration, Instant},
};

const LOCAL: (Ipv4Addr, u16) = (Ipv4Addr::LOCALHOST, 0);

fn start(limits: Limits) -> (SignalingServer, Signaling) {
    let signaling = Signaling::new(limits);
    (signaling.clone().serve(LOCAL).unwrap(), signaling)
}

fn signal(receiver: &str, data: impl Into<Value>) -> String {
    json!({ "Signal": { "receiver": receiver, "data": data.into() } }).to_string()
}

#[test]
fn peers_of_a_room_exchange_signals() {
    let server = SignalingServer::start(LOCAL).unwrap();
    let mut first = Client::join(&server, "room-c");
    let _other_rooms = [Client::join(&server, "room-b"), Client::join(&server, "other-c")];
    // Some proxies keep the part of the path that leads to the server.
    let mut second = Client::join(&server, "some/where/room-c");
    assert_eq!(first.event(), json!({ "NewPeer": second.id }));
    first.send(&signal(&second.id, "call"));
    assert_eq!(second.event(), json!({ "Signal": { "sender": first.id, "data": "call" } }));
    let id = second.id.clone();
    drop(second);
    assert_eq!(first.event(), json!({ "PeerLeft": id }));
}

#[test]
fn matchbox_clients_connect_through_the_server() {
    use matchbox_socket::{PeerState, RtcIceServerConfig, WebRtcSocket};

    let server = SignalingServer::start(LOCAL).unwrap();
    let mut sockets = [(), ()].map(|()| {
        let ice = RtcIceServerConfig { urls: Vec::new(), username: None, credential: None };
        let builder = WebRtcSocket::builder(format!("{}/", server.url())).ice_server(ice).add_reliable_channel();
        let (socket, run) = builder.build();
        std::thread::spawn(move || futures::executor::block_on(run));
        socket
    });
    let start = Instant::now();
    let mut connected = [false; 2];
    while connected != [true; 2] {
        assert!(start.elapsed() < TIMEOUT, "the clients don't connect");
        for (socket, connected) in sockets.iter_mut().zip(&mut connected) {
            *connected |= socket.update_peers().iter().any(|(_, state)| *state == PeerState::Connected);
        }
        std::thread::yield_now();
    }
}

#[test]
fn a_refused_client_learns_the_reason() {
    let limits = Limits { connections_per_room: 1, rooms: 2, connections_per_address: 3, ..Limits::default() };
    let (server, signaling) = start(limits);
    let _members = [Client::join(&server, "a"), Client::join(&server, "b")];
    assert_eq!(Client::refused(&server, "a"), (1013, "this room is full".into()));
    assert_eq!(Client::refused(&server, "c"), (1013, "this server has too many rooms".into()));
    let refusals = signaling.statistics().refusals;
    assert_eq!((refusals[&Refusal::RoomFull], refusals[&Refusal::TooManyRooms]), (1, 1));
}

#[test]
fn connections_are_limited_by_address_and_in_total() {
    for (connections, connections_per_address, reason) in
        [(9, 1, "too many connections from your address"), (1, 9, "this server has too many connections")]
    {
        let (server, _) = start(Limits { connections, connections_per_address, ..Limits::default() });
        let _first = Client::join(&server, "a");
        assert_eq!(Client::refused(&server, "b").1, reason);
    }
}

#[test]
fn one_address_cannot_take_all_seats_of_a_room() {
    let (server, signaling) = start(Limits::default());
    let _members: Vec<_> = (0..64).map(|_| Client::join(&server, "a")).collect();
    assert_eq!(Client::refused(&server, "a").1, "this room is full: too many connections from your address");
    assert_eq!(signaling.statistics().connections, 64);
    Client::join(&server, "b");
}

#[test]
fn refused_clients_from_one_address_are_limited_too() {
    let (server, _) = start(Limits { connections_per_address: 1, ..Limits::default() });
    let _member = Client::join(&server, "a");
    // The server keeps each of these connections open until the client has read the reason.
    let mut refused = Vec::new();
    let response = loop {
        match Client::connect(&server, "a", "") {
            Ok(client) => refused.push(client),
            Err(response) => break response,
        }
        assert!(refused.len() < 400);
    };
    assert!(response.starts_with("HTTP/1.1 503"), "{response}");
}

#[test]
fn websites_cannot_use_a_server_on_the_browsers_machine() {
    let (server, signaling) = start(Limits::default());
    for origin in ["https://evil.example", "http://192.168.1.66", "null"] {
        assert!(Client::from_page(&server, origin).contains("this server doesn't accept this web page"), "{origin}");
    }
    assert_eq!(signaling.statistics().refusals[&Refusal::Origin], 3);
    assert!(Client::from_page(&server, "http://localhost:8080").contains("IdAssigned"));
    let server = signaling.origins(["https://board.example"]).serve(LOCAL).unwrap();
    assert!(Client::from_page(&server, "https://board.example").contains("IdAssigned"));
}

#[test]
fn invalid_messages_end_the_connection() {
    let (server, _) = start(Limits { signal_bytes: 200, signals_per_second: 1, ..Limits::default() });
    let reason = |messages: &[&str]| {
        let mut client = Client::join(&server, "a");
        messages.iter().for_each(|message| client.send(message));
        client.close_frame()
    };
    assert_eq!(reason(&[&"x".repeat(300)]), (1009, "the signal is too large".into()));
    assert_eq!(reason(&["\"KeepAlive\""; 30]), (1008, "too many signals".into()));
    let nested = "[".repeat(190);
    for malformed in
        ["", "hello", "{}", "[]", "{\"Signal\":{}}", "{\"Signal\":{\"receiver\":\"a\",\"data\":1}}", &nested]
    {
        assert_eq!(reason(&[malformed]), (1008, "the message is not a signal".into()), "{malformed}");
    }
}

#[test]
fn a_frame_that_announces_too_much_ends_the_connection() {
    let (server, signaling) = start(Limits::default());
    let mut client = Client::join(&server, "a");
    client.write(&client::frame_header(client::TEXT, 1 << 40));
    client.until_closed();
    client::until("the room is empty", || signaling.statistics().rooms == 0);
}

#[test]
fn fragments_of_an_unfinished_message_are_limited_together() {
    let limits = Limits { signal_bytes: 1_000, ..Limits::default() };
    let (server, _) = start(limits);
    let mut client = Client::join(&server, "a");
    client.write(&client::frame(client::FIRST_FRAGMENT, &[b'x'; 900]));
    client.write(&client::frame(client::NEXT_FRAGMENT, &[b'x'; 900]));
    client.write(&client::frame(client::NEXT_FRAGMENT, &[b'x'; 900]));
    client.until_closed();
}

#[test]
fn a_peer_that_never_finishes_a_message_counts_as_silent() {
    let (server, signaling) = start(Limits { idle: Duration::from_millis(300), ..Limits::default() });
    let mut client = Client::join(&server, "a");
    client.write(&client::frame_header(client::TEXT, 1_000));
    client.write(b"the rest never comes");
    assert_eq!(client.close_frame(), (1001, "the client was silent for too long".into()));
    assert_eq!(signaling.statistics().refusals[&Refusal::Idle], 1);
}

#[test]
fn a_peer_that_does_not_read_is_disconnected() {
    let idle = Duration::from_millis(1_500);
    let (server, _) = start(Limits { signals_per_second: 1_000_000, idle, ..Limits::default() });
    let slow = Client::join(&server, "a");
    let mut sender = Client::join(&server, "a");
    let large = signal(&slow.id, "x".repeat(60_000));
    sender.until_event(&json!({ "PeerLeft": slow.id }), &large);
}

#[test]
fn peers_cannot_get_a_slow_one_disconnected() {
    let idle = Duration::from_secs(3_600);
    let (server, signaling) = start(Limits { signals_per_second: 1_000_000, idle, ..Limits::default() });
    let mut slow = Client::join(&server, "a");
    let mut other = Client::join(&server, "a");
    let large = signal(&slow.id, "x".repeat(60_000));
    let to_itself = signal(&other.id, "done");
    // The operating system buffers a few megabytes before the server's queue fills and signals are lost.
    let mut unread = 0;
    loop {
        other.send(&large);
        other.send(&to_itself);
        assert_eq!(other.event()["Signal"]["data"], "done");
        if signaling.statistics().signals == 2 * unread + 1 {
            break;
        }
        unread += 1;
    }
    for _ in 0..300 {
        Client::join(&server, "a");
    }
    client::until("all have left", || signaling.statistics().connections == 2);
    (0..unread).for_each(|_| assert_eq!(slow.signal()["sender"], other.id));
    other.send(&signal(&slow.id, "still there?"));
    assert_eq!(slow.signal()["data"], "still there?");
}

#[test]
fn requests_that_are_not_websockets_get_a_page_or_an_error() {
    let server = SignalingServer::start(LOCAL).unwrap();
    let response = |request: &str| {
        let mut stream = TcpStream::connect(server.address()).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.write_all(request.as_bytes()).unwrap();
        let mut response = Vec::new();
        // The server may reset the connection of a client whose request it hasn't fully read.
        let _ = stream.read_to_end(&mut response);
        String::from_utf8_lossy(&response).into_owned()
    };
    let page = response("GET /anything HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
    assert!(page.starts_with("HTTP/1.1 200") && page.contains("invitation"), "{page}");
    let upgrade = response("GET /a HTTP/1.1\r\nHost: a\r\nConnection: close\r\nUpgrade: websocket\r\n\r\n");
    assert!(upgrade.starts_with("HTTP/1.1 4"), "{upgrade}");
    assert!(response("\x16\x03\x01 this is no HTTP\r\n\r\n").starts_with("HTTP/1.1 400"));
    let long = format!("GET / HTTP/1.1\r\nHost: a\r\nX: {}\r\n\r\n", "x".repeat(100_000));
    assert!(!response(&long).starts_with("HTTP/1.1 200"));
    let long_name = Client::try_join(&server, &"a".repeat(129));
    assert!(long_name.err().unwrap().starts_with("HTTP/1.1 404"));
}

#[test]
fn a_client_that_says_nothing_does_not_stop_others() {
    let server = SignalingServer::start(LOCAL).unwrap();
    // One address can't have more requests than this at a time. Additional ones are closed immediately.
    let silent: Vec<_> = (0..64).map(|_| TcpStream::connect(server.address()).unwrap()).collect();
    let mut refused = TcpStream::connect(server.address()).unwrap();
    refused.set_read_timeout(Some(TIMEOUT)).unwrap();
    assert!(matches!(refused.read(&mut [0]), Ok(0) | Err(_)));
    drop(silent);
    client::until("the address is served again", || Client::try_join(&server, "a").is_ok());
}

#[test]
fn closing_the_service_tells_its_clients() {
    let (server, signaling) = start(Limits::default());
    let mut client = Client::join(&server, "a");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
    let closed = std::thread::spawn(move || runtime.block_on(signaling.close()));
    assert_eq!(client.close_frame(), (1001, "the server is shutting down".into()));
    drop(client);
    closed.join().unwrap();
}
