//! The welcome: a node leaves a branch at any moment, and later returns without its log and its votes.

use super::{
    history::Step,
    machine::Action,
    model::{Bounds, Scope},
    properties::*,
    rooms::{no_timeouts, room},
    scopes::{CALM, explore, led},
};
use bevy_quorum::raft::{BranchMutant, Config, NodeId, Term};
use stateright::Checker;

/// The first term of a room that goes on without a majority.
const FIRST_TERM: Term = Term((1 << 62) + (1 << 20) + 1);
const BOUNDS: Bounds = Bounds { terms: 3, entries: 4, departures: 1, ..CALM };

fn three_voters(voters_max: usize, history: Vec<Step>, bounds: Bounds) -> Scope {
    let mut nodes = room(3, 0);
    nodes.iter_mut().for_each(|(_, disk)| (disk.ballot.term, disk.log[0].term) = (FIRST_TERM, FIRST_TERM));
    Scope::new(nodes, Config { voters_max, ..no_timeouts() }, history, bounds)
}

/// The second node has lost its vote and doesn't know it, so it believes that the traveller can elect it.
fn outdated_candidate(branch_mutant: Option<BranchMutant>) -> Scope {
    let demotion = vec![Step::Perform(0, Action::ToggleVote(NodeId(2))), Step::Exchange(&[0, 2])];
    three_voters(1, [led(), demotion].concat(), Bounds { branch_mutant, ..BOUNDS })
}

#[test]
fn a_voter_leaves_and_returns_during_an_election() {
    explore("welcome", three_voters(3, led(), BOUNDS), 1_000, &[RETURNED, TWO_LEADERS]);
}

#[test]
fn a_returning_voter_does_not_elect_a_candidate_with_an_old_configuration() {
    explore("welcome and an outdated candidate", outdated_candidate(None), 100, &[RETURNED]);
    let scope = outdated_candidate(Some(BranchMutant::VoteBeforeWelcome));
    super::search_for_failure(scope).assert_any_discovery(LEADER_COMPLETENESS);
}
