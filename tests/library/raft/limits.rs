//! Limits: commands that can't proceed wait durably, and the node's status says why.

use crate::lab::cluster::{SECOND, followers, now, steady};
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{Blocked, COMMAND_BYTES_MAX, Config, Input, Moment, NodeId, NotAccepted, Permission},
};
use std::time::Duration;

const ROUND_TRIP: Duration = Duration::from_millis(100);

/// Returns a cluster of three, its leader, and one of its followers.
fn three_voters(config: Config, seed: u64) -> (Cluster, u64, u64) {
    let cluster = Cluster::of(3).seed(seed).config(config).conditions(Conditions::round_trip(ROUND_TRIP));
    let (cluster, leader) = steady(cluster);
    (cluster, leader, followers(leader)[0])
}

fn blocked(cluster: &Cluster, node: u64) -> Option<Blocked> {
    cluster.node(node).status().blocked
}

/// Proposes commands until one is rejected and returns the reason.
fn fill(cluster: &mut Cluster, node: u64) -> NotAccepted {
    loop {
        match cluster.node(node).clone().propose(now(cluster), "full".into()) {
            Ok(_) => drop(cluster.write_at(node, "full")),
            Err(reason) => return reason,
        }
    }
}

#[test]
fn a_node_without_waiting_commands_is_never_blocked() {
    let (mut cluster, leader, follower) = three_voters(Config::default(), 1);
    cluster.cut(follower);
    cluster.run_for(SECOND * 2);
    assert_eq!([blocked(&cluster, leader), blocked(&cluster, follower)], [None, None]);
    cluster.write_at(leader, "x");
    cluster.run_for(ROUND_TRIP / 2);
    assert_eq!((cluster.node(leader).waiting(), blocked(&cluster, leader)), (1, None), "the command is on its way");
}

#[test]
fn without_a_leader_commands_wait_even_through_a_restart() {
    let (mut cluster, _, follower) = three_voters(Config { outbox_commands_max: 10, ..Config::default() }, 1);
    cluster.cut(follower);
    cluster.run_for(SECOND * 2);
    let reason = fill(&mut cluster, follower);
    assert_eq!(reason, NotAccepted::OutboxFull { waiting: 10, blocked: Some(Blocked::NoLeader) });
    assert!(reason.to_string().contains(&Blocked::NoLeader.to_string()), "{reason}");
    cluster.kill(follower);
    cluster.restart(follower);
    assert_eq!(blocked(&cluster, follower), Some(Blocked::NoLeader));
    cluster.heal();
    cluster.run_for(SECOND * 3);
    assert_eq!((cluster.history().len(), blocked(&cluster, follower)), (10, None));
}

#[test]
fn a_leader_without_a_majority_reports_that_until_it_steps_down() {
    let (mut cluster, leader, _) = three_voters(Config::default(), 2);
    cluster.cut(leader);
    cluster.write_at(leader, "x");
    cluster.run_until(SECOND, |cluster| blocked(cluster, leader) == Some(Blocked::NoMajority));
    cluster.run_until(SECOND * 2, |cluster| blocked(cluster, leader) == Some(Blocked::NoLeader));
    cluster.heal();
    cluster.run_until(SECOND * 5, |cluster| cluster.texts(leader) == ["x"]);
}

#[test]
fn an_author_learns_that_its_leader_has_no_majority() {
    let mut cluster = Cluster::of(5).seed(3).conditions(Conditions::round_trip(ROUND_TRIP));
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND * 2);
    let author = 1 + leader % 5;
    for other in (1..=5).filter(|node| ![leader, author].contains(node)) {
        cluster.cut_between(leader, other);
    }
    cluster.run_for(Config::default().election_timeout_min + ROUND_TRIP);
    cluster.write_at(author, "x");
    cluster.run_until(SECOND, |cluster| blocked(cluster, author) == Some(Blocked::NoMajority));
}

#[test]
fn a_follower_reports_that_its_leader_does_not_answer() {
    let (mut cluster, leader, follower) = three_voters(Config::default(), 4);
    cluster.cut_one_way(follower, leader);
    cluster.write_at(follower, "x");
    cluster.run_until(SECOND * 2, |cluster| blocked(cluster, follower) == Some(Blocked::NoAnswer));
    cluster.heal();
    cluster.run_until(SECOND * 2, |cluster| cluster.texts(follower) == ["x"]);
}

#[test]
fn commands_beyond_the_commit_rate_wait_at_their_authors() {
    let (mut cluster, leader, follower) = three_voters(Config { uncommitted_bytes_max: 2_000, ..Config::default() }, 5);
    for index in 0..200 {
        cluster.write_at(leader, &format!("{index}"));
        cluster.write_at(follower, &format!("{index}"));
    }
    assert_eq!(blocked(&cluster, leader), Some(Blocked::Full));
    cluster.run_until(SECOND, |cluster| blocked(cluster, follower) == Some(Blocked::Full));
    cluster.run_until(SECOND * 60, Cluster::is_settled);
    assert_eq!(cluster.history().len(), 400);
    assert_eq!([blocked(&cluster, leader), blocked(&cluster, follower)], [None, None]);
}

