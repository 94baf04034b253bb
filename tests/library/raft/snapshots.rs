//! When nodes take snapshots, what snapshots contain, how logs are compacted, and which followers receive one.

use crate::lab::{
    Lab, ME, Setup,
    cluster::{SECOND, frequent_snapshots, now, rough},
};
use crate::stories::rooms;
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{
        Config, Durable, InvitationKeys, LogIndex, NodeId, NotAccepted, Payload, Permission, SNAPSHOT_BYTES_MAX,
        Trouble,
    },
};
use std::time::Duration;

/// Proposes `count` commands and lets the nodes take their snapshots.
fn write_many(cluster: &mut Cluster, count: usize) {
    for index in 0..count {
        cluster.write(&index.to_string());
        cluster.run_for(Duration::from_millis(5));
    }
    cluster.run_for(SECOND);
}

/// Returns the indexes of all committed marks, which say where to take a snapshot.
fn marks(cluster: &Cluster) -> Vec<LogIndex> {
    let marks = cluster.committed().iter().filter(|entry| entry.payload == Payload::Mark);
    marks.map(|entry| entry.index).collect()
}

/// Returns a room of three and the node that was down while the others compacted their logs.
fn with_late_node(seed: u64, ballast: usize) -> (Cluster, u64) {
    let mut cluster = Cluster::of(3).seed(seed).config(frequent_snapshots()).ballast(ballast);
    let leader = cluster.wait_for_leader();
    let late = 1 + leader % 3;
    cluster.kill(late);
    write_many(&mut cluster, 100);
    (cluster, late)
}

/// Creates a room's founder and only member. It takes a snapshot every few entries.
fn founder() -> Lab {
    let config = Config { makes_snapshots: true, mark_entries: 3, ..Config::default() };
    let mut lab = Setup::from_disk(Durable::founding(ME, [0; 32], InvitationKeys::default())).config(config).start();
    lab.wake();
    lab
}

#[test]
fn a_snapshot_is_taken_exactly_between_two_commands() {
    let mut lab = founder();
    for _ in 0..30 {
        lab.propose("x");
    }
    assert!(lab.game_steps.is_sorted(), "{:?}", lab.game_steps);
    assert!(lab.snapshots.len() >= 5, "{:?}", lab.snapshots);
}

#[test]
fn logs_are_compacted_up_to_a_snapshot_that_a_majority_agrees_on() {
    let mut cluster = Cluster::of(3).seed(1).config(frequent_snapshots());
    cluster.wait_for_leader();
    write_many(&mut cluster, 200);
    for node in 1..=3 {
        assert!(cluster.log_start(node) > LogIndex(150), "{:?}", cluster.log_start(node));
        assert_eq!(cluster.snapshot(node), cluster.snapshot(1));
        assert_eq!(cluster.texts(node).len(), 200);
    }
}

#[test]
fn a_compacted_log_keeps_some_entries_before_the_snapshot() {
    for (tail_bytes, kept) in [(0, 0..=0), (1_000, 5..=15)] {
        let (cluster, mark) = compacted(tail_bytes);
        let tail = mark.0 + 1 - cluster.log_start(1).0;
        assert!(kept.contains(&tail), "{tail} entries with a limit of {tail_bytes} bytes");
    }
    let (cluster, _) = compacted(1_000_000);
    assert_eq!(cluster.log_start(1), LogIndex(2), "only the first entry goes, so that newcomers get the snapshot");
}

/// Returns a room that compacted its logs but kept `tail_bytes` bytes of entries, and the snapshot's index.
fn compacted(tail_bytes: usize) -> (Cluster, LogIndex) {
    let mut cluster = Cluster::of(3).seed(2).config(Config { tail_bytes, ..frequent_snapshots() });
    cluster.wait_for_leader();
    write_many(&mut cluster, 150);
    let mark = cluster.snapshot(1).map_or(LogIndex(0), |snapshot| snapshot.position.index);
    assert!(mark > LogIndex(100), "the last snapshot is at {mark}");
    (cluster, mark)
}

