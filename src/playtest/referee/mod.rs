//! Checks Raft's guarantees after every event, over the whole history (§3.2, Figure 3.2).
//!
//! Each part inspects only what an event changed. It keeps enough of the history to cover the rest by induction.

mod check;
mod commands;
mod configurations;
mod elections;
mod leadership;
mod limits;
mod logs;
mod promises;
mod snapshots;

use super::{machine::Machine, sim::Coverage, state::State};
use crate::raft::{Applied, Entry, LogIndex, Membership, Message, Moment, NodeId, Role, Serial, Write};
pub use check::Check;
use commands::Commands;
use configurations::Configurations;
use elections::Elections;
use leadership::Leadership;
use logs::Logs;
use promises::Promises;
use snapshots::Snapshots;
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Referee {
    /// The branch of the log that it watches, if there can be several.
    branch: Option<u64>,
    elections: Elections,
    logs: Logs,
    configurations: Configurations,
    promises: Promises,
    commands: Commands,
    leadership: Leadership,
    snapshots: Snapshots,
}

impl Referee {
    pub fn of_branch(branch: u64) -> Self {
        Self { branch: Some(branch), ..Self::default() }
    }

    pub fn watches(&self, machine: &Machine) -> bool {
        let term = || machine.node.as_ref().map_or(machine.disk.image.ballot.term, |node| node.term());
        self.branch.is_none_or(|branch| branch == term().branch())
    }

    /// Returns every entry that any node has known to be committed.
    pub fn committed(&self) -> &[Entry] {
        self.logs.committed()
    }

    /// Returns the number of terms that have had a leader.
    pub fn elections(&self) -> usize {
        self.elections.count()
    }

    /// Returns the number of leaders elected without a leadership transfer.
    pub fn untransferred_elections(&self) -> usize {
        self.elections.leaders().filter(|(term, leader)| !self.promises.is_transfer(*term, *leader)).count()
    }

    /// Returns the last committed configuration, and its index.
    pub fn membership(&self) -> Option<&(LogIndex, Membership)> {
        self.logs.membership()
    }

    /// Fills in the counts that the referee keeps.
    pub fn count(&self, coverage: &mut Coverage) {
        coverage.elections = self.elections.count() as u64;
        self.logs.count(coverage);
        self.promises.count(coverage);
    }

    /// Returns every applied command, in order.
    pub fn applied(&self) -> &[Applied] {
        self.commands.applied()
    }

    /// Checks a node after a restart. Its commit index may be lower than before, but not its term.
    pub fn restarted(&mut self, machine: &Machine) {
        self.elections.restarted(machine);
        self.configurations.restarted(machine);
        self.logs.restarted(NodeId(machine.id));
        self.leadership.restarted(NodeId(machine.id));
    }

    /// Checks a node after an event.
    pub fn inspect(&mut self, now: Moment, machine: &Machine, machines: &BTreeMap<u64, Machine>) {
        let Some(node) = machine.node.as_ref().filter(|_| self.watches(machine)) else { return };
        self.elections.inspect(node);
        if self.elections.has_new_leader() {
            self.promises.check_election(node, machines);
        }
        let has_new_commits = self.logs.inspect(node, machines);
        self.configurations.inspect(node, LogIndex(self.logs.committed().len() as u64));
        self.snapshots.inspect(&self.logs);
        limits::inspect(machine, node);
        self.leadership.inspect(machine, now, node);
        if has_new_commits || self.elections.has_new_leader() {
            let leaders =
                machines.values().filter(|machine| self.watches(machine)).filter_map(|machine| machine.node.as_ref());
            leaders.filter(|node| node.role() == Role::Leader).for_each(|leader| self.logs.check_completeness(leader));
        }
    }

    /// Records that a node received a message.
    pub fn inspect_received(&mut self, now: Moment, machine: &Machine, from: NodeId) {
        self.leadership.inspect_received(machine, now, from);
    }

    /// Checks a write before it is submitted to the disk.
    pub fn inspect_write(&mut self, machine: &Machine, write: &Write) {
        let Some(node) = machine.node.as_ref().filter(|_| self.watches(machine)) else { return };
        self.logs.inspect_write(machine, node, write);
        self.configurations.inspect_write(node, write);
        self.snapshots.inspect_write(node, write, self.logs.committed());
    }

    /// Checks a message before it is sent.
    pub fn inspect_message(
        &mut self,
        from: &Machine,
        to: NodeId,
        message: &Message,
        machines: &BTreeMap<u64, Machine>,
    ) {
        if !self.watches(from) {
            return;
        }
        let receiver = machines.get(&to.0).and_then(|machine| machine.node.as_ref());
        self.promises.inspect_message(from, to, receiver, message);
        self.logs.inspect_message(NodeId(from.id), message);
    }

    /// Checks a state that a node restores, and returns the commands it includes.
    pub fn inspect_restored(&self, machine: &Machine, state: &State) -> &[Applied] {
        if self.watches(machine) { self.commands.inspect_restored(machine.id, state) } else { &[] }
    }

    /// Checks the last command that a node applied.
    pub fn inspect_applied(&mut self, machine: &Machine) {
        if self.watches(machine) {
            self.commands.inspect(machine);
        }
    }

    /// Checks the outcome of a command that its author settled without applying it.
    pub fn inspect_settled(&self, machine: &Machine, serial: Serial) {
        if self.watches(machine) {
            self.commands.inspect_settled(machine, serial);
        }
    }
}
