//! Stories about whole clusters, which the playtest's referee also checks.

use crate::lab::cluster::{SECOND, followers, frequent_snapshots, manual_membership, voters};
use bevy_quorum::{
    playtest::Cluster,
    raft::{Blocked, Config, Mutant, NodeId, Payload, Permission, Standing},
};
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

/// Returns whether nothing panics: neither the core's assertions nor the referee.
fn succeeds(story: impl FnOnce()) -> bool {
    catch_unwind(AssertUnwindSafe(story)).is_ok()
}

/// An earlier leader may have made a change that only a third node has. That node could still win with the partner's
/// vote.
pub fn a_new_leader_keeps_its_partner_until_it_commits_in_its_own_term(mutant: Option<Mutant>) -> bool {
    let mut clusters = (0..20).filter_map(|seed| half_promoted(seed, mutant)).peekable();
    assert!(clusters.peek().is_some(), "no seed leads to this state");
    clusters.all(|(mut cluster, leader)| {
        succeeds(|| {
            cluster.cut(leader);
            cluster.run_for(SECOND * 3);
            cluster.heal();
            cluster.cut(leader);
            cluster.run_for(SECOND * 5);
            cluster.heal();
            cluster.run_until(SECOND * 10, Cluster::is_settled);
        })
    })
}

/// Returns a pair whose first leader promoted a learner, in an entry that only the learner has. Now the pair's other
/// node leads, but hasn't committed anything yet. Returns that leader too, or `None` if this seed leads elsewhere.
fn half_promoted(seed: u64, mutant: Option<Mutant>) -> Option<(Cluster, u64)> {
    let config = Config { mutant, ..manual_membership() };
    let mut cluster = Cluster::of(2).config(config).seed(seed).disk_latency(Duration::from_millis(50));
    let first = cluster.wait_for_leader();
    let other = 3 - first;
    let learner = cluster.join(Permission::Editor);
    cluster.run_for(SECOND * 2);
    cluster.cut(other);
    let promoted = cluster.change(first, |membership| {
        membership.members.entry(NodeId(learner)).and_modify(|member| member.standing = Standing::Voter);
    });
    assert!(promoted);
    cluster.run_for(Duration::from_millis(30));
    cluster.kill(first);
    cluster.run_for(Duration::from_millis(100));
    assert_eq!(voters(&cluster, learner), [1, 2, learner]);
    cluster.heal();
    cluster.cut(learner);
    cluster.restart(first);
    // If the first leader's disk was quick, it has the entry as well, and this seed is useless. The other node has to
    // win the first leader's vote and must not be heard afterwards.
    let voted = |cluster: &Cluster| {
        let ballot = cluster.node(first).ballot();
        ballot.vote.is_some() && ballot != cluster.disk(first).ballot
    };
    cluster.run_until(SECOND * 10, voted);
    if voters(&cluster, first).len() > 2 || cluster.node(first).ballot().vote != Some(NodeId(other)) {
        return None;
    }
    cluster.cut_one_way(other, first);
    assert_eq!(cluster.wait_for_leader(), other);
    Some((cluster, other))
}

/// §5.1: the configuration may change again right after the mark, before the snapshot is taken.
pub fn a_snapshot_holds_the_configuration_at_its_index(mutant: Option<Mutant>) -> bool {
    (0..20).all(|seed| {
        let mut cluster = Cluster::of(3).seed(seed).config(Config { mutant, ..frequent_snapshots() });
        let leader = cluster.wait_for_leader();
        cluster.run_for(SECOND);
        succeeds(|| change_often(&mut cluster, leader)) && holds_its_configuration(&cluster, leader)
    })
}

/// Changes the configuration so often that some changes come right after a mark.
fn change_often(cluster: &mut Cluster, leader: u64) {
    let [voter, _] = followers(leader);
    for round in 0..60 {
        (0..=cluster.roll(3)).for_each(|_| _ = cluster.write(&round.to_string()));
        cluster.change(leader, |membership| {
            let member = membership.members.get_mut(&NodeId(voter)).expect("it is a member");
            member.standing = if round % 2 == 0 { Standing::Learner } else { Standing::Voter };
        });
        cluster.run_for(Duration::from_millis(17));
    }
    cluster.run_for(SECOND);
}

fn holds_its_configuration(cluster: &Cluster, node: u64) -> bool {
    let snapshot = cluster.snapshot(node).expect("snapshots were taken");
    let before = &cluster.committed()[..snapshot.position.index.0 as usize];
    let configuration = before.iter().rev().find_map(|entry| match &entry.payload {
        Payload::Membership(membership) => Some((entry.index, &**membership)),
        _ => None,
    });
    configuration == Some((snapshot.membership_index, &snapshot.membership))
}

pub fn a_leader_without_a_majority_appends_no_more_than_its_limit(mutant: Option<Mutant>) -> bool {
    let config = Config { uncommitted_bytes_max: 2_000, mutant, ..Config::default() };
    let mut cluster = Cluster::of(3).seed(1).config(config);
    let leader = cluster.wait_for_leader();
    cluster.run_for(SECOND);
    cluster.cut(leader);
    (0..200).for_each(|_| _ = cluster.write_at(leader, "on and on"));
    cluster.node(leader).blocked() == Some(Blocked::Full)
}
