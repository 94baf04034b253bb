//! How nodes join, gain and lose their votes, and are removed.

use crate::lab::cluster::{SECOND, followers, learners, manual_membership, voters};
use crate::stories::rooms;
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{
        ChangeRefused, Config, Input, LogIndex, Member, Membership, NodeId, PRIORITY_DEFAULT, Payload, Permission,
        Role, Standing,
    },
};
use std::time::Duration;

fn member(standing: Standing) -> Member {
    Member { standing, permission: Permission::Editor, key: [0; 32], session: LogIndex(0) }
}

#[test]
fn a_newcomer_gets_a_vote_within_seconds() {
    let mut cluster = Cluster::open().seed(1);
    cluster.run_for(SECOND);
    cluster.write("before");
    let second = cluster.join(Permission::Editor);
    cluster.run_for(SECOND * 2);
    assert_eq!(voters(&cluster, second), [1, 2]);
    let third = cluster.join(Permission::Editor);
    cluster.run_for(SECOND * 2);
    assert_eq!(voters(&cluster, third), [1, 2, 3]);
    assert_eq!(cluster.texts(third), ["before"]);
}

#[test]
fn newcomers_are_admitted_one_right_after_another() {
    let mut cluster = Cluster::open().seed(2);
    cluster.run_for(SECOND);
    for _ in 0..4 {
        cluster.join(Permission::Editor);
    }
    cluster.run_until(SECOND * 5, |cluster| voters(cluster, 1).len() == 5);
    for _ in 0..8 {
        cluster.join(Permission::Editor);
    }
    let took = cluster.run_until(SECOND * 5, |cluster| learners(cluster, 1).len() == 8);
    assert!(took < Duration::from_millis(20) * 9, "{took:?}");
}

#[test]
fn a_room_has_at_most_five_voters() {
    let mut cluster = Cluster::open().seed(2);
    cluster.run_for(SECOND);
    for _ in 0..8 {
        cluster.join(Permission::Editor);
    }
    cluster.run_for(SECOND * 20);
    assert_eq!((voters(&cluster, 9).len(), learners(&cluster, 9).len()), (5, 4));
}

#[test]
fn a_silent_voter_loses_its_vote_and_gets_it_back() {
    let mut cluster = Cluster::of(3).seed(3);
    let leader = cluster.wait_for_leader();
    let silent = 1 + leader % 3;
    cluster.kill(silent);
    cluster.run_for(SECOND * 4);
    assert_eq!(voters(&cluster, leader).len(), 3);
    cluster.run_for(SECOND * 2);
    assert_eq!(learners(&cluster, leader), [silent]);
    cluster.restart(silent);
    cluster.run_for(SECOND * 3);
    assert_eq!(voters(&cluster, leader), [1, 2, 3]);
}

#[test]
fn a_learner_replaces_a_dead_voter() {
    let config = Config { voters_max: 3, ..Config::default() };
    let mut cluster = Cluster::of(3).seed(4).config(config);
    let leader = cluster.wait_for_leader();
    let spare = cluster.join(Permission::Editor);
    cluster.run_for(SECOND * 2);
    assert_eq!(learners(&cluster, leader), [spare]);
    let dead = 1 + leader % 3;
    cluster.kill(dead);
    cluster.run_for(SECOND * 8);
    assert!(voters(&cluster, leader).contains(&spare) && learners(&cluster, leader) == [dead]);
}

#[test]
fn the_leader_of_a_pair_continues_alone_and_admits_its_partner_again() {
    let mut cluster = Cluster::of(2).seed(5);
    let leader = cluster.wait_for_leader();
    let partner = 3 - leader;
    cluster.run_for(SECOND);
    cluster.kill(partner);
    cluster.write("alone");
    let took = cluster.run_until(SECOND * 5, |cluster| cluster.texts(leader) == ["alone"]);
    println!("the leader continued after {took:?}");
    assert_eq!(voters(&cluster, leader), [leader]);
    assert_eq!(cluster.leader(), Some(leader));
    cluster.run_for(SECOND * 10);
    cluster.restart(partner);
    cluster.run_for(SECOND * 3);
    assert_eq!(voters(&cluster, partner), [1, 2]);
    assert_eq!(cluster.texts(partner), ["alone"]);
}

#[test]
fn the_follower_of_a_pair_waits_for_its_leader_and_loses_no_command() {
    let mut cluster = Cluster::of(2).seed(6);
    let leader = cluster.wait_for_leader();
    let survivor = 3 - leader;
    cluster.run_for(SECOND);
    cluster.kill(leader);
    cluster.write_at(survivor, "waiting");
    cluster.run_for(SECOND * 60);
    assert_eq!((cluster.leader(), cluster.node(survivor).waiting()), (None, 1));
    cluster.restart(leader);
    cluster.run_for(SECOND * 5);
    assert_eq!(cluster.texts(survivor), ["waiting"]);
    assert_eq!(cluster.texts(leader), ["waiting"]);
}

