//! How many round trips a commit takes.

use crate::lab::cluster::steady;
use bevy_quorum::playtest::{Cluster, Conditions};
use std::time::Duration;

const ROUND_TRIP: Duration = Duration::from_millis(100);

fn with_leader(voters: u64, seed: u64) -> (Cluster, u64) {
    steady(Cluster::of(voters).seed(seed).conditions(Conditions::round_trip(ROUND_TRIP)))
}

/// Returns whether two durations differ by at most 1%.
fn are_close(took: Duration, expected: Duration) -> bool {
    took.abs_diff(expected) <= expected / 100
}

#[test]
fn a_leader_commits_its_own_command_after_one_round_trip() {
    for seed in 0..20 {
        let (mut cluster, leader) = with_leader(3, seed);
        cluster.write_at(leader, "x");
        let took = cluster.run_until(ROUND_TRIP * 5, |cluster| cluster.texts(leader) == ["x"]);
        assert!(are_close(took, ROUND_TRIP), "{took:?}");
    }
}

/// Returns the number of round trips until a follower applies its own command, and until another follower does.
fn round_trips(voters: u64, disk_latency: Duration, seed: u64) -> [f64; 2] {
    let (mut cluster, leader) = with_leader(voters, seed);
    (1..=voters).for_each(|node| cluster.set_disk_latency(node, disk_latency, Duration::ZERO));
    let (author, other) = (1 + leader % voters, 1 + (leader + 1) % voters);
    let start = cluster.elapsed();
    cluster.write_at(author, "x");
    [author, other].map(|node| {
        cluster.run_until(ROUND_TRIP * 5, |cluster| cluster.texts(node) == ["x"]);
        (cluster.elapsed() - start).as_secs_f64() / ROUND_TRIP.as_secs_f64()
    })
}

fn assert_close(took: [f64; 2], expected: [f64; 2]) {
    let close = took.iter().zip(expected).all(|(took, expected)| (took - expected).abs() < 0.02);
    assert!(close, "{took:?} round trips instead of {expected:?}");
}

#[test]
fn followers_of_three_apply_a_followers_command_after_one_round_trip() {
    for seed in 0..20 {
        assert_close(round_trips(3, Duration::ZERO, seed), [1.0, 1.0]);
    }
}

#[test]
fn followers_of_four_or_more_apply_a_followers_command_after_two_round_trips() {
    for (voters, seed) in [(4, 1), (5, 2), (5, 3)] {
        assert_close(round_trips(voters, Duration::ZERO, seed), [2.0, 2.0]);
    }
}

#[test]
fn a_commit_waits_for_two_disk_writes_in_a_row() {
    // The author writes first, then the leader and the followers at the same time.
    for seed in 0..5 {
        assert_close(round_trips(3, ROUND_TRIP / 10, seed), [1.2, 1.2]);
    }
}

#[test]
fn commands_do_not_wait_for_one_another() {
    let (mut cluster, leader) = with_leader(3, 3);
    for index in 0..50 {
        cluster.write_at(leader, &index.to_string());
        cluster.run_for(Duration::from_millis(2));
    }
    let took = cluster.run_until(ROUND_TRIP * 5, |cluster| cluster.texts(leader).len() == 50);
    assert!(are_close(took, ROUND_TRIP - Duration::from_millis(2)), "{took:?}");
}

#[test]
fn a_lost_append_is_sent_again_within_two_round_trips() {
    let (mut cluster, leader) = with_leader(3, 5);
    for follower in (1..=3).filter(|node| *node != leader) {
        cluster.cut_one_way(leader, follower);
    }
    cluster.write_at(leader, "x");
    cluster.heal();
    let took = cluster.run_until(ROUND_TRIP * 5, |cluster| cluster.texts(leader) == ["x"]);
    // The leader waits slightly longer than one round trip, and the second attempt takes one more.
    assert!(took < ROUND_TRIP * 3, "{took:?}");
}
