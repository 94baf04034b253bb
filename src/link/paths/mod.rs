//! The state machine that decides when and where a plane connects to each peer. It has no I/O and reads no clock.
//!
//! The methods here record what has happened. `review.rs` decides what follows from it. Of any two nodes, the one with
//! the greater id calls.

mod path;
mod peer;
mod review;
#[cfg(test)]
mod tests;

pub use path::State;
pub use peer::Peer;
pub use review::Surroundings;

use super::{
    ChannelBinding, LinkId, Plane,
    meet::{Address, Signal, SignalBody, Step},
    timing::*,
};
use crate::raft::{Moment, NodeId};
use path::Path;
use std::collections::{BTreeMap, VecDeque};

/// The maximum number of known nodes, and of strangers.
pub const REMOTES_MAX: usize = 512;

/// What the owner of the paths has to do.
#[derive(Debug, PartialEq)]
pub enum Action {
    Send(Address, Signal),
    /// Begin a WebRTC call, or answer this offer.
    Call(NodeId, LinkId, Option<Step>),
    /// Pass a peer's step to a call.
    Step(LinkId, Step),
    /// End an unfinished call.
    HangUp(LinkId),
    /// Send a tunnel's call, or repeat it.
    Dial(Address),
}

pub struct Paths {
    own: NodeId,
    plane: Plane,
    incarnation: u64,
    links: u64,
    peers: BTreeMap<NodeId, Peer>,
    strangers: BTreeMap<Address, Stranger>,
    actions: VecDeque<Action>,
}

/// Somebody at a server who hasn't said which node it is.
struct Stranger {
    greet_at: Moment,
    greetings: u32,
    /// Whether it has shown the room's key by opening a tunnel.
    has_tunnel: bool,
    /// Which node it was until another run spoke as that node. If a store was copied, both are still running.
    was: Option<NodeId>,
}

impl Paths {
    pub fn new(own: NodeId, plane: Plane, incarnation: u64) -> Self {
        let (peers, strangers, actions) = Default::default();
        Self { own, plane, incarnation, links: plane as u64, peers, strangers, actions }
    }

    pub fn poll(&mut self) -> Option<Action> {
        self.actions.pop_front()
    }

    pub fn peers(&self) -> &BTreeMap<NodeId, Peer> {
        &self.peers
    }

    /// Returns the number of other nodes that are in the room now.
    pub fn present(&self) -> usize {
        let strangers = self.strangers.values().filter(|it| it.was.is_none());
        self.peers.values().filter(|peer| peer.is_present()).count()
            + strangers.filter(|it| it.has_tunnel || Mutant::CountsStrangers.is_on()).count()
    }

    /// Returns whether `node` is unknown so far, and it would be up to this node to call it.
    pub fn would_call_first(&self, node: NodeId) -> bool {
        node < self.own && !self.peers.contains_key(&node)
    }

    /// Returns whether several tunnels wait for their first answer. One or two peers may just be frozen.
    pub fn is_dialling(&self) -> bool {
        let tunnels = self.peers.values().flat_map(|peer| peer.addresses.values());
        tunnels.filter(|tunnel| tunnel.state == State::Connecting && tunnel.failures == 0).count() > 2
    }

    /// Returns the number of nodes or strangers, whichever is greater.
    #[cfg(any(test, feature = "playtest"))]
    pub fn known(&self) -> usize {
        self.peers.len().max(self.strangers.len())
    }

    /// Returns an id that neither plane has used.
    pub fn new_link(&mut self) -> LinkId {
        self.links += 2;
        LinkId(self.links)
    }

    pub fn signal(&self, body: SignalBody) -> Signal {
        Signal { node: self.own, incarnation: self.incarnation, body }
    }

    /// Records that somebody is at an address.
    pub fn meet(&mut self, greet_at: Moment, address: Address) {
        if self.strangers.len() < REMOTES_MAX {
            self.strangers.insert(address, Stranger { greet_at, greetings: 0, has_tunnel: false, was: None });
        }
    }

    /// Removes addresses. WebRTC connections go on without them.
    pub fn lose(&mut self, now: Moment, is_lost: impl Fn(Address) -> bool, reason: &str) {
        self.strangers.retain(|address, _| !is_lost(*address));
        let lost = self.peers.values_mut().flat_map(|peer| peer.addresses.extract_if(.., |it, _| is_lost(*it)));
        for (_, mut tunnel) in lost.filter(|(_, tunnel)| tunnel.state != State::Idle) {
            tunnel.set(now, State::Failed, reason);
        }
    }

