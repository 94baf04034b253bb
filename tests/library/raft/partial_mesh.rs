//! Networks in which some peers can't reach each other: a leader that reaches a majority is elected and stays, and
//! peers that reach fewer nodes don't depose it.

use crate::lab::cluster::{SECOND, frequent_snapshots, internet, permanent_voters};
use bevy_quorum::{
    playtest::Cluster,
    raft::{Config, Input, NodeId, Role},
};
use std::time::Duration;

const SEEDS: u64 = 2;

/// Creates a room led by `leader`, in which all links work.
fn led_by(leader: u64, voters: u64, seed: u64, config: Config) -> Cluster {
    let mut cluster = Cluster::of(voters).seed(seed).config(config).conditions(internet(50));
    let first = cluster.wait_for_leader();
    cluster.run_for(SECOND * 2);
    if first != leader {
        cluster.tell(first, Input::Transfer { to: Some(NodeId(leader)) });
        cluster.run_for(SECOND * 2);
    }
    assert_eq!(cluster.leader(), Some(leader));
    cluster
}

/// Cuts all links except these.
fn keep_links(cluster: &mut Cluster, links: &[(u64, u64)]) {
    for a in cluster.numbers() {
        for b in cluster.numbers().filter(|b| *b > a) {
            if !links.contains(&(a, b)) && !links.contains(&(b, a)) {
                cluster.cut_between(a, b);
            }
        }
    }
}

/// Returns whether the room commits a new command within `duration`.
fn commits_within(cluster: &mut Cluster, duration: Duration) -> bool {
    let end = cluster.elapsed() + duration;
    let before = cluster.history().len();
    while cluster.elapsed() < end {
        if let Some(leader) = cluster.leader() {
            cluster.write_at(leader, "still works");
        }
        cluster.run_for(Duration::from_millis(100));
        if cluster.history().len() > before {
            return true;
        }
    }
    false
}

/// Asserts that a room with only these links soon commits again, elects at most `elections` leaders over the next few
/// minutes, and regains all its voters once the other links work.
fn assert_stable(voters: u64, links: &[(u64, u64)], elections: usize) {
    for leader in 1..=voters {
        for seed in 0..SEEDS {
            for config in [Config::default(), permanent_voters()] {
                let mut cluster = led_by(leader, voters, seed, config);
                let before = cluster.elections();
                keep_links(&mut cluster, links);
                assert!(commits_within(&mut cluster, SECOND * 5), "led by {leader}, seed {seed}");
                for _ in 0..12 {
                    cluster.run_for(SECOND * 15);
                    assert!(commits_within(&mut cluster, SECOND), "led by {leader}, seed {seed}");
                }
                let new = cluster.elections() - before;
                assert!(new <= elections, "led by {leader}, seed {seed}: {new} elections");
                cluster.heal();
                cluster.run_until(SECOND * 20, Cluster::is_settled);
                let all_vote = |cluster: &Cluster| cluster.node(1).membership().voters().count() as u64 == voters;
                cluster.run_until(SECOND * 20, all_vote);
                assert!(cluster.elections() - before <= elections, "a returning voter caused an election");
            }
        }
    }
}

/// The chained scenario from the OmniPaxos paper: each end believes that the leader at the other end is dead.
#[test]
fn a_chain_of_three_keeps_its_leader() {
    assert_stable(3, &[(1, 2), (2, 3)], 0);
}

#[test]
fn a_chain_of_five_elects_at_most_one_new_leader() {
    assert_stable(5, &[(1, 2), (2, 3), (3, 4), (4, 5)], 1);
}

#[test]
fn a_ring_of_five_keeps_its_leader() {
    assert_stable(5, &[(1, 2), (2, 3), (3, 4), (4, 5), (5, 1)], 0);
}

#[test]
fn a_star_of_five_elects_at_most_one_new_leader() {
    assert_stable(5, &[(1, 2), (1, 3), (1, 4), (1, 5)], 1);
}

#[test]
fn two_groups_with_a_common_node_keep_their_leader() {
    assert_stable(5, &[(1, 2), (1, 3), (2, 3), (3, 4), (3, 5), (4, 5)], 0);
}

/// openraft #2080: the leader reaches only one node, while all the others reach each other.
#[test]
fn a_leader_that_reaches_a_single_node_is_replaced_once() {
    assert_stable(4, &[(1, 2), (2, 3), (2, 4), (3, 4)], 1);
    assert_stable(5, &[(1, 2), (2, 3), (2, 4), (2, 5), (3, 4), (3, 5), (4, 5)], 1);
}

