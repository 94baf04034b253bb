//! Nodes that exchange blobs over simulated WebRTC connections, in virtual time.
//!
//! Every node has an uplink and a downlink with a queue each. A full queue drops packets. Each pair of nodes has a
//! connection with SCTP's congestion control.

// The benchmark and the tests use different parts of this.
#![allow(dead_code)]

mod association;

use association::{Association, TIMEOUT};
use bevy_quorum::{
    blobs::{BlobEffect, BlobId, BlobKey, BlobMessage, BlobProblem, Content, Priority, Transfers},
    link::Plane,
    raft::{Moment, NodeId},
    wire::{GroupSet, encode},
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// What UDP, DTLS, SCTP and a frame add to each message, in bytes.
const OVERHEAD_BYTES: usize = 110;
/// The size of a packet full of data, and of a consensus message with a short command.
const PACKET_BYTES: usize = 1_100;
const COMMAND_BYTES: usize = 300;
/// How much a queue holds.
const QUEUE: Duration = Duration::from_millis(150);
/// The space for the blobs of a node, unless a test changes it.
const SPACE: usize = 64 << 20;

/// The connection of a node, in both directions.
#[derive(Clone, Copy, Debug)]
pub struct Line {
    pub bytes_per_second: u64,
    pub delay: Duration,
    pub loss_permille: u64,
}

/// How a node treats others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Character {
    #[default]
    Honest,
    /// Changes a byte in every piece.
    Lies,
    /// Says what it has, but never gives it to anybody.
    Stalls,
    /// Claims to have everything, and never says anything else.
    Boasts,
}

pub struct Node {
    pub transfers: Transfers,
    pub line: Line,
    pub character: Character,
    /// The space for its blobs, in bytes.
    pub space: usize,
    /// The bytes that it has sent.
    pub sent: u64,
    /// The bytes that it has received on reliable channels of consensus connections.
    pub received: u64,
    pub complete: BTreeSet<BlobKey>,
    pub problems: Vec<(BlobKey, BlobProblem)>,
    /// What it has stored: the hashes and the parts of each blob.
    pub disk: BTreeMap<(Option<u8>, BlobKey), Bytes>,
    is_online: bool,
    up_free: Moment,
    down_free: Moment,
}

/// A message on its way.
#[derive(Clone)]
pub struct Flight {
    from: usize,
    to: usize,
    load: Load,
    bytes: u64,
    sent: Moment,
}

#[derive(Clone)]
enum Load {
    Blob(BlobMessage),
    /// Data on a reliable channel of the consensus connection.
    Bytes,
    /// A consensus message for a command that was proposed at this time. It continues to the other nodes.
    Command(Moment, Vec<usize>),
}

impl Load {
    fn plane(&self) -> Plane {
        if let Self::Blob(_) = self { Plane::Bulk } else { Plane::Consensus }
    }

    fn is_reliable(&self, pieces_are_reliable: bool) -> bool {
        if let Self::Blob(message) = self { pieces_are_reliable || message.is_reliable() } else { true }
    }
}

/// What happens to a message.
enum Event {
    ReachesDownlink(Flight),
    Arrives(Flight),
    IsAcknowledged(Flight),
    IsLost(Flight),
}

pub struct Network {
    pub now: Moment,
    pub nodes: Vec<Node>,
    events: BTreeMap<(Moment, u64), Event>,
    /// By sender and receiver.
    associations: BTreeMap<(usize, usize, Plane), Association>,
    /// Whether lost pieces of blobs are sent again by SCTP.
    pub pieces_are_reliable: bool,
    /// How long each command took.
    pub commands: Vec<Duration>,
    counted: u64,
    random: u64,
}

impl Network {
    pub fn new(seed: u64, lines: &[Line]) -> Self {
        let nodes = lines.iter().enumerate().map(|(number, line)| Node {
            transfers: Transfers::new(seed + number as u64, SPACE),
            line: *line,
            character: Character::Honest,
            space: SPACE,
            sent: 0,
            received: 0,
            complete: BTreeSet::new(),
            problems: Vec::new(),
            disk: BTreeMap::new(),
            is_online: true,
            up_free: Moment::ZERO,
            down_free: Moment::ZERO,
        });
        let nodes = nodes.collect();
        let (events, associations) = (BTreeMap::new(), BTreeMap::new());
        let mut network = Self {
            now: Moment::ZERO,
            nodes,
            events,
            associations,
            pieces_are_reliable: false,
            commands: Vec::new(),
            counted: 0,
            random: seed,
        };
        network.connect();
        network
    }

