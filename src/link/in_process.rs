//! A simulated network inside one process, in virtual time, with loss, delay and partitions.
//!
//! It is deterministic: the same seed and the same calls deliver the same frames at the same moments. Time passes only
//! in [`Network::advance`].
//!
//! ```
//! use bevy_quorum::{link::{Link, LinkEvent, Lane, in_process::Network}, raft::Moment};
//!
//! let network = Network::new(7);
//! let (mut ada, mut bob) = (network.endpoint(), network.endpoint());
//! network.advance(Moment::ZERO);
//! let Some(LinkEvent::Opened { link, .. }) = ada.poll() else { panic!("all endpoints are connected") };
//! ada.send(link, Lane::Unreliable, "hello".into());
//! network.advance(Moment::ZERO);
//! let last = std::iter::from_fn(|| bob.poll()).last();
//! assert!(matches!(last, Some(LinkEvent::Received { .. })));
//! ```

use super::{
    ChannelBinding, Lane, Link, LinkEvent, LinkId, NetworkReport, Plane, Rendezvous, ServerKind, ServerReport,
};
use crate::raft::{Dice, Moment, NodeId};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    num::NonZeroU32,
    sync::{Arc, Mutex, MutexGuard},
    task::Waker,
    time::Duration,
};

/// The delay before a lost frame is retransmitted on a reliable lane, as in SCTP.
pub const RETRANSMISSION: Duration = Duration::from_secs(1);
/// The delay before a connection to a killed endpoint is reported as closed, as in ICE.
pub const VANISHED: Duration = Duration::from_secs(30);
/// The maximum number of events queued for an endpoint. Any more are lost.
pub const INBOX_MAX: usize = 65_536;

/// An endpoint's address: its number in order of creation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address(pub u32);

/// The quality of a connection in one direction, as the network keeps it. Tests of games use `playtest::Conditions`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Conditions {
    /// The latency of every frame.
    pub delay: Duration,
    /// The maximum random delay added to the latency. Frames can overtake one another.
    pub jitter: Duration,
    /// The number of frames lost per thousand. On reliable lanes they are retransmitted.
    pub loss_permille: u16,
    /// The number of unreliable frames per thousand that arrive twice.
    pub duplication_permille: u16,
    /// The number of bytes that fit through per second. Other frames wait. `None` if there is no limit.
    pub bytes_per_second: Option<NonZeroU32>,
}

/// A network whose endpoints are all connected to each other.
#[derive(Clone)]
pub struct Network(Arc<Mutex<State>>);

impl Network {
    /// Creates an empty network with perfect conditions.
    pub fn new(seed: u64) -> Self {
        Self(Arc::new(Mutex::new(State { random: Dice::new(seed), ..State::default() })))
    }

    /// Adds an endpoint and connects it to all living ones, on both planes.
    pub fn endpoint(&self) -> Endpoint {
        let mut state = self.state();
        let address = Address(state.endpoints.len() as u32);
        state.endpoints.push(Inbox { alive: true, ..Inbox::default() });
        for other in (0..address.0).map(Address) {
            state.connect(other, address, Plane::Consensus);
            state.connect(other, address, Plane::Bulk);
        }
        drop(state);
        Endpoint { network: self.clone(), address }
    }

    /// Sets the conditions between all endpoints. Replaces those set by [`condition`](Self::condition).
    pub fn condition_all(&self, conditions: Conditions) {
        let mut state = self.state();
        state.conditions = conditions;
        state.conditions_between.clear();
    }

    /// Sets the conditions from one endpoint to another.
    pub fn condition(&self, from: Address, to: Address, conditions: Conditions) {
        self.state().conditions_between.insert((from, to), conditions);
    }

    /// Limits how much an endpoint can send. Frames queue up behind one another, on both planes together.
    pub fn limit_uplink(&self, from: Address, bytes_per_second: u64) {
        self.state().uplinks.insert(from, Uplink { bytes_per_second: bytes_per_second.max(1), free: Moment::ZERO });
    }

