//! The nodes that one socket may connect to: the paths to each, and the attempts under way.
//!
//! A node found through several servers and through members is still called only once. Of any two nodes, the one with
//! the greater id calls. A newcomer at a server is a stranger until it says which node it is, so the peers there greet
//! it first. matchbox can connect to an id only once, so every attempt gets a new id. This way, a broken connection can
//! be replaced.

use super::{
    backoff::backoff,
    remote::{AttemptIds, Remote, SignalPath},
    signal::{Signal, SignalBody, Step},
};
use crate::raft::{Moment, NodeId};
use matchbox_socket::PeerId;
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

/// The maximum number of known nodes, and of strangers.
pub const REMOTES_MAX: usize = 512;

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

    /// Makes the calls and repeats the greetings that are due.
    pub(super) fn tick(&mut self, now: Moment) {
        let due: Vec<NodeId> = self.remotes.keys().copied().filter(|node| self.is_due(now, *node)).collect();
        due.into_iter().for_each(|node| self.call(now, node));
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

    fn is_due(&self, now: Moment, node: NodeId) -> bool {
        node < self.own && self.remotes[&node].deadline().is_some_and(|due| due <= now)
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

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::link::matchbox::{
        remote::{CALL_AGAIN_MIN, CALL_TIMEOUT, CALLED_INTERVAL_MIN},
        samples,
    };

    const OWN: NodeId = NodeId(5);
    /// A node that calls us.
    const GREATER: NodeId = NodeId(9);
    /// A node that we call.
    const LESSER: NodeId = NodeId(1);

    fn roster() -> Roster {
        Roster::new(OWN, 70)
    }

    /// Returns the path to a peer at a server.
    fn at(server: usize) -> SignalPath {
        SignalPath::Server { server, peer: AttemptIds::default().fresh() }
    }

    fn seconds(count: u64) -> Moment {
        Moment::ZERO + Duration::from_secs(count)
    }

    fn here(node: NodeId) -> Signal {
        Signal { node, incarnation: 1, body: SignalBody::Here }
    }

    fn offer(node: NodeId, number: u64) -> Signal {
        Signal { node, incarnation: 1, body: SignalBody::Attempt { number, step: Step::Offer(samples::description()) } }
    }

    /// Returns the attempts that matchbox has been notified of since the last call.
    fn attempts(roster: &mut Roster) -> Vec<PeerId> {
        let id = |action| match action {
            Action::Call(id) | Action::Receive(id, _) => Some(id),
            Action::Send(..) => None,
        };
        std::iter::from_fn(|| roster.poll()).filter_map(id).collect()
    }

    /// Returns the attempts that are due at `now`.
    fn calls(roster: &mut Roster, now: Moment) -> Vec<PeerId> {
        roster.tick(now);
        attempts(roster)
    }

    fn path_of(roster: &Roster, id: PeerId) -> Option<SignalPath> {
        roster.address(id, Step::Offer(samples::description())).map(|(path, _)| path)
    }

    #[test]
    fn a_stranger_is_greeted_and_the_greater_node_calls() {
        let (mut roster, now) = (roster(), Moment::ZERO);
        roster.peer_joined(now, at(0));
        let greeting = Signal { node: OWN, incarnation: 70, body: SignalBody::Here };
        assert_eq!(roster.poll(), Some(Action::Send(at(0), greeting)));
        roster.receive(now, at(0), here(LESSER));
        let ids = calls(&mut roster, now);
        assert_eq!(ids.len(), 1);
        assert_eq!(path_of(&roster, ids[0]), Some(at(0)));
        roster.receive(now, at(1), here(GREATER));
        assert!(matches!(roster.poll(), Some(Action::Send(path, _)) if path == at(1)), "the caller learns our id");
        assert_eq!(calls(&mut roster, now), []);
    }

    #[test]
    fn greetings_and_calls_without_an_answer_become_rarer() {
        let mut roster = roster();
        roster.peer_joined(Moment::ZERO, at(0));
        roster.receive(Moment::ZERO, at(1), here(LESSER));
        let mut actions = 0;
        while let Some(due) = roster.deadline().filter(|due| *due < seconds(3_600)) {
            roster.tick(due);
            actions += std::iter::from_fn(|| roster.poll()).count();
        }
        assert!((20..=40).contains(&actions), "{actions} in an hour");
    }

    #[test]
    fn a_node_with_several_paths_is_called_once_and_on_another_path_after_a_failure() {
        let mut roster = roster();
        for path in [at(0), at(2)] {
            roster.receive(Moment::ZERO, path, here(LESSER));
        }
        roster.seek(Moment::ZERO, LESSER);
        let mut paths = Vec::new();
        while paths.len() < 4 {
            let due = roster.deadline().unwrap();
            let ids = calls(&mut roster, due);
            assert_eq!(ids.len(), 1);
            paths.extend(path_of(&roster, ids[0]));
        }
        assert_eq!(paths, [at(0), at(2), SignalPath::Members(LESSER), at(0)]);
    }

    #[test]
    fn a_broken_connection_is_replaced_under_another_id() {
        let (mut roster, start) = (roster(), Moment::ZERO);
        roster.receive(start, at(0), here(LESSER));
        let first = calls(&mut roster, start)[0];
        roster.connected(first);
        roster.receive(start, at(1), here(LESSER));
        assert_eq!(roster.deadline(), None, "the node is connected");
        roster.broken(start, first);
        assert_eq!(calls(&mut roster, start), []);
        let second = calls(&mut roster, start + CALL_AGAIN_MIN);
        assert_ne!([first][..], second);
        assert_eq!((path_of(&roster, first), path_of(&roster, second[0])), (None, Some(at(1))));
    }

    #[test]
    fn a_stalled_connection_is_replaced_once_its_node_greets() {
        let mut roster = roster();
        roster.receive(seconds(0), at(0), here(LESSER));
        let first = calls(&mut roster, seconds(0))[0];
        roster.connected(first);
        roster.stalled(seconds(2), first);
        roster.tick(seconds(6));
        assert_eq!(roster.poll(), Some(Action::Send(at(0), roster.greeting())));
        assert_eq!(roster.deadline(), None, "a frozen page isn't called");
        roster.receive(seconds(7), at(0), here(LESSER));
        let second = calls(&mut roster, seconds(7))[0];
        roster.connected(second);
        roster.receive(seconds(9), at(0), here(LESSER));
        assert_eq!(calls(&mut roster, seconds(9)), []);
        roster.stalled(seconds(10), second);
        assert_eq!(calls(&mut roster, seconds(10)).len(), 1, "the greeting came first");
    }

    #[test]
    fn a_node_that_left_or_was_closed_is_not_called() {
        let (mut roster, now) = (roster(), Moment::ZERO);
        for path in [at(0), at(1)] {
            roster.receive(now, path, here(LESSER));
        }
        let id = calls(&mut roster, now)[0];
        roster.peer_left(at(0));
        roster.lose_server(1);
        roster.broken(now, id);
        assert_eq!((roster.deadline(), path_of(&roster, id), roster.known()), (None, None, 0));
        roster.receive(now, at(0), here(LESSER));
        let id = calls(&mut roster, now)[0];
        roster.closed(id);
        assert_eq!(roster.deadline(), None);
    }

    #[test]
    fn a_restarted_node_is_called_at_once_though_it_seems_connected() {
        let (mut roster, now) = (roster(), Moment::ZERO);
        roster.receive(now, at(0), here(LESSER));
        let first = calls(&mut roster, now)[0];
        roster.connected(first);
        roster.receive(now, at(0), Signal { incarnation: 2, ..here(LESSER) });
        assert_eq!(calls(&mut roster, now).len(), 1);
        roster.broken(now, first);
        assert_eq!(roster.deadline(), Some(now + CALL_TIMEOUT), "the end of the old connection changes nothing");
    }

    #[test]
    fn a_node_that_is_sought_though_connected_is_called_again_through_members() {
        let (mut roster, now) = (roster(), Moment::ZERO);
        roster.seek(now, LESSER);
        let first = calls(&mut roster, now)[0];
        assert_eq!(path_of(&roster, first), Some(SignalPath::Members(LESSER)));
        roster.connected(first);
        roster.seek(now + Duration::from_secs(1), LESSER);
        assert_eq!(roster.deadline(), Some(now + CALL_TIMEOUT));
        roster.stop_seeking(LESSER);
        assert_eq!(roster.deadline(), None);
        roster.seek(now, GREATER);
        assert_eq!(calls(&mut roster, now), [], "the greater node has to call");
    }

    #[test]
    fn a_later_call_gets_an_id_of_its_own_and_an_earlier_one_is_ignored() {
        let (mut roster, start) = (roster(), Moment::ZERO);
        roster.receive(start, at(0), offer(GREATER, 3));
        let first = attempts(&mut roster);
        roster.receive(start, at(1), offer(GREATER, 3));
        assert_eq!(attempts(&mut roster), [], "it is the same call");
        roster.receive(start, at(0), offer(GREATER, 4));
        assert_eq!(attempts(&mut roster), [], "too soon");
        roster.receive(start + CALLED_INTERVAL_MIN, at(0), offer(GREATER, 5));
        let second = attempts(&mut roster);
        assert_eq!((first.len(), second.len()), (1, 1));
        assert_ne!(first, second);
        roster.receive(seconds(9), at(0), offer(GREATER, 4));
        roster.receive(seconds(9), at(0), offer(LESSER, 1));
        assert_eq!(attempts(&mut roster), [], "one call is old, the other comes from a node that we have to call");
    }

    #[test]
    fn signals_with_a_forged_sender_are_ignored() {
        let mut roster = roster();
        roster.receive(Moment::ZERO, at(0), here(OWN));
        roster.receive(Moment::ZERO, SignalPath::Members(LESSER), offer(GREATER, 1));
        assert_eq!((roster.known(), roster.poll()), (0, None));
    }

    #[test]
    fn the_number_of_nodes_is_limited_and_idle_ones_make_room() {
        let mut roster = roster();
        for number in 0..=REMOTES_MAX as u64 {
            roster.peer_joined(Moment::ZERO, at(number as usize));
            roster.receive(Moment::ZERO, SignalPath::Members(NodeId(100 + number)), here(NodeId(100 + number)));
        }
        assert_eq!((roster.remotes.len(), roster.strangers.len()), (REMOTES_MAX, REMOTES_MAX));
        roster.receive(Moment::ZERO, SignalPath::Members(NodeId(101)), offer(NodeId(101), 1));
        let id = attempts(&mut roster)[0];
        roster.connected(id);
        roster.stop_seeking(NodeId(101));
        roster.receive(Moment::ZERO, at(0), here(LESSER));
        assert!(roster.remotes.contains_key(&LESSER) && !roster.remotes.contains_key(&NodeId(101)));
    }
}
