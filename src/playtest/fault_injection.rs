//! Fault injection: broken connections, slow and failing disks, drifting clocks, lost stores. The most common faults
//! are in `cluster.rs`.

use super::{Cluster, forgery::Forger, machine::Machine, sim::Coverage};
use crate::raft::{Input, LogIndex, Membership, Moment, NodeId, Permission};
use std::time::Duration;

impl Cluster {
    /// Breaks the connection between two nodes. Messages in transit are lost, and both nodes notice the break.
    pub fn disconnect(&mut self, a: u64, b: u64) {
        if self.network.disconnect(a, b) {
            self.trace.fault(self.now, || format!("{a} and {b} lose their connection"));
            self.tell(a, Input::Unlinked(NodeId(b)));
            self.tell(b, Input::Unlinked(NodeId(a)));
        }
    }

    /// Reconnects two nodes.
    pub fn reconnect(&mut self, a: u64, b: u64) {
        if self.network.connect(a, b) {
            self.trace.fault(self.now, || format!("{a} and {b} are connected again"));
            if self.is_running(a) && self.is_running(b) {
                self.link(a, b);
            }
        }
    }

    /// Holds back the messages from `from` to `to` for a while. Then they all arrive at the same time.
    pub fn clog(&mut self, from: u64, to: u64, duration: Duration) {
        self.trace.fault(self.now, || format!("messages from {from} to {to} are held back for {duration:?}"));
        self.network.clogs.insert((from, to), self.now + duration);
    }

    /// Sets the speed of a node's clock, in thousandths.
    pub fn set_pace(&mut self, node: u64, permille: u64) {
        let now = self.now;
        self.trace.fault(now, || format!("the clock of {node} runs at {permille} ‰ speed"));
        let machine = self.machine_mut(node);
        machine.clock.set_rate(now, permille);
        machine.plan_wake(now);
    }

    /// Sets the clock of a stopped node, as a reboot does to a monotonic clock.
    pub fn reset_clock(&mut self, node: u64, shows: Moment) {
        let now = self.now;
        let machine = self.machine_mut(node);
        assert!(machine.node.is_none(), "the clock of a running node is monotonic");
        machine.clock.reset(now, shows);
    }

    /// Lets a node's driver run only at this interval, as in a hidden tab. `None` restores the normal behaviour.
    pub fn set_tick(&mut self, node: u64, tick: Option<Duration>) {
        let now = self.now;
        self.trace.fault(now, || match tick {
            Some(tick) => format!("the driver of {node} runs every {tick:?}"),
            None => format!("the driver of {node} runs normally"),
        });
        let machine = self.machine_mut(node);
        machine.tick = tick;
        machine.plan_wake(now);
    }

    /// Sets how long a node's writes take, and the largest random delay added to that.
    pub fn set_disk_latency(&mut self, node: u64, latency: Duration, jitter: Duration) {
        let disk = &mut self.machine_mut(node).disk;
        (disk.latency, disk.jitter) = (latency, jitter);
    }

    /// Sets whether a node's syncs fail, as on a full or broken disk. After a failed sync, the store doesn't complete
    /// any more writes until its node restarts.
    pub fn set_disk_fails(&mut self, node: u64, fails: bool) {
        self.trace.fault(self.now, || format!("syncs of {node} {}", if fails { "fail" } else { "succeed again" }));
        self.machine_mut(node).disk.fails = fails;
    }

    /// Returns whether one of a node's syncs has failed, so that its store doesn't complete any more writes.
    pub(super) fn is_stuck(&self, node: u64) -> bool {
        self.machines[&node].disk.stuck
    }

    /// Fills in the counts that the cluster keeps.
    pub(super) fn count(&self, coverage: &mut Coverage) {
        self.referee.count(coverage);
        coverage.snapshots_made = self.snapshots;
        coverage.snapshot_installs = self.installs;
        coverage.snapshot_fetches = self.fetches;
        coverage.unknown_outcomes = self.unknown_outcomes;
        coverage.lost_messages = self.network.lost;
        coverage.doubled_messages = self.network.doubled;
        for Machine { disk, hostile, .. } in self.machines.values() {
            coverage.writes_lost += disk.fates.lost;
            coverage.writes_torn += disk.fates.torn;
            coverage.writes_reordered += disk.fates.reordered;
            coverage.failed_syncs += disk.failures;
            coverage.lost_stores += u64::from(disk.ruined && !hostile);
        }
    }