#[test]
fn the_next_mark_waits_until_a_majority_agrees_on_the_last_snapshot() {
    let mut cluster = Cluster::of(3).seed(3).config(frequent_snapshots());
    cluster.wait_for_leader();
    (1..=3).for_each(|node| cluster.doze(node));
    write_many(&mut cluster, 200);
    assert_eq!(marks(&cluster).len(), 1);
    (1..=3).for_each(|node| cluster.rouse(node));
    cluster.run_for(SECOND);
    assert!(marks(&cluster).len() > 1);
}

#[test]
fn a_snapshot_holds_the_configuration_at_its_index() {
    assert!(rooms::a_snapshot_holds_the_configuration_at_its_index(None));
}

#[test]
fn the_configuration_survives_compaction_and_a_restart() {
    let config = Config { tail_bytes: 0, ..frequent_snapshots() };
    let mut cluster = Cluster::of(3).seed(4).config(config);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    let learner = 1 + leader % 3;
    cluster.kill(learner);
    cluster.run_for(SECOND * 8);
    write_many(&mut cluster, 60);
    let membership = cluster.node(leader).membership().clone();
    assert_eq!(membership.learners().collect::<Vec<_>>(), [NodeId(learner)]);
    let others: Vec<u64> = cluster.numbers().filter(|node| *node != learner).collect();
    others.iter().for_each(|node| cluster.kill(*node));
    for node in &others {
        assert!(cluster.disk(*node).log.iter().all(|entry| !matches!(entry.payload, Payload::Membership(_))));
    }
    others.iter().for_each(|node| cluster.restart(*node));
    assert!(others.iter().all(|node| *cluster.node(*node).membership() == membership));
    cluster.wait_for_leader();
}

#[test]
fn a_restarted_node_starts_from_its_snapshot() {
    let mut cluster = Cluster::of(3).seed(5).config(frequent_snapshots());
    let leader = cluster.wait_for_leader();
    write_many(&mut cluster, 150);
    cluster.kill(leader);
    cluster.restart(leader);
    assert_eq!(cluster.restores(), 1);
    let replayed = cluster.node(leader).commit().0 - cluster.log_start(leader).0;
    assert!(replayed < 50, "{replayed} entries were replayed");
    assert_eq!(cluster.texts(leader).len(), 150);
}

#[test]
fn a_follower_far_behind_installs_a_snapshot() {
    let (mut cluster, late) = with_late_node(6, 200_000);
    cluster.restart(late);
    let took = cluster.run_until(SECOND * 10, Cluster::is_settled);
    assert_eq!((cluster.texts(late).len(), cluster.restores()), (100, 1));
    println!("installing 200 kB took {took:?}");
    assert!(took < SECOND, "{took:?}");
}

#[test]
fn a_newcomer_receives_the_snapshot_and_then_a_vote() {
    let mut cluster = Cluster::open().seed(7).config(frequent_snapshots()).ballast(100_000);
    cluster.wait_for_leader();
    write_many(&mut cluster, 100);
    let newcomer = cluster.join(Permission::Editor);
    cluster.run_until(SECOND * 10, |cluster| cluster.node(1).membership().is_voter(NodeId(newcomer)));
    cluster.run_until(SECOND * 5, Cluster::is_settled);
    assert_eq!((cluster.texts(newcomer).len(), cluster.restores()), (100, 1));
}

#[test]
fn a_snapshot_arrives_despite_lost_duplicated_and_reordered_messages() {
    for seed in 0..10 {
        let (mut cluster, late) = with_late_node(seed, 1_000_000);
        cluster.set_conditions(rough());
        cluster.restart(late);
        let took = cluster.run_until(SECOND * 60, Cluster::is_settled);
        assert_eq!((cluster.texts(late).len(), cluster.restores()), (100, 1));
        println!("installing 1 MB took {took:?}");
        assert!(took < SECOND * 8, "{took:?}");
    }
}

