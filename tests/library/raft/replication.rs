//! How the leader replicates its log.

use crate::lab::cluster::{SECOND, now, rough};
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{Config, Effect, Input, MessageBody, NodeId, NotAccepted},
};
use std::time::Duration;

/// Proposes `count` commands at a node and returns them.
fn write_many(cluster: &mut Cluster, node: u64, count: usize) -> Vec<String> {
    let texts: Vec<String> = (0..count).map(|index| format!("{node}-{index}")).collect();
    for text in &texts {
        cluster.write_at(node, text);
    }
    texts
}

#[test]
fn all_nodes_apply_the_same_commands_in_the_same_order() {
    let mut cluster = Cluster::of(3).seed(1);
    cluster.wait_for_leader();
    for node in 1..=3 {
        write_many(&mut cluster, node, 100);
    }
    cluster.run_for(SECOND * 3);
    assert_eq!(cluster.texts(1).len(), 300);
    assert!((2..=3).all(|node| cluster.texts(node) == cluster.texts(1)));
}

#[test]
fn a_follower_far_behind_catches_up() {
    let mut cluster = Cluster::of(3).seed(2).conditions(Conditions::round_trip(Duration::from_millis(50)));
    let leader = cluster.wait_for_leader();
    let late = 1 + leader % 3;
    cluster.kill(late);
    let texts = write_many(&mut cluster, leader, 5_000);
    cluster.run_for(SECOND * 3);
    cluster.restart(late);
    let took = cluster.run_until(SECOND * 10, |cluster| cluster.texts(late).len() == 5_000);
    assert_eq!(cluster.texts(late), texts);
    println!("catching up with 5,000 commands took {took:?}");
    assert!(took < SECOND * 3, "{took:?}");
}

#[test]
fn a_deposed_leaders_uncommitted_entries_are_replaced() {
    let mut cluster = Cluster::of(3).seed(3);
    let old = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    cluster.cut(old);
    let dropped = write_many(&mut cluster, old, 50);
    cluster.run_for(SECOND * 5);
    let new = cluster.leader().expect("two are a majority");
    let kept = write_many(&mut cluster, new, 30);
    cluster.run_for(SECOND);
    assert!(cluster.texts(old).is_empty());
    cluster.heal();
    cluster.run_for(SECOND * 5);
    // The entries are gone, but the commands aren't: their author proposed them again.
    assert_eq!(cluster.texts(new), [kept, dropped].concat());
    assert_eq!(cluster.texts(old), cluster.texts(new));
}

#[test]
fn replication_survives_lost_duplicated_and_reordered_messages() {
    for seed in 0..10 {
        let mut cluster = Cluster::of(3).seed(seed).conditions(rough()).disk_latency(Duration::from_millis(4));
        cluster.wait_for_leader();
        for round in 0..40 {
            cluster.write_at(1 + round % 3, &round.to_string());
            cluster.run_for(Duration::from_millis(20));
        }
        cluster.run_until(SECOND * 20, Cluster::is_settled);
        assert_eq!(cluster.history().len(), 40);
    }
}

#[test]
fn a_slow_disk_batches_writes() {
    let mut cluster = Cluster::of(3).seed(4).disk_latency(Duration::from_millis(50));
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    let texts = write_many(&mut cluster, leader, 1_000);
    let took = cluster.run_until(SECOND * 5, |cluster| cluster.texts(leader).len() == 1_000);
    assert_eq!(cluster.texts(leader), texts);
    assert!(took < Duration::from_millis(400), "{took:?}");
}

#[test]
fn replicating_a_single_entry_takes_few_messages() {
    let mut cluster = Cluster::of(3).seed(5);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    let before = cluster.messages();
    cluster.write_at(leader, "x");
    cluster.run_until(SECOND, |cluster| (1..=3).all(|node| cluster.texts(node) == ["x"]));
    let messages = cluster.messages() - before;
    assert!(messages <= 12, "{messages} messages");
}

#[test]
fn a_burst_of_commands_takes_one_write_and_one_message() {
    let mut cluster = Cluster::of(3).seed(6);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    let now = now(&cluster);
    let mut node = cluster.node(1 + leader % 3).clone();
    for _ in 0..100 {
        node.propose(now, "x".into()).expect("the outbox has room");
    }
    let Some(Effect::Persist { id, write }) = node.poll() else { panic!("the node first writes its outbox") };
    assert_eq!((write.outbox_put.len(), node.poll()), (100, None));
    node.handle(now, Input::Persisted(id));
    let Some(Effect::Send { to, message }) = node.poll() else { panic!("then it forwards the commands") };
    assert_eq!(to, NodeId(leader));
    assert!(matches!(message.body, MessageBody::Forward { commands, .. } if commands.len() == 100));
    assert_eq!(node.poll(), None);
}

#[test]
fn a_node_without_a_leader_keeps_a_limited_number_of_commands() {
    let config = Config { outbox_commands_max: 10, ..Config::default() };
    let mut cluster = Cluster::of(3).seed(7).config(config);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    let isolated = 1 + leader % 3;
    cluster.cut(isolated);
    write_many(&mut cluster, isolated, 10);
    let result = cluster.node(isolated).clone().propose(now(&cluster), "one more".into());
    assert_eq!(result, Err(NotAccepted::OutboxFull { waiting: 10, blocked: None }));
    cluster.run_for(SECOND * 10);
    cluster.heal();
    cluster.run_for(SECOND * 3);
    assert_eq!(cluster.history().len(), 10);
    assert_eq!(cluster.node(isolated).waiting(), 0);
}

#[test]
fn log_time_never_runs_backwards() {
    let mut cluster = Cluster::of(3).seed(8);
    for round in 0..5 {
        let leader = cluster.wait_for_leader();
        cluster.write_at(leader, &round.to_string());
        cluster.run_for(SECOND * 2);
        let leader = cluster.wait_for_leader();
        cluster.kill(leader);
        cluster.run_for(SECOND * 3);
        cluster.restart(leader);
    }
    let times: Vec<u64> = cluster.committed().iter().map(|entry| entry.time.0).collect();
    assert!(times.is_sorted());
    assert!(times.last().is_some_and(|last| *last > 5_000));
}

#[test]
fn the_commit_index_becomes_durable_without_further_commands() {
    let mut cluster = Cluster::of(3).seed(9);
    let leader = cluster.wait_for_leader();
    cluster.write_at(leader, "x");
    cluster.run_for(SECOND * 2);
    for node in 1..=3 {
        assert_eq!(cluster.disk(node).commit, cluster.node(node).commit());
        assert!(cluster.disk(node).outbox.is_empty());
    }
    (1..=3).for_each(|node| cluster.kill(node));
    cluster.restart(leader);
    assert_eq!(cluster.texts(leader), ["x"]);
}

#[test]
fn a_leader_does_not_mistake_slow_disks_for_packet_loss() {
    let conditions = Conditions::round_trip(Duration::from_millis(20));
    let mut cluster = Cluster::of(3).seed(10).conditions(conditions).disk_latency(Duration::from_millis(100));
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    let before = cluster.messages();
    for index in 0..1_000 {
        cluster.write_at(leader, &index.to_string());
        cluster.run_for(Duration::from_millis(5));
    }
    // 200 of these messages are heartbeats and their replies.
    let messages = cluster.messages() - before;
    assert!(messages < 800, "{messages} messages");
}