#[test]
fn only_the_leader_of_a_separated_pair_continues() {
    for seed in 0..20 {
        let mut cluster = Cluster::of(2).seed(seed);
        let leader = cluster.wait_for_leader();
        let partner = 3 - leader;
        cluster.run_for(SECOND);
        cluster.cut(leader);
        cluster.write_at(leader, "leader");
        cluster.write_at(partner, "partner");
        cluster.run_for(SECOND * 20);
        assert_eq!(cluster.texts(leader), ["leader"]);
        assert!(cluster.texts(partner).is_empty());
        cluster.heal();
        cluster.run_for(SECOND * 5);
        assert_eq!(cluster.texts(partner), ["leader", "partner"]);
        assert_eq!(voters(&cluster, leader), [1, 2]);
    }
}

#[test]
fn a_founder_continues_when_its_partner_dies_during_its_promotion() {
    for delay in 0..60 {
        let mut cluster = Cluster::open().seed(delay);
        cluster.run_for(SECOND);
        let partner = cluster.join(Permission::Editor);
        cluster.run_for(Duration::from_millis(400 + delay * 5));
        cluster.kill(partner);
        cluster.write_at(1, "alone");
        cluster.run_until(SECOND * 5, |cluster| cluster.texts(1) == ["alone"]);
    }
}

#[test]
fn a_room_of_five_shrinks_step_by_step_to_its_last_voter() {
    let mut cluster = Cluster::of(5).seed(7);
    let leader = cluster.wait_for_leader();
    for node in (1..=5).filter(|node| *node != leader) {
        cluster.kill(node);
        cluster.run_for(SECOND * 7);
    }
    assert_eq!(voters(&cluster, leader), [leader]);
    cluster.write("last one");
    cluster.run_for(SECOND);
    assert_eq!(cluster.texts(leader), ["last one"]);
}

#[test]
fn a_leader_that_lost_its_vote_transfers_its_leadership() {
    let mut cluster = Cluster::of(3).seed(8).config(manual_membership());
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    cluster.write("kept");
    assert!(cluster.change(leader, |membership| {
        membership.members.insert(NodeId(leader), member(Standing::Learner));
    }));
    cluster.run_for(SECOND);
    let new = cluster.leader().expect("two of three are a majority");
    assert_ne!(new, leader);
    assert_eq!(learners(&cluster, new), [leader]);
    assert_eq!(cluster.texts(leader), ["kept"]);
}

#[test]
fn a_leader_does_not_count_itself_when_it_commits_its_own_removal() {
    let mut cluster = Cluster::of(2).seed(9).config(manual_membership());
    let leader = cluster.wait_for_leader();
    let other = 3 - leader;
    cluster.run_for(SECOND);
    cluster.cut(other);
    assert!(cluster.change(leader, |membership| {
        membership.members.remove(&NodeId(leader));
    }));
    cluster.run_for(Duration::from_millis(500));
    assert!(cluster.node(leader).commit() < cluster.node(leader).last(), "only the other node counts");
    cluster.heal();
    cluster.run_for(SECOND * 5);
    assert_eq!((cluster.leader(), voters(&cluster, other)), (Some(other), vec![other]));
}

#[test]
fn a_leader_changes_the_configuration_only_after_it_commits_in_its_own_term() {
    let mut cluster = Cluster::of(3).seed(10).config(manual_membership());
    cluster.run_until(SECOND * 5, |cluster| cluster.leader().is_some());
    let leader = cluster.leader().expect("there is a leader");
    let add = |membership: &mut Membership| {
        membership.members.insert(NodeId(9), member(Standing::Learner));
    };
    assert!(!cluster.change(leader, add));
    cluster.run_for(SECOND);
    assert!(cluster.change(leader, add));
    assert!(!cluster.change(leader, |membership| {
        membership.members.insert(NodeId(8), member(Standing::Learner));
    }));
}

#[test]
fn a_promoted_learner_votes_before_it_learns_of_its_promotion() {
    let mut cluster = Cluster::of(3).seed(11).config(manual_membership());
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    let [other, third] = followers(leader);
    assert!(cluster.change(leader, |membership| {
        membership.members.insert(NodeId(third), member(Standing::Learner));
    }));
    cluster.run_for(SECOND);
    cluster.cut_one_way(leader, third);
    assert!(cluster.change(leader, |membership| {
        membership.members.insert(NodeId(third), member(Standing::Voter));
    }));
    cluster.run_for(Duration::from_millis(300));
    cluster.kill(leader);
    assert!(!cluster.node(third).membership().is_voter(NodeId(third)));
    cluster.run_for(SECOND * 5);
    assert_eq!(cluster.leader(), Some(other));
}

