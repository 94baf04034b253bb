//! Chooses the connection to send on, and notices when it stops working.
//!
//! Of a node's connections with the same route, only the newest counts. The older ones close once they fall silent, so
//! that nothing is lost while both sides switch over. Among the others, the best route wins unless it has stalled.
//! Worse routes stand by without any traffic. A stalled one is pinged until it answers or is abandoned.

use super::{PING_INTERVAL, Pace, PeerSessions, SILENCE_MAX, SLOW_PING_INTERVAL, crowd};
use crate::{
    link::{Lane, LinkId, Plane, Route, UnlinkReason, mesh_repair::Tunnelled},
    raft::{Moment, NodeId},
    wire::{ByeReason, FrameBody},
};
use std::time::Duration;

/// How long pings on a consensus connection may go unanswered before another route takes over. A bulk connection has
/// until [`SILENCE_MAX`], because its pings queue behind data.
pub const STALLED_AFTER: Duration = Duration::from_millis(1_400);

impl PeerSessions {
    /// Returns how a node is reached, or `None` if it isn't linked.
    pub fn route(&self, node: NodeId) -> Option<Route> {
        let connection = self.connections.get(&self.link_to(node, Plane::Consensus)?)?;
        Some(match (connection.route, connection.relayed) {
            (Route::Direct, Some(true)) => Route::Turn,
            (route, _) => route,
        })
    }

    /// Returns the linked nodes that are reached through tunnels.
    pub(super) fn tunnelled(&self, now: Moment) -> Tunnelled {
        // A standby tunnel gets no frames, so it keeps its mark after a crowd has thinned out.
        let shares_relay = self.is_crowd && self.connections.values().any(|connection| connection.shares_relay);
        let mut tunnelled = Tunnelled { shares_relay, ..Tunnelled::default() };
        for node in self.linked() {
            let Some(route) = self.route(node).filter(|route| route.is_tunnel()) else { continue };
            let is_quiet =
                self.link_to(node, Plane::Consensus).is_some_and(|it| self.may_be_quiet(&self.connections[&it]));
            if now < self.peers[&node].stats.heard_at + STALLED_AFTER || is_quiet {
                tunnelled.awake.insert(node);
            }
            if route == Route::Forwarded {
                tunnelled.forwarded.insert(node);
            }
        }
        tunnelled
    }

    /// Pings a proven connection, or gives it up, if that is due.
    pub(super) fn tick_proven(&mut self, now: Moment, link: LinkId) {
        let Some(connection) = self.connections.get(&link).filter(|connection| now >= connection.ping_due) else {
            return;
        };
        let (plane, silence) = (connection.plane, now - connection.heard_at);
        let is_preferred = self.peer_of(link).is_some_and(|peer| peer.preferred(plane) == Some(link));
        let (is_superseded, is_crowd) = (self.is_superseded(link), self.is_crowd);
        let Some(connection) = self.connections.get_mut(&link) else { return };
        let is_slow = silence >= SILENCE_MAX || plane == Plane::Bulk || !is_preferred;
        let interval = if is_slow { SLOW_PING_INTERVAL } else { PING_INTERVAL };
        connection.ping_due = if is_crowd { crowd::next_ping(connection, now, interval) } else { now + interval };
        let (patience, unanswered) = (Pace::of(connection).abandoned_after, connection.unanswered_for(now));
        if is_superseded {
            if silence >= SILENCE_MAX {
                self.close(link, ByeReason::Superseded, UnlinkReason::Closed);
            }
        } else if connection.is_stalled && silence >= patience && unanswered >= SILENCE_MAX {
            self.link.redial(link);
            self.remove(link, UnlinkReason::Silent);
        } else if (is_preferred && !(is_crowd && crowd::can_skip_ping(connection, now))) || connection.is_stalled {
            self.ping(now, link);
        } else {
            connection.unanswered_since = None;
        }
    }

    /// Records that a connection has answered a ping.
    pub(super) fn record_answer(&mut self, link: LinkId) {
        if let Some(connection) = self.connections.get_mut(&link) {
            connection.unanswered_since = None;
        }
        self.set_stalled(link, false);
    }

    /// Chooses a node's connection on one plane. If frames `may_be_lost` and it changes, the node is announced again.
    pub(super) fn choose_route(&mut self, node: NodeId, plane: Plane, may_be_lost: bool) {
        let Some(peer) = self.peers.get(&node) else { return };
        let current = peer.links_of(plane).iter().copied().filter(|link| !self.is_superseded(*link));
        let best = current.max_by_key(|link| (!self.connections[link].is_stalled, self.connections[link].route.rank()));
        let (before, is_linked) = (peer.preferred(plane), peer.linked);
        let Some(peer) = self.peers.get_mut(&node).filter(|_| best != before) else { return };
        peer.prefer(plane, best);
        let Some((link, connection)) = best.and_then(|link| Some((link, self.connections.get_mut(&link)?))) else {
            return;
        };
        if before.is_some() {
            connection.ping_at_once();
        }
        if may_be_lost && is_linked && !connection.is_stalled {
            self.announce(link);
        }
    }

    fn ping(&mut self, now: Moment, link: LinkId) {
        let Some(connection) = self.connections.get_mut(&link) else { return };
        let (plane, tag, pace) = (connection.plane, connection.tag(), Pace::of(connection));
        connection.outstanding.record_ping(now);
        connection.idle_since = Some(now);
        let unanswered = now - *connection.unanswered_since.get_or_insert(now);
        self.send_frame(link, Lane::unreliable(plane), tag, FrameBody::Ping(now.0));
        if unanswered >= pace.stalled_after {
            self.set_stalled(link, true);
        }
    }

    fn set_stalled(&mut self, link: LinkId, is_stalled: bool) {
        let Some(connection) = self.connections.get_mut(&link).filter(|it| it.is_stalled != is_stalled) else { return };
        connection.is_stalled = is_stalled;
        let (node, plane) = (connection.claimed_node(), connection.plane);
        self.link.set_stalled(link, is_stalled);
        node.into_iter().for_each(|node| self.choose_route(node, plane, is_stalled));
    }

    /// Returns whether the peer has proven a newer connection with the same route.
    fn is_superseded(&self, link: LinkId) -> bool {
        let connection = &self.connections[&link];
        let Some(peer) = connection.claimed_node().and_then(|node| self.peers.get(&node)) else { return false };
        let mut newer = peer.links_of(connection.plane).iter().rev().take_while(|other| **other != link);
        newer.any(|other| self.connections[other].route == connection.route)
    }
}
