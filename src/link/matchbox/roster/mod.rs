//! The nodes that one socket may connect to: the paths to each, and the attempts under way.
//!
//! A node found through several servers and through members is still called only once. Of any two nodes, the one with
//! the greater id calls. A newcomer at a server is a stranger until it says which node it is, so the peers there greet
//! it first. matchbox can connect to an id only once, so every attempt gets a new id. This way, a broken connection can
//! be replaced.

#[cfg(test)]
mod tests;

use super::{
    backoff::backoff,
    remote::{AttemptIds, Need, Remote, SignalPath},
    signal::{Signal, SignalBody, Step},
};
use crate::{
    link::CROWD_PEERS,
    raft::{Moment, NodeId},
};
use matchbox_socket::PeerId;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    time::Duration,
};

/// The maximum number of known nodes, and of strangers.
pub const REMOTES_MAX: usize = 512;
/// The maximum number of this node's calls in progress. Forty handshakes at once would all be too slow to finish.
const CALLS_AT_ONCE_MAX: usize = 4;

/// The delay before an unanswered greeting is repeated. It doubles each time.
const GREET_AGAIN_MIN: Duration = Duration::from_secs(2);
/// The longest delay between two greetings.
const GREET_AGAIN_MAX: Duration = Duration::from_secs(300);

/// What the signaling client has to do.
#[derive(Debug, PartialEq)]
pub(super) enum Action {
    /// Have matchbox begin an attempt with this id.
    Call(PeerId),
    /// Pass a peer's step to matchbox. An offer begins the attempt with this id.
    Receive(PeerId, Step),
    /// Send a signal to a node.
    Send(SignalPath, Signal),
}

/// All nodes that one socket may connect to.
pub(super) struct Roster {
    own: NodeId,
    incarnation: u64,
    ids: AttemptIds,
    /// The number of calls made.
    calls: u64,
    remotes: BTreeMap<NodeId, Remote>,
    /// The node of each attempt, by matchbox's id.
    attempts: BTreeMap<PeerId, NodeId>,
    strangers: BTreeMap<SignalPath, Greeting>,
    actions: VecDeque<Action>,
}

/// When to greet a stranger again, and how many greetings went unanswered.
struct Greeting {
    again_at: Moment,
    failures: u32,
}

impl Roster {
    pub(super) fn new(own: NodeId, incarnation: u64) -> Self {
        Self {
            own,
            incarnation,
            ids: AttemptIds::default(),
            calls: 0,
            remotes: BTreeMap::new(),
            attempts: BTreeMap::new(),
            strangers: BTreeMap::new(),
            actions: VecDeque::new(),
        }
    }

    /// Returns the next action.
    pub(super) fn poll(&mut self) -> Option<Action> {
        self.actions.pop_front()
    }

    /// Greets a peer that joined the room at a server.
    pub(super) fn peer_joined(&mut self, now: Moment, path: SignalPath) {
        if self.strangers.len() < REMOTES_MAX {
            self.strangers.insert(path, Greeting { again_at: now + GREET_AGAIN_MIN, failures: 0 });
            self.send(path, SignalBody::Here);
        }
    }

    /// Removes the path to a peer that left a server. matchbox isn't notified, because the connection may still work.
    pub(super) fn peer_left(&mut self, path: SignalPath) {
        self.remove_paths(|other| other == path);
    }

    /// Removes all paths through a server.
    pub(super) fn lose_server(&mut self, server: usize) {
        self.remove_paths(|path| path.server() == Some(server));
    }

    /// Handles a signal from another node.
    pub(super) fn receive(&mut self, now: Moment, path: SignalPath, signal: Signal) {
        let Signal { node, incarnation, body } = signal;
        let forged = matches!(path, SignalPath::Members(sender) if sender != node);
        // A copy of this node's store connects under a neighbouring id, so that the sessions can recognise it.
        let node = match incarnation.cmp(&self.incarnation) {
            order if node == self.own => NodeId(node.0.saturating_add_signed(order as i64)),
            _ => node,
        };
        if node == self.own || forged || !self.make_room(node) {
            return;
        }
        self.strangers.remove(&path);
        let remote = self.remotes.entry(node).or_default();
        if remote.incarnation.is_some_and(|known| known != incarnation)
            && let Some(old) = std::mem::take(remote).attempt
        {
            self.attempts.remove(&old.id);
        }
        remote.incarnation = Some(incarnation);
        remote.add_path(path);
        match body {
            SignalBody::Here if node < self.own => remote.greeted(now),
            SignalBody::Here => self.send(path, SignalBody::Here),
            SignalBody::Attempt { number, step } => self.receive_step(now, node, path, number, step),
        }
    }