#[test]
fn an_unstable_link_causes_few_configuration_changes() {
    let mut cluster = Cluster::of(3).seed(12);
    let leader = cluster.wait_for_leader();
    let unstable = 1 + leader % 3;
    let before = cluster.committed().len();
    for _ in 0..60 {
        cluster.cut(unstable);
        cluster.run_for(Duration::from_millis(900));
        cluster.heal();
        cluster.run_for(Duration::from_millis(300));
    }
    let changes = cluster.committed().len() - before;
    assert!(changes <= 4, "{changes} changes");
}

#[test]
fn a_new_leader_keeps_its_partner_until_it_commits_in_its_own_term() {
    assert!(rooms::a_new_leader_keeps_its_partner_until_it_commits_in_its_own_term(None));
}

#[test]
fn a_refused_change_says_why() {
    let mut cluster = Cluster::of(3).seed(13).config(manual_membership());
    cluster.run_until(SECOND * 5, |cluster| cluster.leader().is_some());
    let leader = cluster.leader().expect("there is a leader");
    let [one, other] = followers(leader);
    let [alone, both] = [vec![NodeId(one)], vec![NodeId(one), NodeId(other)]];
    // Asks `node` to remove members and returns why it refuses.
    let refusal = |cluster: &Cluster, node: u64, removed: &[NodeId]| {
        let mut node = cluster.node(node).clone();
        let mut membership = node.membership().clone();
        membership.members.retain(|member, _| !removed.contains(member));
        node.change(membership).expect_err("the change is refused")
    };
    assert_eq!(refusal(&cluster, leader, &alone), ChangeRefused::TooEarly);
    cluster.run_for(SECOND);
    assert_eq!(refusal(&cluster, one, &alone), ChangeRefused::NotLeader { leader: Some(NodeId(leader)) });
    assert_eq!(refusal(&cluster, leader, &[]), ChangeRefused::Unchanged);
    assert_eq!(refusal(&cluster, leader, &both), ChangeRefused::TooMany { members: 2 });
    assert_eq!(cluster.remove(leader, 77), Err(ChangeRefused::Unchanged), "there is no such member");
    let index = cluster.remove(leader, one).expect("a majority answers");
    assert_eq!(cluster.remove(leader, other), Err(ChangeRefused::InFlight { index }));
    cluster.run_for(SECOND);
    cluster.tell(leader, Input::Transfer { to: None });
    assert_eq!(refusal(&cluster, leader, &both), ChangeRefused::HandingOver);
}

#[test]
fn a_voter_that_the_majority_needs_cannot_be_removed() {
    let mut cluster = Cluster::of(3).seed(14).config(manual_membership());
    let leader = cluster.wait_for_leader();
    let [dead, needed] = followers(leader);
    cluster.run_for(SECOND);
    cluster.kill(dead);
    cluster.run_for(SECOND * 2);
    assert_eq!(cluster.remove(leader, needed), Err(ChangeRefused::NoMajority { heard: 1, needed: 2 }));
    assert!(cluster.remove(leader, dead).is_ok());
    cluster.run_for(SECOND);
    assert!(cluster.remove(leader, needed).is_ok());
    cluster.run_for(SECOND);
    assert_eq!(cluster.remove(leader, leader), Err(ChangeRefused::NoVoter));
}

#[test]
fn a_removed_member_is_admitted_again_only_with_a_new_link() {
    for seed in 0..10 {
        let far = Conditions { loss_permille: 100, ..Conditions::round_trip(Duration::from_millis(200)) };
        let mut cluster = Cluster::of(3).seed(seed).conditions(far);
        let leader = cluster.wait_for_leader();
        let removed = 1 + leader % 3;
        cluster.run_for(SECOND * 2);
        cluster.remove(leader, removed).expect("a majority answers");
        cluster.run_for(SECOND * 60);
        assert_eq!(voters(&cluster, leader).len(), 2);
        assert_eq!((cluster.node(removed).role(), cluster.node(removed).leader()), (Role::Waiting, None));
        assert_eq!((cluster.leader(), cluster.elections()), (Some(leader), 1), "it doesn't cause an election");
        // The next leader doesn't admit the removed node either.
        cluster.tell(leader, Input::Transfer { to: None });
        cluster.run_for(SECOND * 10);
        assert_eq!(voters(&cluster, leader).len(), 2);
        cluster.kill(removed);
        cluster.restart(removed);
        cluster.run_for(SECOND * 5);
        assert_eq!(voters(&cluster, leader), [1, 2, 3]);
    }
}

