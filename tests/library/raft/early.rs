//! Early commits: with three voters, a follower and its leader form a majority. So the follower knows that an entry is
//! committed as soon as both have stored it durably, one message before the leader could say so.

use crate::lab::{
    A, B, C, D, Lab, ME, Setup, appended, at,
    cluster::{SECOND, assert_each_is_detected},
    configuration, entry, heartbeat_reply,
};
use crate::stories::rules;
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{Config, Entry, LogIndex, MessageBody, Moment, Mutant, NodeId, Permission, ReadId},
};
use std::time::Duration;

/// Creates a follower in term 2, whose log contains only the configuration from term 1.
fn follower(voters: &[NodeId], learners: &[NodeId], mutant: Option<Mutant>) -> Lab {
    Setup::with_members(voters, learners).term(2).mutant(mutant).start()
}

fn one_of_three(mutant: Option<Mutant>) -> Lab {
    follower(&[ME, A, B], &[], mutant)
}

/// Returns an append of `entries` after the first, from a leader whose log is durable up to `durable`. Commits nothing
/// new.
fn append(entries: &[Entry], durable: u64) -> MessageBody {
    let (entries, commit, durable) = (entries.iter().cloned().collect(), LogIndex(1), LogIndex(durable));
    MessageBody::Append { previous: at(1, 1), entries, commit, durable, sent: Moment::ZERO }
}

/// Returns the message that the leader's log is durable up to `index`.
fn durable(index: u64) -> MessageBody {
    MessageBody::CommitUpdate { commit: at(1, 1), durable: LogIndex(index) }
}

/// Returns the commit index at the end of a story, first without the mistake and then with it.
fn commits(mutant: Mutant, story: impl Fn(Option<Mutant>) -> Lab) -> [u64; 2] {
    [None, Some(mutant)].map(|mutant| story(mutant).node.commit().0)
}

#[test]
fn an_entry_that_leader_and_follower_hold_durably_is_committed() {
    let mut lab = one_of_three(None);
    lab.receive(A, 2, append(&[entry(2, 2), entry(2, 3)], 2));
    assert_eq!(lab.node.commit(), LogIndex(2));
    lab.receive(A, 2, durable(3));
    assert_eq!(lab.node.commit(), LogIndex(3));
}

#[test]
fn a_follower_may_learn_that_an_entry_is_durable_before_it_gets_the_entry() {
    let mut lab = one_of_three(None);
    lab.receive(A, 2, durable(3));
    assert_eq!(lab.node.commit(), LogIndex(1));
    lab.receive(A, 2, append(&[entry(2, 2)], 0));
    assert_eq!(lab.node.commit(), LogIndex(2));
}

/// Figure 3.7: only an entry of the leader's own term commits the entries before it.
#[test]
fn an_entry_of_an_earlier_term_is_not_committed_early() {
    let commits = commits(Mutant::EarlyOlderTerm, |mutant| {
        let mut lab = one_of_three(mutant);
        lab.receive(A, 2, append(&[entry(1, 2)], 2));
        lab
    });
    assert_eq!(commits, [1, 2]);
    let mut lab = one_of_three(None);
    lab.receive(A, 2, append(&[entry(1, 2), entry(2, 3)], 3));
    assert_eq!(lab.node.commit(), LogIndex(3));
}

#[test]
fn an_entry_that_the_follower_has_not_synced_is_not_committed_early() {
    let commits = commits(Mutant::EarlyUnsynced, |mutant| {
        let mut lab = one_of_three(mutant);
        lab.slow_disk = true;
        lab.receive(A, 2, append(&[entry(2, 2)], 2));
        lab
    });
    assert_eq!(commits, [1, 2]);
}

#[test]
fn an_entry_that_may_not_be_durable_at_the_leader_is_not_committed_early() {
    let commits = commits(Mutant::EarlyUntold, |mutant| {
        let mut lab = one_of_three(mutant);
        lab.receive(A, 2, append(&[entry(2, 2), entry(2, 3)], 2));
        lab
    });
    assert_eq!(commits, [2, 3]);
}

#[test]
fn the_durable_index_of_an_earlier_leader_is_forgotten() {
    let mut lab = one_of_three(None);
    lab.receive(A, 2, durable(9));
    lab.receive(B, 3, append(&[entry(3, 2)], 0));
    assert_eq!(lab.node.commit(), LogIndex(1));
}

#[test]
fn nothing_is_committed_early_among_four_or_five_voters() {
    let voters = [ME, A, B, C, D];
    for count in [4, 5] {
        let commits = commits(Mutant::EarlyInAnyRoom, |mutant| {
            let mut lab = follower(&voters[..count], &[], mutant);
            lab.receive(A, 2, append(&[entry(2, 2)], 2));
            lab
        });
        assert_eq!(commits, [1, 2], "among {count}");
    }
}