    /// Connects to a node through members, if it is our turn to call.
    pub(super) fn seek(&mut self, now: Moment, node: NodeId) {
        if node < self.own && self.make_room(node) {
            let remote = self.remotes.entry(node).or_default();
            remote.add_path(SignalPath::Members(node));
            remote.schedule_replacement(now);
        }
    }

    /// Removes the path to a node through members.
    pub(super) fn stop_seeking(&mut self, node: NodeId) {
        self.remove_paths(|path| path == SignalPath::Members(node));
    }

    /// In a crowd, postpones each call until `need` asks for it. It also gets the number of nodes with lower ids.
    pub(super) fn postpone_calls(&mut self, now: Moment, need: impl Fn(usize, &Remote) -> Need) {
        let latest = match self.head_count() {
            0..=2 => Need::Now,
            // These may be the first of a crowd.
            3..=CROWD_PEERS => Need::Soon,
            _ => Need::NotYet,
        };
        let callees = self.remotes.range_mut(..self.own).map(|(_, remote)| remote);
        for (rank, remote) in callees.filter(|remote| remote.is_present()).enumerate() {
            remote.set_need(now, need(rank, remote).min(latest));
        }
    }

    /// Returns how many other nodes there are at least. Behind a slow server, most of a crowd are still strangers.
    pub(super) fn head_count(&self) -> usize {
        let mut at_servers = BTreeMap::<usize, usize>::new();
        let paths = self.strangers.keys().chain(self.remotes.values().flat_map(|remote| &remote.paths));
        paths.filter_map(|path| path.server()).for_each(|server| *at_servers.entry(server).or_default() += 1);
        at_servers.into_values().fold(self.remotes.values().filter(|remote| remote.is_present()).count(), usize::max)
    }

    /// Makes the calls and repeats the greetings that are due.
    pub(super) fn tick(&mut self, now: Moment) {
        let due = self.remotes.range(..self.own).filter_map(|(node, remote)| Some((remote.deadline()?, *node)));
        for (_, node) in due.filter(|(due, _)| *due <= now).collect::<BTreeSet<_>>() {
            if self.next_turn() > now {
                break;
            }
            self.call(now, node);
        }
        let mut greeted = Vec::new();
        for remote in self.remotes.values_mut() {
            if remote.greet_at.take_if(|due| *due <= now).is_some() {
                greeted.extend(remote.paths.iter().filter(|path| path.server().is_some()));
            }
        }
        for (path, greeting) in self.strangers.iter_mut().filter(|(_, greeting)| greeting.again_at <= now) {
            greeting.failures += 1;
            greeting.again_at = now + backoff(GREET_AGAIN_MIN, greeting.failures, GREET_AGAIN_MAX);
            greeted.push(*path);
        }
        greeted.into_iter().for_each(|path| self.send(path, SignalBody::Here));
    }

    /// Returns when [`tick`](Self::tick) is next due.
    pub(super) fn deadline(&self) -> Option<Moment> {
        let calls = self.remotes.range(..self.own).filter_map(|(_, remote)| remote.deadline());
        let calls = calls.min().map(|due| due.max(self.next_turn())).into_iter();
        let greetings = self.strangers.values().map(|greeting| greeting.again_at);
        calls.chain(greetings).chain(self.remotes.values().filter_map(|remote| remote.greet_at)).min()
    }

    /// Addresses a step of the attempt `id`. Returns `None` if that attempt was abandoned.
    pub(super) fn address(&self, id: PeerId, step: Step) -> Option<(SignalPath, Signal)> {
        let attempt = self.remotes.get(self.attempts.get(&id)?)?.attempt.as_ref()?;
        let body = SignalBody::Attempt { number: attempt.number, step };
        Some((attempt.path, self.signal(body)))
    }

    /// Records that the attempt `id` led to a connection.
    pub(super) fn connected(&mut self, id: PeerId) {
        if let Some((_, remote)) = self.remote_of(id) {
            remote.connected();
        }
    }

    /// Records that pings on the connection made by the attempt `id` go unanswered.
    pub(super) fn stalled(&mut self, now: Moment, id: PeerId) {
        if let Some((_, remote)) = self.remote_of(id) {
            remote.stalled(now);
        }
    }

