//! Sessions: each membership has one, which expires by log time, and every command has one outcome (§6.3).

use crate::lab::cluster::{SECOND, frequent_snapshots};
use bevy_quorum::{
    playtest::Cluster,
    raft::{Config, Input, LogIndex, NodeId, Permission, RECENT_MAX, Serial},
};
use std::time::Duration;

/// The sixth node stays a learner, because a room has at most five voters.
const LEARNER: u64 = 6;

fn short_sessions() -> Config {
    Config { session_idle: SECOND * 10, ..Config::default() }
}

/// Creates a cluster of five voters and a learner whose first command has been applied.
fn with_learner(seed: u64) -> Cluster {
    with_learner_and(short_sessions(), seed)
}

fn with_learner_and(config: Config, seed: u64) -> Cluster {
    let mut cluster = Cluster::of(5).seed(seed).config(config);
    cluster.wait_for_leader();
    assert_eq!(cluster.join(Permission::Editor), LEARNER);
    cluster.run_for(SECOND);
    cluster.write_at(LEARNER, "hello");
    cluster.run_for(SECOND);
    assert_eq!(cluster.texts(LEARNER), ["hello"]);
    cluster
}

/// Returns a node's session, as known to the leader.
fn session(cluster: &Cluster, node: u64) -> Option<LogIndex> {
    let leader = cluster.leader().expect("there is a leader");
    cluster.node(leader).membership().members.get(&NodeId(node)).map(|member| member.session)
}

fn disconnect_learner(cluster: &mut Cluster) {
    cluster.cut(LEARNER);
    (1..=5).for_each(|voter| cluster.disconnect(LEARNER, voter));
}

/// Disconnects the learner until its session has expired.
fn expire_session(cluster: &mut Cluster) {
    disconnect_learner(cluster);
    cluster.run_until(SECOND * 20, |cluster| session(cluster, LEARNER).is_none());
    cluster.run_for(SECOND);
}

fn reconnect_learner(cluster: &mut Cluster) {
    cluster.heal();
    (1..=5).for_each(|voter| cluster.reconnect(LEARNER, voter));
    cluster.run_for(SECOND * 3);
}

#[test]
fn a_session_is_named_after_the_entry_that_admitted_its_member() {
    let mut cluster = Cluster::open();
    cluster.run_for(SECOND);
    assert_eq!(session(&cluster, 1), Some(LogIndex(1)));
    for _ in 0..3 {
        let newcomer = cluster.join(Permission::Editor);
        cluster.run_for(SECOND * 2);
        let session = session(&cluster, newcomer).expect("it was admitted");
        let before = cluster.node(1).membership_at(LogIndex(session.0 - 1));
        assert!(!before.members.contains_key(&NodeId(newcomer)));
        assert!(cluster.node(1).membership_at(session).members.contains_key(&NodeId(newcomer)));
        assert_eq!(cluster.disk(newcomer).session, Some(session));
    }
}

#[test]
fn commands_proposed_before_a_node_is_admitted_are_not_lost() {
    for latency in [0, 3, 60] {
        let mut cluster = Cluster::of(3).seed(1).disk_latency(Duration::from_millis(latency));
        cluster.wait_for_leader();
        let newcomer = cluster.join(Permission::Editor);
        for index in 0..3 {
            cluster.write_at(newcomer, &index.to_string());
        }
        cluster.run_for(SECOND * 5);
        assert_eq!(cluster.texts(1), ["0", "1", "2"]);
        assert!(cluster.settled(newcomer).is_empty());
    }
}

#[test]
fn a_node_whose_session_expired_continues_with_its_waiting_commands() {
    for seed in 0..10 {
        let mut cluster = with_learner(seed);
        let before = session(&cluster, LEARNER);
        // The learner sends the first command, so the leader might have it. The learner can't even send the second.
        cluster.cut(LEARNER);
        cluster.write_at(LEARNER, "sent");
        expire_session(&mut cluster);
        cluster.write_at(LEARNER, "offline");
        reconnect_learner(&mut cluster);
        assert!(session(&cluster, LEARNER) > before);
        assert!(cluster.settled(LEARNER).is_empty());
        let serial = cluster.write_at(LEARNER, "again");
        cluster.run_for(SECOND);
        assert_eq!((serial, cluster.node(LEARNER).waiting()), (Serial(4), 0));
        for node in [1, LEARNER] {
            assert_eq!(cluster.texts(node), ["hello", "sent", "offline", "again"]);
        }
    }
}

