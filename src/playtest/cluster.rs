//! The simulated cluster, and the methods that tests use to control it.

use super::{
    event_loop::Event,
    machine::{Answer, Machine, Outcome, PendingRead},
    network::{Conditions, Network},
    referee::Referee,
    trace::{Detail, Trace},
};
use crate::raft::{
    Applied, Ballot, ChangeRefused, Config, Decision, Dice, Durable, Entry, Input, InvitationKeys, LogIndex, LogTime,
    Member, MemberChange, Membership, MembershipRequest, Moment, Node, NodeId, NotAccepted, Payload, Permission,
    ReadId, Role, Serial, Snapshot, Standing, Term,
};
use bytes::Bytes;
use std::{collections::BTreeMap, time::Duration};

/// Nodes, numbered from 1, on a simulated network and simulated disks, in virtual time.
pub struct Cluster {
    pub(super) seed: u64,
    pub(super) dice: Dice,
    pub(super) now: Moment,
    pub(super) config: Config,
    pub(super) machines: BTreeMap<u64, Machine>,
    pub(super) network: Network,
    pub(super) queue: BTreeMap<(Moment, u64), Event>,
    pub(super) scheduled: u64,
    pub(super) sent: u64,
    pub(super) ballast: usize,
    pub(super) game_latency: Duration,
    pub(super) snapshots: u64,
    pub(super) restores: u64,
    pub(super) installs: u64,
    /// The number of snapshots that nodes fetched from all members.
    pub(super) fetches: u64,
    /// The number of commands whose outcome is unknown.
    pub(super) unknown_outcomes: u64,
    reads: u64,
    pub(super) referee: Referee,
    pub(super) trace: Trace,
    /// The outcomes that clients learned, until the simulation collects them.
    pub(super) outcomes: Vec<Outcome>,
}

impl Cluster {
    /// Creates a cluster of `voters` nodes that have just started. All of them are owners.
    pub fn of(voters: u64) -> Self {
        let member =
            Member { standing: Standing::Voter, permission: Permission::Owner, key: [0; 32], session: LogIndex(1) };
        let members = (1..=voters).map(|id| (NodeId(id), member)).collect();
        let membership = Membership { members, ..Membership::default() };
        let entry = Entry {
            term: Term(1),
            index: LogIndex(1),
            time: LogTime(0),
            payload: Payload::Membership(membership.into()),
        };
        let disk = Durable {
            ballot: Ballot { term: Term(1), vote: Some(NodeId(1)) },
            log: vec![entry],
            commit: LogIndex(1),
            ..Durable::default()
        };
        Self::with_disks((1..=voters).map(|id| (id, disk.clone())))
    }

    /// Creates a room that node 1 has just opened. The other nodes have to join.
    pub fn open() -> Self {
        Self::with_disks([(1, Durable::founding(NodeId(1), [0; 32], InvitationKeys::default()))])
    }

    fn with_disks(disks: impl IntoIterator<Item = (u64, Durable)>) -> Self {
        let machines = disks.into_iter().map(|(id, disk)| (id, Machine::new(id, Permission::Owner, disk)));
        let cluster = Self {
            seed: 0,
            dice: Dice::new(0),
            now: Moment::ZERO,
            config: Config { makes_snapshots: true, ..Config::default() },
            machines: machines.collect(),
            network: Network::default(),
            queue: BTreeMap::new(),
            scheduled: 0,
            sent: 0,
            ballast: 0,
            game_latency: Duration::ZERO,
            snapshots: 0,
            restores: 0,
            installs: 0,
            fetches: 0,
            unknown_outcomes: 0,
            reads: 0,
            referee: Referee::default(),
            trace: Trace::default(),
            outcomes: Vec::new(),
        };
        cluster.restart_all()
    }

    /// Sets the seed that determines everything. Call it before any time passes.
    #[must_use]
    pub fn seed(mut self, seed: u64) -> Self {
        self.seed = seed;
        self.restart_all()
    }

    /// Sets the configuration of all nodes. Call it before any time passes.
    #[must_use]
    pub fn config(mut self, config: Config) -> Self {
        self.config = config;
        self.restart_all()
    }

    /// Sets the conditions of all links.
    #[must_use]
    pub fn conditions(mut self, conditions: Conditions) -> Self {
        self.network.everywhere = conditions;
        self
    }