    /// Records that the connection made by the attempt `id` broke.
    pub(super) fn broken(&mut self, now: Moment, id: PeerId) {
        if let Some((node, remote)) = self.remote_of(id) {
            remote.broken(now);
            self.attempts.remove(&id);
            self.forget_unreachable(node);
        }
    }

    /// Records that the connection made by the attempt `id` was closed on purpose.
    pub(super) fn closed(&mut self, id: PeerId) {
        if let Some((_, remote)) = self.remote_of(id) {
            remote.closed();
        }
    }

    /// Returns the known nodes.
    pub(super) fn remotes(&self) -> &BTreeMap<NodeId, Remote> {
        &self.remotes
    }

    /// Returns this node's greeting.
    pub(super) fn greeting(&self) -> Signal {
        self.signal(SignalBody::Here)
    }

    /// Returns the number of nodes or strangers, whichever is greater.
    #[cfg(any(test, feature = "playtest"))]
    pub(super) fn known(&self) -> usize {
        self.remotes.len().max(self.strangers.len())
    }

    fn remote_of(&mut self, id: PeerId) -> Option<(NodeId, &mut Remote)> {
        let node = *self.attempts.get(&id)?;
        Some((node, self.remotes.get_mut(&node)?))
    }

    /// Returns whether there is room for this node. Forgets a settled node without a path if necessary.
    fn make_room(&mut self, node: NodeId) -> bool {
        if self.remotes.len() >= REMOTES_MAX && !self.remotes.contains_key(&node) {
            let idle = self.remotes.iter().find(|(_, remote)| remote.settled && remote.paths.is_empty());
            let Some(idle) = idle.map(|(node, _)| *node) else { return false };
            self.forget(idle);
        }
        true
    }

    fn remove_paths(&mut self, is_lost: impl Fn(SignalPath) -> bool) {
        self.strangers.retain(|path, _| !is_lost(*path));
        let known: Vec<NodeId> = self.remotes.keys().copied().collect();
        for node in known {
            let Some(remote) = self.remotes.get_mut(&node) else { continue };
            remote.paths.retain(|path| !is_lost(*path));
            self.forget_unreachable(node);
        }
    }

    fn forget_unreachable(&mut self, node: NodeId) {
        if self.remotes.get(&node).is_some_and(|remote| remote.paths.is_empty() && !remote.settled) {
            self.forget(node);
        }
    }

    fn forget(&mut self, node: NodeId) {
        if let Some(attempt) = self.remotes.remove(&node).and_then(|remote| remote.attempt) {
            self.attempts.remove(&attempt.id);
        }
    }

    /// Returns when another call may begin, unless one of those in progress ends sooner.
    fn next_turn(&self) -> Moment {
        let mut ends: Vec<Moment> = self.remotes.range(..self.own).filter_map(|(_, it)| it.turn_ends_at()).collect();
        ends.sort_unstable();
        ends.into_iter().nth_back(CALLS_AT_ONCE_MAX - 1).unwrap_or(Moment::ZERO)
    }

    fn call(&mut self, now: Moment, node: NodeId) {
        let Some(path) = self.remotes.get_mut(&node).and_then(Remote::next_path) else { return };
        self.calls += 1;
        let id = self.begin(now, node, self.calls, path);
        self.actions.push_back(Action::Call(id));
    }

    /// Handles a step of an attempt. Only an offer from a node that has to call us begins a new one.
    fn receive_step(&mut self, now: Moment, node: NodeId, path: SignalPath, number: u64, step: Step) {
        let Some(remote) = self.remotes.get_mut(&node) else { return };
        let id = match (&step, remote.attempt) {
            (Step::Offer(_), _) if node > self.own && remote.accepts_call(now, number) => {
                self.begin(now, node, number, path)
            }
            (Step::Answer(..) | Step::Candidate(_), Some(attempt)) if attempt.number == number => attempt.id,
            _ => return,
        };
        self.actions.push_back(Action::Receive(id, step));
    }

    fn begin(&mut self, now: Moment, node: NodeId, number: u64, path: SignalPath) -> PeerId {
        let id = self.ids.fresh();
        if let Some(old) = self.remotes.entry(node).or_default().begin(now, number, id, path) {
            self.attempts.remove(&old);
        }
        self.attempts.insert(id, node);
        id
    }

    fn signal(&self, body: SignalBody) -> Signal {
        Signal { node: self.own, incarnation: self.incarnation, body }
    }

    fn send(&mut self, path: SignalPath, body: SignalBody) {
        let signal = self.signal(body);
        self.actions.push_back(Action::Send(path, signal));
    }
}
