//! How a leader is elected, and what must not depose it.

use crate::lab::cluster::{SECOND, followers};
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{
        Entries, Input, LogIndex, LogPosition, Message, MessageBody, Moment, NodeId, Permission, Role, Serial, Term,
    },
};
use std::time::Duration;

#[test]
fn one_leader_is_elected() {
    for seed in 0..50 {
        let mut cluster = Cluster::of(5).seed(seed);
        cluster.run_for(SECOND * 3);
        let leader = cluster.leader().map(NodeId);
        assert!(leader.is_some());
        assert!(cluster.numbers().all(|node| cluster.node(node).leader() == leader));
    }
}

#[test]
fn the_founder_of_a_room_leads_it_immediately() {
    let mut cluster = Cluster::open();
    cluster.run_for(Duration::from_millis(1));
    assert_eq!(cluster.leader(), Some(1));
}

#[test]
fn a_sole_voter_leads_again_right_after_a_restart() {
    let mut cluster = Cluster::open();
    cluster.run_for(SECOND);
    cluster.write("kept");
    cluster.run_for(SECOND);
    cluster.kill(1);
    cluster.restart(1);
    cluster.run_for(Duration::from_millis(1));
    assert_eq!(cluster.leader(), Some(1));
    assert_eq!(cluster.texts(1), ["kept"]);
}

#[test]
fn a_leader_in_a_minority_steps_down() {
    let mut cluster = Cluster::of(3).seed(2);
    let leader = cluster.wait_for_leader();
    cluster.cut(leader);
    cluster.run_for(SECOND * 4);
    assert_eq!(cluster.node(leader).leader(), None);
    assert!(cluster.leader().is_some_and(|new| new != leader));
}

#[test]
fn a_returning_node_does_not_depose_the_leader() {
    let mut cluster = Cluster::of(3).seed(3);
    let leader = cluster.wait_for_leader();
    let [cut, _] = followers(leader);
    cluster.cut(cut);
    cluster.run_for(SECOND * 30);
    let term = cluster.node(leader).term();
    cluster.heal();
    cluster.run_for(SECOND * 5);
    assert_eq!((cluster.leader(), cluster.node(leader).term()), (Some(leader), term));
    assert_eq!(cluster.node(cut).term(), term);
}

#[test]
fn a_follower_that_cannot_hear_the_leader_does_not_depose_it() {
    let mut cluster = Cluster::of(3).seed(4);
    let leader = cluster.wait_for_leader();
    let [deaf, _] = followers(leader);
    cluster.cut_one_way(leader, deaf);
    cluster.run_for(SECOND * 20);
    assert_eq!((cluster.leader(), cluster.elections()), (Some(leader), 1));
}

#[test]
fn a_leader_that_reaches_a_single_follower_is_replaced() {
    for seed in 0..10 {
        let mut cluster = Cluster::of(5).seed(seed);
        let leader = cluster.wait_for_leader();
        let neighbour = 1 + leader % 5;
        for other in cluster.numbers().filter(|other| *other != neighbour && *other != leader) {
            cluster.cut_between(leader, other);
        }
        cluster.run_for(SECOND * 6);
        let new = cluster.leader().expect("a majority is connected");
        assert_ne!(new, leader);
    }
}

#[test]
fn a_node_with_a_stale_log_is_not_elected() {
    let mut cluster = Cluster::of(3).seed(7);
    let leader = cluster.wait_for_leader();
    let [stale, other] = followers(leader);
    cluster.cut(stale);
    cluster.write("x");
    cluster.run_for(SECOND);
    cluster.kill(leader);
    cluster.heal();
    cluster.run_for(SECOND * 5);
    assert_eq!(cluster.leader(), Some(other));
}