/// The quorum-loss scenario from the OmniPaxos paper: every node keeps only its link to the hub, which doesn't lead.
#[test]
fn the_only_node_that_reaches_a_majority_is_elected() {
    for seed in 0..SEEDS {
        for (leader, hub) in [(1, 2), (3, 5)] {
            let mut cluster = led_by(leader, 5, seed, permanent_voters());
            let links: Vec<_> = (1..=5).filter(|node| *node != hub).map(|node| (hub, node)).collect();
            keep_links(&mut cluster, &links);
            let took = cluster.run_until(SECOND * 10, |cluster| cluster.node(hub).role() == Role::Leader);
            assert!(took < SECOND * 4, "{took:?}");
            assert!(commits_within(&mut cluster, SECOND));
        }
    }
}

/// The leader's heartbeats arrive, so no follower campaigns, but no reply reaches the leader.
#[test]
fn a_leader_that_hears_no_replies_is_replaced_once() {
    for seed in 0..SEEDS {
        let mut cluster = led_by(1, 3, seed, permanent_voters());
        let before = cluster.elections();
        cluster.cut_one_way(2, 1);
        cluster.cut_one_way(3, 1);
        assert!(commits_within(&mut cluster, SECOND * 5), "seed {seed}");
        // With three voters, followers know about a commit before their leader does, so commands may still commit.
        cluster.run_until(SECOND * 5, |cluster| cluster.leader().is_some_and(|leader| leader != 1));
        let (leader, elections) = (cluster.leader(), cluster.elections());
        assert_eq!(elections, before + 1);
        cluster.run_for(SECOND * 300);
        assert_eq!((cluster.leader(), cluster.elections()), (leader, elections));
        assert!(commits_within(&mut cluster, SECOND));
    }
}

/// The leader hears its followers, but they don't hear the leader.
#[test]
fn a_leader_that_is_not_heard_is_replaced_and_follows_its_successor() {
    for seed in 0..SEEDS {
        let mut cluster = led_by(1, 3, seed, permanent_voters());
        cluster.cut_one_way(1, 2);
        cluster.cut_one_way(1, 3);
        assert!(commits_within(&mut cluster, SECOND * 5), "seed {seed}");
        let elections = cluster.elections();
        cluster.run_for(SECOND * 300);
        assert_eq!(cluster.elections(), elections);
        assert_eq!(cluster.node(1).leader().map(|id| id.0), cluster.leader(), "it follows the new leader");
    }
}

/// Each link works in only one direction, and together they form a circle.
#[test]
fn a_room_with_only_one_way_links_waits_and_recovers() {
    for seed in 0..SEEDS {
        let mut cluster = led_by(1, 3, seed, permanent_voters());
        for (from, to) in [(2, 1), (3, 2), (1, 3)] {
            cluster.cut_one_way(from, to);
        }
        cluster.run_for(SECOND * 60);
        assert_eq!(cluster.leader(), None, "no node gets replies from a majority");
        let term = cluster.numbers().map(|node| cluster.node(node).term()).max();
        cluster.run_for(SECOND * 60);
        assert_eq!(cluster.numbers().map(|node| cluster.node(node).term()).max(), term, "no node starts a new term");
        cluster.heal();
        assert!(commits_within(&mut cluster, SECOND * 5), "seed {seed}");
    }
}

#[test]
fn a_follower_that_cannot_hear_the_leader_does_not_depose_it() {
    for seed in 0..SEEDS {
        let mut cluster = led_by(1, 5, seed, permanent_voters());
        cluster.cut_one_way(1, 5);
        let elections = cluster.elections();
        cluster.run_for(SECOND * 300);
        assert_eq!((cluster.leader(), cluster.elections()), (Some(1), elections));
        assert_eq!(cluster.node(5).term(), cluster.node(1).term());
    }
}

/// Links fail and recover at random, but the leader can always reach every other node.
#[test]
fn unstable_links_between_followers_do_not_cause_elections() {
    for seed in 0..SEEDS {
        let mut cluster = led_by(1, 5, seed, permanent_voters());
        let before = cluster.elections();
        for _ in 0..300 {
            let (a, b) = (2 + cluster.roll(4), 2 + cluster.roll(4));
            if cluster.roll(3) == 0 {
                cluster.heal();
            } else if a != b {
                cluster.cut_between(a, b);
            }
            cluster.run_for(SECOND);
            assert!(commits_within(&mut cluster, SECOND));
        }
        assert_eq!((cluster.leader(), cluster.elections() - before), (Some(1), 0), "seed {seed}");
    }
}