/// Returns a cluster whose leader is about to send a snapshot, that leader, and the receiver.
fn begin_transfer(seed: u64, bytes: usize) -> (Cluster, u64, u64) {
    let (mut cluster, late) = with_late_node(seed, bytes);
    let leader = cluster.wait_for_leader();
    cluster.set_conditions(Conditions::round_trip(Duration::from_millis(100)));
    cluster.restart(late);
    (cluster, leader, late)
}

fn finish_transfer(mut cluster: Cluster) -> Duration {
    assert_eq!(cluster.restores(), 0);
    cluster.run_until(SECOND * 10, |cluster| cluster.restores() == 1)
}

#[test]
fn a_snapshot_transfer_continues_after_each_broken_connection() {
    let whole = finish_transfer(begin_transfer(8, 20_000_000).0);
    let (mut cluster, leader, late) = begin_transfer(8, 20_000_000);
    for _ in 0..3 {
        cluster.run_for(whole / 3);
        cluster.cut_between(leader, late);
        cluster.run_for(Duration::from_millis(150));
        cluster.heal();
    }
    let rest = finish_transfer(cluster);
    assert!(rest < whole / 2, "{rest:?} of {whole:?}");
}

#[test]
fn a_new_leader_continues_the_snapshot_transfer_of_the_last_one() {
    for seed in 0..5 {
        let whole = finish_transfer(begin_transfer(seed, 6_000_000).0);
        let (mut cluster, leader, _) = begin_transfer(seed, 6_000_000);
        cluster.run_for(whole - Duration::from_millis(200));
        cluster.kill(leader);
        cluster.run_until(SECOND * 30, |cluster| cluster.leader().is_some_and(|new| new != leader));
        let rest = finish_transfer(cluster);
        assert!(rest < whole * 2 / 3, "{rest:?} of {whole:?}");
    }
}

#[test]
fn newer_snapshots_do_not_restart_a_slow_transfer() {
    let (mut cluster, late) = with_late_node(9, 8_000_000);
    cluster.set_conditions(Conditions::round_trip(Duration::from_millis(100)));
    cluster.restart(late);
    let before = marks(&cluster).len();
    let mut rounds = 0;
    while cluster.restores() == 0 {
        cluster.write("more");
        cluster.run_for(Duration::from_millis(10));
        rounds += 1;
        assert!(rounds < 1_000, "newer snapshots restart the transfer again and again");
    }
    assert!(marks(&cluster).len() > before + 3, "{} marks", marks(&cluster).len() - before);
    cluster.run_until(SECOND * 5, Cluster::is_settled);
    // The leader kept the log after the first snapshot, so the follower didn't need a second one.
    assert_eq!(cluster.restores(), 1);
}

#[test]
fn a_leader_whose_log_is_full_compacts_it_during_a_snapshot_transfer() {
    let config = Config { log_bytes_max: 20_000, mark_bytes: 5_000, ..frequent_snapshots() };
    let mut cluster = Cluster::of(3).seed(10).config(config).ballast(3_000_000);
    let leader = cluster.wait_for_leader();
    let late = 1 + leader % 3;
    cluster.kill(late);
    write_many(&mut cluster, 100);
    cluster.set_conditions_between(leader, late, Conditions::round_trip(Duration::from_millis(800)));
    cluster.restart(late);
    let mut longest = 0;
    for _ in 0..300 {
        cluster.write(&"more".repeat(20));
        cluster.run_for(Duration::from_millis(10));
        longest = longest.max(cluster.disk(leader).log.len());
    }
    assert!(longest * 100 < 3 * 20_000, "the log grew to {longest} entries");
    cluster.run_until(SECOND * 20, Cluster::is_settled);
}

