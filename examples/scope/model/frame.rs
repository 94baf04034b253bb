//! Frames: what a cluster looks like after each step.

use super::sentence;
use bevy_quorum::{
    playtest::{Cluster, Observation},
    raft::{Entry, LogIndex, Message, NodeId, Payload, Role, Term},
};
use std::{sync::Arc, time::Duration};

/// The number of entries at the end of a log that a frame has.
const CELLS_MAX: u64 = 24;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Frame {
    pub time: Duration,
    /// What has happened, and why.
    pub sentence: String,
    /// Whether that was only a heartbeat or its answer.
    pub is_routine: bool,
    /// The node that has acted.
    pub actor: Option<u64>,
    pub nodes: Vec<NodeView>,
    pub flights: Vec<Flight>,
    /// The pairs whose link is cut, with the smaller number first.
    pub cuts: Vec<(u64, u64)>,
    /// The numbers of events and of acts that lead here.
    pub events: u32,
    pub acts: usize,
}

/// A node, or its disk while it is down.
#[derive(Clone, Debug, PartialEq)]
pub struct NodeView {
    pub number: u64,
    /// `None` while it is down.
    pub role: Option<Role>,
    pub term: Term,
    pub vote: Option<u64>,
    /// The voters in its configuration.
    pub voters: Vec<u64>,
    /// What is left of its election timer, and the longest time that this usually has.
    pub timer: Option<(Duration, Duration)>,
    pub commit: u64,
    /// The last index that its snapshot covers.
    pub snapshot: u64,
    pub log: Vec<Cell>,
}

/// An entry of a log.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Cell {
    pub index: u64,
    pub term: Term,
    pub label: &'static str,
}

/// A message on its way.
#[derive(Clone, Debug, PartialEq)]
pub struct Flight {
    pub id: u64,
    pub from: u64,
    pub to: u64,
    pub sent: Duration,
    pub arrives: Duration,
    pub message: Arc<Message>,
}

/// Takes the frames of a cluster.
#[derive(Default)]
pub struct Camera {
    pub frames: Vec<Frame>,
    /// The messages in the last frame.
    flights: Vec<Flight>,
}

impl Camera {
    /// Takes a frame, unless the node has done nothing worth showing.
    pub fn observe(&mut self, cluster: &Cluster, seen: &Observation) {
        let is_new = |id: u64| self.flights.iter().all(|known| known.id != id);
        let sent: Vec<_> = cluster.in_flight().filter(|it| it.from == seen.node && is_new(it.id)).collect();
        if let Some((sentence, is_routine)) = sentence::explain(seen, &sent) {
            let frame = Frame { sentence, is_routine, actor: Some(seen.node), ..self.take(cluster) };
            self.frames.push(frame);
        }
    }

    pub fn take(&mut self, cluster: &Cluster) -> Frame {
        let time = cluster.elapsed();
        let flights = cluster.in_flight().map(|it| match self.flights.iter().find(|known| known.id == it.id) {
            Some(known) => Flight { arrives: it.arrives, ..known.clone() },
            None => Flight {
                id: it.id,
                from: it.from,
                to: it.to,
                sent: time,
                arrives: it.arrives,
                message: it.message.clone().into(),
            },
        });
        self.flights = flights.collect();
        let pairs = cluster.numbers().flat_map(|b| (1..b).map(move |a| (a, b)));
        let cuts = pairs.filter(|&(a, b)| cluster.is_cut(a, b) || cluster.is_cut(b, a)).collect();
        let nodes = cluster.numbers().map(|number| NodeView::of(cluster, number)).collect();
        Frame { time, nodes, flights: self.flights.clone(), cuts, ..Frame::default() }
    }
}

impl Frame {
    pub fn node(&self, number: u64) -> Option<&NodeView> {
        self.nodes.iter().find(|node| node.number == number)
    }
}

impl NodeView {
    fn of(cluster: &Cluster, number: u64) -> Self {
        let (disk, node) = (cluster.disk(number), cluster.is_running(number).then(|| cluster.node(number)));
        let ballot = node.map_or(disk.ballot, |node| node.ballot());
        let entries: Vec<&Entry> = match node {
            Some(node) => (node.last().0.saturating_sub(CELLS_MAX) + 1..=node.last().0)
                .filter_map(|it| node.entry(LogIndex(it)))
                .collect(),
            None => disk.log.iter().rev().take(CELLS_MAX as usize).rev().collect(),
        };
        let cell = |entry: &Entry| Cell { index: entry.index.0, term: entry.term, label: label(entry) };
        Self {
            number,
            role: node.map(|node| node.role()),
            term: ballot.term,
            vote: ballot.vote.map(|NodeId(number)| number),
            voters: node.iter().flat_map(|node| node.membership().voters()).map(|voter| voter.0).collect(),
            timer: cluster.election_timer(number).zip(node.map(|node| node.election_timeout() * 3 / 2)),
            commit: node.map_or(disk.commit, |node| node.commit()).0,
            snapshot: node.map_or(disk.snapshot.as_ref(), |node| node.snapshot()).map_or(0, |it| it.position.index.0),
            log: entries.into_iter().map(cell).collect(),
        }
    }

    pub fn title(&self) -> &'static str {
        match self.role {
            None => "crashed",
            Some(Role::Leader) => "leader",
            Some(Role::Candidate) => "candidate",
            Some(Role::Follower) if self.voters.contains(&self.number) => "follower",
            Some(Role::Follower) => "learner",
            Some(Role::Waiting) => "no member",
        }
    }

    pub fn last(&self) -> u64 {
        self.log.last().map_or(self.snapshot, |cell| cell.index)
    }
}

/// Returns what an entry says, in a few letters.
pub fn label(entry: &Entry) -> &'static str {
    match &entry.payload {
        Payload::Empty => "·",
        Payload::Membership(_) => "cfg",
        Payload::Mark => "mark",
        Payload::Agreed { .. } => "ok",
        Payload::Command(command) if command.author == NodeId(0) => "new",
        Payload::Command(command) => match command.body[..] {
            [letter @ b'A'..=b'Z'] => &"ABCDEFGHIJKLMNOPQRSTUVWXYZ"[usize::from(letter - b'A')..][..1],
            _ => "cmd",
        },
    }
}