    /// Blocks all frames from one endpoint to another, until [`heal`](Self::heal).
    pub fn cut(&self, from: Address, to: Address) {
        self.state().cuts.insert((from, to));
    }

    /// Blocks all frames between `group` and the other endpoints, until [`heal`](Self::heal).
    pub fn partition(&self, group: &[Address]) {
        let mut state = self.state();
        let all = (0..state.endpoints.len() as u32).map(Address);
        for other in all.filter(|other| !group.contains(other)).collect::<Vec<_>>() {
            for member in group {
                state.cuts.insert((*member, other));
                state.cuts.insert((other, *member));
            }
        }
    }

    /// Makes a [partition](Self::partition) in which `group` also reaches no server, like a home whose connection is
    /// down.
    pub fn take_offline(&self, group: &[Address]) {
        self.partition(group);
        self.state().offline.extend(group);
    }

    /// Removes all cuts and partitions.
    pub fn heal(&self) {
        self.state().cuts.clear();
        self.state().offline.clear();
    }

    /// Closes all connections between two endpoints, which both notice immediately. They are not replaced
    /// automatically.
    pub fn sever(&self, a: Address, b: Address) {
        let wakers = self.state().sever(a, b);
        wakers.into_iter().for_each(Waker::wake);
    }

    /// Kills an endpoint without a goodbye. The other endpoints notice after [`VANISHED`].
    pub fn kill(&self, address: Address) {
        self.state().kill(address);
    }

    /// Returns the number of bytes that all endpoints have sent so far, without the overhead of a real network.
    pub fn bytes_sent(&self) -> u64 {
        self.state().bytes_sent.values().sum()
    }

    /// Returns the number of bytes that an endpoint has sent so far.
    pub fn bytes_sent_by(&self, endpoint: Address) -> u64 {
        self.state().bytes_sent.get(&endpoint).copied().unwrap_or_default()
    }

    /// Returns when the next event is due.
    pub fn next_due(&self) -> Option<Moment> {
        self.state().flying.keys().next().map(|(due, _)| *due)
    }

    /// Advances the time to `now` and delivers everything due by then.
    pub fn advance(&self, now: Moment) {
        let wakers = self.state().advance(now);
        wakers.into_iter().for_each(Waker::wake);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        crate::mutex::lock(&self.0)
    }
}

/// An endpoint of a [`Network`]. Dropping it [kills](Network::kill) it.
pub struct Endpoint {
    network: Network,
    address: Address,
}

impl Endpoint {
    /// Returns the endpoint's address.
    pub fn address(&self) -> Address {
        self.address
    }
}

impl Link for Endpoint {
    fn poll(&mut self) -> Option<LinkEvent> {
        self.network.state().inbox(self.address).events.pop_front()
    }

    fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        self.network.state().send(self.address, link, lane, frame);
    }

    fn close(&mut self, link: LinkId) {
        self.network.state().close(link);
    }

    fn redial(&mut self, link: LinkId) {
        let mut state = self.network.state();
        if let Some(wire) = state.close(link) {
            state.connect(self.address, wire.to, wire.plane);
        }
    }

    fn seek(&mut self, plane: Plane, node: NodeId) {
        let mut state = self.network.state();
        let inbox = state.inbox(self.address);
        let sealed = self.address.0.to_string();
        inbox.events.push_back(LinkEvent::Signal { plane, to: node, sealed });
        let waker = inbox.waker.clone();
        drop(state);
        waker.into_iter().for_each(Waker::wake);
    }

    fn receive_signal(&mut self, plane: Plane, _: NodeId, sealed: String) {
        let Ok(caller) = sealed.parse() else { return };
        let mut state = self.network.state();
        if (caller as usize) < state.endpoints.len() {
            state.connect(Address(caller), self.address, plane);
        }
    }

    fn report(&self) -> Option<Arc<NetworkReport>> {
        self.network.state().offline.contains(&self.address).then(|| {
            let (url, kind, state) = ("wss://signal.example".into(), ServerKind::Signaling, Rendezvous::Connecting);
            let servers = vec![ServerReport { url, kind, state, relays: false, relay_limit: None }];
            Arc::new(NetworkReport { servers, ..NetworkReport::default() })
        })
    }

    fn wake(&mut self, waker: Waker) {
        self.network.state().inbox(self.address).waker = Some(waker);
    }
}

