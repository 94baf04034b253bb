//! Priorities: the voter with the best priority soon leads, without needless elections. If it can't lead, another does.

use crate::lab::cluster::{SECOND, followers, internet, permanent_voters};
use bevy_quorum::{
    playtest::Cluster,
    raft::{Input, NodeId, PRIORITY_DEFAULT},
};
use std::time::Duration;

fn room(voters: u64, seed: u64) -> Cluster {
    Cluster::of(voters).seed(seed).conditions(internet(50))
}

fn prioritize(cluster: &mut Cluster, node: u64, priority: u8) {
    cluster.tell(node, Input::Priority(priority));
}

/// Returns a room of three, its leader, and its followers. The first follower has priority 0.
fn with_unequal_followers(seed: u64) -> (Cluster, u64, [u64; 2]) {
    let mut cluster = room(3, seed);
    let leader = cluster.wait_for_leader();
    let [worse, better] = followers(leader);
    prioritize(&mut cluster, worse, 0);
    cluster.run_for(SECOND * 3);
    (cluster, leader, [worse, better])
}

#[test]
fn a_leader_whose_priority_drops_transfers_its_leadership_immediately() {
    for seed in 0..20 {
        let mut cluster = room(3, seed);
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND * 2);
        prioritize(&mut cluster, leader, 20);
        let author = 1 + leader % 3;
        cluster.write_at(author, "meanwhile");
        let took = cluster.run_until(SECOND, |cluster| cluster.leader().is_some_and(|new| new != leader));
        assert!(took <= Duration::from_millis(300), "{took:?}");
        cluster.run_for(SECOND * 20);
        assert_eq!((cluster.elections(), cluster.texts(author).len()), (2, 1));
        assert!(cluster.node(leader).membership().is_voter(NodeId(leader)), "it keeps its vote");
    }
}

#[test]
fn after_a_crash_the_node_with_the_best_priority_leads() {
    for seed in 0..20 {
        let (mut cluster, leader, [_, better]) = with_unequal_followers(seed);
        cluster.kill(leader);
        let new = cluster.wait_for_leader();
        cluster.run_for(SECOND * 20);
        assert_eq!((new, cluster.leader(), cluster.elections()), (better, Some(better), 2), "seed {seed}");
    }
}

#[test]
fn a_sole_voter_leads_whatever_its_priority() {
    let mut cluster = Cluster::open().seed(1);
    prioritize(&mut cluster, 1, 0);
    cluster.run_for(SECOND);
    cluster.write("alone");
    cluster.run_for(SECOND);
    assert_eq!((cluster.leader(), cluster.texts(1)), (Some(1), vec!["alone".to_owned()]));
}

#[test]
fn a_room_of_low_priorities_recovers_within_two_seconds() {
    let mut gaps = Vec::new();
    for seed in 0..100 {
        let mut cluster = room(3, seed);
        (1..=3).for_each(|node| prioritize(&mut cluster, node, 0));
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND * 3);
        assert_eq!(cluster.elections(), 1, "a leader stays among equals");
        cluster.kill(leader);
        gaps.push(cluster.run_until(SECOND * 10, |cluster| cluster.leader().is_some()));
    }
    gaps.sort();
    assert!(gaps[95] <= SECOND * 2, "{:?}", gaps[95]);
}

#[test]
fn a_small_difference_in_priority_does_not_change_the_leader() {
    let mut cluster = room(3, 2);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND * 2);
    prioritize(&mut cluster, leader, PRIORITY_DEFAULT - 9);
    cluster.run_for(SECOND * 60);
    assert_eq!((cluster.leader(), cluster.elections()), (Some(leader), 1));
    prioritize(&mut cluster, leader, PRIORITY_DEFAULT - 10);
    cluster.run_for(SECOND);
    assert_ne!(cluster.leader(), Some(leader));
}

