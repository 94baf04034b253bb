//! What the transfers learn about the connections to their peers, and which ones they choose.

use super::transfers::Transfers;
use crate::{
    raft::{Moment, NodeId},
    wire::BlobMessage,
};
use std::time::Duration;

impl Transfers {
    /// Records how long a small message to a peer and its answer take.
    pub fn record_round_trip(&mut self, now: Moment, node: NodeId, time: Duration) {
        self.peers.entry(node).and_modify(|peer| peer.record_round_trip(now, time));
    }

    /// Sets the ids of the connections to a peer, beginning with the usual one, and whether each is a tunnel.
    pub(crate) fn set_lines(&mut self, now: Moment, node: NodeId, lines: impl Iterator<Item = (u64, bool)>) {
        self.peers.entry(node).and_modify(|peer| peer.set_lines(now, lines));
    }

    /// Returns whether further connections would speed up a download from a peer.
    pub(crate) fn is_lossy(&self, node: NodeId) -> bool {
        self.peers.get(&node).is_some_and(|peer| peer.is_lossy())
    }

    /// Returns the connection that a message has to take, unless that is the usual one.
    pub(crate) fn line_for(&self, to: NodeId, message: &BlobMessage) -> Option<u64> {
        self.peers.get(&to)?.line_for(message)
    }
}
