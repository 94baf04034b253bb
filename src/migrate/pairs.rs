//! Rooms that were stored with the rule for two players, under which a survivor went on without its leader.
//!
//! The survivor began a branch in the upper bits of its term, without a ledger. Such a room now gets the rule of
//! [`Room::go_on`](crate::replicate::Room::go_on), which also reunites a pair that hasn't met since.

use crate::{
    raft::{Node, Payload, Rule, Term},
    wire::Rules,
};

/// The shortest patience that [`GoOn::after`](crate::replicate::GoOn::after) allows.
const PATIENCE_MS_MIN: u32 = 3_000;

/// Returns the rule with which a stored pair goes on, or `None` for any other room. `rules_in_state` reads a snapshot.
pub(crate) fn rule_of(node: &Node, rules_in_state: fn(&[u8]) -> Option<Rules>) -> Option<Rule> {
    if node.term().is_branching() {
        return None;
    }
    let logged = node.entries().filter_map(|entry| match &entry.payload {
        Payload::Command(command) if entry.index > node.snapshot_index() => Rules::open(&command.body),
        _ => None,
    });
    let rules = logged.last().or_else(|| rules_in_state(&node.snapshot()?.state));
    let patience_ms = match rules.and_then(|rules| rules.alone_after_ms) {
        Some(patience_ms) => patience_ms.max(PATIENCE_MS_MIN),
        // An owner has removed the rule after it was used. Nobody could enter that branch any more.
        None if node.term().branch() > 0 => PATIENCE_MS_MIN,
        None => return None,
    };
    Some(Rule { patience_ms, ..Rule::default() })
}

/// Returns whether two logs were on different branches of a pair before they got the rule. `one` and `other` are their
/// last terms from that time. No ledger says what only one of them had.
pub(crate) fn have_parted(one: Term, other: Term) -> bool {
    !one.is_branching() && !other.is_branching() && one.branch() != other.branch()
}