/// Creates a room of five in which node 1 missed some commands that the others committed under leader 3. Now only node
/// 1 reaches a majority, and node 3 can't reach any peer.
fn constrained(seed: u64, missed: usize, config: Config) -> Cluster {
    let mut cluster = led_by(3, 5, seed, config);
    cluster.cut(1);
    for index in 0..missed {
        cluster.write_at(3, &index.to_string());
        cluster.run_for(Duration::from_millis(1));
    }
    cluster.run_until(SECOND * 5, |cluster| [2, 4, 5].iter().all(|node| cluster.texts(*node).len() == missed));
    cluster.heal();
    keep_links(&mut cluster, &[(1, 2), (1, 4), (1, 5)]);
    cluster
}

/// The constrained election from the OmniPaxos paper: nodes with a complete log reach too few peers, and the only node
/// that reaches a majority has an outdated log. It fetches the missing entries from a voter before asking for votes.
#[test]
fn the_only_node_that_reaches_a_majority_catches_up_and_leads() {
    for seed in 0..SEEDS {
        for missed in [1, 500] {
            let mut cluster = constrained(seed, missed, permanent_voters());
            let took = cluster.run_until(SECOND * 20, |cluster| cluster.node(1).role() == Role::Leader);
            assert!(took < SECOND * 6, "{took:?}");
            assert!(commits_within(&mut cluster, SECOND * 2));
            assert_eq!(cluster.texts(1)[..missed], cluster.texts(2)[..missed]);
            let elections = cluster.elections();
            cluster.run_for(SECOND * 300);
            assert_eq!((cluster.leader(), cluster.elections()), (Some(1), elections));
            cluster.heal();
            cluster.run_until(SECOND * 20, Cluster::is_settled);
        }
    }
}

/// The candidate's log ends with entries that reached no other node.
#[test]
fn a_candidate_that_catches_up_drops_its_unreplicated_entries() {
    for seed in 0..SEEDS {
        let mut cluster = led_by(1, 5, seed, permanent_voters());
        cluster.cut(1);
        for _ in 0..20 {
            cluster.write_at(1, "unreplicated");
        }
        cluster.run_for(SECOND * 5);
        let new = cluster.leader().expect("four are a majority");
        assert_ne!(new, 1);
        cluster.write_at(new, "committed");
        cluster.run_for(SECOND);
        cluster.heal();
        let others: Vec<_> = (2..=5).filter(|node| *node != new).map(|node| (1, node)).collect();
        keep_links(&mut cluster, &others);
        cluster.run_until(SECOND * 20, |cluster| cluster.node(1).role() == Role::Leader);
        cluster.heal();
        cluster.run_until(SECOND * 20, Cluster::is_settled);
        assert_eq!(cluster.texts(1)[0], "committed");
        assert_eq!(cluster.texts(1).len(), 21, "its author proposes the dropped commands again");
    }
}

/// Links fail at random every few seconds, and sometimes a node crashes. The room recovers once all links work.
#[test]
fn no_committed_command_is_lost_on_a_randomly_changing_network() {
    let chosen = std::env::var("RAFT_SEEDS").ok().and_then(|count| count.parse().ok());
    for seed in 0..chosen.unwrap_or(16) {
        let latency = Duration::from_millis(seed % 3 * 5);
        // Every other room compacts its logs, so that candidates can't fetch every entry.
        let config = Config { makes_snapshots: seed % 2 == 1, ..frequent_snapshots() };
        let mut cluster = Cluster::of(5).seed(seed).config(config).conditions(internet(50)).disk_latency(latency);
        let mut written = 0;
        while cluster.elapsed() < SECOND * 180 {
            cluster.heal();
            for a in 1..=5 {
                for b in a + 1..=5 {
                    match cluster.roll(8) {
                        0..=3 => cluster.cut_between(a, b),
                        4 => cluster.cut_one_way(a, b),
                        _ => {}
                    }
                }
            }
            for _ in 0..cluster.roll(12) {
                let node = 1 + cluster.roll(5);
                match cluster.roll(12) {
                    0 if cluster.is_running(node) => cluster.kill(node),
                    _ if !cluster.is_running(node) => cluster.restart(node),
                    _ => {
                        cluster.write_at(node, "work");
                        written += 1;
                    }
                }
                let pause = cluster.roll(800);
                cluster.run_for(Duration::from_millis(pause));
            }
        }
        cluster.heal();
        for node in 1..=5 {
            if !cluster.is_running(node) {
                cluster.restart(node);
            }
        }
        cluster.run_until(SECOND * 60, Cluster::is_settled);
        assert!(cluster.history().len() <= written);
    }
}