impl Drop for Endpoint {
    fn drop(&mut self) {
        self.network.kill(self.address);
    }
}

#[derive(Default)]
struct State {
    now: Moment,
    random: Dice,
    counted: u64,
    endpoints: Vec<Inbox>,
    wires: BTreeMap<LinkId, Wire>,
    flying: BTreeMap<(Moment, u64), Flight>,
    conditions: Conditions,
    conditions_between: BTreeMap<(Address, Address), Conditions>,
    cuts: BTreeSet<(Address, Address)>,
    offline: BTreeSet<Address>,
    /// When the frames sent so far have left, where the bandwidth is limited.
    busy_until: BTreeMap<(Address, Address), Moment>,
    uplinks: BTreeMap<Address, Uplink>,
    bytes_sent: BTreeMap<Address, u64>,
}

struct Uplink {
    bytes_per_second: u64,
    /// When everything in its queue is sent.
    free: Moment,
}

#[derive(Default)]
struct Inbox {
    alive: bool,
    events: VecDeque<LinkEvent>,
    waker: Option<Waker>,
}

/// One direction of a connection. Its key is the sender's id for it.
#[derive(Clone, Copy)]
struct Wire {
    to: Address,
    far: LinkId,
    plane: Plane,
}

struct Flight {
    from: Address,
    to: Address,
    event: LinkEvent,
    reliable: bool,
}

impl State {
    fn inbox(&mut self, address: Address) -> &mut Inbox {
        &mut self.endpoints[address.0 as usize]
    }

    fn connect(&mut self, a: Address, b: Address, plane: Plane) {
        if !self.inbox(a).alive || !self.inbox(b).alive {
            return;
        }
        let (at_a, at_b) = (LinkId(self.count()), LinkId(self.count()));
        self.wires.insert(at_a, Wire { to: b, far: at_b, plane });
        self.wires.insert(at_b, Wire { to: a, far: at_a, plane });
        let binding = ChannelBinding(*blake3::hash(&at_a.0.to_be_bytes()).as_bytes());
        self.fly(Flight { from: b, to: a, event: LinkEvent::Opened { link: at_a, plane, binding }, reliable: true });
        self.fly(Flight { from: a, to: b, event: LinkEvent::Opened { link: at_b, plane, binding }, reliable: true });
    }

    fn send(&mut self, from: Address, link: LinkId, lane: Lane, frame: Bytes) {
        assert!(!frame.is_empty() && frame.len() <= lane.bytes_max(), "{} bytes don't fit {lane:?}", frame.len());
        let Some(wire) = self.wires.get(&link).copied() else { return };
        *self.bytes_sent.entry(from).or_default() += frame.len() as u64;
        let reliable = lane == Lane::reliable(lane.plane());
        let conditions = self.conditions_of(from, wire.to);
        let event = LinkEvent::Received { link: wire.far, lane, frame };
        if !reliable && self.chance(conditions.duplication_permille) {
            self.fly(Flight { from, to: wire.to, event: event.clone(), reliable });
        }
        self.fly(Flight { from, to: wire.to, event, reliable });
    }

    fn fly(&mut self, flight: Flight) {
        let conditions = self.conditions_of(flight.from, flight.to);
        let mut due = self.departure(&flight, conditions) + conditions.delay;
        let jitter = u64::try_from(conditions.jitter.as_nanos()).unwrap_or(u64::MAX);
        if jitter > 0 {
            due = due + Duration::from_nanos(self.random.roll() % jitter);
        }
        while self.chance(conditions.loss_permille) {
            if !flight.reliable {
                return;
            }
            due = due + RETRANSMISSION;
        }
        let number = self.count();
        self.flying.insert((due, number), flight);
    }

