//! How quickly a room recovers from the loss of its leader, and which disturbances a leader survives.

use crate::lab::cluster::{SECOND, internet};
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{Config, NodeId},
};
use std::time::Duration;

const SEEDS: usize = 200;

/// Returns the time from the leader's crash until a survivor applies its next command.
fn gap(seed: u64, voters: u64, conditions: Conditions) -> Duration {
    let mut cluster = Cluster::of(voters).seed(seed).conditions(conditions).disk_latency(Duration::from_millis(5));
    let leader = cluster.wait_for_leader();
    let pause = cluster.roll(1_000);
    cluster.run_for(SECOND * 3 + Duration::from_millis(pause));
    cluster.kill(leader);
    let survivor = 1 + leader % voters;
    cluster.write_at(survivor, "still works");
    cluster.run_until(SECOND * 20, |cluster| !cluster.applied(survivor).is_empty())
}

/// Returns the 95th percentile of `gap`.
fn gap_p95(voters: u64, conditions: &Conditions) -> Duration {
    let mut gaps: Vec<Duration> = (0..SEEDS).map(|seed| gap(seed as u64, voters, conditions.clone())).collect();
    gaps.sort();
    let [median, p95, worst] = [SEEDS / 2, SEEDS * 95 / 100, SEEDS - 1].map(|index| gaps[index]);
    println!("{voters} voters, {conditions:?}: {median:?} (median), {p95:?} (p95), {worst:?} (worst)");
    p95
}

#[test]
fn commits_resume_within_a_second_of_a_crash() {
    for voters in [3, 5] {
        assert!(gap_p95(voters, &internet(5)) <= Duration::from_millis(800));
        assert!(gap_p95(voters, &internet(50)) <= Duration::from_millis(1_000));
    }
}

#[test]
fn commits_resume_within_a_second_and_a_half_of_a_crash_over_long_distances() {
    for voters in [3, 5] {
        assert!(gap_p95(voters, &internet(150)) <= Duration::from_millis(1_500));
    }
}

#[test]
fn commits_resume_within_two_seconds_of_a_crash_amid_loss_and_jitter() {
    let rough = Conditions { jitter: Duration::from_millis(80), loss_permille: 100, ..internet(50) };
    assert!(gap_p95(3, &rough) <= SECOND * 2);
}

/// Returns the number of elections within `duration`, on a network whose conditions change from second to second.
fn elections_within(duration: Duration, seed: u64, conditions: impl Fn(u64) -> Conditions) -> usize {
    let mut cluster = Cluster::of(3).seed(seed).conditions(conditions(0));
    cluster.wait_for_leader();
    cluster.run_for(SECOND * 10);
    while cluster.elapsed() < duration {
        cluster.set_conditions(conditions(cluster.elapsed().as_secs()));
        cluster.run_for(SECOND);
    }
    cluster.elections()
}

#[test]
fn an_hour_with_packet_loss_sees_one_election_at_any_distance() {
    for round_trip_ms in [5, 50, 150, 400] {
        assert_eq!(
            elections_within(SECOND * 3_600, round_trip_ms, |_| internet(round_trip_ms)),
            1,
            "{round_trip_ms} ms"
        );
    }
}

#[test]
fn bursts_of_jitter_do_not_cause_elections() {
    // For two seconds out of every twenty, messages take up to 350 ms longer.
    for seed in 0..10 {
        let conditions = |second: u64| match second % 20 {
            0 | 1 => Conditions { jitter: Duration::from_millis(350), ..internet(50) },
            _ => internet(50),
        };
        assert_eq!(elections_within(SECOND * 600, seed, conditions), 1, "seed {seed}");
    }
}

#[test]
fn repeated_bursts_of_strong_jitter_cause_at_most_one_election() {
    // The first burst may outlast the election timeout, which then adapts.
    for seed in 0..10 {
        let conditions = |second: u64| match second % 20 {
            0 | 1 => Conditions { jitter: Duration::from_millis(1_500), ..internet(50) },
            _ => internet(50),
        };
        assert!(elections_within(SECOND * 600, seed, conditions) <= 2, "seed {seed}");
    }
}

#[test]
fn a_leader_survives_a_gradual_slowdown_of_the_network() {
    // The round trip grows from 10 ms to 1 s within a minute, then shrinks again.
    let conditions = |second: u64| {
        let phase = second % 120;
        let round_trip_ms = 10 + 1_000 * phase.min(120 - phase) / 60;
        Conditions::round_trip(Duration::from_millis(round_trip_ms))
    };
    assert_eq!(elections_within(SECOND * 600, 1, conditions), 1);
}

#[test]
fn the_election_timeout_follows_the_round_trip_time() {
    let timeout = |round_trip_ms| {
        let mut cluster = Cluster::of(3).seed(1).conditions(internet(round_trip_ms));
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND * 60);
        let timeouts = cluster.numbers().map(|node| cluster.node(node).election_timeout()).collect::<Vec<_>>();
        let published = cluster.node(leader).election_timeout();
        assert!(timeouts.iter().all(|own| own.abs_diff(published) <= Duration::from_millis(2)), "{timeouts:?}");
        published
    };
    assert_eq!(timeout(5), Config::default().election_timeout_min);
    assert!(timeout(50) < timeout(150) && timeout(150) < timeout(500) && timeout(500) < SECOND * 2);
}