#[test]
fn a_crash_at_any_moment_leaves_a_valid_snapshot() {
    for moment in 0..120 {
        let mut cluster =
            Cluster::of(3).seed(moment).config(frequent_snapshots()).disk_latency(Duration::from_millis(3));
        let leader = cluster.wait_for_leader();
        let late = 1 + leader % 3;
        for index in 0..18 {
            cluster.write(&index.to_string());
        }
        // This entry causes a mark, a snapshot and a compaction. One node crashes somewhere along the way.
        cluster.write("last before the mark");
        cluster.run_for(Duration::from_millis(moment));
        cluster.kill(late);
        write_many(&mut cluster, 40);
        cluster.restart(late);
        // Then it crashes while installing a snapshot.
        cluster.run_for(Duration::from_millis(moment % 60));
        cluster.kill(late);
        cluster.restart(late);
        cluster.run_until(SECOND * 10, Cluster::is_settled);
        assert_eq!(cluster.texts(late), cluster.texts(leader));
    }
}

#[test]
fn commands_are_not_accepted_when_too_few_nodes_are_awake_to_take_snapshots() {
    let config = Config { log_bytes_max: 10_000, mark_bytes: 2_000, ..frequent_snapshots() };
    let mut cluster = Cluster::of(3).seed(11).config(config);
    let leader = cluster.wait_for_leader();
    // Only the leader is awake, which isn't a majority.
    (1..=3).filter(|node| *node != leader).for_each(|node| cluster.doze(node));
    let reason = (0..1_000).find_map(|_| {
        cluster.run_for(Duration::from_millis(20));
        let reason = cluster.node(leader).clone().propose(now(&cluster), "x".into()).err();
        if reason.is_none() {
            cluster.write_at(leader, "x");
        }
        reason
    });
    let Some(NotAccepted::LogFull { bytes }) = reason else { panic!("{reason:?}") };
    assert!((10_000..11_000).contains(&bytes), "{bytes}");
    cluster.run_for(SECOND);
    for node in 1..=3 {
        let result = cluster.node(node).clone().propose(now(&cluster), "x".into());
        assert!(matches!(result, Err(NotAccepted::LogFull { .. })), "{result:?}");
        assert_eq!(cluster.node(node).status().trouble, Some(Trouble::SnapshotMissing));
    }
    // A second node wakes up, which makes a majority.
    cluster.rouse(1 + leader % 3);
    cluster.run_for(SECOND);
    assert_eq!(cluster.node(leader).status().trouble, None);
    cluster.write_at(leader, "y");
    cluster.run_until(SECOND * 5, Cluster::is_settled);
}

#[test]
fn commands_that_wait_for_a_full_log_are_not_lost() {
    let config = Config { log_bytes_max: 10_000, mark_bytes: 2_000, ..frequent_snapshots() };
    let mut cluster = Cluster::of(3).seed(12).config(config);
    let leader = cluster.wait_for_leader();
    (1..=3).for_each(|node| cluster.doze(node));
    let author = 1 + leader % 3;
    for index in 0..300 {
        cluster.write_at(author, &index.to_string());
    }
    cluster.run_for(SECOND * 2);
    assert!(cluster.history().len() < 200 && cluster.node(author).waiting() > 100);
    (1..=3).for_each(|node| cluster.rouse(node));
    cluster.run_until(SECOND * 20, Cluster::is_settled);
    assert_eq!(cluster.history().len(), 300);
}

#[test]
fn a_state_that_is_too_large_is_reported_and_not_stored() {
    let mut lab = founder();
    lab.state = vec![0; SNAPSHOT_BYTES_MAX + 1].into();
    for _ in 0..5 {
        lab.propose("x");
    }
    assert!(lab.writes.iter().all(|write| write.snapshot.is_none()));
    assert_eq!(lab.node.status().trouble, Some(Trouble::TooLarge { bytes: SNAPSHOT_BYTES_MAX + 1 }));
}

