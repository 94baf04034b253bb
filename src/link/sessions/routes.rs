//! Pings connections, and chooses the one to send on.
//!
//! Of a node's connections with the same route, only the newest counts. The older ones close once they fall silent, so
//! that nothing is lost while both sides switch over. One that outlives the newer ones counts again.
//! Among those that count, the best route wins unless it has stalled.
//! Worse routes stand by without any traffic. A stalled one is pinged until it answers or is abandoned.

use super::{PeerSessions, mesh_repair::Linked};
use crate::{
    link::{Lane, LinkId, Plane, Route, UnlinkReason, connection::Connection, peer::Peer, timing::*},
    raft::{Moment, NodeId},
    wire::{ByeReason, FrameBody},
};
use std::time::Duration;

/// The number of stalls in a row after which WebRTC is still used again as soon as it answers.
const STALLS_FORGIVEN: u32 = 2;

impl PeerSessions {
    /// Returns how a node is reached, or `None` if it isn't linked.
    pub fn route(&self, node: NodeId) -> Option<Route> {
        self.route_on(node, Plane::Consensus)
    }

    fn route_on(&self, node: NodeId, plane: Plane) -> Option<Route> {
        let connection = self.connections.get(&self.link_to(node, plane)?)?;
        Some(match (connection.route, connection.relayed) {
            (Route::Direct, Some(true)) => Route::Turn,
            (route, _) => route,
        })
    }

    /// Says why the route to a connection's node has changed.
    pub(super) fn log_route(&self, link: LinkId, reason: &str) {
        let (node, plane) = (self.connections[&link].claimed_node(), self.connections[&link].plane);
        if let Some(peer) = node
            && let Some(route) = self.route_on(peer, plane)
        {
            tracing::debug!(%peer, ?plane, "route: {}: {reason}", route.name());
        }
    }

    /// Returns whether a node was heard within `timeout`, or within the longer time that it has on a crowd's relay.
    pub(crate) fn hears(&self, now: Moment, node: NodeId, timeout: Duration) -> bool {
        self.peers.get(&node).is_some_and(|peer| now <= self.silent_at(peer, timeout))
    }

    /// Returns when a peer counts as silent, unless it is heard again.
    pub(super) fn silent_at(&self, peer: &Peer, timeout: Duration) -> Moment {
        let is_relay = |link: LinkId| self.connections.get(&link).is_some_and(|it| it.route == Route::Relay);
        let has_stalled =
            || peer.links_of(Plane::Consensus).iter().any(|it| !is_relay(*it) && self.connections[it].is_stalled);
        let waits =
            self.now < self.patient_until && peer.preferred(Plane::Consensus).is_some_and(is_relay) && !has_stalled();
        peer.stats.heard_at + if waits { PATIENCE } else { timeout }
    }

    /// Takes the link's count, which includes nodes that aren't linked yet. A simple link has none.
    pub(super) fn count_crowd(&mut self) {
        let present = self.report().and_then(|report| report.present).unwrap_or(self.peers.len());
        if std::mem::replace(&mut self.is_crowd, is_crowd(present)) != self.is_crowd {
            tracing::debug!(present, "the room is now {}", if self.is_crowd { "a crowd" } else { "small" });
            self.patient_until = if self.is_crowd { Moment::NEVER } else { self.now + SILENCE_MAX };
        }
    }

    /// Returns a connection's timeouts. A crowd's last a little longer than the crowd, until everybody has been pinged.
    pub(super) fn timeouts(&self, connection: &Connection) -> Timing {
        Timing::of(connection.route, connection.plane, self.now < self.patient_until)
    }

    /// Returns what mesh repair has to know about a linked node.
    pub(super) fn describe(&self, node: NodeId) -> Linked {
        let (peer, route) = (&self.peers[&node], self.route(node).unwrap_or_default());
        let working = |plane| peer.links_of(plane).iter().map(|it| &self.connections[it]).filter(|it| !it.is_stalled);
        let lacks =
            |plane| working(plane).all(|it| it.route.is_tunnel() && !(self.is_crowd && it.route == Route::Relay));
        // Calls to a frozen page would use up its connections.
        let is_awake =
            self.now < peer.stats.heard_at + STALLED_AFTER || (self.is_crowd && working(Plane::Consensus).count() > 0);
        Linked { route, lacks: [route.is_tunnel() && is_awake && lacks(Plane::Consensus), lacks(Plane::Bulk)] }
    }

