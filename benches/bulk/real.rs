//! Real WebRTC connections between processes on this machine.

use super::{
    BYTES_PER_SECOND, DELAY, Download, Laboratory, Traffic, exchange,
    line::{Direction, Lines},
    peers::Peers,
    room, turn,
};
use bevy_quorum::signaling::SignalingServer;
use std::{net::Ipv4Addr, time::Duration};

const ROOM_PEERS: usize = 3;
/// How long traffic runs before commits are measured, and how long they are measured.
const WARM_UP: Duration = Duration::from_secs(2);
const MEASUREMENT: Duration = Duration::from_secs(8);

pub struct Real {
    lines: Lines,
    _server: turn::Relay,
}

impl Real {
    pub fn new() -> Self {
        let server = turn::Relay::start().expect("this needs coturn (`turnserver`)");
        Self { lines: Lines::new(server.address()), _server: server }
    }

    /// Adds a line for a peer. Returns the URL of the TURN server behind it.
    fn line(&self, share: f64, loss: f64, seed: u64) -> String {
        let up = Direction { bytes_per_second: BYTES_PER_SECOND * share, delay: DELAY, loss };
        // Each packet passes two lines, and only the first one loses some.
        let address = self.lines.add(up, Direction { loss: 0.0, ..up }, seed).expect("a port is free");
        format!("turn:{address}?transport=udp")
    }
}

impl Laboratory for Real {
    fn download(&mut self, Download { way, sources, loss }: Download, seed: u64) -> f64 {
        let signaling = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
        let mut peers = Peers::new();
        for number in 0..=sources {
            let share = if number == 0 { 1.0 } else { 1.0 / sources as f64 };
            let turn = self.line(share, loss, seed * 8 + number as u64);
            let (number, sources) = (number.to_string(), sources.to_string());
            peers.start(&[exchange::MARK, &format!("{way:?}"), &number, &signaling.url(), &turn, &sources]);
        }
        let line = peers.wait_for("");
        let bytes_per_second: f64 = line.parse().expect("the receiver prints a number");
        bytes_per_second / BYTES_PER_SECOND
    }

    fn commits(&mut self, traffic: Traffic, seed: u64) -> Vec<f64> {
        let signaling = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
        let (mut peers, mut target) = (Peers::new(), signaling.url());
        for number in 0..ROOM_PEERS {
            peers.start(&[room::MARK, &target, &self.line(1.0, 0.0, seed * 8 + number as u64), &number.to_string()]);
            if number == 0 {
                target = peers.wait_for("invite ");
            }
        }
        (0..ROOM_PEERS).for_each(|_| drop(peers.wait_for(&format!("voters {ROOM_PEERS}"))));
        match traffic {
            Traffic::Idle => {}
            Traffic::Blobs => peers.tell_all("blobs"),
            Traffic::Channel => peers.tell_all("commands"),
        }
        peers.read_for(WARM_UP);
        peers.tell_all("draw");
        let mut settled = peers.read_for(MEASUREMENT);
        peers.tell_all("stop");
        settled.extend(peers.read_for(WARM_UP));
        settled.iter().filter_map(|line| line.strip_prefix("settled ")?.parse().ok()).collect()
    }
}