#[test]
fn a_leader_that_removes_itself_transfers_its_leadership_immediately() {
    for seed in 0..20 {
        let mut cluster = Cluster::of(3).seed(seed).config(manual_membership());
        let leader = cluster.wait_for_leader();
        let author = 1 + leader % 3;
        cluster.run_for(SECOND);
        let index = cluster.remove(leader, leader).expect("a majority answers");
        cluster.write_at(author, "not lost");
        let took = cluster.run_until(SECOND, |cluster| cluster.leader().is_some_and(|new| new != leader));
        // One round trip to commit the removal, and one and a half for the transfer.
        assert!(took <= Duration::from_millis(60), "{took:?}");
        cluster.run_until(SECOND, |cluster| cluster.texts(author).len() == 1);
        cluster.run_for(SECOND);
        assert!(cluster.node(leader).commit() >= index, "it knows that its removal is committed");
        assert_eq!(cluster.node(leader).role(), Role::Waiting);
        assert_eq!(voters(&cluster, author).len(), 2);
        cluster.run_for(SECOND * 30);
        assert_eq!(cluster.elections(), 2, "it doesn't cause an election after its removal");
    }
}

/// §4.2.2: the other node has a shorter log and can't be elected. Only the removed node can commit its own removal.
#[test]
fn a_node_that_an_uncommitted_change_removes_leads_again_to_commit_it() {
    for seed in 0..10 {
        let mut cluster = Cluster::of(2).seed(seed).config(manual_membership());
        let leader = cluster.wait_for_leader();
        let partner = 3 - leader;
        cluster.run_for(SECOND);
        cluster.cut(leader);
        cluster.remove(leader, leader).expect("a majority answers");
        cluster.run_for(Duration::from_millis(100));
        cluster.kill(leader);
        cluster.heal();
        cluster.restart(leader);
        cluster.run_until(SECOND * 10, |cluster| cluster.node(partner).role() == Role::Leader);
        assert_eq!(voters(&cluster, partner), [partner]);
        cluster.write_at(partner, "still works");
        cluster.run_until(SECOND, |cluster| cluster.texts(partner).len() == 1);
    }
}

#[test]
fn a_voter_with_low_priority_loses_its_vote_after_a_learner_got_one() {
    for seed in 0..10 {
        let mut cluster = Cluster::of(3).seed(seed).config(Config { voters_max: 3, ..Config::default() });
        let leader = cluster.wait_for_leader();
        let spare = cluster.join(Permission::Editor);
        cluster.run_for(SECOND * 10);
        assert_eq!(learners(&cluster, leader), [spare]);
        let hidden = 1 + leader % 3;
        cluster.tell(hidden, Input::Priority(10));
        let before = cluster.committed().len();
        cluster.run_for(SECOND * 4);
        assert_eq!(cluster.committed().len(), before, "the low priority may not last");
        cluster.run_for(SECOND * 4);
        assert_eq!((learners(&cluster, leader), voters(&cluster, leader).len()), (vec![hidden], 3));
        let sizes = cluster.committed()[before..].iter().filter_map(|entry| match &entry.payload {
            Payload::Membership(membership) => Some(membership.voters().count()),
            _ => None,
        });
        assert_eq!(sizes.collect::<Vec<_>>(), [4, 3]);
        // A normal priority alone doesn't restore the vote.
        cluster.tell(hidden, Input::Priority(PRIORITY_DEFAULT));
        cluster.run_for(SECOND * 30);
        assert_eq!((learners(&cluster, leader), cluster.leader()), (vec![hidden], Some(leader)));
    }
}

#[test]
fn a_leader_in_a_hidden_tab_loses_its_leadership_and_then_its_vote() {
    let mut cluster = Cluster::of(3).seed(15).config(Config { voters_max: 3, ..Config::default() });
    let leader = cluster.wait_for_leader();
    let spare = cluster.join(Permission::Editor);
    cluster.run_for(SECOND * 10);
    cluster.tell(leader, Input::Priority(0));
    cluster.run_for(SECOND);
    let new = cluster.leader().expect("another node leads");
    assert_ne!(new, leader);
    cluster.run_for(SECOND * 10);
    assert!(voters(&cluster, new).contains(&spare) && learners(&cluster, new) == [leader]);
    assert_eq!(cluster.elections(), 2);
}

#[test]
fn distant_nodes_get_votes_too() {
    for round_trip_ms in [300, 700, 1_500] {
        let far = Conditions::round_trip(Duration::from_millis(round_trip_ms));
        let mut cluster = Cluster::open().seed(round_trip_ms).conditions(far);
        cluster.wait_for_leader();
        cluster.join(Permission::Editor);
        cluster.run_until(SECOND * 30, |cluster| voters(cluster, 1) == [1, 2]);
        cluster.join(Permission::Editor);
        cluster.run_until(SECOND * 30, |cluster| voters(cluster, 1) == [1, 2, 3]);
    }
}
