//! Checks the clients' history and the peers' final state.

use crate::{
    clients::Event,
    linearizability,
    peer::{Reply, State},
    register::{Action, Operation, Register},
};
use std::collections::{BTreeMap, BTreeSet};

/// Checks everything that must be true after a trial. `state` is the final state of every peer.
pub fn check(history: &[Event], state: &State) {
    let calls = history.iter().filter_map(Event::call);
    let operations: BTreeMap<u64, Operation> = calls.map(|operation| (operation.number, operation)).collect();
    operations_are_applied_once(state);
    repeated_replies_are_equal(history);
    replies_match_the_journal(history, state, &operations);
    registers_match_the_journal(state, &operations);
    linearizability::check(history, &state.registers);
}

fn operations_are_applied_once(state: &State) {
    let mut applied = BTreeSet::new();
    for number in &state.journal {
        assert!(applied.insert(number), "operation {number} was applied twice");
    }
}

/// A peer killed before it has stored a command's outcome reports the outcome again.
fn repeated_replies_are_equal(history: &[Event]) {
    let mut replies = BTreeMap::new();
    for event in history {
        if let Event::Reply { number, reply: Reply::Value(value) } = event {
            let first = replies.entry(number).or_insert(value);
            assert_eq!(*first, value, "operation {number} got two different replies");
        }
    }
}

fn replies_match_the_journal(history: &[Event], state: &State, operations: &BTreeMap<u64, Operation>) {
    let is_command = |number: &u64| operations[number].action != Action::Read;
    let applied: BTreeSet<u64> = state.journal.iter().copied().collect();
    for event in history {
        match event {
            Event::Reply { number, reply: Reply::Value(value) } if is_command(number) => {
                assert!(applied.contains(number), "operation {number} was answered with {value}, and then lost");
            }
            Event::Reply { number, reply: Reply::NotAccepted } => {
                assert!(!applied.contains(number), "operation {number} was not accepted, but applied");
            }
            _ => {}
        }
    }
}

fn registers_match_the_journal(state: &State, operations: &BTreeMap<u64, Operation>) {
    let mut registers: BTreeMap<u64, Register> = BTreeMap::new();
    for number in &state.journal {
        let operation = operations.get(number).unwrap_or_else(|| panic!("no client started operation {number}"));
        registers.entry(operation.key).or_default().apply(operation.action);
    }
    let registers: BTreeMap<u64, u64> = registers.into_iter().map(|(key, register)| (key, register.0)).collect();
    assert_eq!(state.registers, registers);
}
