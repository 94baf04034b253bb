//! Runs peers in separate processes and networks, over real WebRTC and with stores on disk, while faults are injected:
//! processes are killed or suspended, links are cut and packets are lost. The peers' answers must be linearizable.
//!
//! Everything runs in network, mount and process namespaces that end with the test. If the system doesn't grant them,
//! the tests are ignored and print the reason. With `BEVY_QUORUM_NAMESPACES=required`, they fail instead.
//!
//! Run: `cargo test --workspace --all-features --test networks`. These variables change what runs:
//!
//! - `BEVY_QUORUM_SEED=7` repeats one seed.
//! - `BEVY_QUORUM_TRIALS=100`, with `-- --ignored` at the end, tries many seeds.
//! - `BEVY_QUORUM_MUTANT=AcknowledgeUnsynced` puts a known mistake into every peer. Then the tests should fail.

#![allow(clippy::unwrap_used, missing_docs)]

mod clients;
mod faults;
mod invariants;
mod linearizability;
mod network;
mod party;
mod peer;
mod process;
mod reconnect;
mod register;
mod rendezvous;
mod sandbox;
mod trial;

use libtest_mimic::{Arguments, Failed, Trial};
use std::{env, process::ExitCode};
use trial::Plan;

const TWO: Plan = Plan { peers: 2, seed: 2, rounds: 1 };
const THREE: Plan = Plan { peers: 3, seed: 3, rounds: 1 };
const FIVE: Plan = Plan { peers: 5, seed: 5, rounds: 1 };

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match arguments.split_first() {
        Some((flag, rest)) if flag == peer::FLAG => peer::run(rest),
        Some((flag, rest)) if flag == rendezvous::FLAG => rendezvous::run(rest),
        Some((flag, rest)) if flag == trial::FLAG => trial::run(rest),
        Some((flag, [])) if flag == reconnect::FLAG => reconnect::run(),
        _ => return test(),
    }
    ExitCode::SUCCESS
}

fn test() -> ExitCode {
    let missing = sandbox::missing();
    if let Some(reason) = &missing {
        eprintln!("the tests can't create namespaces: {reason}");
    }
    let skip = missing.is_some() && !sandbox::is_required();
    let trial = |name, run: fn() -> Result<(), Failed>| {
        let missing = missing.clone();
        Trial::test(name, move || missing.map_or_else(run, |reason| Err(reason.into()))).with_ignored_flag(skip)
    };
    let mut arguments = Arguments::from_args();
    // One at a time: the trials depend on timing, and each needs several cores.
    arguments.test_threads = Some(1);
    let checker = |name, run: fn()| {
        Trial::test(name, move || {
            run();
            Ok(())
        })
    };
    let trials = vec![
        checker("the_checker_finds_stale_reads", linearizability::the_checker_finds_stale_reads),
        checker("the_checker_finds_lost_writes", linearizability::the_checker_finds_lost_writes),
        trial("two_peers_stay_linearizable_through_faults", || sandbox::run_trial(TWO)),
        trial("three_peers_stay_linearizable_through_faults", || sandbox::run_trial(THREE)),
        trial("two_peers_reconnect_through_a_third_without_a_signaling_server", sandbox::run_reconnect),
        trial("five_peers_stay_linearizable_through_faults", || sandbox::run_trial(FIVE)),
        trial("many_seeds_stay_linearizable_through_faults", sandbox::run_many_trials).with_ignored_flag(true),
    ];
    libtest_mimic::run(&arguments, trials).exit_code()
}