    /// Handles a signal from another node.
    pub fn receive(&mut self, now: Moment, address: Address, Signal { node, incarnation, body }: Signal) {
        let is_forged = matches!(address, Address::Members(sender) if sender != node);
        // A copy of this node's store connects under a neighbouring id, so that the sessions can recognise it.
        let shift = if node == self.own { incarnation.cmp(&self.incarnation) as i64 } else { 0 };
        let node = NodeId(node.0.saturating_add_signed(shift));
        if node == self.own || is_forged {
            return;
        }
        let (is_caller, was_greeted) = (node < self.own, self.strangers.contains_key(&address));
        if self.peers.get(&node).and_then(|peer| peer.incarnation).is_some_and(|known| known != incarnation) {
            if was_greeted && !matches!(body, SignalBody::Here | SignalBody::Attempt { step: Step::Offer(_), .. }) {
                return;
            }
            self.forget(now, node, "it has restarted");
        }
        let is_known = self.peers.get(&node).is_some_and(|peer| peer.addresses.contains_key(&address));
        let Some(peer) = self.find(now, node, address) else { return };
        peer.incarnation = Some(incarnation);
        match body {
            SignalBody::Here => {
                peer.awake_until = now + SILENCE_MAX;
                // A callee always answers. A caller does so once, to be counted before its call arrives.
                if !is_caller || (address.reports_leaving() && !is_known && !was_greeted) {
                    self.send(address, SignalBody::Here);
                }
            }
            SignalBody::Lossy if is_caller => self.add_connection(now, node),
            SignalBody::Lossy | SignalBody::Stun(_) => {}
            SignalBody::Attempt { number, step } => self.receive_step(now, node, address, number, step),
        }
    }

    fn receive_step(&mut self, now: Moment, node: NodeId, address: Address, number: u64, step: Step) {
        let link = self.new_link();
        let Some(peer) = self.peers.get_mut(&node) else { return };
        let is_offer = matches!(step, Step::Offer(_));
        if is_offer {
            let is_new = peer.call.as_ref().is_none_or(|last| number > last.number && now >= last.began_at + CALL_GAP);
            if node < self.own || !is_new {
                return;
            }
            self.actions.extend(peer.begin(now, link, number, address, "the peer calls").map(Action::HangUp));
        }
        if let Some(call) = peer.call.as_mut().filter(|call| call.number == number)
            && call.accept(&step)
        {
            self.actions.push_back(if is_offer {
                Action::Call(node, link, Some(step))
            } else {
                Action::Step(call.link, step)
            });
        }
    }

    /// Sends a step of a call, unless that was abandoned.
    pub fn send_step(&mut self, node: NodeId, link: LinkId, step: Step) {
        let Some(call) = self.peers.get_mut(&node).and_then(|peer| peer.call.as_mut()).filter(|it| it.link == link)
        else {
            return;
        };
        if let Step::Offer(description) | Step::Answer(description, _) = &step {
            call.ours = Some(description.fingerprint);
        }
        let (address, number) = (call.address, call.number);
        self.send(address, SignalBody::Attempt { number, step });
    }

    /// Returns what ties proofs to a call's connection.
    pub fn binding(&self, node: NodeId, link: LinkId) -> Option<ChannelBinding> {
        self.peers.get(&node)?.call.as_ref().filter(|call| call.link == link)?.binding()
    }

    /// Records what has become of a call.
    pub fn set_call(&mut self, now: Moment, node: NodeId, link: LinkId, state: State, reason: &str) {
        let Some(peer) = self.peers.get_mut(&node) else { return };
        if state != State::Open {
            peer.earlier.remove(&link);
        }
        if peer.call.as_ref().is_some_and(|call| call.link == link) && peer.webrtc.state != state {
            peer.set_webrtc(now, state, reason);
        }
    }

