//! A scope's nodes: their settings and the initial contents of their disks.

use bevy_quorum::raft::{
    Ballot, Config, Durable, Entry, InvitationKeys, LogIndex, LogTime, Member, Membership, NodeId, Payload, Permission,
    Standing, Term,
};
use std::time::Duration;

/// Makes every timeout expire immediately, so that only the checker decides when a node acts.
pub fn no_timeouts() -> Config {
    Config {
        election_timeout_min: Duration::ZERO,
        election_timeout_max: Duration::ZERO,
        silence: Duration::ZERO,
        settling: Duration::ZERO,
        oversleep: Duration::MAX,
        // The commit index becomes durable only along with other data.
        commit_lag: Duration::MAX,
        ..Config::default()
    }
}

/// Returns voters, followed by learners, that all start with the same configuration.
pub fn room(voters: u64, learners: u64) -> Vec<(NodeId, Durable)> {
    let disk = Durable {
        ballot: Ballot { term: Term(1), vote: Some(NodeId(1)) },
        log: vec![configuration(1, 1, voters, learners)],
        commit: LogIndex(1),
        session: Some(LogIndex(1)),
        ..Durable::default()
    };
    (1..=voters + learners).map(|id| (NodeId(id), disk.clone())).collect()
}

/// Returns an entry that configures this many voters and learners.
fn configuration(term: u64, index: u64, voters: u64, learners: u64) -> Entry {
    let member = |standing| Member { standing, permission: Permission::Owner, key: [0; 32], session: LogIndex(1) };
    let voting = (1..=voters).map(|id| (NodeId(id), member(Standing::Voter)));
    let learning = (voters + 1..=voters + learners).map(|id| (NodeId(id), member(Standing::Learner)));
    let members = voting.chain(learning).collect();
    let payload = Payload::Membership(Membership { members, ..Membership::default() }.into());
    Entry { term: Term(term), index: LogIndex(index), time: LogTime(0), payload }
}

/// Returns the founder of a new room and a node that wants to join it.
pub fn founder_and_newcomer() -> Vec<(NodeId, Durable)> {
    let founder = (NodeId(1), Durable::founding(NodeId(1), [0; 32], InvitationKeys::default()));
    vec![founder, (NodeId(2), Durable::default())]
}

/// Returns a pair and a learner that the leader has promoted. Only the learner has the promotion in its log.
pub fn half_promoted() -> Vec<(NodeId, Durable)> {
    let mut nodes = room(2, 1);
    for (index, (_, disk)) in nodes.iter_mut().enumerate() {
        disk.ballot.term = Term(2);
        disk.log.push(Entry { term: Term(2), index: LogIndex(2), payload: Payload::Empty, ..disk.log[0].clone() });
        disk.log.extend((index == 2).then(|| configuration(2, 3, 3, 0)));
    }
    nodes
}