#[test]
fn a_command_applied_before_its_authors_session_expired_is_not_applied_again() {
    for seed in 0..10 {
        let mut cluster = with_learner(seed);
        // The command arrives, but no reply comes back.
        (1..=5).for_each(|voter| cluster.cut_one_way(voter, LEARNER));
        cluster.write_at(LEARNER, "sent");
        cluster.run_for(SECOND);
        assert_eq!((cluster.texts(1).len(), cluster.node(LEARNER).waiting()), (2, 1));
        expire_session(&mut cluster);
        reconnect_learner(&mut cluster);
        assert_eq!((cluster.texts(1).len(), cluster.node(LEARNER).waiting()), (2, 0));
        assert!(cluster.settled(LEARNER).is_empty());
    }
}

#[test]
fn a_restart_in_the_next_session_applies_no_command_again() {
    for expires_while_running in [true, false] {
        let mut cluster = with_learner(2);
        cluster.cut(LEARNER);
        cluster.write_at(LEARNER, "waits");
        if expires_while_running {
            expire_session(&mut cluster);
            reconnect_learner(&mut cluster);
            cluster.kill(LEARNER);
        } else {
            cluster.kill(LEARNER);
            expire_session(&mut cluster);
        }
        cluster.restart(LEARNER);
        reconnect_learner(&mut cluster);
        let serial = cluster.write_at(LEARNER, "again");
        cluster.run_for(SECOND * 2);
        assert_eq!(cluster.texts(LEARNER), ["hello", "waits", "again"]);
        assert_eq!((serial, cluster.node(LEARNER).waiting()), (Serial(3), 0));
        assert_eq!(cluster.disk(LEARNER).session, session(&cluster, LEARNER));
    }
}

/// Like `with_learner`, but the room often compacts its logs.
fn with_learner_and_snapshots(seed: u64) -> Cluster {
    with_learner_and(Config { session_idle: SECOND * 10, ..frequent_snapshots() }, seed)
}

/// Writes until the logs no longer contain any earlier entries.
fn compact_logs(cluster: &mut Cluster) {
    for _ in 0..100 {
        cluster.write("more");
        cluster.run_for(Duration::from_millis(5));
    }
    cluster.run_for(SECOND);
}

#[test]
fn an_author_learns_the_outcomes_of_commands_that_a_snapshot_includes() {
    for seed in 0..10 {
        let mut cluster = with_learner_and_snapshots(seed);
        (1..=5).for_each(|voter| cluster.cut_one_way(voter, LEARNER));
        let serials: Vec<_> = (0..RECENT_MAX + 3).map(|index| cluster.write_at(LEARNER, &index.to_string())).collect();
        cluster.run_for(SECOND);
        assert_eq!(cluster.node(LEARNER).waiting(), serials.len());
        // The learner is down long enough for the leader to abandon any snapshot transfer to it.
        cluster.kill(LEARNER);
        cluster.run_for(SECOND * 4);
        compact_logs(&mut cluster);
        cluster.heal();
        cluster.restart(LEARNER);
        let later = cluster.write_at(LEARNER, "later");
        cluster.run_until(SECOND * 5, Cluster::is_settled);
        assert!(cluster.restores() > 0, "the learner installed a snapshot");
        // The cluster checks that each outcome is true. A session remembers only the latest outcomes.
        let settled = cluster.settled(LEARNER);
        assert_eq!(settled.keys().copied().collect::<Vec<_>>(), serials);
        assert_eq!(
            settled.values().map(Option::is_some).collect::<Vec<_>>(),
            [vec![false; 3], vec![true; RECENT_MAX]].concat()
        );
        let last = cluster.history().last().map(|applied| applied.command.serial);
        assert_eq!((last, cluster.node(LEARNER).waiting()), (Some(later), 0));
    }
}

#[test]
fn an_author_that_missed_the_end_of_its_session_learns_that_outcomes_are_unknown() {
    for seed in 0..10 {
        let mut cluster = with_learner_and_snapshots(seed);
        // The first command is applied, but no reply arrives. The second never arrives.
        (1..=5).for_each(|voter| cluster.cut_one_way(voter, LEARNER));
        let applied = cluster.write_at(LEARNER, "applied");
        cluster.run_for(SECOND);
        cluster.cut(LEARNER);
        let lost = cluster.write_at(LEARNER, "lost");
        expire_session(&mut cluster);
        compact_logs(&mut cluster);
        let restart = seed % 2 == 0;
        if restart {
            cluster.kill(LEARNER);
            cluster.restart(LEARNER);
        }
        reconnect_learner(&mut cluster);
        assert!(cluster.restores() > 0, "the learner installed a snapshot");
        assert_eq!(cluster.settled(LEARNER), &[(applied, None), (lost, None)].into());
        assert_eq!(cluster.disk(LEARNER).outbox.len(), 0);
        let next = cluster.write_at(LEARNER, "again");
        cluster.run_until(SECOND * 5, Cluster::is_settled);
        let own = cluster.history().iter().filter(|applied| applied.command.author == NodeId(LEARNER));
        assert_eq!(own.map(|applied| applied.command.serial).collect::<Vec<_>>(), [Serial(1), applied, next]);
        // The author learns this only once.
        cluster.kill(LEARNER);
        cluster.restart(LEARNER);
        cluster.run_until(SECOND * 5, Cluster::is_settled);
        assert!(cluster.settled(LEARNER).is_empty());
    }
}