#[test]
fn a_follower_that_slept_does_not_campaign_immediately() {
    let mut cluster = Cluster::of(3).seed(8);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    let term = cluster.node(leader).term();
    let [sleeper, _] = followers(leader);
    cluster.stall(sleeper, SECOND * 10);
    cluster.run_for(SECOND * 15);
    assert_eq!((cluster.leader(), cluster.node(sleeper).term()), (Some(leader), term));
}

#[test]
fn a_leader_that_slept_follows_its_successor() {
    let mut cluster = Cluster::of(3).seed(9);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    cluster.stall(leader, SECOND * 5);
    cluster.run_for(SECOND * 8);
    let new = cluster.leader().expect("two are a majority");
    assert_ne!(new, leader);
    assert_eq!(cluster.node(leader).leader(), Some(NodeId(new)));
}

#[test]
fn a_room_keeps_its_leader_when_all_nodes_sleep() {
    let mut cluster = Cluster::of(3).seed(10);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    (1..=3).for_each(|node| cluster.stall(node, SECOND * 60));
    cluster.run_for(SECOND * 65);
    assert_eq!((cluster.leader(), cluster.elections()), (Some(leader), 1));
}

#[test]
fn impossible_messages_are_ignored_and_counted() {
    let mut cluster = Cluster::of(3).seed(12);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    let last = LogPosition { term: Term(u64::MAX), index: LogIndex(u64::MAX) };
    let (sent, serial) = (Moment::NEVER, Serial(u64::MAX));
    let bodies = [
        MessageBody::PreVote { last },
        MessageBody::Append {
            previous: last,
            entries: Entries::default(),
            commit: last.index,
            durable: LogIndex(0),
            sent,
        },
        MessageBody::Heartbeat { commit: last, round: 0, election_timeout_ms: 400, sent },
        MessageBody::Appended { matched: last.index },
        MessageBody::Mismatch { hint: last, sent },
        MessageBody::Forwarded { appended: serial, gap: true, blocked: None, sent },
        MessageBody::Forward { session: LogIndex(1), after: serial, commands: vec![(serial, Vec::new().into())], sent },
        MessageBody::UnknownSession { session: LogIndex(1) },
        MessageBody::UnknownSession { session: last.index },
        MessageBody::ReadIndex { question: u64::MAX },
        MessageBody::ReadIndexReply { question: u64::MAX, index: last.index },
        MessageBody::TimeoutNow { last },
        MessageBody::Retire,
        MessageBody::Outdated,
    ];
    for body in bodies {
        for term in [Term(0), cluster.node(leader).term(), Term(u64::MAX)] {
            for node in 1..=3 {
                for from in [followers(node)[0], followers(node)[1], 77] {
                    let message = Message { term, body: body.clone() };
                    cluster.tell(node, Input::Receive { from: NodeId(from), permission: Permission::Editor, message });
                }
            }
        }
    }
    assert!(cluster.node(leader).ignored() > 0);
    cluster.write("still here");
    cluster.run_for(SECOND * 5);
    assert!((1..=3).all(|node| cluster.texts(node) == ["still here"]));
}

#[test]
fn lost_vote_requests_are_repeated() {
    let lossy = Conditions { loss_permille: 300, ..Conditions::default() };
    for seed in 0..20 {
        let mut cluster = Cluster::of(5).seed(seed).conditions(lossy.clone());
        cluster.run_for(SECOND * 10);
        assert!(cluster.leader().is_some());
    }
}

#[test]
fn a_node_that_no_room_admitted_never_campaigns() {
    let mut cluster = Cluster::of(1).seed(1);
    cluster.run_for(SECOND);
    cluster.kill(1);
    let joiner = cluster.join(Permission::Editor);
    cluster.run_for(SECOND * 20);
    assert_eq!((cluster.node(joiner).role(), cluster.node(joiner).term()), (Role::Waiting, Term(0)));
}

#[test]
fn a_founder_whose_disk_is_slower_than_every_timeout_still_leads() {
    let mut cluster = Cluster::open().disk_latency(SECOND * 2);
    cluster.wait_for_leader();
}