    /// Returns a random number below `sides`.
    pub fn below(&mut self, sides: u64) -> u64 {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.random >> 33) % sides
    }

    pub fn add(&mut self, node: usize, content: &Content) {
        self.nodes[node].transfers.add(self.now, content);
        self.carry_out(node);
    }

    pub fn want(&mut self, node: usize, content: &Content) {
        self.nodes[node].transfers.want(self.now, content.key(), Priority::Normal);
        self.carry_out(node);
    }

    /// Limits the space for a node's blobs.
    pub fn set_space(&mut self, node: usize, bytes: usize) {
        self.nodes[node].space = bytes;
        self.restart(node);
    }

    /// Changes a byte in one of the parts that a node has stored.
    pub fn damage_disk(&mut self, node: usize) {
        let count = self.nodes[node].disk.len() as u64;
        let chosen = self.below(count.max(1)) as usize;
        if let Some(part) = self.nodes[node].disk.values_mut().nth(chosen) {
            let mut changed = part.to_vec();
            changed.iter_mut().take(1).for_each(|byte| *byte ^= 1);
            *part = changed.into();
        }
    }

    /// Connects or disconnects a node.
    pub fn set_online(&mut self, node: usize, is_online: bool) {
        self.nodes[node].is_online = is_online;
        self.associations.retain(|(from, to, _), _| *from != node && *to != node);
        self.connect();
    }

    /// Restarts a node with what it has stored.
    pub fn restart(&mut self, node: usize) {
        let seed = self.below(u64::MAX);
        let node = &mut self.nodes[node];
        node.transfers = Transfers::new(seed, node.space);
        node.complete.clear();
        node.problems.clear();
        for ((group, blob), bytes) in &node.disk {
            node.transfers.restore(*blob, *group, bytes.clone());
        }
        self.connect();
    }

    fn connect(&mut self) {
        let online: BTreeSet<NodeId> =
            self.nodes.iter().enumerate().filter(|(_, node)| node.is_online).map(|(number, _)| id(number)).collect();
        for number in 0..self.nodes.len() {
            let mut others = online.clone();
            if !others.remove(&id(number)) {
                others.clear();
            }
            self.nodes[number].transfers.set_peers(self.now, &others);
            for other in others {
                let time = self.round_trip(number, (other.0 - 1) as usize);
                self.nodes[number].transfers.record_round_trip(self.now, other, time);
            }
            self.carry_out(number);
        }
    }

    /// Runs until a condition holds. Returns how long that took, or `None` if it takes longer than `limit`.
    pub fn run_until(&mut self, limit: Duration, mut done: impl FnMut(&Self) -> bool) -> Option<Duration> {
        let start = self.now;
        while !done(self) {
            let timers = self.nodes.iter().map(|node| node.transfers.deadline()).min().unwrap_or(Moment::NEVER);
            let next = self.events.first_key_value().map_or(Moment::NEVER, |((due, _), _)| *due).min(timers);
            if next > start + limit {
                self.now = start + limit;
                return None;
            }
            self.now = self.now.max(next);
            while let Some(event) = self.events.first_entry().filter(|event| event.key().0 <= self.now) {
                let event = event.remove();
                self.handle(event);
            }
            for number in 0..self.nodes.len() {
                self.carry_out(number);
            }
        }
        Some(self.now - start)
    }

    fn carry_out(&mut self, number: usize) {
        self.nodes[number].transfers.tick(self.now);
        let (used, space) = (self.nodes[number].transfers.bytes_used(), self.nodes[number].space);
        assert!(used <= space, "node {number} uses {used} of {space} bytes");
        for effect in self.nodes[number].transfers.take_effects() {
            let node = &mut self.nodes[number];
            match effect {
                BlobEffect::Send { to, message } => self.send(number, (to.0 - 1) as usize, message),
                BlobEffect::Store { blob, group, bytes } => {
                    node.disk.insert((group, blob), bytes);
                }
                BlobEffect::Remove(blob) => node.disk.retain(|(_, stored), _| *stored != blob),
                BlobEffect::Complete(blob) => {
                    if let Some(bytes) = node.transfers.content(blob) {
                        assert_eq!(BlobId::of(&bytes), blob.id, "node {number} has wrong bytes");
                        node.complete.insert(blob);
                    }
                }
                BlobEffect::Unavailable(blob, problem) => node.problems.push((blob, problem)),
            }
        }
    }

    fn send(&mut self, from: usize, to: usize, mut message: BlobMessage) {
        match self.nodes[from].character {
            Character::Honest => {}
            Character::Lies => {
                if let BlobMessage::Piece { bytes, .. } = &mut message {
                    let mut changed = bytes.to_vec();
                    changed.iter_mut().take(1).for_each(|byte| *byte ^= 1);
                    *bytes = changed.into();
                }
            }
            Character::Stalls if matches!(message, BlobMessage::Piece { .. }) => return,
            Character::Stalls => {}
            Character::Boasts => match message {
                BlobMessage::Holds { ref mut groups, .. } => *groups = GroupSet::ALL,
                _ => return,
            },
        }
        let bytes = encode(&message).unwrap().len();
        self.enqueue(from, to, Load::Blob(message), bytes);
    }

    /// Sends data on a reliable channel of the consensus connection.
    pub fn send_bytes(&mut self, from: usize, to: usize, bytes: usize) {
        (0..bytes / PACKET_BYTES).for_each(|_| self.enqueue(from, to, Load::Bytes, PACKET_BYTES));
    }

    /// Sends a small message from the first node to the last, past all others.
    pub fn send_command(&mut self, path: &[usize]) {
        self.enqueue(path[0], path[1], Load::Command(self.now, path[1..].to_vec()), COMMAND_BYTES);
    }

    fn enqueue(&mut self, from: usize, to: usize, load: Load, bytes: usize) {
        let (plane, bytes) = (load.plane(), (bytes + OVERHEAD_BYTES) as u64);
        let flight = Flight { from, to, load, bytes, sent: self.now };
        self.associations.entry((from, to, plane)).or_default().pending.push_back(flight);
        self.transmit(from, to, plane);
    }

    /// Sends as much as the congestion window allows.
    fn transmit(&mut self, from: usize, to: usize, plane: Plane) {
        while let Some(flight) = self.associations.get_mut(&(from, to, plane)).and_then(Association::next) {
            let flight = Flight { sent: self.now, ..flight };
            let (node, mut due) = (&mut self.nodes[from], self.now);
            node.sent += flight.bytes;
            let [up, down] = [from, to].map(|node| self.nodes[node].line);
            let is_lost = !queue(&mut due, &mut self.nodes[from].up_free, flight.bytes, up)
                | (self.below(1_000) < up.loss_permille.max(down.loss_permille));
            if is_lost {
                self.schedule(due + self.round_trip(from, to), Event::IsLost(flight));
            } else {
                self.schedule(due + up.delay + down.delay, Event::ReachesDownlink(flight));
            }
        }
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::ReachesDownlink(flight) => {
                let (node, mut due) = (&mut self.nodes[flight.to], self.now);
                if queue(&mut due, &mut node.down_free, flight.bytes, node.line) {
                    self.schedule(due, Event::Arrives(flight));
                } else {
                    self.schedule(due + self.round_trip(flight.from, flight.to) / 2, Event::IsLost(flight));
                }
            }
            Event::Arrives(flight) => {
                let (from, to) = (flight.from, flight.to);
                self.schedule(self.now + self.round_trip(from, to) / 2, Event::IsAcknowledged(flight.clone()));
                if self.nodes[from].is_online && self.nodes[to].is_online {
                    self.receive(flight);
                }
            }
            Event::IsAcknowledged(flight) => {
                self.association(&flight).acknowledge(&flight);
                self.transmit(flight.from, flight.to, flight.load.plane());
            }
            Event::IsLost(flight) => {
                let now = self.now;
                if !self.association(&flight).lose(now, &flight) {
                    return self.schedule(flight.sent + TIMEOUT, Event::IsLost(flight));
                }
                let (from, to, plane) = (flight.from, flight.to, flight.load.plane());
                if flight.load.is_reliable(self.pieces_are_reliable) {
                    self.association(&flight).pending.push_front(flight);
                }
                self.transmit(from, to, plane);
            }
        }
    }

    fn receive(&mut self, Flight { from, to, load, bytes, .. }: Flight) {
        match load {
            Load::Blob(message) => {
                self.nodes[to].transfers.receive(self.now, id(from), message);
                self.carry_out(to);
            }
            Load::Bytes => self.nodes[to].received += bytes - OVERHEAD_BYTES as u64,
            Load::Command(proposed, path) => match path[..] {
                [_, next, ..] => self.enqueue(to, next, Load::Command(proposed, path[1..].to_vec()), COMMAND_BYTES),
                _ => self.commands.push(self.now - proposed),
            },
        }
    }

    fn association(&mut self, flight: &Flight) -> &mut Association {
        self.associations.entry((flight.from, flight.to, flight.load.plane())).or_default()
    }

    /// Returns how long a packet and its acknowledgement take without queues.
    fn round_trip(&self, from: usize, to: usize) -> Duration {
        (self.nodes[from].line.delay + self.nodes[to].line.delay) * 2
    }

    fn schedule(&mut self, due: Moment, event: Event) {
        self.counted += 1;
        self.events.insert((due, self.counted), event);
    }
}

/// Passes a packet through a queue. Returns `false` if there is no space.
fn queue(due: &mut Moment, free: &mut Moment, bytes: u64, line: Line) -> bool {
    let start = (*due).max(*free);
    if start - *due > QUEUE {
        return false;
    }
    *free = start + Duration::from_nanos(bytes * 1_000_000_000 / line.bytes_per_second);
    *due = *free;
    true
}

fn id(node: usize) -> NodeId {
    NodeId(node as u64 + 1)
}
