//! Measures whispers and streams over real WebRTC on lossy lines: how old what a player sees is, how long commits take,
//! and whether there are elections.
//!
//! `cargo bench --all-features --bench realtime` takes about five minutes and needs coturn. A word such as `entities=10 `
//! selects the cases that contain it, and `--seconds N` sets how long each one runs. With `--check`, the program fails
//! if streams are more than 200 ms behind in 5 % of the frames, or if there is an election.

mod player;

use bevy_quorum::signaling::SignalingServer;
use bevy_quorum_test_support::{line, peers, relay as turn};
use line::{Direction, Lines};
use peers::Peers;
use std::{env, net::Ipv4Addr, process::ExitCode, time::Duration};

const PLAYERS: usize = 3;
/// A packet passes two lines, so a round trip takes 100 ms.
const LINE: Direction = Direction { bytes_per_second: 2_500_000.0, delay: Duration::from_millis(25), loss: 0.0 };
const WARM_UP: Duration = Duration::from_secs(4);
const BEHIND_MAX_MS: f64 = 200.0;
/// What each player sends to each of the others, and the share of packets that is lost.
const CASES: [(&str, f64); 7] = [
    ("whispers=3000", 0.01),
    ("whispers=3000", 0.05),
    ("whispers=16000", 0.01),
    ("whispers=16000", 0.05),
    ("entities=10", 0.05),
    ("entities=100", 0.01),
    ("entities=100", 0.05),
];

/// What the players have seen, in milliseconds.
struct Figures {
    ages: Vec<f64>,
    commits: Vec<f64>,
    elections: usize,
}

fn main() -> ExitCode {
    let mut arguments: Vec<String> = env::args().skip(1).collect();
    if arguments.first().is_some_and(|first| first == player::MARK) {
        player::run(&arguments[1..]);
    }
    let seconds = arguments.iter().position(|argument| argument == "--seconds").map_or(30, |at| {
        arguments.drain(at..).nth(1).and_then(|seconds| seconds.parse().ok()).expect("`--seconds N` comes last")
    });
    let only = arguments.iter().find(|argument| !argument.starts_with("--")).map_or("", String::as_str);
    let server = turn::Relay::start().expect("this needs coturn (`turnserver`)");
    let (lines, mut is_good) = (Lines::new(server.address()), true);
    for (traffic, loss) in CASES {
        let name = format!("{traffic} loss={loss}");
        if name.contains(only) {
            let Figures { ages, commits, elections } = measure(&lines, traffic, loss, Duration::from_secs(seconds));
            println!("{name}: age_ms {} commit_ms {} elections={elections}", spread(&ages), spread(&commits));
            is_good &= percentile(&ages, 95) <= BEHIND_MAX_MS && elections == 0;
        }
    }
    if is_good || !arguments.iter().any(|argument| argument == "--check") {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}

fn measure(lines: &Lines, traffic: &str, loss: f64, duration: Duration) -> Figures {
    let signaling = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
    let (mut peers, mut target) = (Peers::new(), signaling.url());
    for number in 0..PLAYERS {
        // Only the first of a packet's two lines loses some.
        let line = lines.add(Direction { loss, ..LINE }, LINE, number as u64).expect("a port is free");
        peers.start(&[player::MARK, &target, &format!("turn:{line}?transport=udp"), traffic]);
        if number == 0 {
            target = peers.wait_for("invite ");
        }
    }
    (0..PLAYERS).for_each(|_| drop(peers.wait_for("ready")));
    peers.tell_all("play");
    peers.read_for(WARM_UP);
    let printed = peers.read_for(duration);
    let sorted = |start: &str| {
        let mut numbers: Vec<f64> = printed.iter().filter_map(|line| line.strip_prefix(start)?.parse().ok()).collect();
        numbers.sort_by(f64::total_cmp);
        numbers
    };
    let mut terms = sorted("term ");
    terms.dedup();
    Figures { ages: sorted("age "), commits: sorted("commit "), elections: terms.len() }
}

fn percentile(sorted: &[f64], percent: usize) -> f64 {
    sorted[(sorted.len().checked_sub(1).expect("the players have measured something")) * percent / 100]
}

fn spread(sorted: &[f64]) -> String {
    [50, 95, 99, 100].map(|percent| format!("p{percent}={:.0}", percentile(sorted, percent))).join(" ")
}
