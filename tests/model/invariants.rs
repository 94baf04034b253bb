//! The guarantees of Raft (§3.2, Figure 3.2), checked after every step.

use super::machine::Machine;
use bevy_quorum::raft::{Durable, Entry, LogIndex, LogPosition, Membership, Node, NodeId, Payload, Role, Term};
use std::collections::BTreeMap;

/// The guarantee that was broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Violation {
    Assertion,
    ElectionSafety,
    LogMatching,
    LeaderCompleteness,
    StateMachineSafety,
    Durability,
    OneChange,
    Read,
}

/// What the checks have to remember about earlier steps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Record {
    leaders: BTreeMap<Term, NodeId>,
    /// The position of every entry that any node knew to be committed, and the term of the first node that did. An old
    /// entry may not be committed until long after leaders that never had it, so its own term isn't enough.
    committed: Vec<(LogPosition, Term)>,
}

impl Record {
    /// Returns the last index that any node has ever known to be committed.
    pub fn committed(&self) -> LogIndex {
        LogIndex(self.committed.len() as u64)
    }

    /// Checks all machines after something has happened on one of them.
    pub fn check(&mut self, machines: &[&Machine], at: usize) -> Result<(), Violation> {
        let node = &machines[at].node;
        ensure(machines[at].read != Some(false), Violation::Read)?;
        if node.role() == Role::Leader {
            let leader = *self.leaders.entry(node.term()).or_insert(node.id());
            ensure(leader == node.id(), Violation::ElectionSafety)?;
            ensure(self.is_complete(node), Violation::LeaderCompleteness)?;
            ensure(changes_one_thing(node), Violation::OneChange)?;
        }
        let others = machines.iter().map(|machine| &machine.node).filter(|other| other.id() != node.id());
        for other in others {
            ensure(logs_match(node, other), Violation::LogMatching)?;
        }
        self.record_commit(node, machines)
    }

    /// Returns whether a leader has everything that was committed in earlier terms.
    fn is_complete(&self, leader: &Node) -> bool {
        let earlier = self.committed.iter().filter(|(_, term)| *term < leader.term());
        earlier.map(|(position, _)| position).all(|position| holds(leader, *position))
    }

    fn record_commit(&mut self, node: &Node, machines: &[&Machine]) -> Result<(), Violation> {
        let commit = usize::try_from(node.commit().0).expect("logs fit in memory");
        let known = &self.committed[..self.committed.len().min(commit)];
        ensure(known.iter().all(|(position, _)| holds(node, *position)), Violation::StateMachineSafety)?;
        if commit <= self.committed.len() {
            return Ok(());
        }
        for index in self.committed.len() as u64 + 1..=node.commit().0 {
            let position = node.position_at(LogIndex(index)).ok_or(Violation::StateMachineSafety)?;
            self.committed.push((position, node.term()));
        }
        // In the same step, the configuration may have changed right after the commit.
        let is_durable = (node.commit().0..=node.last().0)
            .any(|index| is_durable(node, node.membership_at(LogIndex(index)), machines));
        ensure(is_durable, Violation::Durability)
    }
}

fn ensure(holds: bool, violation: Violation) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(violation) }
}

/// Returns whether a node has an entry, or a snapshot that includes it.
fn holds(node: &Node, position: LogPosition) -> bool {
    position.index < node.base().index || node.position_at(position.index) == Some(position)
}

/// Log Matching: the logs are identical up to the last position that both contain.
fn logs_match(a: &Node, b: &Node) -> bool {
    let entries = |index| (a.entry(LogIndex(index)), b.entry(LogIndex(index)));
    let (base, last) = (a.base().max(b.base()).index.0, a.last().min(b.last()).0);
    let shared = (base + 1..=last).rev().find(|index| {
        let (a, b) = entries(*index);
        a.map(Entry::position) == b.map(Entry::position)
    });
    (base + 1..=shared.unwrap_or(0)).all(|index| entries(index).0 == entries(index).1)
}

/// Returns whether a majority of these voters has, on disk, the last entry that `node` knows to be committed.
fn is_durable(node: &Node, membership: &Membership, machines: &[&Machine]) -> bool {
    let last = node.position_at(node.commit());
    let stores_last = |voter: &NodeId| {
        let machine = machines.iter().find(|machine| machine.node.id() == *voter);
        last.is_some_and(|last| machine.is_some_and(|machine| stores(&machine.disk, last)))
    };
    membership.voters().filter(stores_last).count() > membership.voters().count() / 2
}

/// Returns whether a disk contains an entry, or a snapshot that includes it.
fn stores(disk: &Durable, position: LogPosition) -> bool {
    let in_snapshot = disk.snapshot.as_ref().is_some_and(|snapshot| snapshot.position.index >= position.index);
    in_snapshot || disk.log.iter().any(|entry| entry.position() == position)
}

/// Returns whether at most one configuration change is uncommitted. More are allowed only in a pair whose leader can't
/// be outvoted.
fn changes_one_thing(leader: &Node) -> bool {
    let uncommitted: Vec<LogIndex> = (leader.commit().0 + 1..=leader.last().0)
        .map(LogIndex)
        .filter(|index| matches!(leader.entry(*index).map(|entry| &entry.payload), Some(Payload::Membership(_))))
        .collect();
    let is_pair = |index: &LogIndex| {
        let membership = leader.membership_at(*index);
        membership.is_voter(leader.id()) && membership.voters().count() <= 2
    };
    uncommitted.len() <= 1 || uncommitted.iter().all(is_pair)
}
