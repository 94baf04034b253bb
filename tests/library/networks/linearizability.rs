//! Checks histories for linearizability: a single order of all operations must explain every reply, and each
//! operation must take effect between its call and its reply.
//!
//! The search uses the Wing-Gong-Lowe algorithm from `todc-utils`. Despite its cache, it takes exponential time in the
//! worst case, so the search has a time limit. A timeout counts as a failure.

use crate::{
    clients::Event,
    peer::Reply,
    register::{Action, Operation, Register},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::mpsc,
    thread,
    time::Duration,
};
use todc_utils::{Action as Step, History, Specification, WGLChecker};

/// How long it may take to check one register.
const TIMEOUT: Duration = Duration::from_secs(20);

/// The specification of a register.
struct RegisterSpecification;

/// An action and the previous value it returned, if known.
type Call = (Action, Option<u64>);

impl Specification for RegisterSpecification {
    type State = u64;
    type Operation = Call;

    fn init() -> u64 {
        0
    }

    fn apply((action, reply): &Call, state: &u64) -> (bool, u64) {
        let mut register = Register(*state);
        let previous = register.apply(*action);
        (reply.is_none_or(|reply| reply == previous), register.0)
    }
}

/// Checks the history of every register. `registers` holds their final values.
pub fn check(history: &[Event], registers: &BTreeMap<u64, u64>) {
    let keys: BTreeSet<u64> = history.iter().filter_map(Event::call).map(|operation| operation.key).collect();
    for key in keys {
        let steps = steps(key, history, registers.get(&key).copied().unwrap_or_default());
        match is_linearizable(steps.clone()) {
            Some(true) => {}
            Some(false) => panic!("no order explains register {key}: {steps:#?}"),
            None => panic!("checking register {key} took longer than {TIMEOUT:?}: {steps:#?}"),
        }
    }
}

/// Returns `None` if the search takes too long.
fn is_linearizable(steps: Vec<(usize, Step<Call>)>) -> Option<bool> {
    let (sender, result) = mpsc::channel();
    thread::spawn(move || {
        sender.send(WGLChecker::<RegisterSpecification>::is_linearizable(History::from_actions(steps)))
    });
    result.recv_timeout(TIMEOUT).ok()
}

/// Returns one register's calls and replies in chronological order, followed by a read of its final value.
///
/// An unanswered read doesn't prove anything. An unanswered write whose value no operation found may not have happened.
/// If an operation found its value, the write happened before that operation's reply. A client swaps only values that
/// were found earlier.
fn steps(key: u64, history: &[Event], last_value: u64) -> Vec<(usize, Step<Call>)> {
    let read = Operation { number: 0, key, action: Action::Read };
    let last =
        [Event::Call { client: 0, operation: read }, Event::Reply { number: 0, reply: Reply::Value(last_value) }];
    let (mut calls, mut replies, mut found) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    for (at, event) in history.iter().chain(&last).enumerate() {
        match event {
            Event::Call { operation, .. } if operation.key == key => {
                calls.insert(operation.number, (at, operation.action));
            }
            Event::Reply { number, reply: Reply::Value(value) } if calls.contains_key(number) => {
                replies.entry(*number).or_insert((at, Some(*value)));
                found.entry(*value).or_insert((at, None));
            }
            _ => {}
        }
    }
    let mut steps = BTreeMap::new();
    for (number, (called_at, action)) in calls {
        // A write's value is its operation's number.
        if let Some((replied_at, value)) = replies.get(&number).or(found.get(&number)) {
            steps.insert((called_at, false, number), Step::Call((action, *value)));
            steps.insert((*replied_at, true, number), Step::Response((action, *value)));
        }
    }
    steps.into_iter().map(|((_, _, number), step)| (usize::try_from(number).unwrap(), step)).collect()
}

fn call(number: u64, action: Action) -> Event {
    Event::Call { client: 0, operation: Operation { number, key: 0, action } }
}

fn reply(number: u64, value: u64) -> Event {
    Event::Reply { number, reply: Reply::Value(value) }
}

fn explains(history: &[Event], last_value: u64) -> Option<bool> {
    is_linearizable(steps(0, history, last_value))
}

/// A read that begins after a write was answered must return the written value.
pub fn the_checker_finds_stale_reads() {
    let write = [call(1, Action::Write(1)), reply(1, 0)];
    assert_eq!(explains(&[&write[..], &[call(2, Action::Read), reply(2, 1)]].concat(), 1), Some(true));
    assert_eq!(explains(&[&write[..], &[call(2, Action::Read), reply(2, 0)]].concat(), 1), Some(false));
    let concurrent = [call(2, Action::Read), write[0], reply(2, 0), write[1]];
    assert_eq!(explains(&concurrent, 1), Some(true));
}

/// An answered write must be part of the final value. An unanswered one may be.
pub fn the_checker_finds_lost_writes() {
    let swap = Action::Swap { from: 0, to: 1 };
    assert_eq!(explains(&[call(1, swap), reply(1, 0)], 0), Some(false));
    assert_eq!(explains(&[call(1, swap)], 0), Some(true));
    assert_eq!(explains(&[call(1, swap)], 1), Some(true));
    let other = Action::Swap { from: 0, to: 2 };
    assert_eq!(explains(&[call(1, swap), call(2, other), reply(2, 0)], 1), Some(false), "both can't have found 0");
}
