//! Linearizable reads: a read at any node sees everything that was committed when the read started (§6.4).
//!
//! The cluster itself checks that each answer covers every command that any node had applied when the read started.

use crate::lab::cluster::{SECOND, assert_each_is_detected, steady};
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{Blocked, Config, Mutant, NodeId, Permission, ReadId},
};
use std::time::Duration;

const ROUND_TRIP: Duration = Duration::from_millis(100);

fn with_leader(voters: u64, seed: u64) -> (Cluster, u64) {
    steady(Cluster::of(voters).seed(seed).conditions(Conditions::round_trip(ROUND_TRIP)))
}

/// Waits until a read succeeds. Returns how long it took and how many commands it saw.
fn finish(cluster: &mut Cluster, node: u64, read: ReadId) -> (Duration, usize) {
    let took = cluster.run_until(SECOND * 10, |cluster| cluster.answer(node, read).is_some());
    let answer = cluster.answer(node, read).expect("the read has ended");
    assert!(answer.outcome.is_ok(), "{answer:?}");
    (took, answer.applied)
}

#[test]
fn a_read_takes_one_round_trip_at_the_leader_and_two_at_a_follower() {
    for seed in 0..20 {
        let (mut cluster, leader) = with_leader(3, seed);
        let follower = 1 + leader % 3;
        for (node, round_trips) in [(leader, 1), (follower, 2)] {
            let read = cluster.read_at(node);
            let (took, _) = finish(&mut cluster, node, read);
            assert!(took.abs_diff(ROUND_TRIP * round_trips) < ROUND_TRIP / 50, "{node}: {took:?}");
        }
    }
}

#[test]
fn a_command_that_one_node_applied_is_visible_to_reads_at_every_node() {
    for seed in 0..20 {
        let (mut cluster, leader) = with_leader(5, seed);
        for round in 1..=10 {
            let author = 1 + cluster.roll(5);
            cluster.write_at(author, "mine");
            cluster.run_until(SECOND * 5, |cluster| cluster.applied(author).len() == round);
            let reads: Vec<_> = cluster.numbers().map(|node| (node, cluster.read_at(node))).collect();
            for (node, read) in reads {
                assert!(
                    finish(&mut cluster, node, read).1 >= round,
                    "a read at node {node} misses a command; node {leader} leads"
                );
            }
        }
    }
}

#[test]
fn a_command_can_serve_as_a_read() {
    let (mut cluster, leader) = with_leader(3, 1);
    let (author, reader) = (1 + leader % 3, 1 + (leader + 1) % 3);
    cluster.write_at(author, "write");
    cluster.run_until(SECOND, |cluster| !cluster.applied(author).is_empty());
    cluster.write_at(reader, "read");
    cluster.run_until(SECOND, |cluster| cluster.texts(reader).contains(&"read".to_owned()));
    assert_eq!(cluster.texts(reader), ["write", "read"]);
}

#[test]
fn a_deposed_leader_does_not_answer_reads_until_it_follows_its_successor() {
    for seed in 0..20 {
        let (mut cluster, former) = with_leader(3, seed);
        cluster.cut(former);
        let early = cluster.read_at(former);
        cluster.run_until(SECOND * 5, |cluster| cluster.leader().is_some_and(|leader| leader != former));
        let leader = cluster.leader().expect("there is a leader");
        cluster.write_at(leader, "new");
        cluster.run_until(SECOND, |cluster| cluster.texts(leader) == ["new"]);
        assert_eq!(cluster.answer(former, early), None);
        let late = cluster.read_at(former);
        cluster.heal();
        // The early read may have timed out. Neither read sees stale state.
        assert_eq!(finish(&mut cluster, former, late).1, 1);
        let early = cluster.answer(former, early).expect("the early read has ended");
        assert!(early.outcome.is_err() || early.applied == 1);
    }
}

#[test]
fn the_last_of_a_pair_answers_reads_once_it_is_the_only_voter() {
    let (mut cluster, leader) = with_leader(2, 1);
    cluster.kill(3 - leader);
    let read = cluster.read_at(leader);
    cluster.run_for(ROUND_TRIP * 2);
    assert_eq!(cluster.answer(leader, read), None);
    finish(&mut cluster, leader, read);
    assert!(cluster.node(leader).membership().voters().eq([NodeId(leader)]));
}

#[test]
fn a_sole_voter_answers_reads_immediately() {
    let mut cluster = Cluster::open();
    cluster.run_for(SECOND);
    cluster.write("x");
    let sent = cluster.messages();
    let read = cluster.read_at(1);
    assert_eq!(cluster.answer(1, read).map(|answer| answer.applied), Some(1));
    assert_eq!(cluster.messages(), sent);
}

#[test]
fn a_newcomer_reads_once_it_is_admitted() {
    let mut cluster = Cluster::of(5).seed(3).conditions(Conditions::round_trip(ROUND_TRIP));
    cluster.wait_for_leader();
    cluster.run_for(SECOND);
    cluster.write("x");
    cluster.run_for(SECOND);
    let newcomer = cluster.join(Permission::Viewer);
    let read = cluster.read_at(newcomer);
    assert_eq!(finish(&mut cluster, newcomer, read).1, 1);
    assert!(!cluster.node(newcomer).membership().is_voter(NodeId(newcomer)));
    let read = cluster.read_at(newcomer);
    assert!(finish(&mut cluster, newcomer, read).0 <= ROUND_TRIP * 5 / 2);
}

