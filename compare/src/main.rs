//! Benchmarks the consensus core against raft-rs and openraft, shared components against bevy_replicon, and streams
//! against lightyear and bevy_replicon, in one process, on one core, in alternating runs.
//!
//! `cargo run --release --manifest-path compare/Cargo.toml -- core` prints tables and a ratio for each case. `--quick`
//! makes shorter runs, with a wider spread. `--only "window=1 "` runs only the cases whose names contain this text;
//! `repair` and `frugality` are names, too. `-- replication` compares shared components, `-- keys` how
//! soon a key shows its effect, and `-- streams` streams.
//! `-- profile CONTENDER ROUNDS` repeats one case for a profiler.

mod allocations;
mod cases;
mod contender;
mod cpu;
mod frugality;
mod keys;
mod machine;
mod open_raft;
mod ours;
mod profile;
mod raft_rs;
mod repair;
mod replication;
mod report;
mod stepped;
mod streams;
mod throughput;

use cases::Scale;

#[global_allocator]
static ALLOCATOR: allocations::Counting = allocations::Counting;

const USAGE: &str = "usage: compare core [--quick] [--only TEXT]
       compare replication|keys|streams [--only TEXT]
       compare profile core|raft-rs|openraft|shared|synced|transforms|replicon|streams ROUNDS
       compare profile streams ROUNDS ENTITIES RECEIVERS";

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match arguments.as_slice() {
        ["core"] => compare(&Scale::FULL, ""),
        ["core", "--quick"] => compare(&Scale::QUICK, ""),
        ["core", "--only", text] => compare(&Scale::FULL, text),
        ["core", "--quick", "--only", text] => compare(&Scale::QUICK, text),
        ["replication"] => compare_games(replication::compare, ""),
        ["replication", "--only", text] => compare_games(replication::compare, text),
        ["keys"] => compare_games(keys::compare, ""),
        ["keys", "--only", text] => compare_games(keys::compare, text),
        ["streams"] => compare_games(streams::compare, ""),
        ["streams", "--only", text] => compare_games(streams::compare, text),
        ["profile", "streams", rounds] => streams::profile(number(rounds), 100, 7),
        ["profile", "streams", rounds, entities, receivers] => {
            streams::profile(number(rounds), number(entities), number(receivers));
        }
        ["profile", contender @ ("shared" | "synced" | "transforms" | "replicon"), rounds] => {
            replication::profile(contender, number(rounds));
        }
        ["profile", contender, rounds] => profile::repeat(contender, number(rounds) as u64),
        _ => {
            eprintln!("{USAGE}");
            std::process::exit(2);
        }
    }
}

fn number(argument: &str) -> usize {
    argument.parse().expect("the argument is a number")
}

/// Runs every case whose name contains `only`.
fn compare(scale: &Scale, only: &str) {
    println!("{}", cpu::pin());
    let mut ratios = throughput::compare(scale, only);
    ratios.extend(repair::compare(scale, only));
    if "frugality".contains(only) {
        frugality::compare();
    }
    println!();
    ratios.iter().for_each(|ratio| println!("{ratio}"));
}

/// Runs every case of shared components, keys or streams whose name contains `only`.
fn compare_games(compare: fn(&str) -> Vec<report::Ratio>, only: &str) {
    println!("{}", cpu::pin());
    let ratios = compare(only);
    println!();
    ratios.iter().for_each(|ratio| println!("{ratio}"));
}