    /// Sets how long every write takes.
    #[must_use]
    pub fn disk_latency(mut self, latency: Duration) -> Self {
        self.machines.values_mut().for_each(|machine| machine.disk.latency = latency);
        self
    }

    /// Pads every state with this many bytes, for large snapshots.
    #[must_use]
    pub fn ballast(mut self, bytes: usize) -> Self {
        self.ballast = bytes;
        self
    }

    /// Sets how long a game takes to produce a snapshot.
    #[must_use]
    pub fn game_latency(mut self, latency: Duration) -> Self {
        self.game_latency = latency;
        self
    }

    pub(super) fn restart_all(mut self) -> Self {
        assert_eq!(self.now, Moment::ZERO, "settings can't change once time has passed");
        self.dice = Dice::new(self.seed);
        self.queue.clear();
        for machine in self.machines.values_mut() {
            machine.life = 0;
            machine.start(&self.config, self.seed, self.now);
        }
        self.link_all();
        self
    }

    /// Links all running nodes to each other.
    fn link_all(&mut self) {
        let ids: Vec<u64> = self.numbers().filter(|node| self.is_running(*node)).collect();
        for (index, a) in ids.iter().enumerate() {
            for b in &ids[index + 1..] {
                self.link(*a, *b);
            }
        }
    }

    /// Changes the conditions of all links that don't have their own.
    pub fn set_conditions(&mut self, conditions: Conditions) {
        self.network.everywhere = conditions;
    }

    /// Sets the conditions of one link in one direction.
    pub fn set_conditions_between(&mut self, from: u64, to: u64, conditions: Conditions) {
        self.network.between.insert((from, to), conditions);
    }

    /// Isolates a node from all others.
    pub fn cut(&mut self, node: u64) {
        for other in self.numbers() {
            self.cut_between(node, other);
        }
    }

    /// Cuts the link between two nodes.
    pub fn cut_between(&mut self, a: u64, b: u64) {
        self.cut_one_way(a, b);
        self.cut_one_way(b, a);
    }

    /// Drops every message that `from` sends to `to`.
    pub fn cut_one_way(&mut self, from: u64, to: u64) {
        self.network.cuts.insert((from, to));
    }

    /// Removes every cut.
    pub fn heal(&mut self) {
        for (from, to) in std::mem::take(&mut self.network.cuts) {
            if from < to {
                self.link(from, to);
            }
        }
    }

    /// Crashes a node. Most of its unsynced writes are lost.
    pub fn kill(&mut self, node: u64) {
        let machine = self.machines.get_mut(&node).expect("nodes are numbered from 1");
        machine.crash(&mut self.dice);
    }

    /// Restarts a stopped node from its disk.
    pub fn restart(&mut self, node: u64) {
        let (config, seed, now) = (self.config.clone(), self.seed, self.now);
        let machine = self.machine_mut(node);
        assert!(machine.node.is_none(), "node {node} is already running");
        assert!(machine.start(&config, seed, now), "the store of {node} is lost");
        self.referee.restarted(&self.machines[&node]);
        self.settle(node);
        for other in self.numbers() {
            if other != node && self.is_running(other) && self.network.connects(node, other) {
                self.link(node, other);
            }
        }
    }

    /// Suspends a node's driver for a while. Its messages and timers wait.
    pub fn stall(&mut self, node: u64, duration: Duration) {
        let now = self.now;
        let machine = self.machine_mut(node);
        machine.asleep_until = now + duration;
        machine.plan_wake(now);
    }

    /// Starts a new node, linked to all others. The leader admits it later. Returns its number.
    pub fn join(&mut self, permission: Permission) -> u64 {
        let id = self.numbers().last().map_or(1, |last| last + 1);
        self.start_machine(Machine::new(id, permission, Durable::default()))
    }

    /// Starts a new witness: a node that votes and stores the log, but runs no game. Returns its number.
    pub fn witness(&mut self) -> u64 {
        let id = self.numbers().last().map_or(1, |last| last + 1);
        let mut machine = Machine::new(id, Permission::Editor, Durable::default());
        machine.witness = true;
        self.start_machine(machine)
    }

