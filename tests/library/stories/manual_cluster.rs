//! Several nodes whose messages arrive only when the test delivers them.

use crate::lab::Setup;
use bevy_quorum::raft::{
    ChangeRefused, Config, Durable, Effect, Input, LogIndex, Membership, Message, MessageBody, Moment, Node, NodeId,
    Permission, Role,
};
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

/// Long enough for a leader to resend what was lost.
const RETRY: Duration = Duration::from_millis(200);

pub struct ManualCluster {
    pub nodes: BTreeMap<u64, Node>,
    /// All undelivered messages with their sender and receiver, oldest first.
    pub in_flight: VecDeque<(u64, u64, Message)>,
    pub now: Moment,
}

impl ManualCluster {
    /// Creates voters, numbered from 1, followed by newcomers with empty disks.
    pub fn new(voters: u64, newcomers: u64, config: &Config) -> Self {
        let ids: Vec<NodeId> = (1..=voters).map(NodeId).collect();
        let founded = Setup::with_members(&ids, &[]).disk;
        let disk = |id| if id <= voters { founded.clone() } else { Durable::default() };
        let node = |id| (id, Node::new(NodeId(id), config.clone(), 7, disk(id), Moment::ZERO));
        Self { nodes: (1..=voters + newcomers).map(node).collect(), in_flight: VecDeque::new(), now: Moment::ZERO }
    }

    pub fn node(&mut self, id: u64) -> &mut Node {
        self.nodes.get_mut(&id).expect("the node exists")
    }

    pub fn input(&mut self, id: u64, input: Input) {
        let now = self.now;
        self.node(id).handle(now, input);
        self.drain(id);
    }

    fn drain(&mut self, id: u64) {
        while let Some(effect) = self.node(id).poll() {
            match effect {
                Effect::Persist { id: write, .. } => self.input(id, Input::Persisted(write)),
                Effect::Send { to, message } => self.in_flight.push_back((id, to.0, message)),
                _ => {}
            }
        }
    }

    /// Advances the clock until a leader considers unanswered messages lost, then wakes that leader.
    pub fn retry(&mut self, leader: u64) {
        self.now = self.now + RETRY;
        self.input(leader, Input::Wake);
    }

    /// Delivers the oldest message that `selects` accepts. Returns `false` if there is none.
    pub fn deliver(&mut self, selects: impl Fn(u64, u64, &Message) -> bool) -> bool {
        let index = self.in_flight.iter().position(|(from, to, message)| selects(*from, *to, message));
        let Some((from, to, message)) = index.and_then(|index| self.in_flight.remove(index)) else { return false };
        self.input(to, Input::Receive { from: NodeId(from), permission: Permission::Editor, message });
        true
    }

    /// Lets a leader replicate to the nodes in `group` until it has nothing more to send. All other messages are lost.
    pub fn replicate(&mut self, leader: u64, group: &[u64]) {
        for _ in 0..5 {
            self.retry(leader);
            while self.deliver(|from, to, _| group.contains(&from) && group.contains(&to)) {}
            self.in_flight.clear();
        }
    }

    /// Lets a node campaign up to three times while only `voters` hear from it. Returns whether it was elected, which
    /// no other node knows yet.
    pub fn campaign(&mut self, candidate: u64, voters: &[u64]) -> bool {
        let takes_part = |node| node == candidate || voters.contains(&node);
        (0..3).any(|_| {
            self.miss_leader(candidate);
            while self.deliver(|from, to, message| takes_part(from) && takes_part(to) && is_about_votes(message)) {}
            self.in_flight.clear();
            self.node(candidate).role() == Role::Leader
        })
    }

    /// Lets time pass until a node becomes a candidate. By then, no node has heard from a leader for a long time.
    fn miss_leader(&mut self, candidate: u64) {
        self.now = self.now + Duration::from_secs(10);
        self.input(candidate, Input::Wake);
        while self.node(candidate).role() != Role::Candidate {
            self.in_flight.clear();
            self.now = self.node(candidate).deadline();
            self.input(candidate, Input::Wake);
        }
    }

    pub fn change(&mut self, leader: u64, change: fn(&mut Membership)) -> Result<LogIndex, ChangeRefused> {
        let mut membership = self.node(leader).membership().clone();
        change(&mut membership);
        let changed = self.node(leader).change(membership);
        self.drain(leader);
        changed
    }

    pub fn propose(&mut self, author: u64, text: &'static str) {
        let now = self.now;
        self.node(author).propose(now, text.into()).expect("the outbox has room");
        self.drain(author);
    }

    /// Returns whether two nodes have committed different entries at the same index.
    pub fn is_split(&self) -> bool {
        self.nodes.values().any(|one| {
            self.nodes.values().any(|other| {
                let both = one.commit().min(other.commit()).0;
                (1..=both).any(|index| one.entry(LogIndex(index)) != other.entry(LogIndex(index)))
            })
        })
    }
}

fn is_about_votes(message: &Message) -> bool {
    use MessageBody::{PreVote, PreVoteReply, Vote, VoteReply};
    matches!(message.body, PreVote { .. } | PreVoteReply { .. } | Vote { .. } | VoteReply { .. })
}
