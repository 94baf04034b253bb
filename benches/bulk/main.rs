//! Measures how fast blobs travel, and how much that delays commits.
//!
//! `cargo bench --all-features --bench bulk` simulates connections in virtual time, with the same results on every
//! machine. With `-- --real`, processes exchange the same data over WebRTC, which takes about half an hour. Add `speed`
//! or `commits` to measure only one of the two, and `--runs N` for medians of fewer runs.

mod exchange;
mod real;
mod room;
mod simulated;

use bevy_quorum_test_support::{line, peers, relay as turn};
use real::Real;
use simulated::Simulated;
use std::{env, time::Duration};

/// Each peer's line, in both directions: 20 Mbit/s of UDP payload.
const BYTES_PER_SECOND: f64 = 2_500_000.0;
/// How long a packet takes through a line. From one peer to another, it passes two of them.
const DELAY: Duration = Duration::from_micros(12_500);
const LOSSES: [f64; 3] = [0.0, 0.01, 0.05];
const SOURCES: [usize; 2] = [1, 4];

/// How the data travels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    /// As a blob.
    Bulk,
    /// As a blob whose pieces are sent on the reliable lane.
    ReliableLane,
    /// All at once on a reliable channel of the consensus connection, as a game without blobs would send it.
    Channel,
}

/// What the peers' lines do while commits are measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Traffic {
    Idle,
    /// Every peer downloads the others' blobs.
    Blobs,
    /// The same data travels on the reliable channel of the consensus connection.
    Channel,
}

/// A receiver that downloads the same data from all sources. Together, their lines are as fast as its own.
#[derive(Clone, Copy, Debug)]
struct Download {
    way: Way,
    sources: usize,
    loss: f64,
}

/// Where to measure.
trait Laboratory {
    /// Returns how much of the receiver's line carried the data.
    fn download(&mut self, download: Download, seed: u64) -> f64;

    /// Returns how long commits took in a room of three, in milliseconds.
    fn commits(&mut self, traffic: Traffic, seed: u64) -> Vec<f64>;
}

fn main() {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match arguments.first().map(String::as_str) {
        Some(exchange::MARK) => return exchange::run(&arguments[1..]),
        Some(room::MARK) => return room::run(&arguments[1..]),
        _ => {}
    }
    let has = |name: &str| arguments.iter().any(|argument| argument == name);
    let runs = arguments.iter().position(|argument| argument == "--runs").and_then(|at| arguments.get(at + 1));
    let runs = runs.map_or(5, |runs| runs.parse().expect("the number of runs is a number"));
    let mut laboratory: Box<dyn Laboratory> = if has("--real") { Box::new(Real::new()) } else { Box::new(Simulated) };
    if !has("commits") {
        compare_speeds(&mut *laboratory, runs);
    }
    if !has("speed") {
        compare_commits(&mut *laboratory, runs);
    }
}

fn compare_speeds(laboratory: &mut dyn Laboratory, runs: u64) {
    for loss in LOSSES {
        let mut bulk = Vec::new();
        for sources in SOURCES {
            let [blobs, reliable, channel] = [Way::Bulk, Way::ReliableLane, Way::Channel].map(|way| {
                median((0..runs).map(|seed| laboratory.download(Download { way, sources, loss }, seed)).collect())
            });
            println!("ratio bulk/reliable loss={loss} sources={sources}: {:.2}", blobs / channel);
            println!("ratio bulk/reliable_lane loss={loss} sources={sources}: {:.2}", blobs / reliable);
            println!("ratio bulk/capacity loss={loss} sources={sources}: {blobs:.2}");
            bulk.push(blobs);
        }
        println!("ratio four_sources/one_source loss={loss}: {:.2}", bulk[1] / bulk[0]);
    }
}

fn compare_commits(laboratory: &mut dyn Laboratory, runs: u64) {
    let [idle, busy, channel] = [Traffic::Idle, Traffic::Blobs, Traffic::Channel]
        .map(|traffic| median((0..runs).map(|seed| percentile_99(laboratory.commits(traffic, seed))).collect()));
    println!("commit_p99_ms idle={idle:.0} busy={busy:.0} loss=0");
    println!("commit_p99_ms idle={idle:.0} reliable_channel={channel:.0} loss=0");
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

fn percentile_99(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values.get(values.len() * 99 / 100).copied().expect("some commands were committed")
}
