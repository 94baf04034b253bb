//! The scopes. Each covers every state within its bounds and must reach the states it was written for.

use super::{
    history::Step,
    machine::Action,
    model::{Bounds, Scope},
    properties::*,
    rooms::{founder_and_newcomer, no_timeouts, room},
};
use bevy_quorum::raft::Config;
use stateright::{Checker, Model};
use std::time::Instant;

/// Allows crashes, slow disks and heartbeats at any time.
pub const FREE: Bounds = Bounds {
    terms: 2,
    entries: 4,
    crashes: true,
    slow_disks: true,
    heartbeats: true,
    heartbeat_replies: false,
    catch_up: false,
    silences: 0,
    commands: 0,
    reads: 0,
    changes: 0,
    transfers: 0,
    departures: 0,
    branch_mutant: None,
};
/// Every write is durable immediately, no node crashes, and leaders send only what the last event calls for.
pub const CALM: Bounds = Bounds { crashes: false, slow_disks: false, heartbeats: false, ..FREE };

/// Follows every path through a scope. Asserts that all invariants hold, that the properties in `reached` are reached,
/// and that there are at least `states_min` states: far fewer would mean that the scope had lost some of its events.
pub fn explore(name: &str, scope: Scope, states_min: usize, reached: &[&str]) {
    let (bounds, start) = (scope.bounds, Instant::now());
    let checker = super::search_all(scope);
    let seconds = start.elapsed().as_secs_f64();
    let (states, steps, depth) = (checker.unique_state_count(), checker.state_count(), checker.max_depth());
    println!("{name}: {states} states, {steps} steps, paths of up to {depth} steps, {seconds:.0} s; {bounds:?}");
    let discoveries = checker.discoveries();
    for (property, path) in &discoveries {
        let holds = !checker.model().property(property).expectation.discovery_is_failure();
        assert!(holds, "broken: {property}\n{:#?}", path.clone().into_actions());
    }
    for property in reached {
        assert!(discoveries.contains_key(property), "never reached: {property}");
    }
    assert!(states >= states_min, "only {states} states");
}

#[test]
fn three_voters_elect_a_leader() {
    let scope = Scope::new(room(3, 0), no_timeouts(), Vec::new(), FREE);
    explore("three voters", scope, 200_000, &[COMMITTED, COMMIT_KNOWN, SPLIT_VOTE, EARLY_COMMIT]);
}

#[test]
fn three_voters_elect_two_leaders_in_a_row() {
    let scope = Scope::new(room(3, 0), no_timeouts(), Vec::new(), Bounds { terms: 3, ..CALM });
    explore("two elections", scope, 70_000, &[TWO_LEADERS, TRUNCATED, COMMIT_KNOWN]);
}

/// Lets two successive leaders each append an entry that reaches no other node.
pub fn divergence() -> Vec<Step> {
    vec![Step::Elect(0, &[2]), Step::Elect(1, &[2])]
}

#[test]
fn diverged_logs_are_repaired() {
    let bounds = Bounds { terms: 4, heartbeats: false, ..FREE };
    let scope = Scope::new(room(3, 0), no_timeouts(), divergence(), bounds);
    explore("repair", scope, 500_000, &[TRUNCATED, COMMIT_KNOWN, TWO_LEADERS]);
}

#[test]
fn diverged_logs_are_repaired_over_two_elections() {
    let scope = Scope::new(room(3, 0), no_timeouts(), divergence(), Bounds { terms: 5, ..CALM });
    explore("repair over two elections", scope, 11_500, &[TRUNCATED, COMMIT_KNOWN, TWO_LEADERS]);
}

#[test]
fn a_candidate_catches_up_before_it_is_elected() {
    let scope = Scope::new(room(3, 0), no_timeouts(), divergence(), Bounds { terms: 5, catch_up: true, ..CALM });
    explore("catching up", scope, 58_000, &[CAUGHT_UP, TRUNCATED, COMMIT_KNOWN]);
}

#[test]
fn a_pair_shrinks_to_one_when_its_leader_hears_nothing() {
    let scope = Scope::new(room(2, 0), no_timeouts(), Vec::new(), Bounds { silences: 1, ..FREE });
    explore("two to one", scope, 80_000, &[PAIR_REDUCED, PAIR_MADE, SPLIT_VOTE]);
}

#[test]
fn a_founder_gets_a_partner_and_loses_it_again() {
    let bounds = Bounds { entries: 5, silences: 1, ..FREE };
    let scope = Scope::new(founder_and_newcomer(), no_timeouts(), Vec::new(), bounds);
    explore("one to two", scope, 400_000, &[PAIR_MADE, PAIR_REDUCED, COMMIT_KNOWN]);
}

#[test]
fn a_learner_is_promoted_during_an_election() {
    let bounds = Bounds { heartbeats: false, heartbeat_replies: true, ..FREE };
    let scope = Scope::new(room(2, 1), no_timeouts(), Vec::new(), bounds);
    explore("promotion", scope, 70_000, &[CHANGED, SPLIT_VOTE]);
}

/// Makes node 1 the leader and lets all nodes know.
pub fn led() -> Vec<Step> {
    vec![Step::Elect(0, &[1, 2]), Step::Exchange(&[0, 1, 2])]
}