#[test]
fn a_leader_with_priority_zero_transfers_to_any_better_node() {
    let mut cluster = room(3, 3);
    let leader = cluster.wait_for_leader();
    (1..=3).for_each(|node| prioritize(&mut cluster, node, 1));
    cluster.run_for(SECOND * 2);
    prioritize(&mut cluster, leader, 0);
    cluster.run_for(SECOND);
    assert_ne!(cluster.leader(), Some(leader));
}

#[test]
fn a_low_priority_node_with_the_newest_log_leads_until_a_better_one_catches_up() {
    for seed in 0..20 {
        let (mut cluster, leader, [worse, better]) = with_unequal_followers(seed);
        cluster.cut(better);
        cluster.write_at(leader, "committed");
        cluster.run_until(SECOND, |cluster| cluster.texts(leader).len() == 1);
        cluster.kill(leader);
        cluster.heal();
        let new = cluster.wait_for_leader();
        assert_eq!(new, worse);
        cluster.run_for(SECOND * 3);
        assert_eq!((cluster.leader(), cluster.texts(better).len()), (Some(better), 1), "seed {seed}");
    }
}

#[test]
fn a_better_node_that_reaches_no_majority_is_not_made_leader_repeatedly() {
    // The better node reaches only the leader. After each transfer to it, the other nodes elect a new leader, which
    // transfers leadership back to the first leader.
    for seed in 0..5 {
        let mut cluster = room(5, seed).config(permanent_voters());
        let leader = cluster.wait_for_leader();
        let better = 1 + leader % 5;
        cluster.run_for(SECOND * 3);
        for other in cluster.numbers().filter(|other| *other != leader && *other != better) {
            cluster.cut_between(better, other);
        }
        for node in cluster.numbers().filter(|node| *node != better) {
            prioritize(&mut cluster, node, if node == leader { 80 } else { 50 });
        }
        cluster.run_for(SECOND * 300);
        assert!(cluster.elections() < 20, "seed {seed}: {} elections within five minutes", cluster.elections());
        cluster.heal();
        cluster.run_for(SECOND * 300);
        assert_eq!(cluster.leader(), Some(better), "seed {seed}");
    }
}

#[test]
fn with_any_priorities_the_room_settles_on_the_best_leader() {
    for seed in 0..100 {
        let voters = 2 + seed % 4;
        let mut cluster = room(voters, seed);
        let mut priorities = Vec::new();
        for node in 1..=voters {
            let priority = [0, 1, 50, 100, 255][cluster.roll(5) as usize];
            prioritize(&mut cluster, node, priority);
            priorities.push(priority);
        }
        cluster.run_until(SECOND * 10, |cluster| cluster.leader().is_some());
        cluster.run_for(SECOND * 60);
        let leader = cluster.leader().expect("all nodes run");
        let own = priorities[leader as usize - 1];
        let best = priorities.iter().max().copied().unwrap_or_default();
        assert!(best - own < 10, "seed {seed}: {leader} leads among {priorities:?}");
        let before = cluster.elections();
        cluster.write("still works");
        cluster.run_for(SECOND * 60);
        assert_eq!((cluster.elections(), cluster.history().len()), (before, 1), "seed {seed}");
    }
}

#[test]
fn no_command_is_lost_while_priorities_keep_changing() {
    for seed in 0..20 {
        let mut cluster = room(3, seed);
        cluster.wait_for_leader();
        let mut written = 0;
        while cluster.elapsed() < SECOND * 120 {
            let (node, priority) = (1 + cluster.roll(3), cluster.roll(256) as u8);
            prioritize(&mut cluster, node, priority);
            cluster.write_at(node, "still works");
            written += 1;
            cluster.run_for(Duration::from_millis(300));
        }
        assert!(cluster.elections() < 40, "{} elections", cluster.elections());
        cluster.run_until(SECOND * 10, Cluster::is_settled);
        assert_eq!(cluster.history().len(), written);
    }
}
