//! Proves that the model has teeth: known mistakes in the core break an invariant in some scope.
//!
//! The remaining mistakes need more than a scope offers: the passage of time, longer logs, or faulty disks. For
//! example, `NoPreVote` only harms liveness, and `CommitUnverified` and `AcknowledgeUnverified` need an append to be
//! resent. The simulator detects those mistakes.

use super::{
    history::Step,
    machine::Action,
    model::{Bounds, Cache, Scope},
    properties::*,
    rooms::{half_promoted, no_timeouts, room},
    scopes::{CALM, FREE, divergence, frequent_snapshots, lag, led},
};
use bevy_quorum::raft::{Config, Mutant, NodeId};
use stateright::Checker;

/// Returns each mistake with a scope that detects it and the invariant it breaks.
fn mistakes() -> Vec<(Mutant, Scope, &'static str)> {
    vec![
        (Mutant::VoteForAnyLog, three_voters_twice(), LEADER_COMPLETENESS),
        (Mutant::VoteByTermAlone, two_changes(), LEADER_COMPLETENESS),
        (Mutant::VoteBeforeDurable, three_voters(), ELECTION_SAFETY),
        (Mutant::ForgetVoteWhenElected, pair(), NO_ASSERTION),
        (Mutant::CountVotesTwice, five_voters(), ELECTION_SAFETY),
        (Mutant::CountLateAnswers, three_voters_twice(), ELECTION_SAFETY),
        (Mutant::CountLearners, pair_and_learner(), DURABILITY),
        (Mutant::CountLeaderWithoutVote, two_changes(), DURABILITY),
        (Mutant::HalfIsMajority, pair(), DURABILITY),
        (Mutant::CommitOlderTerms, figure_8(), LEADER_COMPLETENESS),
        (Mutant::TrustHeartbeatCommit, three_voters_twice(), STATE_MACHINE_SAFETY),
        (Mutant::TruncateAlways, command_in_pair(), DURABILITY),
        (Mutant::AcknowledgeUnsynced, pair(), DURABILITY),
        (Mutant::CountUnsyncedOwnCopy, pair(), DURABILITY),
        (Mutant::ChangeWhilePending, two_changes(), ONE_CHANGE),
        (Mutant::ChangeBeforeOwnTerm, four_voters(), LEADER_COMPLETENESS),
        (Mutant::DropPartnerOfThree, silence_of_three(), LEADER_COMPLETENESS),
        (Mutant::DropPartnerBeforeOwnTerm, half_promotion(), LEADER_COMPLETENESS),
        (Mutant::InstallBelowCommit, lagging(), NO_ASSERTION),
        (Mutant::CutUnagreed, snapshots_in_pair(), STATE_MACHINE_SAFETY),
        (Mutant::ReadWithoutQuorum, reads_of_three(1), LINEARIZABLE_READS),
        (Mutant::ReadByOldRound, reads_of_three(2), LINEARIZABLE_READS),
        (Mutant::ReadBeforeOwnTerm, pair_with_crashed_follower(), LINEARIZABLE_READS),
        (Mutant::ReadUnapplied, early_reads(), LINEARIZABLE_READS),
        (Mutant::ReadAtCommit, early_reads(), LINEARIZABLE_READS),
        (Mutant::EarlyOlderTerm, figure_8(), DURABILITY),
        (Mutant::EarlyUnsynced, three_voters(), DURABILITY),
        (Mutant::EarlyUntold, three_voters(), DURABILITY),
        (Mutant::EarlyWithoutVote, three_voters_and_learner(), DURABILITY),
        (Mutant::EarlyWithoutLeadersVote, leader_without_vote(), DURABILITY),
    ]
}

fn three_voters() -> Scope {
    Scope::new(room(3, 0), no_timeouts(), Vec::new(), FREE)
}

fn three_voters_twice() -> Scope {
    Scope::new(room(3, 0), no_timeouts(), Vec::new(), Bounds { terms: 3, ..CALM })
}

fn pair() -> Scope {
    Scope::new(room(2, 0), no_timeouts(), Vec::new(), Bounds { silences: 1, ..FREE })
}

fn five_voters() -> Scope {
    Scope::new(room(5, 0), no_timeouts(), vec![Step::Elect(0, &[1, 2])], CALM)
}

