//! The program has the routes, output and environment variables that the docs show.
//!
//! People's scripts, proxies and dashboards rely on these names. Add to them, but don't change them.

use crate::support::{Peer, TIMEOUT, folder, get};
use bevy_quorum::{raft::Permission, wire::Invitation};
use futures::{SinkExt, StreamExt};
use serde_json::{Value, json};
use std::{net::SocketAddr, process::Stdio, time::Duration};
use tokio::{
    io::{AsyncBufReadExt, BufReader, Lines},
    net::TcpStream,
    process::{Child, ChildStdout, Command},
    time::{sleep, timeout},
};
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async, tungstenite::Message};

/// A running host. Dropping it kills the process.
struct Program {
    child: Child,
    output: Lines<BufReader<ChildStdout>>,
}

impl Program {
    fn start(flags: &[&str], variables: &[(&str, &str)]) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_host"));
        command.args(["--listen", "127.0.0.1:0"]).args(flags).envs(variables.iter().copied());
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
        let output = BufReader::new(child.stdout.take().unwrap()).lines();
        Self { child, output }
    }

    /// Reads the next line, which is `LABEL: http://ADDRESS/`.
    async fn address(&mut self, label: &str) -> SocketAddr {
        let line = timeout(TIMEOUT, self.output.next_line()).await.expect("timed out waiting for an address");
        let line = line.unwrap().expect("the host prints its address");
        let address = line.strip_prefix(&format!("{label}: http://")).and_then(|rest| rest.strip_suffix('/'));
        address.unwrap_or_else(|| panic!("{line}")).parse().unwrap()
    }
}

fn invitation() -> Invitation {
    Invitation::new(["ws://127.0.0.1:9"], Permission::Editor).unwrap()
}

/// Waits until `/health` lists a kept room, and returns that.
async fn kept_room(address: SocketAddr) -> Value {
    let ask = async {
        loop {
            match get(address, "/health").await.json()["kept"][0].take() {
                room if room["state"] == "joining" => return room,
                _ => sleep(Duration::from_millis(20)).await,
            }
        }
    };
    timeout(TIMEOUT, ask).await.expect("timed out waiting for a kept room")
}

#[tokio::test]
async fn help_and_version_have_short_forms() {
    for (flag, part) in [("-h", "--listen"), ("--help", "--listen"), ("-V", "host 0."), ("--version", "host 0.")] {
        let output = Command::new(env!("CARGO_BIN_EXE_host")).arg(flag).output().await.unwrap();
        assert!(output.status.success() && String::from_utf8_lossy(&output.stdout).contains(part), "{flag}");
    }
}

#[tokio::test]
async fn the_public_address_has_all_routes() {
    let pages = folder(&[("index.html", b"front"), ("chat/index.html", b"chat")]);
    let flags = ["--pages", pages.path().to_str().unwrap(), "--stun", "stun:127.0.0.1:9"];
    let mut host = Program::start(&flags, &[]);
    let address = host.address("serving").await;
    assert_eq!([get(address, "/").await.text(), get(address, "/chat/").await.text()], ["front", "chat"]);
    let config = get(address, "/config.json").await.json();
    assert_eq!((&config["rendezvous"], &config["ice_servers"][0]["urls"]), (&json!([]), &json!(["stun:127.0.0.1:9"])));

    let _peers = [Peer::join(address, "room-c").await, Peer::join(address, "behind/a/proxy/room-b").await];
    assert_eq!(get(address, "/health").await.json(), json!({ "status": "ok" }));
    let metrics = get(address, "/metrics").await.text();
    for line in ["quorum_host_rooms 2\n", "quorum_host_seats 2\n", "quorum_host_signals_total 0\n"] {
        assert!(metrics.contains(line), "{metrics}");
    }
}

#[tokio::test]
async fn the_admin_address_reports_refusals_and_the_room_in_quorum_keep() {
    let (data, invitation) = (folder(&[]), invitation());
    let flags = ["--admin", "127.0.0.1:0", "--seats-per-room", "1", "--data", data.path().to_str().unwrap()];
    let mut host = Program::start(&flags, &[("QUORUM_KEEP", &invitation.to_string())]);
    let (address, admin) = (host.address("serving").await, host.address("admin").await);
    let (room, name) = (kept_room(admin).await, invitation.cluster.to_string());
    assert_eq!((&room["name"], &room["leads"]), (&json!(name), &json!(false)));
    for field in ["voters", "commit", "snapshot", "log_bytes", "downloads"] {
        assert!(room[field].is_u64(), "{field}: {room}");
    }

    let _seated = Peer::join(address, "room-c").await;
    let health = get(admin, "/health").await.json();
    assert_eq!((&health["rooms"], &health["seats"]), (&json!(1), &json!(1)));
    assert!(Peer::try_join(address, "room-c", "").await.is_err());
    let metrics = get(admin, "/metrics").await.text();
    for line in [
        "quorum_host_refused_total{reason=\"Seats\"} 1\n".to_owned(),
        format!("quorum_host_kept_room{{room=\"{name}\",role=\"waiting\"}} 1\n"),
        format!("quorum_host_kept_room_commit{{room=\"{name}\"}} 0\n"),
        format!("quorum_host_kept_room_log_bytes{{room=\"{name}\"}} 0\n"),
    ] {
        assert!(metrics.contains(&line), "{line}{metrics}");
    }
}

