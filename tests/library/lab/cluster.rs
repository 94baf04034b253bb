//! Setups and checks shared by tests of whole clusters.

use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{Config, Moment, Mutant},
};
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

pub const SECOND: Duration = Duration::from_secs(1);

/// Simulates a round trip of this many milliseconds and the loss of 1 % of all messages.
pub fn internet(round_trip_ms: u64) -> Conditions {
    Conditions { loss_permille: 10, ..Conditions::round_trip(Duration::from_millis(round_trip_ms)) }
}

/// Simulates a network that loses, duplicates and reorders messages.
pub fn rough() -> Conditions {
    Conditions {
        delay: Duration::from_millis(40),
        jitter: Duration::from_millis(60),
        loss_permille: 100,
        doubled_permille: 100,
    }
}

/// Lets voters keep their votes no matter how long they are silent.
pub fn permanent_voters() -> Config {
    Config { silence: SECOND * 100_000, ..Config::default() }
}

/// Lets only the test promote and demote members.
pub fn manual_membership() -> Config {
    Config { voters_max: 0, ..permanent_voters() }
}

/// Makes leaders mark an index for a snapshot every 20 entries. Logs keep almost no entries before it.
pub fn frequent_snapshots() -> Config {
    Config { makes_snapshots: true, mark_entries: 20, tail_bytes: 300, ..Config::default() }
}

/// Waits for a leader and then for two more seconds. Also returns the leader.
pub fn steady(mut cluster: Cluster) -> (Cluster, u64) {
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND * 2);
    (cluster, leader)
}

/// Returns the followers in a cluster of three.
pub fn followers(leader: u64) -> [u64; 2] {
    [1 + leader % 3, 1 + (leader + 1) % 3]
}

/// Returns the voters in a node's newest configuration.
pub fn voters(cluster: &Cluster, node: u64) -> Vec<u64> {
    cluster.node(node).membership().voters().map(|voter| voter.0).collect()
}

/// Returns the learners in a node's newest configuration.
pub fn learners(cluster: &Cluster, node: u64) -> Vec<u64> {
    cluster.node(node).membership().learners().map(|learner| learner.0).collect()
}

/// Returns the time on a node's clock.
pub fn now(cluster: &Cluster) -> Moment {
    Moment(cluster.elapsed().as_nanos() as u64)
}

/// Asserts that `story` fails with each of these mistakes, for at least one of the first `seeds` seeds.
pub fn assert_each_is_detected<T>(mutants: &[Mutant], seeds: u64, story: impl Fn(u64, Option<Mutant>) -> T) {
    for mutant in mutants {
        let fails = |seed: &u64| catch_unwind(AssertUnwindSafe(|| story(*seed, Some(*mutant)))).is_err();
        let detected = (0..seeds).find(fails);
        println!("{mutant:?} is detected with seed {detected:?}");
        assert!(detected.is_some(), "no seed detects {mutant:?}");
    }
}