#[test]
fn sessions_of_connected_members_voters_and_owners_never_expire() {
    let mut cluster = Cluster::open().config(short_sessions());
    cluster.run_for(SECOND);
    for _ in 0..6 {
        cluster.join(Permission::Editor);
        cluster.run_for(SECOND * 3);
    }
    assert!(!cluster.node(1).membership().is_voter(NodeId(7)));
    let owner = cluster.join(Permission::Owner);
    cluster.run_for(SECOND * 2);
    let sessions = |cluster: &Cluster| (1..=owner).map(|node| session(cluster, node)).collect::<Vec<_>>();
    let before = sessions(&cluster);
    for node in [1, owner] {
        cluster.kill(node);
        (1..=owner).filter(|other| *other != node).for_each(|other| cluster.disconnect(node, other));
    }
    // The owners are away. All other members are connected but don't send commands.
    cluster.run_for(SECOND * 60);
    assert_eq!(sessions(&cluster), before);
    // An absent editor first loses its vote, then its session.
    let voter = (2..=5).find(|node| cluster.leader() != Some(*node)).expect("one of them follows");
    cluster.kill(voter);
    (1..=owner).filter(|other| *other != voter).for_each(|other| cluster.disconnect(voter, other));
    cluster.run_for(SECOND * 30);
    assert_eq!(session(&cluster, voter), None);
}

#[test]
fn a_session_survives_a_short_absence() {
    let mut cluster = with_learner(7);
    let before = session(&cluster, LEARNER);
    disconnect_learner(&mut cluster);
    cluster.run_for(Config::default().silence + SECOND * 3);
    assert_eq!(session(&cluster, LEARNER), before);
}

#[test]
fn sessions_do_not_expire_without_a_leader() {
    let mut cluster = with_learner(5);
    let before = session(&cluster, LEARNER);
    cluster.cut(LEARNER);
    (1..=5).for_each(|node| cluster.cut(node));
    cluster.run_for(SECOND * 600);
    reconnect_learner(&mut cluster);
    assert_eq!(session(&cluster, LEARNER), before);
}

#[test]
fn log_time_continues_from_one_leader_to_the_next() {
    let mut cluster = with_learner(6);
    disconnect_learner(&mut cluster);
    // No leader lasts as long as a session.
    for _ in 0..4 {
        cluster.run_for(SECOND * 4);
        let leader = cluster.wait_for_leader();
        cluster.write("tick");
        cluster.run_for(SECOND / 10);
        cluster.kill(leader);
        cluster.run_for(SECOND * 3);
        cluster.restart(leader);
        cluster.tell(leader, Input::Unlinked(NodeId(LEARNER)));
    }
    cluster.wait_for_leader();
    cluster.run_for(SECOND * 6);
    assert_eq!(session(&cluster, LEARNER), None);
}

#[test]
fn an_uncommitted_removal_does_not_end_a_session() {
    for seed in 0..20 {
        let mut cluster = with_learner(seed);
        let before = session(&cluster, LEARNER);
        let former = cluster.leader().expect("there is a leader");
        for voter in (1..=5).filter(|voter| *voter != former) {
            cluster.cut_between(former, voter);
            cluster.cut_between(LEARNER, voter);
        }
        // Only the learner hears that it was removed and that the leader doesn't know its session.
        assert!(cluster.change(former, |membership| {
            membership.members.remove(&NodeId(LEARNER));
        }));
        cluster.write_at(LEARNER, "mine");
        cluster.run_for(SECOND * 3);
        cluster.heal();
        cluster.run_for(SECOND * 5);
        assert_eq!(session(&cluster, LEARNER), before);
        assert!(cluster.settled(LEARNER).is_empty());
        assert_eq!(cluster.texts(LEARNER), ["hello", "mine"]);
    }
}
