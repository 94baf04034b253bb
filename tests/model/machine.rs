//! One computer of the model: a node, its disk, any write in progress, and a game that counts commands.

use super::{hashed::Hashed, network::Envelope};
use bevy_quorum::{
    playtest::absorb,
    raft::{
        Ballot, BranchMutant, Command, Config, Durable, Effect, Input, Joiner, LogIndex, LogPosition, Marked, Message,
        MessageBody, Moment, Node, NodeId, PRIORITY_DEFAULT, Permission, ReadId, Serial, Snapshot, Standing, Write,
        WriteId,
    },
};
use bytes::Bytes;
use std::{collections::BTreeMap, sync::Arc, time::Duration};

/// How far [`Action::HearNothing`] advances the clock: past every timeout.
const LONG: Duration = Duration::from_secs(60);

/// The messages a machine sends in one step.
pub type Sent = Vec<(NodeId, Message)>;

/// A running node, and what would survive a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Machine {
    pub node: Node,
    pub disk: Durable,
    /// The write in progress. The core starts only one at a time.
    pub writing: Option<(WriteId, Write)>,
    /// While a read is in progress, the last index that any node knew was committed when the read started.
    pub reading: Option<LogIndex>,
    /// If a read ended in the last step, whether it saw everything that was known to be committed when it started.
    pub read: Option<bool>,
    /// Whether it is on another branch, where nothing concerns this one.
    pub is_away: bool,
    clock: Moment,
    /// Each author's last applied command.
    applied: BTreeMap<NodeId, Serial>,
}

/// Something that can happen to a machine.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    Receive(Arc<Hashed<Envelope>>),
    /// A timer fires.
    Wake,
    /// All other voters grant the node's pre-vote.
    WinPreVote,
    /// All other voters refuse to vote for the node.
    LoseVote,
    /// A member answers a heartbeat.
    HearFrom(NodeId),
    /// The write in progress becomes durable.
    Sync,
    /// The node stops, loses everything that isn't durable, and restarts.
    Crash,
    /// No message arrives for longer than any timeout.
    HearNothing,
    Propose,
    /// A read starts. Some node knows that everything up to this index is committed.
    Read(LogIndex),
    /// The node promotes a learner, or demotes a voter.
    ToggleVote(NodeId),
    Transfer(NodeId),
    /// The node is linked to a node that may join.
    Link(NodeId),
    /// The node leaves for another branch.
    Depart,
    Welcome(NodeId),
    /// The node comes back with the welcome at this position. It has forgotten its log, its term and its vote.
    Return(LogPosition, Option<BranchMutant>),
}

impl Machine {
    pub fn new(id: NodeId, config: &Config, disk: Durable) -> Self {
        let node = Node::new(id, config.clone(), 0, disk.clone(), Moment::ZERO);
        let mut machine = Self {
            node,
            disk,
            writing: None,
            reading: None,
            read: None,
            is_away: false,
            clock: Moment::ZERO,
            applied: BTreeMap::new(),
        };
        machine.drain();
        machine
    }

    /// Performs an action and returns what the machine sends, or `None` if the action isn't possible.
    pub fn perform(&mut self, action: &Action, config: &Config) -> Option<Sent> {
        match action {
            Action::Return(LogPosition { term, index }, mutant) => {
                let (ballot, last_serial) = (Ballot { term: *term, vote: None }, self.disk.last_serial);
                self.disk = Durable { ballot, session: Some(*index), last_serial, ..Durable::default() };
                self.is_away = false;
                let sent = self.crash(config);
                self.node.set_branch_mutant(*mutant);
                Some(sent)
            }
            _ if self.is_away => None,
            Action::Depart => {
                self.is_away = true;
                Some(self.crash(config))
            }
            Action::Welcome(member) => self.node.welcome(self.clock, *member).map(|_| self.drain()),
            Action::Receive(envelope) => Some(self.receive(envelope.value.from, envelope.value.message.clone())),
            Action::Wake => Some(self.input(Input::Wake)),
            Action::WinPreVote => {
                let asked = self.node.term().next();
                let body = MessageBody::PreVoteReply { asked, granted: true, ahead: None };
                Some(self.receive_from_voters(&Message { term: asked, body }))
            }
            Action::LoseVote => {
                let (term, body) = (self.node.term(), MessageBody::VoteReply { granted: false });
                Some(self.receive_from_voters(&Message { term, body }))
            }
            Action::HearFrom(member) => Some(self.receive_heartbeat_reply(*member, config)),
            Action::Sync => self.sync(),
            Action::Crash => Some(self.crash(config)),
            Action::HearNothing => {
                self.clock = self.clock + LONG;
                Some(Sent::new())
            }
            Action::Propose => {
                self.node.propose(self.clock, "x".into()).ok()?;
                Some(self.drain())
            }
            Action::Read(committed) => {
                self.node.read(self.clock, ReadId(1)).ok()?;
                self.reading = Some(*committed);
                Some(self.drain())
            }
            Action::ToggleVote(member) => self.toggle_vote(*member),
            Action::Transfer(to) => Some(self.input(Input::Transfer { to: Some(*to) })),
            Action::Link(node) => {
                let joiner = Joiner { node: *node, key: [0; 32], permission: Permission::Editor, epoch: 0 };
                Some(self.input(Input::Linked(joiner)))
            }
        }
    }