    /// Returns whether a node is running and not stalled.
    pub(super) fn is_awake(&self, node: u64) -> bool {
        self.is_running(node) && self.machines[&node].asleep_until <= self.now
    }

    /// Ends a stall.
    pub(super) fn wake_up(&mut self, node: u64) {
        let now = self.now;
        let machine = self.machine_mut(node);
        machine.asleep_until = Moment::ZERO;
        machine.plan_wake(now);
    }

    /// Links every node that isn't a member to all others, so that the leader admits it again.
    pub(super) fn link_nonmembers(&mut self) {
        let Some(leader) = self.leader() else { return };
        let members = self.node(leader).membership().members.clone();
        let mut nonmembers: Vec<u64> = self.numbers().collect();
        nonmembers.retain(|node| self.is_running(*node) && !members.contains_key(&NodeId(*node)));
        for node in nonmembers {
            self.numbers().filter(|other| *other != node).for_each(|other| self.link(node, other));
        }
    }

    /// Removes a cut in one direction.
    pub(super) fn remove_cut(&mut self, from: u64, to: u64) {
        self.network.cuts.remove(&(from, to));
    }

    /// Returns whether a majority of stores would be left without this one, in every configuration that may be in
    /// force.
    pub(crate) fn can_lose_store(&self, node: u64) -> bool {
        self.memberships_in_force().all(|membership| {
            let left = membership.voters().filter(|voter| voter.0 != node && !self.is_ruined(voter.0)).count();
            left > membership.voters().count() / 2
        })
    }

    /// Returns whether the other voters would still have a majority of stores if this node were removed, in every
    /// configuration that may be in force.
    pub(super) fn can_remove(&self, node: u64) -> bool {
        self.memberships_in_force().all(|membership| {
            let others = || membership.voters().filter(|voter| voter.0 != node);
            others().filter(|voter| !self.is_ruined(voter.0)).count() > others().count() / 2
        })
    }

    /// Returns the last committed configuration, and all later ones in any node's memory or on its disk.
    fn memberships_in_force(&self) -> impl Iterator<Item = &Membership> {
        let last = self.referee.membership();
        let committed = last.map_or(LogIndex(0), |(index, _)| *index);
        let machines = self.machines.values().filter(|machine| !machine.disk.ruined);
        machines.flat_map(move |machine| machine.memberships_after(committed)).chain(last.map(|(_, it)| it))
    }

    /// Starts a hostile viewer: a member that answers nothing and forges messages. Returns its number.
    pub(super) fn join_hostile(&mut self) -> u64 {
        let viewer = self.join(Permission::Viewer);
        self.kill(viewer);
        self.ruin(viewer);
        self.machine_mut(viewer).hostile = true;
        viewer
    }

    /// Returns whether a node is a hostile viewer.
    pub(super) fn is_hostile(&self, node: u64) -> bool {
        self.machines[&node].hostile
    }

    /// Lets a hostile viewer send any message to a node, whatever has become of its connection. Returns `false` if the
    /// node doesn't run.
    pub(super) fn forge(&mut self, from: u64, to: u64) -> bool {
        let Some(machine) = self.machines.get(&to).filter(|machine| machine.asleep_until <= self.now) else {
            return false;
        };
        let Some(node) = &machine.node else { return false };
        let (now, me) = (machine.clock.read(self.now), NodeId(from));
        let message = Forger { dice: &mut self.dice, node, now, me }.message();
        self.input(to, Input::Receive { from: me, permission: Permission::Viewer, message });
        true
    }

    /// Destroys the store of a stopped node, as flipped bits or a wiped disk do. It can never be opened again.
    pub fn ruin(&mut self, node: u64) {
        assert!(!self.is_running(node), "the store of a running node is open");
        self.trace.fault(self.now, || format!("the store of {node} is lost"));
        self.machine_mut(node).disk.ruin();
    }

    /// Suspends a node's game, so that it doesn't take snapshots. Its consensus continues.
    pub fn doze(&mut self, node: u64) {
        self.machine_mut(node).dozes = true;
    }

    /// Resumes a node's game. It delivers the latest requested snapshot.
    pub fn rouse(&mut self, node: u64) {
        self.machine_mut(node).dozes = false;
        self.deliver_snapshot(node);
        self.settle(node);
    }

    /// Makes the state of a node's game diverge from its peers.
    pub fn corrupt(&mut self, node: u64) {
        self.machine_mut(node).state.corrupt();
    }

    /// Returns whether a node's store can never be opened again.
    pub fn is_ruined(&self, node: u64) -> bool {
        self.machines[&node].disk.ruined
    }
}
