//! Published mistakes in Raft, replayed with real nodes.

use super::manual_cluster::ManualCluster;
use crate::lab::{cluster::manual_membership, member};
use bevy_quorum::raft::{
    ChangeRefused, Config, LogIndex, Membership, Message, MessageBody, Mutant, Node, NodeId, Standing, Term,
};

/// The first leader adds a voter, and the second removes one.
pub fn an_addition_and_a_removal_by_two_leaders_do_not_split_the_room(mutant: Option<Mutant>) -> bool {
    survives_two_changes(mutant, |members| add(members, 5), |members| remove(members, 4), &[2, 3], &[4, 5])
}

/// Each leader adds a voter.
pub fn two_additions_by_two_leaders_do_not_split_the_room(mutant: Option<Mutant>) -> bool {
    survives_two_changes(mutant, |members| add(members, 5), |members| add(members, 6), &[2, 3, 6], &[4, 5])
}

/// Each leader removes a voter.
pub fn two_removals_by_two_leaders_do_not_split_the_room(mutant: Option<Mutant>) -> bool {
    survives_two_changes(mutant, |members| remove(members, 2), |members| remove(members, 1), &[2, 3], &[4])
}

fn add(membership: &mut Membership, node: u64) {
    membership.members.insert(NodeId(node), member(Standing::Voter, 1));
}

fn remove(membership: &mut Membership, node: u64) {
    membership.members.remove(&NodeId(node));
}

/// The bug found in single-server membership changes in 2015 (raft-dev, "bug in single-server membership changes").
///
/// The first leader of four voters appends a change that reaches no other node. The second leader appends a different
/// change and commits it with `committers`. Then the first leader campaigns again, in its own configuration, among
/// `supporters`. Returns whether all nodes have committed the same entries.
fn survives_two_changes(
    mutant: Option<Mutant>,
    first: fn(&mut Membership),
    second: fn(&mut Membership),
    committers: &[u64],
    supporters: &[u64],
) -> bool {
    let mut cluster = ManualCluster::new(4, 2, &Config { mutant, ..manual_membership() });
    assert!(cluster.campaign(1, &[2, 3, 4]));
    cluster.replicate(1, &[1, 2, 3, 4]);
    cluster.change(1, first).expect("the first leader has committed an entry of its term");
    assert!(cluster.campaign(2, &[3, 4]), "three of four are a majority");
    if cluster.change(2, second) == Err(ChangeRefused::TooEarly) {
        // The rule from 2015: the leader first commits an entry of its own term, which a majority of the old
        // configuration then has.
        cluster.replicate(2, &[2, 3, 4]);
        cluster.change(2, second).expect("the second leader has committed an entry of its term");
    }
    cluster.replicate(2, committers);
    assert_eq!(cluster.node(2).commit(), cluster.node(2).last(), "the second change is committed");
    cluster.campaign(1, supporters);
    let group: Vec<u64> = supporters.iter().copied().chain([1]).collect();
    cluster.replicate(1, &group);
    !cluster.is_split()
}

/// Figure 3.7 (Figure 8 of the paper): the leader of term 4 replicates an entry of term 2 to a majority. A leader of
/// term 3 can still overwrite it.
pub fn an_entry_of_an_earlier_term_is_not_committed_by_counting_replicas(mutant: Option<Mutant>) -> bool {
    // With this limit, each entry is sent in its own message.
    let config = Config { append_bytes_max: 1, mutant, ..manual_membership() };
    let mut cluster = ManualCluster::new(5, 0, &config);
    assert!(cluster.campaign(1, &[2, 3, 4, 5]));
    cluster.replicate(1, &[1, 2, 3, 4, 5]);
    cluster.propose(1, "of term 2");
    cluster.deliver(|from, to, _| (from, to) == (1, 2));
    assert!(cluster.campaign(5, &[3, 4]), "neither node 5 nor its voters have the entry");
    cluster.propose(5, "of term 3");
    assert!(cluster.campaign(1, &[2, 3]));
    replicate_old_entries(&mut cluster);
    let holds_it = |node: &Node| node.entry(LogIndex(3)).is_some_and(|entry| entry.term == Term(2));
    assert_eq!(cluster.nodes.values().filter(|node| holds_it(node)).count(), 3, "a majority holds the entry");
    assert!(cluster.campaign(5, &[3, 4]));
    cluster.replicate(5, &[3, 4, 5]);
    assert!(cluster.nodes[&5].commit() > LogIndex(3));
    !cluster.is_split()
}

/// Lets leader 1 replicate its whole log to node 2, but only entries of earlier terms to node 3.
fn replicate_old_entries(cluster: &mut ManualCluster) {
    let is_append = |message: &Message| matches!(message.body, MessageBody::Append { .. });
    let is_old = |message: &Message| match &message.body {
        MessageBody::Append { entries, .. } => entries.iter().all(|entry| entry.term < message.term),
        _ => false,
    };
    // Node 3 first has to report which entries it lacks.
    while cluster.in_flight.iter().all(|(from, ..)| *from != 3) {
        cluster.retry(1);
        cluster.deliver(|from, to, message| (from, to) == (1, 3) && is_append(message));
    }
    for _ in 0..5 {
        while cluster.deliver(|from, to, message| match (from, to) {
            (1, 2) | (2, 1) | (3, 1) => true,
            (1, 3) => is_old(message),
            _ => false,
        }) {}
        cluster.in_flight.clear();
        cluster.retry(1);
    }
}
