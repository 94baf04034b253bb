//! Checks whether Nostr relays pass this crate's events on, and whether STUN servers answer. Run
//! `cargo run --example check_servers -- --public` for the default ones, or name `wss://…` and `stun:…` addresses.

use bevy_quorum::{
    link::{
        Link, Rendezvous,
        matchbox::{MatchboxConfig, MatchboxLink},
    },
    raft::{NodeId, Permission},
    wire::{Invitation, PUBLIC_NOSTR_RELAYS, PUBLIC_STUN_SERVERS},
};
use std::{
    error::Error,
    net::{SocketAddr, ToSocketAddrs, UdpSocket},
    process::ExitCode,
    thread,
    time::{Duration, Instant},
};

fn main() -> ExitCode {
    let mut servers: Vec<String> = std::env::args().skip(1).collect();
    if servers == ["--public"] {
        servers = PUBLIC_NOSTR_RELAYS.iter().chain(PUBLIC_STUN_SERVERS).map(ToString::to_string).collect();
    }
    if servers.is_empty() || servers.iter().any(|it| it.starts_with('-')) {
        eprintln!("usage: check_servers --public\n       check_servers [wss://RELAY | stun:HOST:PORT]…");
        return ExitCode::from(2);
    }
    let mut code = ExitCode::SUCCESS;
    for server in servers {
        let start = Instant::now();
        match server.strip_prefix("stun:").map_or_else(|| check_relay(&server), check_stun) {
            Ok(()) => println!("ok      {server} ({:.1} s)", start.elapsed().as_secs_f32()),
            Err(error) => {
                println!("FAILED  {server}: {error}");
                code = ExitCode::FAILURE;
            }
        }
    }
    code
}

/// Lets two nodes of a new room look for each other. Each has to publish an event, and to receive one.
fn check_relay(url: &str) -> Result<(), Box<dyn Error>> {
    let room = Invitation::new([url], Permission::Editor)?.with_nostr_relays([url])?;
    let config =
        |node| MatchboxConfig::new(NodeId(node), room.rendezvous().last(), room.room_name(), room.signal_key());
    // Without a TURN server, these make no WebRTC connection.
    let start = |node| MatchboxLink::new(config(node).without_ice_servers().through_relays_alone());
    let (links, end) = ([start(1)?, start(2)?], Instant::now() + Duration::from_secs(30));
    while Instant::now() < end {
        for report in links.iter().filter_map(Link::report) {
            match report.servers.first().map(|server| &server.state) {
                _ if report.nodes_found > 0 => return Ok(()),
                Some(Rendezvous::Lost(error)) => return Err(error.clone().into()),
                _ => thread::sleep(Duration::from_millis(20)),
            }
        }
    }
    Err("it passes no events on".into())
}

/// Sends a binding request (RFC 8489) up to three times.
fn check_stun(address: &str) -> Result<(), Box<dyn Error>> {
    let socket = UdpSocket::bind("0.0.0.0:0")?;
    socket.connect(address.to_socket_addrs()?.find(SocketAddr::is_ipv4).ok_or("it has no IPv4 address")?)?;
    socket.set_read_timeout(Some(Duration::from_secs(1)))?;
    let request = [&[0, 1, 0, 0, 0x21, 0x12, 0xa4, 0x42], &b"bevy_quorum "[..]].concat();
    let mut answer = [0; 576];
    for _ in 0..3 {
        socket.send(&request)?;
        if socket.recv(&mut answer).is_ok() && answer[..2] == [1, 1] && answer[4..20] == request[4..] {
            return Ok(());
        }
    }
    Err("it doesn't answer".into())
}