#[test]
fn a_paused_follower_does_not_cause_an_election() {
    for pause_ms in [1, 3, 10, 30, 100, 200, 300, 400, 600, 1_000, 3_000, 10_000, 60_000, 600_000] {
        let pause = Duration::from_millis(pause_ms);
        let mut cluster = Cluster::of(3).seed(pause_ms).conditions(internet(50));
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND * 3);
        let term = cluster.node(leader).term();
        let sleeper = 1 + leader % 3;
        cluster.stall(sleeper, pause);
        cluster.run_for(pause + SECOND * 5);
        assert_eq!((cluster.leader(), cluster.elections()), (Some(leader), 1), "{pause:?}");
        assert_eq!(cluster.node(sleeper).term(), term, "{pause:?}");
        assert_eq!(cluster.node(sleeper).leader(), Some(NodeId(leader)), "{pause:?}");
    }
}

#[test]
fn a_leader_survives_a_short_pause_and_is_replaced_once_during_a_long_one() {
    for (pause_ms, elections) in [(100, 1), (300, 1), (2_000, 2), (30_000, 2), (600_000, 2)] {
        for seed in 0..5 {
            let pause = Duration::from_millis(pause_ms);
            let mut cluster = Cluster::of(3).seed(seed).conditions(internet(50));
            let leader = cluster.wait_for_leader();
            cluster.run_for(SECOND * 3);
            cluster.stall(leader, pause);
            cluster.run_for(pause + SECOND * 5);
            assert_eq!(cluster.elections(), elections, "{pause:?}, seed {seed}");
            assert!(cluster.numbers().all(|node| cluster.node(node).leader() == cluster.leader().map(NodeId)));
        }
    }
}

#[test]
fn a_leader_that_stalls_repeatedly_transfers_its_leadership() {
    for seed in 0..10 {
        let mut cluster = Cluster::of(3).seed(seed).conditions(internet(50));
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND * 3);
        for _ in 0..2 {
            assert_eq!(cluster.leader(), Some(leader), "seed {seed}: one late frame doesn't cost the leadership");
            cluster.stall(leader, Duration::from_millis(390));
            cluster.run_for(SECOND);
        }
        let new = cluster.leader().expect("there is a leader");
        assert_ne!(new, leader, "seed {seed}");
        cluster.run_for(SECOND * 60);
        assert_eq!((cluster.leader(), cluster.elections()), (Some(new), 2), "seed {seed}");
    }
}

/// Browsers wake hidden tabs only once a second.
#[test]
fn a_room_whose_nodes_all_wake_once_a_second_has_a_leader() {
    for seed in 0..10 {
        let mut cluster = Cluster::of(3).seed(seed).conditions(internet(50));
        cluster.wait_for_leader();
        for node in 1..=3 {
            cluster.run_for(Duration::from_millis(300));
            cluster.set_tick(node, Some(SECOND));
        }
        cluster.run_for(SECOND * 60);
        let before = cluster.elections();
        cluster.run_for(SECOND * 600);
        assert!(cluster.elections() - before <= 3, "seed {seed}: {} elections", cluster.elections() - before);
        let leader = cluster.leader().expect("there is a leader");
        cluster.write_at(leader, "works");
        cluster.run_until(SECOND * 5, |cluster| !cluster.applied(leader).is_empty());
        cluster.kill(leader);
        cluster.run_until(SECOND * 20, |cluster| cluster.leader().is_some());
    }
}

#[test]
fn a_leader_that_wakes_once_a_second_is_replaced_for_good() {
    for seed in 0..10 {
        let mut cluster = Cluster::of(3).seed(seed).conditions(internet(50));
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND * 3);
        cluster.set_tick(leader, Some(SECOND));
        cluster.run_for(SECOND * 5);
        let new = cluster.leader().expect("there is a leader");
        assert_ne!(new, leader, "seed {seed}");
        let before = cluster.elections();
        cluster.run_for(SECOND * 600);
        assert_eq!((cluster.leader(), cluster.elections()), (Some(new), before), "seed {seed}");
    }
}

#[test]
fn a_room_that_sleeps_as_a_whole_keeps_its_leader() {
    for pause_ms in [300, 1_000, 10_000, 600_000] {
        let pause = Duration::from_millis(pause_ms);
        let mut cluster = Cluster::of(5).seed(pause_ms).conditions(internet(50));
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND * 3);
        (1..=5).for_each(|node| cluster.stall(node, pause));
        cluster.run_for(pause + SECOND * 5);
        assert_eq!((cluster.leader(), cluster.elections()), (Some(leader), 1), "{pause:?}");
    }
}

#[test]
fn a_room_whose_disks_are_slower_than_every_timeout_still_elects_a_leader() {
    for seed in 0..10 {
        let mut cluster = Cluster::of(3).seed(seed).conditions(internet(50)).disk_latency(SECOND * 2);
        cluster.run_until(SECOND * 90, |cluster| cluster.leader().is_some());
        cluster.write("slowly");
        cluster.run_until(SECOND * 60, Cluster::is_settled);
    }
}