    /// Returns whether the machine has applied any command.
    pub fn has_applied(&self) -> bool {
        !self.applied.is_empty()
    }

    fn input(&mut self, input: Input) -> Sent {
        self.node.handle(self.clock, input);
        self.drain()
    }

    fn receive(&mut self, from: NodeId, message: Message) -> Sent {
        self.input(Input::Receive { from, permission: Permission::Editor, message })
    }

    /// Receives the same message from every other voter.
    fn receive_from_voters(&mut self, message: &Message) -> Sent {
        let voters: Vec<NodeId> = self.node.membership().voters().filter(|voter| *voter != self.node.id()).collect();
        voters.into_iter().flat_map(|voter| self.receive(voter, message.clone())).collect()
    }

    fn receive_heartbeat_reply(&mut self, from: NodeId, config: &Config) -> Sent {
        let marked = Marked { makes: config.makes_snapshots, ..Marked::default() };
        let body = MessageBody::HeartbeatReply { round: 0, priority: PRIORITY_DEFAULT, sent: self.clock, marked };
        self.receive(from, Message { term: self.node.term(), body })
    }

    fn sync(&mut self) -> Option<Sent> {
        let (id, write) = self.writing.take()?;
        absorb(&mut self.disk, write);
        Some(self.input(Input::Persisted(id)))
    }

    fn crash(&mut self, config: &Config) -> Sent {
        (self.writing, self.reading) = (None, None);
        self.applied.clear();
        self.node = Node::new(self.node.id(), config.clone(), 0, self.disk.clone(), self.clock);
        self.drain()
    }

    fn toggle_vote(&mut self, member: NodeId) -> Option<Sent> {
        let mut membership = self.node.membership().clone();
        let member = membership.members.get_mut(&member)?;
        member.standing = match member.standing {
            Standing::Voter => Standing::Learner,
            Standing::Learner => Standing::Voter,
        };
        self.node.change(membership).ok()?;
        Some(self.drain())
    }

    /// Carries out the node's effects.
    fn drain(&mut self) -> Sent {
        let mut sent = Sent::new();
        while let Some(effect) = self.node.poll() {
            match effect {
                Effect::Persist { id, write } => {
                    assert!(self.writing.is_none(), "one write is in progress at a time");
                    self.writing = Some((id, write));
                }
                Effect::Send { to, message } => sent.push((to, message)),
                Effect::Apply(batch) => batch.commands().for_each(|command| self.apply(command)),
                Effect::Snapshot { position } => {
                    let input = Input::Snapshotted { index: position.index, state: self.state() };
                    self.node.handle(self.clock, input);
                }
                Effect::Restore(snapshot) => self.restore(&snapshot),
                Effect::Read { outcome, .. } => {
                    let committed = self.reading.take().expect("a read is in progress");
                    self.read = outcome.ok().map(|_| self.node.applied() >= committed);
                }
                Effect::Settled { .. } | Effect::Unlink(_) => {}
            }
        }
        self.node.forget_counts();
        sent
    }

    fn apply(&mut self, command: &Command) {
        let last = self.applied.entry(command.author).or_default();
        assert_eq!(command.serial, last.next(), "each command is applied once, in its author's order");
        *last = command.serial;
    }

    /// Returns the game's state: each author with its last serial.
    fn state(&self) -> Bytes {
        let pairs = self.applied.iter().map(|(author, serial)| [author.0.to_le_bytes(), serial.0.to_le_bytes()]);
        pairs.flatten().flatten().collect()
    }

    fn restore(&mut self, snapshot: &Snapshot) {
        let numbers = snapshot.state.as_chunks().0.iter().map(|bytes| u64::from_le_bytes(*bytes));
        let numbers: Vec<u64> = numbers.collect();
        self.applied = numbers.as_chunks().0.iter().map(|&[node, serial]| (NodeId(node), Serial(serial))).collect();
    }
}