#[test]
fn commands_wait_during_a_leadership_transfer_and_are_not_lost() {
    let (mut cluster, leader, follower) = three_voters(Config::default(), 6);
    // The transfer stays in progress, because its target never hears about it.
    cluster.cut_one_way(leader, follower);
    cluster.tell(leader, Input::Transfer { to: Some(NodeId(follower)) });
    cluster.write_at(leader, "x");
    assert_eq!(blocked(&cluster, leader), Some(Blocked::Transferring));
    let third = (1..=3).find(|node| ![leader, follower].contains(node)).expect("there are three");
    cluster.write_at(third, "y");
    cluster.run_until(SECOND, |cluster| blocked(cluster, third) == Some(Blocked::Transferring));
    cluster.heal();
    cluster.run_until(SECOND * 10, Cluster::is_settled);
    assert_eq!(cluster.history().len(), 2);
}

#[test]
fn a_removed_member_learns_why_its_commands_wait() {
    let mut cluster = Cluster::of(3).seed(7).config(Config { voters_max: 3, ..Config::default() });
    let leader = cluster.wait_for_leader();
    let guest = cluster.join(Permission::Editor);
    cluster.run_for(SECOND);
    // The removal isn't committed, and the guest doesn't hear about it.
    let others: Vec<u64> = (1..=3).filter(|node| *node != leader).collect();
    cluster.cut_one_way(others[0], leader);
    cluster.cut_one_way(others[1], leader);
    cluster.clog(leader, guest, ROUND_TRIP * 2);
    assert!(cluster.change(leader, |membership| {
        membership.members.remove(&NodeId(guest));
    }));
    cluster.write_at(guest, "x");
    let reported = |cluster: &Cluster| matches!(blocked(cluster, guest), Some(Blocked::Forgotten | Blocked::NotMember));
    cluster.run_until(SECOND, reported);
    cluster.heal();
    // A removed member is admitted again once it has a new link.
    for voter in 1..=3 {
        cluster.disconnect(guest, voter);
        cluster.reconnect(guest, voter);
    }
    cluster.run_until(SECOND * 10, |cluster| cluster.texts(guest) == ["x"]);
}

#[test]
fn commands_wait_when_no_node_is_awake_to_take_a_snapshot() {
    let config = Config { makes_snapshots: true, mark_entries: 20, log_bytes_max: 20_000, ..Config::default() };
    let mut cluster = Cluster::of(3).seed(10).config(config);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    (1..=3).for_each(|node| cluster.doze(node));
    let author = 1 + leader % 3;
    for _ in 0..400 {
        cluster.write_at(author, "sleep");
    }
    cluster.run_for(SECOND);
    assert_eq!(blocked(&cluster, author), Some(Blocked::SnapshotMissing));
    assert!((1..=3).all(|node| matches!(fill(&mut cluster, node), NotAccepted::LogFull { .. })));
    (1..=3).for_each(|node| cluster.rouse(node));
    cluster.run_until(SECOND * 10, Cluster::is_settled);
    assert_eq!(cluster.history().len(), 400);
}

#[test]
fn a_node_rarely_resends_commands_that_a_full_log_cannot_take() {
    let config = Config { makes_snapshots: true, mark_entries: 20, log_bytes_max: 20_000, ..Config::default() };
    let mut cluster = Cluster::of(3).seed(11).config(config).conditions(Conditions::round_trip(ROUND_TRIP));
    let leader = cluster.wait_for_leader();
    let author = 1 + leader % 3;
    (1..=3).for_each(|node| cluster.doze(node));
    for _ in 0..100 {
        cluster.write_at(author, &"x".repeat(1_000));
    }
    cluster.run_for(SECOND * 5);
    assert_eq!(blocked(&cluster, author), Some(Blocked::SnapshotMissing));
    let before = cluster.messages();
    cluster.run_for(SECOND * 10);
    let heartbeats = 2 * 2 * 10 * 13;
    let others = (cluster.messages() - before).saturating_sub(heartbeats);
    assert!(others < 100, "{others} messages in ten seconds");
}

#[test]
fn a_command_that_is_too_large_is_not_accepted() {
    let (cluster, leader, _) = three_voters(Config::default(), 8);
    let bytes = COMMAND_BYTES_MAX + 1;
    let result = cluster.node(leader).clone().propose(Moment::ZERO, vec![0; bytes].into());
    assert_eq!(result, Err(NotAccepted::TooLarge { bytes, limit: COMMAND_BYTES_MAX }));
}

#[test]
fn no_queue_exceeds_its_limit_under_load() {
    // The cluster checks every queue after every event.
    let config = Config {
        window_bytes: 20_000,
        forward_window_bytes: 20_000,
        uncommitted_bytes_max: 30_000,
        outbox_bytes_max: 200_000,
        ..Config::default()
    };
    let (mut cluster, _, _) = three_voters(config, 9);
    cluster.set_conditions(Conditions { loss_permille: 50, ..Conditions::round_trip(ROUND_TRIP) });
    for _ in 0..100 {
        for node in 1..=3 {
            cluster.write_at(node, &"x".repeat(1_000));
            cluster.read_at(node);
        }
        cluster.run_for(Duration::from_millis(5));
    }
    cluster.run_until(SECOND * 60, Cluster::is_settled);
    assert_eq!(cluster.history().len(), 300);
}
