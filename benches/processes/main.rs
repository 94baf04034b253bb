//! Three processes on one machine: committed strokes per second, commit latency, and the pause in commits when the
//! leader is killed. Uses the default settings, WebRTC, and stores in `$TMPDIR`.
//!
//! Run: `cargo bench --all-features --bench processes`. Add `-- recovery` or `-- commits` to run only one half.
//! With `GO_ON=1`, the room has the rule for going on without a majority.

mod party;
mod peer;

use party::Party;
use std::{
    env,
    time::{Duration, Instant},
};

const KILLS: usize = 10;
/// The number of strokes that each peer draws in the burst.
const BURST: usize = 5_000;
/// How long to measure the latency at a low rate.
const LOW_RATE_TIME: Duration = Duration::from_secs(10);

fn main() {
    let arguments: Vec<String> = env::args().skip(1).collect();
    if arguments.first().is_some_and(|argument| argument == peer::MARK) {
        return peer::run(&arguments[1..]);
    }
    let is_selected =
        |half: &str| !arguments.iter().any(|other| ["recovery", "commits"].contains(&other.as_str()) && other != half);
    let mut party = Party::gather();
    if is_selected("commits") {
        at_a_low_rate(&mut party);
        in_a_burst(&mut party);
    }
    if is_selected("recovery") {
        recovery(&mut party);
    }
}

/// Measures the commit latency while each peer commits 20 strokes per second.
fn at_a_low_rate(party: &mut Party) {
    party.tell_all("trickle 20");
    let until = Instant::now() + LOW_RATE_TIME;
    let (mut leader, mut followers) = (Vec::new(), Vec::new());
    while Instant::now() < until {
        party.settled(Duration::from_millis(100), |from_leader, latency| {
            if from_leader { leader.push(latency) } else { followers.push(latency) }
        });
    }
    party.tell_all("stop");
    party.run_for(Duration::from_secs(1));
    println!("60 strokes per second in total:");
    println!("  proposed at the leader    {}", quantiles(leader));
    println!("  proposed at a follower    {}", quantiles(followers));
}

/// Measures the throughput while each peer commits as fast as possible.
fn in_a_burst(party: &mut Party) {
    let started = Instant::now();
    party.tell_all(&format!("burst {BURST}"));
    let (mut latencies, count) = (Vec::new(), 3 * BURST);
    while latencies.len() < count {
        party.settled(Duration::from_millis(100), |_, latency| latencies.push(latency));
        assert!(started.elapsed() < Duration::from_secs(300), "only {} of {count} strokes settled", latencies.len());
    }
    let seconds = started.elapsed().as_secs_f64();
    println!("bursts of {BURST} strokes by each peer, {} in flight:", peer::IN_FLIGHT_MAX);
    println!("  {:.0} strokes per second    {}", count as f64 / seconds, quantiles(latencies));
}

/// Measures the time from killing the leader until a stroke drawn after the kill is committed.
fn recovery(party: &mut Party) {
    let mut pauses: Vec<Duration> = (0..KILLS)
        .map(|_| {
            party.tell_all("trickle 100");
            party.run_for(Duration::from_secs(2));
            let (killed_at, leader) = party.kill_leader();
            let pause = party.first_commit_after(killed_at);
            party.tell_all("stop");
            party.restart(leader);
            pause
        })
        .collect();
    pauses.sort_unstable();
    let all: Vec<String> = pauses.iter().map(|pause| format!("{:.2}", pause.as_secs_f64())).collect();
    println!("seconds until commits resume after the leader is killed ({KILLS} runs):");
    println!("  median {}   all {}", all[KILLS / 2], all.join(" "));
}

fn quantiles(mut latencies: Vec<Duration>) -> String {
    latencies.sort_unstable();
    let at = |percent: usize| {
        latencies.get(latencies.len() * percent / 100).map_or(f64::NAN, |latency| latency.as_secs_f64() * 1e3)
    };
    format!("p50 {:.2} ms   p99 {:.2} ms   ({} strokes)", at(50), at(99), latencies.len())
}