    /// Returns when a frame has left its sender. All lanes share the bandwidth.
    fn departure(&mut self, flight: &Flight, conditions: Conditions) -> Moment {
        let LinkEvent::Received { frame, .. } = &flight.event else { return self.now };
        let bytes = frame.len() as u64;
        let mut departure = self.now;
        if let Some(uplink) = self.uplinks.get_mut(&flight.from) {
            let duration = Duration::from_nanos(bytes * 1_000_000_000 / uplink.bytes_per_second);
            uplink.free = uplink.free.max(self.now) + duration;
            departure = uplink.free;
        }
        if let Some(bandwidth) = conditions.bytes_per_second {
            let busy_until = self.busy_until.entry((flight.from, flight.to)).or_insert(departure);
            *busy_until = (*busy_until).max(departure) + Duration::from_secs(bytes) / bandwidth.get();
            departure = *busy_until;
        }
        departure
    }

    fn advance(&mut self, now: Moment) -> Vec<Waker> {
        let mut wakers = Vec::new();
        self.now = self.now.max(now);
        while let Some(next) = self.flying.first_entry().filter(|next| next.key().0 <= self.now) {
            let (due, _) = *next.key();
            let flight = next.remove();
            if self.cuts.contains(&(flight.from, flight.to)) {
                if flight.reliable {
                    let number = self.count();
                    self.flying.insert((due + RETRANSMISSION, number), flight);
                }
                continue;
            }
            wakers.extend(self.arrive(flight));
        }
        wakers
    }

    fn arrive(&mut self, flight: Flight) -> Option<Waker> {
        let (LinkEvent::Opened { link, .. } | LinkEvent::Received { link, .. } | LinkEvent::Closed(link)) =
            &flight.event
        else {
            return None;
        };
        if !self.wires.contains_key(link) {
            return None;
        }
        if matches!(flight.event, LinkEvent::Closed(_)) {
            self.wires.remove(link);
        }
        let inbox = self.inbox(flight.to);
        if inbox.alive && inbox.events.len() < INBOX_MAX {
            inbox.events.push_back(flight.event);
        }
        inbox.waker.clone()
    }

    /// Closes one end without notifying the other.
    fn close(&mut self, link: LinkId) -> Option<Wire> {
        self.wires.remove(&link)
    }

    fn sever(&mut self, a: Address, b: Address) -> Vec<Waker> {
        let owner = |wire: &Wire| self.wires.get(&wire.far).map(|back| back.to);
        let severed: Vec<(LinkId, Address)> = (self.wires.iter())
            .filter_map(|(link, wire)| Some((*link, owner(wire)?, wire.to)))
            .filter(|(_, from, to)| [(a, b), (b, a)].contains(&(*from, *to)))
            .map(|(link, from, _)| (link, from))
            .collect();
        let close = |(link, at): (LinkId, Address)| {
            self.wires.remove(&link);
            self.inbox(at).events.push_back(LinkEvent::Closed(link));
            self.inbox(at).waker.clone()
        };
        severed.into_iter().filter_map(close).collect()
    }

    fn kill(&mut self, address: Address) {
        *self.inbox(address) = Inbox::default();
        let ends: Vec<(LinkId, Wire)> =
            self.wires.iter().filter(|(_, wire)| wire.to == address).map(|(link, wire)| (*link, *wire)).collect();
        for (link, wire) in ends {
            let Some(back) = self.wires.remove(&wire.far) else { continue };
            let number = self.count();
            let flight = Flight { from: address, to: back.to, event: LinkEvent::Closed(link), reliable: true };
            self.flying.insert((self.now + VANISHED, number), flight);
        }
    }

    fn conditions_of(&self, from: Address, to: Address) -> Conditions {
        self.conditions_between.get(&(from, to)).copied().unwrap_or(self.conditions)
    }

    fn chance(&mut self, permille: u16) -> bool {
        permille > 0 && self.random.roll() % 1_000 < u64::from(permille.min(999))
    }

    fn count(&mut self) -> u64 {
        self.counted += 1;
        self.counted
    }
}
