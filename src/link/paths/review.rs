//! The decisions: whom to forget, greet, dial and call.

use super::{Action, Mutant, Paths, Peer, State};
use crate::{
    link::{
        Plane,
        meet::{Address, SignalBody},
        timing::*,
    },
    raft::{Moment, NodeId},
};
use std::time::Duration;

/// The maximum number of this node's calls in progress. Forty handshakes at once would all be too slow to finish.
const CALLS_AT_ONCE_MAX: usize = 4;
/// The number of nodes to which everybody in a crowd has a WebRTC connection. If the leader and the relay fail together,
/// the others find each other through these.
const HUBS: usize = 2;

/// What the decisions depend on, besides the peers' records.
pub struct Surroundings<'a> {
    /// The number of other nodes in the room.
    pub present: usize,
    /// Whether this node is still opening its first tunnels in a crowd. What can wait does so.
    pub is_arriving: bool,
    pub has_webrtc: bool,
    pub has_tunnels: bool,
    /// Returns whether a server or the game's transport carries tunnels to an address.
    pub relays: &'a dyn Fn(Address) -> bool,
}

impl Paths {
    /// Does what is due. Call this after every change, and at the clock's next time.
    pub fn review(&mut self, clock: &mut Clock, around: &Surroundings) {
        self.expire(clock);
        self.greet(clock);
        if around.has_tunnels && !(around.is_arriving && self.plane == Plane::Bulk) {
            self.dial(clock, around);
        }
        if around.has_webrtc {
            self.call(clock, around);
        }
    }

    fn expire(&mut self, clock: &mut Clock) {
        let mut gone = Vec::new();
        for (node, peer) in &mut self.peers {
            let members = Address::Members(*node);
            let is_unused = !peer.is_sought && peer.addresses.get(&members).is_some_and(|it| !it.has_connection());
            let is_kept = *node > self.own && (Mutant::KeepsVisitors.is_on() || Mutant::StaysCrowd.is_on());
            if is_unused && clock.is_due(peer.among_members_until) && !is_kept {
                peer.addresses.remove(&members);
            }
            let timeout = peer.webrtc.since + CALL_TIMEOUT.after(peer.webrtc.failures);
            if peer.webrtc.state == State::Connecting && clock.is_due(timeout) {
                peer.set_webrtc(clock.now, State::Failed, "the call timed out");
                self.actions.extend(peer.call.as_ref().map(|call| Action::HangUp(call.link)));
            }
            let may_connect = peer.is_connecting(clock.now) && !clock.is_due(peer.webrtc.since + CALL_TIMEOUT.0);
            if peer.addresses.is_empty() && !peer.is_present() && !may_connect {
                gone.push(*node);
            }
        }
        for node in gone {
            self.forget(clock.now, node, "nothing leads to it any more");
        }
    }

    fn greet(&mut self, clock: &mut Clock) {
        let (now, greeting) = (clock.now, self.signal(SignalBody::Here));
        for (address, stranger) in self.strangers.iter_mut().filter(|(_, stranger)| !stranger.has_tunnel) {
            // Two runs would keep displacing each other. Only on a game's transport can the other one be a replay.
            let successor = stranger.was.and_then(|node| self.peers.get(&node));
            let waits = successor.is_some_and(|peer| peer.addresses.keys().any(|it| matches!(it, Address::Server(..))));
            while !waits && clock.is_due(stranger.greet_at) {
                stranger.greetings += 1;
                stranger.greet_at = now + CALL_AGAIN.after(stranger.greetings);
                self.actions.push_back(Action::Send(*address, greeting.clone()));
            }
        }
        for peer in self.peers.values_mut().filter(|peer| clock.is_due(peer.greet_at)) {
            peer.greet_at = Moment::NEVER;
            let servers = peer.addresses.keys().filter(|address| !matches!(address, Address::Members(_)));
            self.actions.extend(servers.map(|address| Action::Send(*address, greeting.clone())));
        }
    }

