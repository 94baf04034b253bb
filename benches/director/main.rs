//! Measures how long a key takes to show its effect in a director's game, before and after the director crashes, and
//! if the rules also despawn something. The players are processes with stores, connected over WebRTC with a round trip of
//! 100 ms.
//!
//! `cargo bench --all-features --bench director` takes about four minutes and needs coturn. A word such as `players=4`
//! selects the cases that contain it.

mod player;

use bevy_quorum::signaling::SignalingServer;
use bevy_quorum_test_support::{line, peers, relay as turn};
use line::{Direction, Lines};
use peers::Peers;
use std::{env, net::Ipv4Addr, time::Duration};

/// A packet passes two lines.
const LINE: Direction = Direction { bytes_per_second: 2_500_000.0, delay: Duration::from_millis(25), loss: 0.0 };
const WARM_UP: Duration = Duration::from_secs(4);
const MEASURED: Duration = Duration::from_secs(8);

fn main() {
    let arguments: Vec<String> = env::args().skip(1).collect();
    if arguments.first().is_some_and(|first| first == player::MARK) {
        player::run(&arguments[1..]);
    }
    let only = arguments.iter().find(|argument| !argument.starts_with("--")).map_or("", String::as_str);
    let server = turn::Relay::start().expect("this needs coturn (`turnserver`)");
    let lines = Lines::new(server.address());
    for players in 2..=6 {
        let name = format!("players={players}");
        if name.contains(only) {
            measure(&lines, &name, players);
        }
    }
}

fn measure(lines: &Lines, name: &str, players: u64) {
    let signaling = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
    let stores = tempfile::tempdir().expect("there is a folder for temporary files");
    let mut peers = Peers::new();
    let start = |peers: &mut Peers, number: u64, target: &str| {
        let line = lines.add(LINE, LINE, number).expect("a port is free");
        let store = stores.path().join(number.to_string());
        peers.start(&[player::MARK, target, &format!("turn:{line}?transport=udp"), &store.to_string_lossy()]);
        peers.wait_for("inside ")
    };
    let invitation = start(&mut peers, 0, &signaling.url());
    for number in 1..players {
        start(&mut peers, number, &invitation);
    }
    println!("{name} at first: {}", key_times(&peers));

    peers.tell_all(player::CRASH_IF_DIRECTING);
    let [crash, takeover] = ["crashing ", "directing "].map(|start| peers.wait_for(start).parse::<f64>());
    println!("{name} without rules: {:.0} ms", takeover.expect("it is a time") - crash.expect("it is a time"));
    start(&mut peers, players, &invitation);
    println!("{name} after the crash: {}", key_times(&peers));

    peers.forget_ended();
    peers.tell_all(player::DESPAWN_FORMER_ANSWERS);
    println!("{name} with despawns: {}", key_times(&peers));
}

/// Describes how long keys take, in milliseconds.
fn key_times(peers: &Peers) -> String {
    peers.read_for(WARM_UP);
    let printed = peers.read_for(MEASURED);
    let describe = |role: &str| {
        let mut times: Vec<f64> =
            printed.iter().filter_map(|line| line.strip_prefix(role)?.trim().parse().ok()).collect();
        times.sort_by(f64::total_cmp);
        let last = times.len().checked_sub(1).expect("keys have an effect");
        let spread = [50, 95, 100].map(|percent| format!("p{percent}={:.0}", times[last * percent / 100]));
        format!("{role} {}", spread.join(" "))
    };
    ["director_ms", "guest_ms"].map(describe).join(", ")
}
