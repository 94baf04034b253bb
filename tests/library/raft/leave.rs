//! Leaving: a node transfers its leadership and gives up its vote, but stays a member.

use crate::lab::cluster::{SECOND, now};
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{Input, NodeId, NotAccepted, Permission, Role},
};
use std::time::Duration;

/// How long a closing app waits for its node to leave.
const CLOSING_TIME: Duration = Duration::from_millis(300);

fn nearby() -> Conditions {
    Conditions::round_trip(Duration::from_millis(40))
}

/// Leaves the room and stops the node, as a closing app does. Returns whether the node finished leaving in time.
fn close(cluster: &mut Cluster, node: u64) -> bool {
    cluster.leave(node);
    let end = cluster.elapsed() + CLOSING_TIME;
    while !cluster.node(node).has_left() && cluster.elapsed() < end {
        cluster.run_for(Duration::from_millis(1));
    }
    let left = cluster.node(node).has_left();
    cluster.kill(node);
    left
}

#[test]
fn a_leader_that_leaves_transfers_its_leadership_and_the_room_continues_immediately() {
    for seed in 0..20 {
        let mut cluster = Cluster::of(3).seed(seed).conditions(nearby());
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND);
        assert!(close(&mut cluster, leader), "seed {seed}");
        let new = cluster.leader().expect("the leadership was transferred");
        let author = (1..=3).find(|node| *node != leader && *node != new).expect("one is left");
        cluster.write_at(author, "still works");
        let took = cluster.run_until(SECOND, |cluster| cluster.texts(author) == ["still works"]);
        assert!(took <= Duration::from_millis(100), "{took:?}");
        assert!(!cluster.node(new).membership().is_voter(NodeId(leader)));
        assert!(cluster.node(new).membership().members.contains_key(&NodeId(leader)));
    }
}

#[test]
fn a_follower_that_leaves_gives_up_its_vote() {
    let mut cluster = Cluster::of(3).seed(1).conditions(nearby());
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    assert!(close(&mut cluster, 1 + leader % 3));
    assert_eq!(cluster.node(leader).membership().voters().count(), 2);
}

#[test]
fn giving_up_a_vote_takes_one_round_trip() {
    for seed in 0..20 {
        let mut cluster = Cluster::of(3).seed(seed).conditions(nearby());
        let leader = cluster.wait_for_leader();
        let leaver = 1 + leader % 3;
        let pause = cluster.roll(100);
        cluster.run_for(SECOND + Duration::from_millis(pause));
        cluster.leave(leaver);
        let took = cluster.run_until(SECOND, |cluster| cluster.node(leaver).has_left());
        assert!(took <= Duration::from_millis(40), "{took:?}");
    }
}

#[test]
fn the_last_of_two_continues_alone() {
    for first in [true, false] {
        let mut cluster = Cluster::of(2).seed(2).conditions(nearby());
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND);
        let leaver = if first { leader } else { 3 - leader };
        assert!(close(&mut cluster, leaver));
        let stays = 3 - leaver;
        cluster.write_at(stays, "alone");
        cluster.run_until(CLOSING_TIME, |cluster| cluster.texts(stays) == ["alone"]);
    }
}

#[test]
fn the_leader_of_a_pair_may_vanish_as_soon_as_it_leaves() {
    for seed in 0..20 {
        let mut cluster = Cluster::of(2).seed(seed).conditions(nearby());
        let leader = cluster.wait_for_leader();
        let stays = 3 - leader;
        cluster.run_for(SECOND);
        cluster.leave(leader);
        cluster.kill(leader);
        cluster.write_at(stays, "alone");
        cluster.run_until(SECOND * 5, |cluster| cluster.texts(stays) == ["alone"]);
        cluster.restart(leader);
        cluster.run_until(SECOND * 10, |cluster| cluster.node(stays).membership().voters().count() == 2);
        assert_eq!(cluster.texts(leader), ["alone"]);
    }
}

#[test]
fn a_sole_voter_that_leaves_passes_the_room_to_its_learner() {
    let mut cluster = Cluster::open().seed(3).conditions(nearby());
    cluster.run_for(SECOND);
    let learner = cluster.join(Permission::Editor);
    cluster.run_for(Duration::from_millis(350));
    assert_eq!(cluster.node(1).membership().voters().count(), 1);
    assert!(close(&mut cluster, 1));
    cluster.write_at(learner, "mine now");
    cluster.run_until(SECOND, |cluster| cluster.texts(learner) == ["mine now"]);
}

#[test]
fn a_node_alone_in_its_room_leaves_immediately() {
    let mut cluster = Cluster::open();
    cluster.run_for(SECOND);
    cluster.leave(1);
    assert!(cluster.node(1).has_left());
    assert_eq!(cluster.node(1).clone().propose(now(&cluster), "late".into()), Err(NotAccepted::Leaving));
}

#[test]
fn a_leader_that_reaches_no_peer_cannot_finish_leaving() {
    let mut cluster = Cluster::of(3).seed(4);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    cluster.cut(leader);
    assert!(!close(&mut cluster, leader));
    cluster.heal();
    cluster.run_for(SECOND * 3);
    assert!(cluster.leader().is_some_and(|new| new != leader));
}

#[test]
fn a_node_that_left_gets_its_vote_back_when_it_returns() {
    let mut cluster = Cluster::of(3).seed(5).conditions(nearby());
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    assert!(close(&mut cluster, leader));
    cluster.run_for(SECOND * 10);
    cluster.restart(leader);
    cluster.run_for(SECOND * 5);
    let voters = cluster.node(leader).membership().voters().count();
    assert_eq!((voters, cluster.node(leader).role()), (3, Role::Follower));
}

#[test]
fn the_last_node_to_leave_has_every_command() {
    for seed in 0..20 {
        let mut cluster = Cluster::of(4).seed(seed).conditions(nearby());
        cluster.wait_for_leader();
        cluster.run_for(SECOND);
        for node in 1..=3 {
            cluster.write_at(node, &node.to_string());
            cluster.run_for(Duration::from_millis(200));
            assert!(close(&mut cluster, node), "seed {seed}, node {node}");
        }
        cluster.write_at(4, "4");
        cluster.run_for(SECOND);
        assert_eq!(cluster.texts(4), ["1", "2", "3", "4"]);
    }
}

#[test]
fn a_leaving_leader_keeps_leading_if_no_voter_takes_over() {
    let mut cluster = Cluster::of(3).seed(6).conditions(nearby());
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    for other in (1..=3).filter(|node| *node != leader) {
        cluster.write_at(other, "waits");
        cluster.cut_one_way(leader, other);
    }
    cluster.tell(leader, Input::Leave);
    cluster.run_for(SECOND);
    cluster.heal();
    cluster.run_until(SECOND * 5, |cluster| cluster.history().len() == 2);
}