    fn start_machine(&mut self, mut machine: Machine) -> u64 {
        let id = machine.id;
        machine.disk.latency = self.machines.values().next().map_or(Duration::ZERO, |other| other.disk.latency);
        machine.start(&self.config, self.seed, self.now);
        if let Some((first, node)) =
            self.committed().first().filter(|it| it.term.is_branching()).zip(machine.node.as_mut())
        {
            node.enter_branch(self.now, first.term);
        }
        self.machines.insert(id, machine);
        for other in self.numbers() {
            if other != id && self.is_running(other) {
                self.link(id, other);
            }
        }
        id
    }

    /// Tells a node to leave the room cleanly. It keeps running until [`Self::kill`].
    pub fn leave(&mut self, node: u64) {
        self.tell(node, Input::Leave);
    }

    /// Proposes a command at the leader, or at the first running node if there is none.
    pub fn write(&mut self, text: &str) -> Serial {
        let node = self.leader().or_else(|| self.numbers().find(|node| self.is_running(*node)));
        self.write_at(node.expect("at least one node is running"), text)
    }

    /// Proposes a command with this text at a node.
    pub fn write_at(&mut self, node: u64, text: &str) -> Serial {
        self.propose_at(node, text.to_owned().into()).expect("the outbox has room")
    }

    /// Proposes a command at a node.
    ///
    /// # Errors
    /// Returns an error if the node doesn't accept it.
    pub fn propose_at(&mut self, node: u64, body: Bytes) -> Result<Serial, NotAccepted> {
        let machine = self.machines.get_mut(&node).expect("nodes are numbered from 1");
        let now = machine.clock.read(self.now);
        let serial = machine.node.as_mut().expect("the node is running").propose(now, body);
        self.settle(node);
        serial
    }

    /// Returns the decisions on a node's own commands that it hasn't applied itself since it started.
    pub fn settled(&self, node: u64) -> &BTreeMap<Serial, Option<Decision>> {
        &self.machines[&node].settled
    }

    /// Starts a linearizable read at a node. See [`Self::answer`].
    pub fn read_at(&mut self, node: u64) -> ReadId {
        self.read_register_at(node, 0).expect("the queue of reads has room")
    }

    /// Starts a linearizable read of one register at a node.
    pub(super) fn read_register_at(&mut self, node: u64, key: u8) -> Result<ReadId, NotAccepted> {
        self.reads += 1;
        let (id, now, before) = (ReadId(self.reads), self.now, self.history().len());
        let machine = self.machine_mut(node);
        let now = machine.clock.read(now);
        let accepted = machine.node.as_mut().expect("the node is running").read(now, id);
        if accepted.is_ok() {
            machine.pending_reads.insert(id, PendingRead { before, key });
        }
        self.settle(node);
        accepted.map(|()| id)
    }

    /// Returns the result of a read at a node, or `None` while it is pending.
    pub fn answer(&self, node: u64, id: ReadId) -> Option<&Answer> {
        self.machines[&node].answers.get(&id)
    }

    /// Changes the membership at a leader. Returns `false` if the leader refuses.
    pub fn change(&mut self, node: u64, change: impl FnOnce(&mut Membership)) -> bool {
        let leader = self.machine_mut(node).node.as_mut().expect("the node is running");
        let mut membership = leader.membership().clone();
        change(&mut membership);
        let changed = leader.change(membership).is_ok();
        self.settle(node);
        changed
    }

    /// Removes a member at a leader, immediately. Invitations from before become invalid.
    ///
    /// # Errors
    /// Returns an error if `node` can't remove members, or can't do so at the moment.
    pub fn remove(&mut self, node: u64, member: u64) -> Result<LogIndex, ChangeRefused> {
        let leader = self.machine_mut(node).node.as_mut().expect("the node is running");
        let mut membership = leader.membership().clone();
        if membership.members.remove(&NodeId(member)).is_some() {
            membership.invitations.epoch += 1;
        }
        let removed = leader.change(membership);
        self.settle(node);
        removed
    }

    /// Asks for a change of the membership, as a person at `node` would.
    pub fn request_change(&mut self, node: u64, change: MemberChange) {
        let now = self.now;
        let machine = self.machine_mut(node);
        let now = machine.clock.read(now);
        let node_state = machine.node.as_mut().expect("the node is running");
        let epoch = node_state.committed_membership().1.invitations.epoch + 1;
        let invitations = InvitationKeys { epoch, ..InvitationKeys::default() };
        node_state.request_change(now, MembershipRequest { change, invitations });
        self.settle(node);
    }