#[test]
fn a_learner_commits_nothing_early() {
    let commits = commits(Mutant::EarlyWithoutVote, |mutant| {
        let mut lab = follower(&[A, B, C], &[ME], mutant);
        lab.receive(A, 2, append(&[entry(2, 2)], 2));
        lab
    });
    assert_eq!(commits, [1, 2]);
}

#[test]
fn nothing_is_committed_early_under_a_leader_without_a_vote() {
    let story = rules::nothing_is_committed_early_under_a_leader_without_a_vote;
    assert_eq!([None, Some(Mutant::EarlyWithoutLeadersVote)].map(story), [true, false]);
}

#[test]
fn the_configuration_at_an_entry_decides_whether_it_is_committed_early() {
    let four = [ME, A, B, C];
    // There are three voters at the second entry, and four from the third on.
    let mut lab = follower(&[ME, A, B], &[C], None);
    lab.receive(A, 2, append(&[entry(2, 2), configuration(2, 3, &four, &[])], 2));
    assert_eq!(lab.node.commit(), LogIndex(2));
    lab.receive(A, 2, durable(3));
    assert_eq!(lab.node.commit(), LogIndex(2));
    // There are four voters at the second entry, and three from the third on.
    let mut lab = follower(&four, &[], None);
    lab.receive(A, 2, append(&[entry(2, 2), configuration(2, 3, &[ME, A, B], &[C])], 2));
    assert_eq!(lab.node.commit(), LogIndex(1));
    lab.receive(A, 2, durable(3));
    assert_eq!(lab.node.commit(), LogIndex(3));
}

#[test]
fn a_read_at_the_leader_waits_for_entries_that_followers_may_have_committed_early() {
    for mutant in [None, Some(Mutant::ReadAtCommit)] {
        let mut lab = one_of_three(mutant).established();
        // A follower may know that this entry is committed. Its acknowledgement was lost, so the leader doesn't.
        lab.propose("x");
        assert_eq!((lab.node.commit(), lab.node.durable()), (LogIndex(2), LogIndex(3)));
        lab.read(1);
        lab.receive(A, 3, heartbeat_reply(1, lab.now));
        let stale = mutant.map(|_| Ok(LogIndex(2)));
        assert_eq!(lab.reads.get(&ReadId(1)).copied(), stale);
        lab.receive(A, 3, appended(3));
        assert_eq!(lab.reads[&ReadId(1)], stale.unwrap_or(Ok(LogIndex(3))));
    }
}

/// Writes and reads on an unreliable network while members come and go. The cluster checks all commits and answers.
fn rough_times(seed: u64, mutant: Option<Mutant>) {
    let rough = Conditions {
        delay: Duration::from_millis(5),
        jitter: Duration::from_millis(80),
        loss_permille: 150,
        doubled_permille: 100,
    };
    let voters = 3 + seed % 3;
    let config = Config { voters_max: 5, silence: SECOND * 2, mutant, ..Config::default() };
    let cluster = Cluster::of(voters).seed(seed).conditions(rough).config(config);
    let mut cluster = cluster.disk_latency(Duration::from_millis(seed % 4 * 8));
    for round in 0..400 {
        let nodes: Vec<u64> = cluster.numbers().collect();
        let node = nodes[cluster.roll(nodes.len() as u64) as usize];
        match cluster.roll(40) {
            0 => cluster.cut(node),
            1 => {
                let other = nodes[cluster.roll(nodes.len() as u64) as usize];
                cluster.cut_one_way(node, other);
            }
            2..=4 => cluster.heal(),
            5 if cluster.is_running(node) => cluster.kill(node),
            6 if nodes.len() < 6 => drop(cluster.join(Permission::Editor)),
            7..=12 if !cluster.is_running(node) => cluster.restart(node),
            _ if !cluster.is_running(node) => {}
            13..=28 => drop(cluster.write_at(node, &round.to_string())),
            _ => drop(cluster.read_at(node)),
        }
        let pause = cluster.roll(100);
        cluster.run_for(Duration::from_millis(pause));
    }
}

#[test]
fn early_commits_are_safe_on_rough_networks() {
    (0..60).for_each(|seed| rough_times(seed, None));
}

#[test]
fn every_mistake_about_early_commits_is_detected() {
    let mutants = [
        Mutant::EarlyOlderTerm,
        Mutant::EarlyUnsynced,
        Mutant::EarlyUntold,
        Mutant::EarlyInAnyRoom,
        Mutant::EarlyWithoutVote,
        Mutant::ReadAtCommit,
    ];
    assert_each_is_detected(&mutants, 400, rough_times);
}