fn pair_and_learner() -> Scope {
    Scope::new(room(2, 1), no_timeouts(), Vec::new(), Bounds { heartbeats: false, ..FREE })
}

/// Starts with two diverged logs. Each message carries one entry, so old entries arrive alone.
fn figure_8() -> Scope {
    let config = Config { append_bytes_max: 1, ..no_timeouts() };
    Scope::new(room(3, 0), config, divergence(), Bounds { terms: 5, ..CALM })
}

fn command_in_pair() -> Scope {
    Scope::new(room(2, 0), no_timeouts(), Vec::new(), Bounds { commands: 1, ..FREE })
}

/// Lets leaders promote learners only up to this number of voters.
fn voters_max(voters_max: usize) -> Config {
    Config { voters_max, ..no_timeouts() }
}

fn two_changes() -> Scope {
    Scope::new(room(3, 0), voters_max(2), led(), Bounds { terms: 3, changes: 2, ..CALM })
}

/// Starts after a leader demoted a voter but was replaced before the change reached any other node.
fn four_voters() -> Scope {
    let history =
        vec![Step::Elect(0, &[1, 2]), Step::Perform(0, Action::ToggleVote(NodeId(3))), Step::Elect(1, &[2, 3])];
    Scope::new(room(4, 0), voters_max(3), history, Bounds { terms: 4, changes: 1, ..CALM })
}

fn leader_without_vote() -> Scope {
    Scope::new(room(4, 0), voters_max(3), led(), Bounds { terms: 3, changes: 1, ..CALM })
}

fn silence_of_three() -> Scope {
    Scope::new(room(3, 0), voters_max(2), led(), Bounds { terms: 3, silences: 1, heartbeats: true, ..CALM })
}

fn half_promotion() -> Scope {
    Scope::new(half_promoted(), no_timeouts(), Vec::new(), Bounds { terms: 4, silences: 1, heartbeats: true, ..CALM })
}

fn lagging() -> Scope {
    Scope::new(room(3, 0), frequent_snapshots(), lag(), Bounds { terms: 3, entries: 7, heartbeats: true, ..CALM })
}

fn snapshots_in_pair() -> Scope {
    let history = vec![Step::Elect(0, &[1]), Step::Exchange(&[0, 1])];
    let bounds = Bounds { terms: 3, entries: 6, commands: 1, crashes: true, heartbeats: true, ..CALM };
    Scope::new(room(2, 0), frequent_snapshots(), history, bounds)
}

fn reads_of_three(reads: u8) -> Scope {
    Scope::new(room(3, 0), no_timeouts(), led(), Bounds { terms: 3, reads, ..CALM })
}

/// Starts with a pair in which only one node knows the commit index. That node may elect the other.
fn pair_with_crashed_follower() -> Scope {
    let history = vec![Step::Elect(0, &[1]), Step::Exchange(&[0, 1]), Step::Perform(1, Action::Crash)];
    Scope::new(room(2, 0), no_timeouts(), history, Bounds { terms: 3, reads: 1, ..CALM })
}

fn early_reads() -> Scope {
    Scope::new(room(3, 0), no_timeouts(), led(), Bounds { commands: 1, reads: 1, ..CALM })
}

fn three_voters_and_learner() -> Scope {
    Scope::new(room(3, 1), voters_max(3), Vec::new(), Bounds { commands: 1, ..CALM })
}

/// Finds the shortest path to a broken invariant. With a single thread, the path is the same in every run.
#[test]
fn each_mistake_breaks_an_invariant() {
    let mut undetected = Vec::new();
    for (mutant, scope, invariant) in mistakes() {
        let config = Config { mutant: Some(mutant), ..scope.config };
        let scope = Scope { config, cache: Cache::default(), ..scope };
        let checker = super::search_for_failure(scope);
        let states = checker.unique_state_count();
        match checker.discovery(invariant) {
            Some(path) => println!("{mutant:?}: {} steps, {states} states: {invariant}", path.into_actions().len()),
            None => undetected.push((mutant, states, checker.discoveries().into_keys().collect::<Vec<_>>())),
        }
    }
    assert!(undetected.is_empty(), "{undetected:?}");
}