#[tokio::test]
async fn strangers_learn_nothing_about_a_kept_room() {
    let (data, invitation) = (folder(&[]), invitation());
    let mut host =
        Program::start(&["--data", data.path().to_str().unwrap()], &[("QUORUM_KEEP", &invitation.to_string())]);
    let address = host.address("serving").await;
    assert_eq!(get(address, "/health").await.json(), json!({ "status": "ok" }));
    let metrics = get(address, "/metrics").await.text();
    assert!(
        metrics.contains("quorum_host_seats 0\n") && !metrics.contains(&invitation.cluster.to_string()),
        "{metrics}"
    );
}

#[tokio::test]
async fn a_link_in_keep_is_kept_with_a_warning_that_rust_log_can_hide() {
    for (level, warns) in [("warn", true), ("off", false)] {
        let (data, invitation) = (folder(&[]), invitation());
        let link = invitation.to_string();
        let flags = ["--admin", "127.0.0.1:0", "--keep", &link, "--data", data.path().to_str().unwrap()];
        let mut host = Program::start(&flags, &[("RUST_LOG", level)]);
        host.address("serving").await;
        assert_eq!(kept_room(host.address("admin").await).await["name"], invitation.cluster.to_string());
        host.child.start_kill().unwrap();
        let log = String::from_utf8(host.child.wait_with_output().await.unwrap().stderr).unwrap();
        assert_eq!(log.contains("may see the link in --keep"), warns, "{log}");
        assert!(!log.contains(&link), "{log}");
    }
}

#[tokio::test]
async fn broadcasts_and_the_relay_have_metrics() {
    let mut host = Program::start(&["--feeds", "1"], &[]);
    let metrics = get(host.address("serving").await, "/metrics").await.text();
    for name in ["feeds", "feed_bytes", "feed_requests_total", "feed_uploaded_bytes_total", "relayed_bytes_total"] {
        assert!(metrics.contains(&format!("quorum_host_{name} 0\n")), "{name}: {metrics}");
    }
}

/// Sends one request about listed rooms, and returns the answer.
async fn ask_list(address: SocketAddr, request: &[&[u8]]) -> Vec<u8> {
    let (mut socket, _) = connect_async(format!("ws://{address}/list?list")).await.unwrap();
    socket.send(Message::binary(request.concat())).await.unwrap();
    let answer = timeout(TIMEOUT, socket.next()).await.expect("timed out waiting for the list");
    answer.unwrap().unwrap().into_data().into()
}

#[tokio::test]
async fn these_bytes_list_a_room_and_find_it() {
    const POST: &[u8] = &[0];
    const FIND: &[u8] = &[1];
    const NO_ROOMS: &[u8] = &[0, 0];
    const ONE_ROOM: &[u8] = &[0, 1];
    let game = b"\x04coin".as_slice();
    let name_and_data = b"\x03Ada\x00";
    let invitation = bevy_quorum::wire::encode(&invitation()).unwrap();
    let players_seats_and_round_trip = &[1, 4, 0];
    let room = [game, name_and_data, &invitation, players_seats_and_round_trip].concat();
    let poster_and_seconds = &[7, 90];

    let mut host = Program::start(&[], &[]);
    let address = host.address("serving").await;
    assert_eq!(ask_list(address, &[FIND, game]).await, NO_ROOMS);
    ask_list(address, &[POST, &room, poster_and_seconds]).await;
    assert_eq!(ask_list(address, &[FIND, game]).await, [ONE_ROOM, &room].concat());
}

#[tokio::test]
async fn saved_rooms_have_metrics() {
    let saves = folder(&[]);
    let mut host = Program::start(&["--saves", saves.path().to_str().unwrap()], &[]);
    let metrics = get(host.address("serving").await, "/metrics").await.text();
    for name in ["saved_rooms", "saved_bytes"] {
        assert!(metrics.contains(&format!("quorum_host_{name} 0\n")), "{name}: {metrics}");
    }
}

/// A websocket that has asked for the relay.
struct RelayClient {
    socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    /// The bytes of its id, with which each packet begins.
    address: [u8; 16],
}

impl RelayClient {
    async fn join(host: SocketAddr) -> Self {
        let (socket, _) = connect_async(format!("ws://{host}/room-c?services")).await.unwrap();
        let mut client = Self { socket, address: [0; 16] };
        assert_eq!(client.event().await["Services"]["relays"], json!(true));
        let id = client.event().await["IdAssigned"].as_str().unwrap().replace('-', "");
        client.address = u128::from_str_radix(&id, 16).unwrap().to_be_bytes();
        client
    }

    async fn message(&mut self) -> Message {
        timeout(TIMEOUT, self.socket.next()).await.expect("timed out waiting for a message").unwrap().unwrap()
    }

    async fn event(&mut self) -> Value {
        serde_json::from_slice(&self.message().await.into_data()).unwrap()
    }
}

#[tokio::test]
async fn the_relay_passes_a_packet_on_and_echoes_an_empty_one() {
    let mut host = Program::start(&[], &[]);
    let address = host.address("serving").await;
    let mut ada = RelayClient::join(address).await;
    let mut bob = RelayClient::join(address).await;
    assert!(ada.event().await["NewPeer"].is_string());

    let payload = b"\x01hello".as_slice();
    bob.socket.send(Message::binary([&ada.address, payload].concat())).await.unwrap();
    assert_eq!(ada.message().await, Message::binary([&bob.address, payload].concat()));
    ada.socket.send(Message::binary(Vec::new())).await.unwrap();
    assert_eq!(ada.message().await, Message::binary(Vec::new()));
}