    /// Pings a proven connection, or gives it up, if that is due.
    pub(super) fn tick_proven(&mut self, now: Moment, link: LinkId) -> Option<()> {
        let connection = self.connections.get(&link).filter(|connection| now >= connection.ping_due)?;
        let (node, plane, silence) = (connection.claimed_node()?, connection.plane, now - connection.heard_at);
        let (peer, timing) = (self.peers.get(&node)?, Timing::of(connection.route, plane, self.is_crowd));
        let (is_preferred, is_superseded) = (peer.preferred(plane) == Some(link), self.is_superseded(link));
        let (timeouts, unanswered) = (self.timeouts(connection), connection.unanswered_for(now));
        let is_spread = plane == Plane::Consensus && connection.route == Route::Direct && peer.spreads(now);
        let interval = match () {
            () if is_spread && unanswered < STALLED_AFTER => FAST_PING_INTERVAL,
            () if silence >= SILENCE_MAX || plane == Plane::Bulk || !is_preferred => SLOW_PING_INTERVAL,
            () => timing.ping_interval,
        };
        // A late relay is pinged less and less. A grid lets one wake-up serve all of a crowd's connections.
        let due = now
            + interval
            + if connection.route == Route::Relay { unanswered.min(timing.quiet_max) } else { Duration::ZERO };
        let grid = if self.is_crowd { interval.min(PING_INTERVAL).as_nanos() as u64 } else { 1 };
        // The peer's own pings show that it is alive.
        let is_heard = if plane == Plane::Bulk { self.is_crowd } else { silence < timing.quiet_max };
        let is_idle = is_heard && connection.unanswered_since.is_none() && now < connection.pinged_at + PATIENCE;
        let connection = self.connections.get_mut(&link)?;
        connection.ping_due = Moment(due.0 - due.0 % grid);
        if is_superseded && silence >= SILENCE_MAX {
            self.close(link, ByeReason::Superseded, UnlinkReason::Closed);
        } else if connection.is_stalled && silence >= timeouts.abandoned_after && unanswered >= SILENCE_MAX {
            self.link.redial(link);
            self.remove(link, UnlinkReason::Silent);
        } else if connection.needs_ping
            || is_spread
            || (is_preferred && !is_idle)
            || (connection.is_stalled && !is_superseded)
        {
            connection.record_ping(now);
            self.reply(link, Lane::unreliable(plane), FrameBody::Ping(now.0));
            self.watch_losses(node, link, unanswered);
            if unanswered >= timeouts.stalled_after && !is_superseded {
                self.set_stalled(link, true);
            }
        } else {
            connection.unanswered_since = None;
        }
        if !is_preferred {
            let has_stalled = self.link_to(node, plane).is_some_and(|it| self.connections[&it].is_stalled);
            let reason = if has_stalled { "an older connection still works" } else { "WebRTC has had time to recover" };
            self.choose_route(node, plane, has_stalled, reason);
        }
        Some(())
    }

    /// Chooses a node's connection on one plane. If frames `may_be_lost` and it changes, the node is announced again.
    pub(super) fn choose_route(&mut self, node: NodeId, plane: Plane, may_be_lost: bool, reason: &str) -> Option<()> {
        let peer = self.peers.get(&node)?;
        let (stalls, stalled_at) = peer.stalls;
        let is_held_down =
            stalls > STALLS_FORGIVEN && self.now < stalled_at + HOLD_DOWN.after(stalls - STALLS_FORGIVEN - 1);
        let current = peer.links_of(plane).iter().copied().filter(|link| !self.is_superseded(*link));
        let best = current.max_by_key(|link| {
            let Connection { is_stalled, route, .. } = self.connections[link];
            (!is_stalled, is_held_down && route.is_tunnel(), route.rank())
        });
        let (before, is_linked) = (peer.preferred(plane), peer.linked);
        self.peers.get_mut(&node).filter(|_| best != before)?.prefer(plane, best);
        self.log_route(best?, reason);
        let connection = self.connections.get_mut(&best?)?;
        if before.is_some() {
            connection.ping_at_once();
        }
        (may_be_lost && is_linked && !connection.is_stalled).then_some(best?).map(|link| self.announce(link))
    }

    pub(super) fn set_stalled(&mut self, link: LinkId, is_stalled: bool) -> Option<()> {
        let connection = self.connections.get_mut(&link).filter(|it| it.is_stalled != is_stalled)?;
        connection.is_stalled = is_stalled;
        let (node, plane, route) = (connection.claimed_node()?, connection.plane, connection.route);
        if is_stalled && (plane, route) == (Plane::Consensus, Route::Direct) {
            let (stalls, last) = &mut self.peers.get_mut(&node)?.stalls;
            (*stalls, *last) = (if self.now < *last + MEMORY + PATIENCE { *stalls + 1 } else { 1 }, self.now);
        }
        self.link.set_stalled(link, is_stalled);
        let reason =
            format!("the {} connection {}", route.name(), if is_stalled { "has stalled" } else { "answers again" });
        self.choose_route(node, plane, is_stalled, &reason)
    }

    /// Returns whether the peer has proven a newer connection with the same route, which this one hasn't outlived. The newer
    /// one may lead to a twin that has crashed.
    fn is_superseded(&self, link: LinkId) -> bool {
        let connection = &self.connections[&link];
        let Some(peer) = connection.claimed_node().and_then(|node| self.peers.get(&node)) else { return false };
        let newer = peer.links_of(connection.plane).iter().rev().take_while(|other| **other != link);
        let is_outlived = |other: &Connection| other.is_stalled && connection.heard_at >= other.heard_at + SILENCE_MAX;
        newer.map(|other| &self.connections[other]).any(|other| other.route == connection.route && !is_outlived(other))
    }
}