#[test]
fn a_read_waits_for_an_election_and_goes_to_the_new_leader() {
    for seed in 0..20 {
        let (mut cluster, leader) = with_leader(3, seed);
        let survivor = 1 + leader % 3;
        cluster.kill(leader);
        let read = cluster.read_at(survivor);
        let (took, _) = finish(&mut cluster, survivor, read);
        assert!(took <= SECOND * 3, "{took:?}");
    }
}

#[test]
fn a_leadership_transfer_delays_a_read_by_a_few_round_trips() {
    for seed in 0..20 {
        let (mut cluster, leader) = with_leader(3, seed);
        let reader = 1 + leader % 3;
        cluster.leave(leader);
        let read = cluster.read_at(reader);
        let (took, _) = finish(&mut cluster, reader, read);
        assert!(took <= ROUND_TRIP * 6, "{took:?}");
    }
}

#[test]
fn a_lost_read_request_is_repeated() {
    let (mut cluster, leader) = with_leader(3, 2);
    let reader = 1 + leader % 3;
    cluster.cut_one_way(reader, leader);
    let read = cluster.read_at(reader);
    cluster.run_for(ROUND_TRIP / 2);
    cluster.heal();
    assert!(finish(&mut cluster, reader, read).0 <= ROUND_TRIP * 5);
}

#[test]
fn a_read_without_an_answer_times_out_and_says_why() {
    let (mut cluster, leader) = with_leader(3, 1);
    let follower = 1 + leader % 3;
    cluster.cut(follower);
    let read = cluster.read_at(follower);
    cluster.run_for(Config::default().read_timeout * 2);
    let outcome = cluster.answer(follower, read).map(|answer| answer.outcome);
    assert_eq!(outcome, Some(Err(Blocked::NoLeader)));

    let newcomer = cluster.join(Permission::Editor);
    cluster.cut(newcomer);
    let read = cluster.read_at(newcomer);
    cluster.run_for(Config::default().read_timeout * 2);
    let outcome = cluster.answer(newcomer, read).map(|answer| answer.outcome);
    assert_eq!(outcome, Some(Err(Blocked::NoLeader)));
}

/// Reads during random faults. Returns how many reads were answered and how many timed out.
fn rough_times(seed: u64, mutant: Option<Mutant>) -> (usize, usize) {
    let rough = Conditions {
        delay: Duration::from_millis(5),
        jitter: Duration::from_millis(200),
        loss_permille: 100,
        doubled_permille: 300,
    };
    let voters = 1 + seed % 5;
    let cluster = Cluster::of(voters).seed(seed).conditions(rough).disk_latency(Duration::from_millis(3));
    let mut cluster = cluster.config(Config { mutant, ..Config::default() });
    let mut reads = Vec::new();
    for round in 0..400 {
        let node = 1 + cluster.roll(voters);
        match cluster.roll(40) {
            0 => cluster.cut(node),
            1 => {
                let other = 1 + cluster.roll(voters);
                cluster.cut_one_way(node, other);
            }
            2..=4 => cluster.heal(),
            5 if cluster.is_running(node) => cluster.kill(node),
            6 => {
                let duration = Duration::from_millis(cluster.roll(3_000));
                cluster.stall(node, duration);
            }
            7..=12 if !cluster.is_running(node) => cluster.restart(node),
            _ if !cluster.is_running(node) => {}
            13..=25 => drop(cluster.write_at(node, &round.to_string())),
            _ => reads.push((node, cluster.read_at(node))),
        }
        let pause = cluster.roll(150);
        cluster.run_for(Duration::from_millis(pause));
    }
    cluster.run_for(Config::default().read_timeout + SECOND * 4);
    let answers: Vec<_> = reads.iter().filter_map(|(node, read)| cluster.answer(*node, *read)).collect();
    let answered = answers.iter().filter(|answer| answer.outcome.is_ok()).count();
    (answered, answers.len() - answered)
}

#[test]
fn reads_on_rough_networks_are_never_stale() {
    let runs: Vec<_> = (0..60).map(|seed| rough_times(seed, None)).collect();
    let answered: usize = runs.iter().map(|(answered, _)| answered).sum();
    let timed_out: usize = runs.iter().map(|(_, timed_out)| timed_out).sum();
    println!("{answered} reads answered, {timed_out} timed out");
    assert!(answered > 2_000 && timed_out > 50, "{answered} reads answered, {timed_out} timed out");
}

#[test]
fn every_mistake_about_reads_is_detected() {
    let mutants = [Mutant::ReadWithoutQuorum, Mutant::ReadBeforeOwnTerm, Mutant::ReadByOldRound, Mutant::ReadUnapplied];
    assert_each_is_detected(&mutants, 1_000, rough_times);
}
