//! What must be true in every state, and what a scope must reach to prove anything.

use super::{
    invariants::Violation,
    model::Scope,
    state::{Milestone, State},
};
use bevy_quorum::raft::{LogIndex, Node, Role};
use stateright::Property;

pub const NO_ASSERTION: &str = "no assertion fails";
pub const ELECTION_SAFETY: &str = "at most one leader per term";
pub const LOG_MATCHING: &str = "logs are identical up to every common position";
pub const LEADER_COMPLETENESS: &str = "a leader holds everything committed in earlier terms";
pub const STATE_MACHINE_SAFETY: &str = "all nodes commit the same entries";
pub const DURABILITY: &str = "a majority holds every committed entry on disk";
pub const ONE_CHANGE: &str = "one configuration change at a time";
pub const LINEARIZABLE_READS: &str = "a read sees everything committed before it";

pub const COMMITTED: &str = "a leader commits an entry of its term";
pub const COMMIT_KNOWN: &str = "all nodes know an entry to be committed";
pub const SPLIT_VOTE: &str = "a vote is split";
pub const TWO_LEADERS: &str = "two nodes lead, in different terms";
pub const TRUNCATED: &str = "a log is truncated";
pub const ROLLED_BACK: &str = "a configuration is rolled back";
pub const PAIR_REDUCED: &str = "a pair shrinks to one voter";
pub const PAIR_MADE: &str = "one voter becomes a pair";
pub const CHANGED: &str = "a configuration change is committed";
pub const APPLIED: &str = "all nodes apply a command";
pub const EARLY_COMMIT: &str = "a follower commits before its leader";
pub const INSTALLED: &str = "a snapshot is installed";
pub const CAUGHT_UP: &str = "a candidate catches up with a voter";
pub const RETURNED: &str = "a node returns from another branch, and gets its welcome";
pub const TAKEN_OVER: &str = "a leadership transfer succeeds";

pub fn all() -> Vec<Property<Scope>> {
    invariants().into_iter().chain(reachable()).collect()
}

fn invariants() -> Vec<Property<Scope>> {
    vec![
        Property::always(NO_ASSERTION, |_, state: &State| keeps(state, Violation::Assertion)),
        Property::always(ELECTION_SAFETY, |_, state: &State| keeps(state, Violation::ElectionSafety)),
        Property::always(LOG_MATCHING, |_, state: &State| keeps(state, Violation::LogMatching)),
        Property::always(LEADER_COMPLETENESS, |_, state: &State| keeps(state, Violation::LeaderCompleteness)),
        Property::always(STATE_MACHINE_SAFETY, |_, state: &State| keeps(state, Violation::StateMachineSafety)),
        Property::always(DURABILITY, |_, state: &State| keeps(state, Violation::Durability)),
        Property::always(ONE_CHANGE, |_, state: &State| keeps(state, Violation::OneChange)),
        Property::always(LINEARIZABLE_READS, |_, state: &State| keeps(state, Violation::Read)),
    ]
}

fn keeps(state: &State, guarantee: Violation) -> bool {
    state.violation != Some(guarantee)
}

fn reachable() -> Vec<Property<Scope>> {
    vec![
        Property::sometimes(COMMITTED, |_, state: &State| {
            state.leaders().any(|node| node.position_at(node.commit()).is_some_and(|last| last.term == node.term()))
        }),
        Property::sometimes(COMMIT_KNOWN, |_, state: &State| {
            state.nodes().all(|node| node.position_at(node.commit()).is_some_and(|last| last.term.0 > 1))
        }),
        Property::sometimes(SPLIT_VOTE, |_, state: &State| is_vote_split(state)),
        Property::sometimes(TWO_LEADERS, |_, state: &State| state.leaders().count() > 1),
        Property::sometimes(TRUNCATED, |_, state: &State| {
            matches!(state.milestone, Some(Milestone::Truncate | Milestone::RollBackConfiguration))
        }),
        Property::sometimes(ROLLED_BACK, |_, state: &State| state.milestone == Some(Milestone::RollBackConfiguration)),
        Property::sometimes(PAIR_REDUCED, |_, state: &State| {
            state.leaders().any(|node| changes(node, node.last()).any(|change| change == (2, 1)))
        }),
        Property::sometimes(PAIR_MADE, |_, state: &State| {
            state.leaders().any(|node| changes(node, node.commit()).any(|change| change == (1, 2)))
        }),
        Property::sometimes(CHANGED, |_, state: &State| {
            state.nodes().any(|node| node.membership_at(node.commit()) != node.membership_at(node.base().index.next()))
        }),
        Property::sometimes(APPLIED, |_, state: &State| {
            state.machines.iter().all(|machine| machine.value.has_applied())
        }),
        Property::sometimes(EARLY_COMMIT, |_, state: &State| {
            let follows = |node: &Node, leader: &Node| {
                node.leader() == Some(leader.id()) && node.term() == leader.term() && node.commit() > leader.commit()
            };
            state.leaders().any(|leader| state.nodes().any(|node| follows(node, leader)))
        }),
        Property::sometimes(INSTALLED, |_, state: &State| state.milestone == Some(Milestone::InstallSnapshot)),
        Property::sometimes(CAUGHT_UP, |_, state: &State| state.milestone == Some(Milestone::CatchUp)),
        Property::sometimes(RETURNED, |_, state: &State| {
            let mut disks = state.machines.iter().map(|machine| &machine.value.disk);
            disks.any(|disk| {
                disk.session > Some(LogIndex(1)) && disk.log.iter().any(|it| Some(it.index) == disk.session)
            })
        }),
        Property::sometimes(TAKEN_OVER, |_, state: &State| state.milestone == Some(Milestone::TakeOver)),
    ]
}

/// Returns whether two candidates of the same term voted for themselves.
fn is_vote_split(state: &State) -> bool {
    let voted_for_itself = |node: &&Node| node.role() == Role::Candidate && node.ballot().vote == Some(node.id());
    let candidates = || state.nodes().filter(voted_for_itself);
    candidates().any(|a| candidates().any(|b| a.id() != b.id() && a.term() == b.term()))
}

/// Returns the number of voters before and after each log entry up to `last`.
fn changes(node: &Node, last: LogIndex) -> impl Iterator<Item = (usize, usize)> {
    let voters = |index| node.membership_at(LogIndex(index)).voters().count();
    (node.base().index.0 + 2..=last.0).map(move |index| (voters(index - 1), voters(index)))
}
