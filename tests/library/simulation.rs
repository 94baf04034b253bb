//! Simulated worlds full of faults, and the linearizability checker that judges their histories.
//!
//! `cargo run --release --example simulate --features playtest -- --seeds 10000` runs more worlds.

use arbtest::arbitrary;
use bevy_quorum::{
    playtest::{Action, Operation, Reply, Simulation},
    raft::Moment,
};
pub use bevy_quorum_examples::simulate::hunt;
use bevy_quorum_examples::simulate::{linearizability, seeds};
use linearizability::is_linearizable;

fn run_worlds(count: u64) -> seeds::Total {
    let total = seeds::run_all(0, count, None);
    for (seed, failure) in &total.failures {
        eprintln!("seed {seed}: {failure}");
    }
    assert!(total.failures.is_empty(), "`cargo run --release --example simulate --features playtest` shows details");
    total
}

#[test]
fn fifty_worlds_pass_all_checks() {
    run_worlds(50);
}

#[test]
#[ignore = "takes minutes"]
fn three_hundred_worlds_pass_all_checks() {
    let total = run_worlds(300);
    assert_eq!(total.tame(), [""; 0], "{}", total.coverage);
}

#[test]
fn the_same_seed_gives_the_same_world() {
    let (one, other) = (Simulation::of(3).run(), Simulation::of(3).traced().run());
    assert_eq!(one.history, other.history);
    assert_eq!(one.coverage, other.coverage);
}

fn operation(action: Action, invoked: u64, answered: Option<(u64, Option<u64>)>) -> Operation {
    let answered = answered.map(|(at, found)| (Moment(at), Reply::Found(found)));
    Operation { node: 1, key: 0, action, invoked: Moment(invoked), answered, refused: false }
}

#[test]
fn the_checker_detects_a_stale_read() {
    let swap = operation(Action::Swap(1), 0, Some((1, None)));
    assert!(is_linearizable(&[swap, operation(Action::Read, 2, Some((3, Some(1))))]));
    assert!(is_linearizable(&[swap, operation(Action::Read, 1, Some((3, None)))]));
    assert!(!is_linearizable(&[swap, operation(Action::Read, 2, Some((3, None)))]));
}

#[test]
fn the_checker_detects_a_lost_write() {
    let first = operation(Action::Swap(1), 0, Some((1, None)));
    assert!(is_linearizable(&[first, operation(Action::Swap(2), 2, Some((3, Some(1))))]));
    assert!(!is_linearizable(&[first, operation(Action::Swap(2), 2, Some((3, None)))]));
}

#[test]
fn an_unanswered_operation_may_have_taken_effect_but_not_before_it_was_invoked() {
    let unanswered = operation(Action::Swap(1), 5, None);
    assert!(is_linearizable(&[unanswered, operation(Action::Read, 6, Some((7, None)))]));
    assert!(is_linearizable(&[unanswered, operation(Action::Read, 6, Some((7, Some(1))))]));
    assert!(!is_linearizable(&[unanswered, operation(Action::Read, 3, Some((4, Some(1))))]));
    let reads = [(6, Some(1)), (8, None)].map(|(at, found)| operation(Action::Read, at, Some((at + 1, found))));
    assert!(!is_linearizable(&[unanswered, reads[0], reads[1]]));
}

#[test]
fn an_operation_that_was_not_accepted_has_no_effect() {
    let refused = Operation { refused: true, ..operation(Action::Swap(1), 0, None) };
    assert!(!is_linearizable(&[refused, operation(Action::Read, 2, Some((3, Some(1))))]));
}

/// Returns whether any order of the operations explains all answers. Tries every order.
fn has_order(operations: &[Operation], value: Option<u64>) -> bool {
    let must = operations.iter().filter(|operation| operation.answered.is_some()).count();
    let first_answer = operations.iter().filter_map(|operation| operation.answered).map(|(at, _)| at).min();
    must == 0
        || operations.iter().enumerate().any(|(index, operation)| {
            let in_time = first_answer.is_none_or(|at| operation.invoked <= at);
            let fits = operation.answered.is_none_or(|(_, reply)| [Reply::Done, Reply::Found(value)].contains(&reply));
            let next = match operation.action {
                Action::Swap(new) => Some(new),
                Action::Read => value,
            };
            let rest = [&operations[..index], &operations[index + 1..]].concat();
            in_time && fits && has_order(&rest, next)
        })
}

fn arbitrary_history(u: &mut arbitrary::Unstructured<'_>) -> arbitrary::Result<Vec<Operation>> {
    (0..u.int_in_range(1..=6)?)
        .map(|number| {
            let action = if u.ratio(3, 5)? { Action::Swap(number) } else { Action::Read };
            let invoked = u.int_in_range(0..=8)?;
            let found = u.int_in_range(0u64..=5)?.checked_sub(1).filter(|found| Action::Swap(*found) != action);
            let reply = if u.ratio(1, 4)? && action != Action::Read { Reply::Done } else { Reply::Found(found) };
            let answered = if u.ratio(1, 6)? { None } else { Some((Moment(u.int_in_range(invoked..=9)?), reply)) };
            Ok(Operation { answered, ..operation(action, invoked, None) })
        })
        .collect()
}

#[test]
fn the_checker_agrees_with_a_search_of_every_order() {
    let mut verdicts = [0, 0];
    for seed in 0..2_000_u64 {
        let mut bytes = [0; 256];
        blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
        let history = arbitrary_history(&mut arbitrary::Unstructured::new(&bytes)).expect("the bytes suffice");
        let verdict = has_order(&history, None);
        assert_eq!(is_linearizable(&history), verdict, "seed {seed}: {history:#?}");
        verdicts[usize::from(verdict)] += 1;
    }
    assert!(verdicts.iter().all(|count| *count > 100), "{verdicts:?}");
}