/// Allows one configuration change. With at most two voters, leaders don't promote nodes on their own.
fn change(bounds: Bounds) -> Scope {
    let config = Config { voters_max: 2, ..no_timeouts() };
    Scope::new(room(3, 0), config, led(), Bounds { terms: 3, changes: 1, ..bounds })
}

#[test]
fn the_configuration_changes_during_an_election() {
    explore("one change", change(CALM), 60_000, &[CHANGED, ROLLED_BACK, TWO_LEADERS]);
}

#[test]
fn a_command_is_applied_once() {
    let bounds = Bounds { commands: 1, heartbeats: false, ..FREE };
    let scope = Scope::new(room(2, 0), no_timeouts(), Vec::new(), bounds);
    explore("a command", scope, 10_000, &[APPLIED, SPLIT_VOTE]);
}

#[test]
fn a_leadership_transfer_competes_with_an_election() {
    let scope = Scope::new(room(3, 0), no_timeouts(), led(), Bounds { terms: 3, transfers: 1, ..CALM });
    explore("a transfer", scope, 30_000, &[TAKEN_OVER, TWO_LEADERS]);
}

/// Lets two of three nodes agree on a snapshot with a command and compact their logs. The third receives nothing.
pub fn lag() -> Vec<Step> {
    let heartbeat = [Step::Perform(0, Action::Wake), Step::Exchange(&[0, 1])];
    let command = [Step::Perform(0, Action::Propose), Step::Exchange(&[0, 1])];
    let start = [Step::Elect(0, &[1]), Step::Exchange(&[0, 1])].into_iter().chain(command);
    start.chain(heartbeat.clone()).chain(heartbeat).collect()
}

/// Makes leaders mark an index for a snapshot every three entries. Logs keep no entries before it.
pub fn frequent_snapshots() -> Config {
    Config { makes_snapshots: true, mark_entries: 3, tail_bytes: 0, ..no_timeouts() }
}

#[test]
fn a_lagging_follower_receives_a_snapshot_during_an_election() {
    let bounds = Bounds { terms: 3, entries: 7, heartbeats: true, ..CALM };
    let scope = Scope::new(room(3, 0), frequent_snapshots(), lag(), bounds);
    explore("a lagging follower", scope, 100_000, &[INSTALLED, TWO_LEADERS, COMMIT_KNOWN]);
}

#[test]
#[ignore = "takes minutes"]
fn three_voters_elect_two_leaders_in_a_row_despite_crashes() {
    let scope = Scope::new(room(3, 0), no_timeouts(), Vec::new(), Bounds { terms: 3, crashes: true, ..CALM });
    explore("two elections and crashes", scope, 540_000, &[TWO_LEADERS, TRUNCATED]);
}

#[test]
#[ignore = "takes minutes"]
fn three_voters_elect_two_leaders_in_a_row_on_slow_disks() {
    let scope = Scope::new(room(3, 0), no_timeouts(), Vec::new(), Bounds { terms: 3, slow_disks: true, ..CALM });
    explore("two elections on slow disks", scope, 2_300_000, &[TWO_LEADERS, TRUNCATED]);
}

#[test]
#[ignore = "takes minutes"]
fn diverged_logs_are_repaired_over_two_elections_despite_crashes() {
    let scope = Scope::new(room(3, 0), no_timeouts(), divergence(), Bounds { terms: 5, crashes: true, ..CALM });
    explore("repair over two elections and crashes", scope, 500_000, &[TRUNCATED, COMMIT_KNOWN]);
}

fn pair_shrinks_to_one_twice(bounds: Bounds, states_min: usize) {
    let scope =
        Scope::new(room(2, 0), no_timeouts(), Vec::new(), Bounds { terms: 3, entries: 5, silences: 2, ..bounds });
    explore("two to one, twice", scope, states_min, &[PAIR_REDUCED, PAIR_MADE]);
}

#[test]
#[ignore = "takes minutes"]
fn a_pair_shrinks_to_one_twice_despite_crashes() {
    pair_shrinks_to_one_twice(Bounds { crashes: true, heartbeats: true, ..CALM }, 2_700_000);
}

#[test]
#[ignore = "takes minutes"]
fn a_pair_shrinks_to_one_twice_on_slow_disks() {
    pair_shrinks_to_one_twice(Bounds { slow_disks: true, ..CALM }, 200_000);
}

#[test]
#[ignore = "takes minutes"]
fn the_configuration_changes_during_an_election_despite_crashes() {
    explore("one change and crashes", change(Bounds { crashes: true, ..CALM }), 2_100_000, &[CHANGED, ROLLED_BACK]);
}

#[test]
#[ignore = "takes minutes"]
fn the_configuration_changes_during_an_election_on_slow_disks() {
    explore("one change on slow disks", change(Bounds { slow_disks: true, ..CALM }), 720_000, &[CHANGED, ROLLED_BACK]);
}

#[test]
#[ignore = "takes minutes"]
fn a_lagging_follower_receives_a_snapshot_despite_crashes() {
    let bounds = Bounds { terms: 3, entries: 7, crashes: true, ..CALM };
    let scope = Scope::new(room(3, 0), frequent_snapshots(), lag(), bounds);
    explore("a lagging follower and crashes", scope, 250_000, &[INSTALLED, TWO_LEADERS]);
}
