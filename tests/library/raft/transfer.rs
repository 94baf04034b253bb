//! Leadership transfer: it is quick, doesn't lose commands, and is abandoned if the target doesn't take over (§3.10).

use crate::lab::cluster::{SECOND, followers, steady};
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{Input, NodeId, Permission, Role},
};
use std::time::Duration;

const ROUND_TRIP: Duration = Duration::from_millis(50);

fn with_leader(voters: u64, seed: u64) -> (Cluster, u64) {
    steady(Cluster::of(voters).seed(seed).conditions(Conditions::round_trip(ROUND_TRIP)))
}

fn transfer(cluster: &mut Cluster, leader: u64, to: u64) {
    cluster.tell(leader, Input::Transfer { to: Some(NodeId(to)) });
}

#[test]
fn a_transfer_takes_one_and_a_half_round_trips() {
    for voters in [2, 3, 5] {
        for seed in 0..20 {
            let (mut cluster, leader) = with_leader(voters, seed);
            let successor = 1 + leader % voters;
            transfer(&mut cluster, leader, successor);
            let took = cluster.run_until(SECOND, |cluster| cluster.node(successor).role() == Role::Leader);
            assert!(took <= ROUND_TRIP * 3 / 2, "{took:?}");
            cluster.run_for(SECOND * 5);
            assert_eq!((cluster.leader(), cluster.elections()), (Some(successor), 2));
        }
    }
}

/// Proposes a command every 2 ms at `author` and calls `interrupt` halfway. Returns the longest time from a proposal
/// until `author` applied it.
fn slowest(cluster: &mut Cluster, author: u64, duration: Duration, interrupt: impl FnOnce(&mut Cluster)) -> Duration {
    let pace = Duration::from_millis(2);
    let start = cluster.elapsed();
    let mut proposed = Vec::new();
    let mut slowest = Duration::ZERO;
    let before = cluster.applied(author).len();
    let mut interrupt = Some(interrupt);
    while cluster.applied(author).len() - before < proposed.len() || cluster.elapsed() < start + duration {
        if cluster.elapsed() < start + duration {
            proposed.push(cluster.elapsed());
            cluster.write_at(author, "on and on");
        }
        if cluster.elapsed() >= start + duration / 2 {
            interrupt.take().into_iter().for_each(|interrupt| interrupt(cluster));
        }
        let applied = cluster.applied(author).len() - before;
        cluster.run_for(pace);
        let applied_now = cluster.applied(author).len() - before;
        for proposed_at in &proposed[applied..applied_now] {
            slowest = slowest.max(cluster.elapsed() - *proposed_at);
        }
    }
    slowest
}

#[test]
fn a_transfer_delays_a_stream_of_commands_by_one_or_two_round_trips() {
    for seed in 0..5 {
        for author in 1..=3 {
            let (mut cluster, leader) = with_leader(3, seed);
            let [successor, _] = followers(leader);
            let before = slowest(&mut cluster, author, SECOND, |_| {});
            let during = slowest(&mut cluster, author, SECOND, |cluster| transfer(cluster, leader, successor));
            assert_eq!((cluster.leader(), cluster.elections()), (Some(successor), 2));
            // The former leader's commands take longer from now on, because it has to forward them.
            let after = slowest(&mut cluster, author, SECOND, |_| {});
            let delay = during - before.max(after);
            // The new leader also loses a follower's advantage of early commits.
            let delay_max = match author {
                _ if author == leader => ROUND_TRIP,
                _ if author == successor => ROUND_TRIP * 2,
                _ => ROUND_TRIP * 3 / 2,
            };
            assert!(delay <= delay_max, "{delay:?} at node {author}");
        }
    }
}