    /// Records what has become of a tunnel.
    pub fn set_tunnel(&mut self, now: Moment, address: Address, state: State, reason: &str) {
        if let (Address::Members(node), State::Open) = (address, state) {
            self.find(now, node, address);
        }
        if let Some(stranger) = self.strangers.get_mut(&address) {
            stranger.has_tunnel = state != State::Failed;
        }
        let tunnels = self.peers.values_mut().filter_map(|peer| peer.addresses.get_mut(&address));
        for tunnel in tunnels.filter(|tunnel| tunnel.state != state) {
            let has_lasted = tunnel.has_connection() && now >= tunnel.since + SETTLED_AFTER;
            tunnel.set(now, state, reason);
            tunnel.failures = if has_lasted { 0 } else { tunnel.failures };
        }
    }

    /// Records that a tunnel carries more than pings.
    pub fn set_busy(&mut self, now: Moment, address: Address) {
        for peer in self.peers.values_mut().filter(|peer| peer.addresses.contains_key(&address)) {
            peer.busy_until = now + MEMORY;
        }
    }

    /// Connects to a node through members too, if it is this node's turn to call.
    pub fn seek(&mut self, now: Moment, node: NodeId) {
        if node < self.own
            && let Some(peer) = self.find(now, node, Address::Members(node))
        {
            peer.is_sought = true;
            peer.ask_for_call(CALL_TIMEOUT.0, "the sessions have no working connection");
        }
    }

    pub fn stop_seeking(&mut self, now: Moment, node: NodeId) {
        if let Some(peer) = self.peers.get_mut(&node) {
            (peer.is_sought, peer.call_again, peer.among_members_until) = (false, None, now);
        }
    }

    /// Makes a further WebRTC connection to a node, or asks it for one.
    pub fn add_connection(&mut self, now: Moment, node: NodeId) {
        let (is_caller, max) = (node < self.own, super::parallel_max(self.plane));
        let peer = self.find(now, node, Address::Members(node));
        let Some(peer) = peer.filter(|peer| peer.webrtc.state == State::Open && peer.earlier.len() + 1 < max) else {
            return;
        };
        if is_caller {
            peer.ask_for_call(CALL_GAP * 5 / 4, "losses hold up its connections");
        } else if let Some(address) = peer.next_address() {
            self.send(address, SignalBody::Lossy);
        }
    }

    /// Records that a node is at an address. Returns `None` if there are too many nodes.
    fn find(&mut self, now: Moment, node: NodeId, address: Address) -> Option<&mut Peer> {
        if self.peers.len() >= REMOTES_MAX && !self.peers.contains_key(&node) {
            return None;
        }
        if !self.peers.get(&node).is_some_and(|peer| peer.addresses.contains_key(&address)) {
            let mut tunnel = Path::new(now, node, self.plane, Some(address));
            if self.strangers.get(&address).is_some_and(|stranger| stranger.has_tunnel) {
                tunnel.set(now, State::Open, "the peer opened it earlier");
            }
            self.lose(now, |other| other == address, "another node is there now");
            let peer = self.peers.entry(node).or_insert_with(|| Peer::new(now, node, self.plane));
            peer.addresses.retain(|other, _| !address.replaces(*other));
            peer.addresses.insert(address, tunnel);
            // One of the two may be on another network now.
            if address != Address::Members(node) {
                peer.webrtc.failures = 0;
            }
        }
        self.strangers.remove(&address);
        let peer = self.peers.get_mut(&node)?;
        if address == Address::Members(node) {
            peer.among_members_until = now + PATIENCE;
        }
        Some(peer)
    }

    fn forget(&mut self, now: Moment, node: NodeId, reason: &str) {
        let Some(peer) = self.peers.remove(&node) else { return };
        tracing::debug!(peer = %node, plane = ?self.plane, "forgotten: {reason}");
        let unfinished = peer.call.filter(|_| peer.webrtc.state == State::Connecting);
        self.actions.extend(unfinished.map(|call| Action::HangUp(call.link)));
        for address in peer.addresses.into_keys().filter(|it| it.reports_leaving()) {
            self.meet(now + CALL_GAP * 2, address);
            self.strangers.entry(address).and_modify(|stranger| stranger.was = Some(node));
        }
    }

    fn send(&mut self, address: Address, body: SignalBody) {
        self.actions.push_back(Action::Send(address, self.signal(body)));
    }
}

/// A wrong rule that the simulation has to notice.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Mutant {
    KeepsVisitors,
    CountsStrangers,
    StaysCrowd,
}

impl Mutant {
    fn is_on(self) -> bool {
        #[cfg(test)]
        return super::simulation::MUTANT.get() == Some(self);
        #[cfg(not(test))]
        false
    }
}
