//! Uses several connections to a peer at once. Each loss halves a WebRTC connection's rate, and some stop it for a second.

use super::PeerSessions;
use crate::{
    link::{LinkId, Plane, Route, parallel_max, timing::*},
    raft::NodeId,
    wire::{Notice, Payload},
};
use std::time::Duration;

impl PeerSessions {
    /// Returns the connections on which a node answers requests for blobs, beginning with the usual one, and whether each
    /// is a tunnel.
    pub(crate) fn bulk_links(&self, node: NodeId) -> impl Iterator<Item = (u64, bool)> {
        let usual = self.link_to(node, Plane::Bulk);
        let all = usual.map(|_| self.peers[&node].links_of(Plane::Bulk));
        let is_useful =
            |link: &LinkId| !self.connections[link].is_stalled && self.connections[link].route != Route::Forwarded;
        let others = all.into_iter().flatten().copied().filter(move |link| Some(*link) != usual).filter(is_useful);
        usual.into_iter().chain(others).map(|link| (link.0, self.connections[&link].route.is_tunnel()))
    }

    /// Asks the link for a further WebRTC connection to a node. A crowd can't afford that.
    pub(crate) fn add_connection(&mut self, node: NodeId, plane: Plane) {
        let Some(link) = self.link_to(node, plane).filter(|_| !self.is_crowd) else {
            return;
        };
        let Some(peer) = self.peers.get_mut(&node).filter(|peer| self.now >= peer.adds_at[plane as usize]) else {
            return;
        };
        peer.adds_at[plane as usize] = self.now + CALL_GAP / 2;
        if peer.links_of(plane).iter().filter(|it| self.connections[it].route == Route::Direct).count()
            < parallel_max(plane)
        {
            self.link.add_connection(link);
        }
    }

    /// Notes whether the pings before this one were lost or late.
    pub(super) fn watch_losses(&mut self, node: NodeId, link: LinkId, unanswered: Duration) {
        let is_watched =
            (self.connections[&link].plane, self.connections[&link].route) == (Plane::Consensus, Route::Direct);
        let Some(peer) = self.peers.get_mut(&node).filter(|_| is_watched) else { return };
        if unanswered > peer.overdue_after() {
            peer.lossy_until = self.now + MEMORY;
        } else if unanswered.is_zero() && self.now < peer.lossy_until.min(peer.streams_until) {
            self.add_connection(node, Plane::Consensus);
        }
    }

    /// Returns the connection for a payload, or `None` if it would be outdated before it arrives.
    pub(super) fn choose_link(&mut self, to: NodeId, usual: LinkId, payload: &Payload) -> Option<LinkId> {
        let (peer, now) = (self.peers.get_mut(&to)?, self.now);
        let is_sample = match payload {
            Payload::Blob(message) => {
                return peer.asked_on(message).filter(|link| self.connections.contains_key(link)).or(Some(usual));
            }
            Payload::Whisper(whisper) if !Notice::is_in(whisper) => {
                peer.record_sample(now, whisper.body.len());
                true
            }
            _ => false,
        };
        if !peer.spreads(now) {
            return Some(usual);
        }
        // Samples keep off the usual connection, so that they can't stall commits.
        let rank = |link: &LinkId| {
            let (connection, outstanding) = (&self.connections[link], &self.connections[link].outstanding);
            let is_overdue = outstanding.oldest_ping().is_some_and(|sent| now > sent + peer.overdue_after());
            (is_overdue, connection.route.is_tunnel(), (*link == usual) == is_sample, outstanding.bytes(), *link)
        };
        let (is_overdue, .., link) = peer.links_of(Plane::Consensus).iter().map(rank).min()?;
        (!(is_overdue && is_sample)).then_some(link)
    }
}