#[test]
fn no_command_is_lost_in_transfers_on_a_rough_network() {
    for seed in 0..20 {
        let rough = Conditions {
            jitter: Duration::from_millis(60),
            loss_permille: 100,
            doubled_permille: 50,
            ..Conditions::round_trip(ROUND_TRIP)
        };
        let mut cluster = Cluster::of(5).seed(seed).conditions(rough).disk_latency(Duration::from_millis(5));
        cluster.wait_for_leader();
        let mut written = 0;
        for _ in 0..20 {
            for author in 1..=5 {
                cluster.write_at(author, "kept");
                written += 1;
            }
            if let Some(leader) = cluster.leader() {
                let successor = 1 + cluster.roll(5);
                transfer(&mut cluster, leader, successor);
            }
            cluster.run_for(Duration::from_millis(700));
        }
        cluster.run_until(SECOND * 30, Cluster::is_settled);
        assert_eq!(cluster.history().len(), written);
    }
}

#[test]
fn a_transfer_to_a_dead_voter_delays_commands_by_at_most_two_election_timeouts() {
    for seed in 0..20 {
        let (mut cluster, leader) = with_leader(3, seed);
        let [successor, other] = followers(leader);
        cluster.kill(successor);
        transfer(&mut cluster, leader, successor);
        cluster.write_at(other, "waits");
        let took = cluster.run_until(SECOND * 5, |cluster| cluster.texts(other) == ["waits"]);
        assert!(took <= cluster.node(leader).election_timeout() * 2 + ROUND_TRIP * 2, "{took:?}");
        assert_eq!((cluster.leader(), cluster.elections()), (Some(leader), 1));
        // The next transfer goes to the other follower.
        cluster.tell(leader, Input::Transfer { to: None });
        cluster.run_for(SECOND);
        assert_eq!(cluster.leader(), Some(other));
    }
}

#[test]
fn a_transfer_that_never_reaches_its_target_is_abandoned() {
    let (mut cluster, leader) = with_leader(3, 1);
    let [successor, other] = followers(leader);
    cluster.cut_one_way(leader, successor);
    transfer(&mut cluster, leader, successor);
    cluster.write_at(other, "goes on");
    cluster.run_until(SECOND * 3, |cluster| cluster.texts(other) == ["goes on"]);
    assert_eq!(cluster.elections(), 1);
}

#[test]
fn a_successor_first_receives_the_leaders_whole_log() {
    for seed in 0..10 {
        let (mut cluster, leader) = with_leader(3, seed);
        let [successor, _] = followers(leader);
        // A few hundred kilobytes are in flight when the transfer starts.
        for _ in 0..200 {
            cluster.write_at(leader, &"x".repeat(2_000));
        }
        transfer(&mut cluster, leader, successor);
        cluster.run_for(SECOND * 2);
        assert_eq!((cluster.leader(), cluster.elections()), (Some(successor), 2), "seed {seed}");
        assert_eq!(cluster.texts(successor).len(), 200);
    }
}

#[test]
fn a_transfer_to_a_learner_or_a_stranger_does_nothing() {
    let mut cluster = Cluster::open().seed(1);
    cluster.run_for(SECOND);
    let learner = cluster.join(Permission::Viewer);
    cluster.run_for(Duration::from_millis(300));
    for to in [1, learner, 77] {
        transfer(&mut cluster, 1, to);
    }
    cluster.write_at(1, "not delayed");
    cluster.run_until(Duration::from_millis(1), |cluster| cluster.texts(1) == ["not delayed"]);
}

#[test]
fn a_transfer_to_a_silent_voter_does_not_start() {
    let (mut cluster, leader) = with_leader(3, 3);
    let [dead, author] = followers(leader);
    cluster.kill(dead);
    cluster.run_for(SECOND * 2);
    transfer(&mut cluster, leader, dead);
    cluster.write_at(author, "not delayed");
    cluster.run_until(ROUND_TRIP * 3, |cluster| cluster.texts(author) == ["not delayed"]);
}

#[test]
fn a_follower_cannot_transfer_the_leadership() {
    let (mut cluster, leader) = with_leader(3, 2);
    let [follower, _] = followers(leader);
    cluster.tell(follower, Input::Transfer { to: None });
    cluster.run_for(SECOND);
    assert_eq!((cluster.leader(), cluster.elections()), (Some(leader), 1));
}