    /// Advances the virtual time until there is a leader. Returns its number.
    pub fn wait_for_leader(&mut self) -> u64 {
        self.run_until(Duration::from_secs(30), |cluster| cluster.leader().is_some());
        self.leader().expect("the condition was just met")
    }

    /// Returns the running leader of the latest term.
    pub fn leader(&self) -> Option<u64> {
        let nodes = self.machines.values().filter_map(|machine| machine.node.as_ref());
        let leader = nodes.filter(|node| node.role() == Role::Leader).max_by_key(|node| node.term());
        leader.map(|node| node.id().0)
    }

    /// Returns the consensus state of a running node.
    pub fn node(&self, node: u64) -> &Node {
        self.machines[&node].node.as_ref().expect("the node is running")
    }

    /// Returns a node's synced data, which survives a crash.
    pub fn disk(&self, node: u64) -> &Durable {
        &self.machines[&node].disk.image
    }

    /// Returns whether a node is running.
    pub fn is_running(&self, node: u64) -> bool {
        self.machines[&node].node.is_some()
    }

    /// Returns whether a node is a witness.
    pub fn is_witness(&self, node: u64) -> bool {
        self.machines[&node].witness
    }

    /// Returns the numbers of all nodes, running or not.
    pub fn numbers(&self) -> impl Iterator<Item = u64> + use<> {
        self.machines.keys().copied().collect::<Vec<_>>().into_iter()
    }

    /// Returns the newest snapshot on a node's disk.
    pub fn snapshot(&self, node: u64) -> Option<&Snapshot> {
        self.disk(node).snapshot.as_deref()
    }

    /// Returns the first index of the log on a node's disk, after compaction.
    pub fn log_start(&self, node: u64) -> LogIndex {
        self.disk(node).base.index.next()
    }

    /// Returns the number of snapshots that the nodes have requested from their games.
    pub fn snapshots(&self) -> u64 {
        self.snapshots
    }

    /// Returns the number of times a game's state was restored from a snapshot.
    pub fn restores(&self) -> u64 {
        self.restores
    }

    /// Returns every command included in a node's state, in order.
    pub fn applied(&self, node: u64) -> &[Applied] {
        &self.machines[&node].applied
    }

    /// Returns the bodies of [`Self::applied`] as text.
    pub fn texts(&self, node: u64) -> Vec<String> {
        let text = |applied: &Applied| String::from_utf8_lossy(&applied.command.body).into_owned();
        self.applied(node).iter().map(text).collect()
    }

    /// Returns every command that any node has ever applied, in order.
    pub fn history(&self) -> &[Applied] {
        self.referee.applied()
    }

    /// Returns every entry that any node has ever known to be committed.
    pub fn committed(&self) -> &[Entry] {
        self.referee.committed()
    }

    /// Returns whether there is a leader and every running node has applied everything and has no pending commands.
    pub fn is_settled(&self) -> bool {
        let all = self.history().len();
        let done = |node: &Node, machine: &Machine| {
            (machine.witness || machine.applied.len() == all) && node.waiting() == 0 && node.commit() == node.last()
        };
        let mut running =
            self.machines.values().filter_map(|machine| machine.node.as_ref().map(|node| (node, machine)));
        self.leader().is_some() && running.all(|(node, machine)| done(node, machine))
    }

    /// Returns the number of terms that have had a leader.
    pub fn elections(&self) -> usize {
        self.referee.elections()
    }

    /// Returns the number of messages sent.
    pub fn messages(&self) -> u64 {
        self.sent
    }

    /// Returns the elapsed virtual time.
    pub fn elapsed(&self) -> Duration {
        self.now - Moment::ZERO
    }

    /// Returns a random number below `sides`, derived from the cluster's seed.
    pub fn roll(&mut self, sides: u64) -> u64 {
        self.dice.roll() % sides.max(1)
    }

    pub(super) fn machine_mut(&mut self, node: u64) -> &mut Machine {
        self.machines.get_mut(&node).expect("nodes are numbered from 1")
    }
}

impl Drop for Cluster {
    /// Prints the trace if a test fails.
    fn drop(&mut self) {
        if !std::thread::panicking() || self.trace.detail == Detail::Off {
            return;
        }
        self.trace.print(&self.machines);
        eprintln!("seed {}", self.seed);
    }
}