    fn dial(&mut self, clock: &mut Clock, around: &Surroundings) {
        for (_, peer) in self.peers.range_mut(..self.own) {
            let wanted = peer.wanted_tunnels(around.relays);
            for (address, tunnel) in peer.addresses.iter_mut().filter(|(_, tunnel)| !tunnel.has_connection()) {
                let timeout = DIAL_TIMEOUT[usize::from(is_crowd(around.present) && (around.relays)(*address))];
                let (delay, reason) = match tunnel.state {
                    State::Connecting => (timeout.after(tunnel.failures), "no answer came"),
                    State::Failed => (DIAL_AGAIN.after(tunnel.failures), "the backoff is over"),
                    _ => (Duration::ZERO, "no better tunnel is open"),
                };
                if wanted.contains(address) && clock.is_due(tunnel.since + delay) {
                    tunnel.failures += u32::from(tunnel.state == State::Connecting);
                    tunnel.set(clock.now, State::Connecting, reason);
                    clock.wake_at(clock.now + timeout.after(tunnel.failures));
                    self.actions.push_back(Action::Dial(*address));
                } else if !wanted.contains(address) && tunnel.state == State::Connecting {
                    tunnel.set(clock.now, State::Idle, "it is no longer needed");
                    tunnel.failures = 0;
                }
            }
        }
    }

    fn call(&mut self, clock: &mut Clock, around: &Surroundings) {
        let (now, mut due, mut rank, mut under_way) = (clock.now, Vec::<(_, NodeId)>::new(), 0, 0);
        for (node, peer) in self.peers.range_mut(..self.own) {
            let delay = call_delay(now, self.plane, peer, rank < HUBS, around);
            if delay != peer.delay.0 {
                peer.delay = (delay, now);
            }
            // Without this sign of life, each call to a frozen page would use up one of its connections.
            if peer.webrtc.state == State::Stalled && now < peer.awake_until {
                peer.ask_for_call(CALL_GAP * 2, "the peer greets although its connection has stalled");
            }
            rank += usize::from(peer.is_present());
            under_way += usize::from(peer.is_connecting(now) && !clock.is_due(peer.webrtc.since + CALL_TURN));
            due.extend(peer.next_call().filter(|(at, _)| clock.is_due(*at)).map(|call| (call, *node)));
        }
        due.sort_unstable();
        for ((_, reason), node) in due.into_iter().take(CALLS_AT_ONCE_MAX.saturating_sub(under_way)) {
            let link = self.new_link();
            if let Some(peer) = self.peers.get_mut(&node)
                && let Some(address) = peer.next_address()
            {
                peer.begin(now, link, link.0, address, reason);
                self.actions.push_back(Action::Call(node, link, None));
                clock.wake_at(now + CALL_TURN);
            }
        }
    }
}

/// Returns how long a call waits. Even an idle WebRTC connection wakes seven times a second, so a crowd makes few.
fn call_delay(now: Moment, plane: Plane, peer: &Peer, is_hub: bool, around: &Surroundings) -> Duration {
    let has_relay = peer.addresses.keys().any(|address| (around.relays)(*address));
    let (has_tunnel, is_crowd) = (peer.addresses.values().any(|it| it.has_connection()), is_crowd(around.present));
    let is_new = has_relay && peer.addresses.values().any(|it| it.state == State::Open && now < it.since + CATCHING_UP);
    match plane {
        _ if !around.has_tunnels || peer.is_connected() => Duration::ZERO,
        _ if now < peer.busy_until => CATCHING_UP * u32::from(is_crowd && is_new),
        _ if !has_relay && (plane == Plane::Consensus || !is_crowd) => Duration::ZERO,
        // These may be the first of a crowd. Most greetings arrive before a tunnel opens, however late the server is.
        Plane::Consensus if !is_crowd && has_tunnel => GREETINGS * u32::from(around.present > 2),
        _ if !is_crowd => SETTLED_AFTER,
        Plane::Consensus if is_hub && !around.is_arriving => CATCHING_UP,
        _ if has_tunnel => Duration::MAX,
        // No tunnel has opened so far, and perhaps none will.
        _ => PATIENCE,
    }
}
