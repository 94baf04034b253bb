//! Runs peers in separate processes and networks, over real WebRTC and with stores on disk, while faults are injected:
//! processes are killed or suspended, links are cut and packets are lost. The peers' answers must be linearizable.
//!
//! Everything runs in network, mount and process namespaces that end with the test. If the system doesn't grant them,
//! the tests are ignored and print the reason. With `BEVY_QUORUM_NAMESPACES=required`, they fail instead. The same
//! goes for the test that needs a TURN server, with `BEVY_QUORUM_RELAY=required`.
//!
//! Run: `cargo test --workspace --all-features --test networks`. These variables change what runs:
//!
//! - `BEVY_QUORUM_SEED=7` repeats one seed.
//! - `BEVY_QUORUM_TRIALS=100`, with `-- --ignored many_seeds` at the end, tries many seeds.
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
mod relayed;
mod rendezvous;
mod routes;
mod sandbox;
mod trial;

use bevy_quorum_test_support::{relay, requirement};
use libtest_mimic::{Arguments, Failed, Trial};
use requirement::{Requirement, missing_program};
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
        Some((flag, [])) if flag == routes::FLAG => routes::run(),
        _ => return test(),
    }
    ExitCode::SUCCESS
}

fn test() -> ExitCode {
    let missing = sandbox::missing().map(|reason| format!("can't create namespaces: {reason}"));
    let namespaces = Requirement::new("BEVY_QUORUM_NAMESPACES", missing);
    let relay = Requirement::new("BEVY_QUORUM_RELAY", missing_program(&["turnserver"]));
    let trial = |name, run: fn() -> Result<(), Failed>| namespaces.trial(name, run);
    // `.ci/links` runs these.
    let long = |name, run| trial(name, run).with_ignored_flag(true);
    let mut arguments = Arguments::from_args();
    // The trials mostly wait for their faults to end. But they depend on timing, so only two run at once.
    arguments.test_threads = arguments.test_threads.or(Some(2));
    let test = |name, run: fn()| {
        Trial::test(name, move || {
            run();
            Ok(())
        })
    };
    let trials = vec![
        test("the_checker_finds_stale_reads", linearizability::the_checker_finds_stale_reads),
        test("the_checker_finds_lost_writes", linearizability::the_checker_finds_lost_writes),
        test("a_direct_link_is_reported_as_direct", relayed::a_direct_link_is_reported_as_direct),
        relay.test(
            "a_link_through_a_relay_is_reported_as_relayed",
            relayed::a_link_through_a_relay_is_reported_as_relayed,
        ),
        long("five_peers_stay_linearizable_through_faults", || sandbox::run_trial(FIVE)),
        long("two_peers_stay_linearizable_through_faults", || sandbox::run_trial(TWO)),
        trial("three_peers_stay_linearizable_through_faults", || sandbox::run_trial(THREE)),
        long("two_peers_reconnect_through_a_third_without_a_signaling_server", sandbox::run_reconnect),
        trial("commands_stay_linearizable_while_routes_switch_and_the_relay_restarts", sandbox::run_routes),
        trial("many_seeds_stay_linearizable_through_faults", sandbox::run_many_trials).with_ignored_flag(true),
    ];
    libtest_mimic::run(&arguments, trials).exit_code()
}