#[test]
fn a_follower_whose_state_diverged_reports_it_and_is_repaired() {
    let mut cluster = Cluster::of(3).seed(13).config(frequent_snapshots());
    let leader = cluster.wait_for_leader();
    let diverged = 1 + leader % 3;
    cluster.run_for(SECOND);
    cluster.corrupt(diverged);
    let mut reported = false;
    for index in 0..100 {
        cluster.write(&index.to_string());
        cluster.run_for(Duration::from_millis(5));
        reported |= cluster.node(diverged).status().trouble == Some(Trouble::Diverged);
    }
    assert!(reported);
    cluster.run_until(SECOND * 5, Cluster::is_settled);
    assert_eq!(cluster.node(diverged).status().trouble, None);
    // The next snapshot proves that the node's state matches its peers' again.
    write_many(&mut cluster, 30);
    assert_eq!((cluster.restores(), cluster.node(diverged).status().trouble), (1, None));
    assert_eq!(cluster.snapshot(diverged), cluster.snapshot(leader));
}

#[test]
fn a_leader_whose_state_diverged_transfers_its_leadership() {
    let mut cluster = Cluster::of(3).seed(14).config(frequent_snapshots());
    let diverged = cluster.wait_for_leader();
    cluster.run_for(SECOND * 6);
    cluster.corrupt(diverged);
    write_many(&mut cluster, 60);
    assert_ne!(cluster.leader(), Some(diverged));
    write_many(&mut cluster, 60);
    cluster.run_until(SECOND * 5, Cluster::is_settled);
    assert!((1..=3).all(|node| cluster.node(node).status().trouble.is_none()));
    assert_eq!(cluster.restores(), 1);
}

#[test]
fn a_leader_reports_that_no_majority_agrees_on_a_snapshot() {
    let mut cluster = Cluster::of(2).seed(15).config(frequent_snapshots());
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    cluster.corrupt(leader);
    write_many(&mut cluster, 60);
    assert_eq!(cluster.node(leader).status().trouble, Some(Trouble::Split));
    assert!((1..=2).all(|node| cluster.snapshot(node).is_none() && cluster.log_start(node) == LogIndex(1)));
}

#[test]
fn a_sleeping_node_compacts_its_log_with_its_peers_snapshot() {
    let config = Config { log_bytes_max: 10_000, mark_bytes: 2_000, ..frequent_snapshots() };
    let mut cluster = Cluster::of(3).seed(16).config(config);
    let leader = cluster.wait_for_leader();
    let asleep = 1 + leader % 3;
    cluster.doze(asleep);
    write_many(&mut cluster, 400);
    assert!(cluster.log_start(asleep) > LogIndex(200), "{:?}", cluster.log_start(asleep));
    assert!(cluster.disk(asleep).log.len() < 250);
    // The sleeping node's game doesn't miss any commands, so it doesn't need a restore.
    assert_eq!((cluster.restores(), cluster.texts(asleep).len()), (0, 400));
}

#[test]
fn a_room_without_snapshots_keeps_its_whole_log_and_accepts_every_command() {
    let config = Config { makes_snapshots: false, log_bytes_max: 5_000, ..frequent_snapshots() };
    let mut cluster = Cluster::of(3).seed(17).config(config);
    cluster.wait_for_leader();
    write_many(&mut cluster, 200);
    assert_eq!((cluster.snapshots(), marks(&cluster).len(), cluster.history().len()), (0, 0, 200));
    assert!((1..=3).all(|node| cluster.log_start(node) == LogIndex(1)));
}

#[test]
fn a_pair_with_compacted_logs_shrinks_to_one_and_grows_again() {
    let mut cluster = Cluster::open().seed(18).config(frequent_snapshots());
    let other = cluster.join(Permission::Editor);
    cluster.run_until(SECOND * 10, |cluster| cluster.node(1).membership().is_voter(NodeId(other)));
    write_many(&mut cluster, 50);
    cluster.kill(other);
    cluster.run_for(SECOND * 5);
    write_many(&mut cluster, 100);
    assert_eq!(cluster.history().len(), 150);
    cluster.restart(other);
    cluster.run_until(SECOND * 10, |cluster| cluster.node(1).membership().is_voter(NodeId(other)));
    cluster.run_until(SECOND * 5, Cluster::is_settled);
}
