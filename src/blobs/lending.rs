//! Blobs that belong to somebody else: snapshots, whose bytes the core of consensus keeps.

use super::{
    layout::Layout,
    transfers::Transfers,
    tree::{self, Hash},
};
use crate::{raft::NodeId, wire::BlobKey};
use bytes::Bytes;
use std::ops::Range;

/// A blob to lend. It is hashed part by part, because all of it at once would take too long.
pub(crate) struct Loan {
    key: BlobKey,
    groups: Vec<(Bytes, Vec<Hash>)>,
}

impl Loan {
    pub fn new(key: BlobKey) -> Self {
        Self { key, groups: Vec::new() }
    }

    /// Returns which bytes to add next, or `None` if the loan is complete.
    pub fn missing(&self) -> Option<Range<usize>> {
        let layout = Layout(self.key.length as usize);
        (self.groups.len() < layout.groups()).then(|| layout.bytes_of(self.groups.len() as u8))
    }

    /// Hashes and adds the [missing](Self::missing) bytes.
    pub fn add(&mut self, bytes: Bytes) {
        let layout = Layout(self.key.length as usize);
        let chunks = if layout.chunks() == 1 { 0..0 } else { layout.chunks_of(self.groups.len() as u8) };
        let hashes = chunks.map(|chunk| tree::hash_chunk(chunk.into(), &bytes[layout.bytes_in_group(chunk)])).collect();
        self.groups.push((bytes, hashes));
    }
}

impl Transfers {
    /// Returns the complete blobs that the room refers to.
    #[cfg(feature = "webrtc")]
    pub(crate) fn kept(&self) -> impl Iterator<Item = BlobKey> {
        let wanted =
            self.blobs.iter().filter(|(_, blob)| blob.turn.is_some_and(|(it, _)| it != super::Priority::Snapshot));
        wanted.filter(|(_, blob)| blob.is_complete()).map(|(key, _)| *key)
    }

    /// Returns the missing blobs that no peer can give more of, the most urgent first.
    #[cfg(feature = "webrtc")]
    pub(crate) fn without_source(&self) -> impl Iterator<Item = BlobKey> {
        let has_source = |turn, key| {
            let mut held = self.peers.values().filter_map(|peer| peer.holds.get(turn));
            held.any(|(_, groups)| self.blobs.get(key).is_some_and(|blob| blob.lacks_any_of(*groups)))
        };
        let wanted = self.queue.iter().filter(move |(turn, key)| !has_source(*turn, *key)).map(|(_, key)| key);
        wanted
            .chain(self.pinned.iter().filter(|key| self.blobs.get(key).is_none_or(|blob| !blob.is_complete())))
            .copied()
    }

    /// Returns whether a connected peer is looking for a blob.
    pub(crate) fn is_sought(&self, key: BlobKey) -> bool {
        self.peers.values().any(|peer| peer.seeks(key))
    }

    /// Gives a blob to everybody who wants it, until [`forget`](Self::forget). It takes none of the space for blobs.
    pub(crate) fn lend(&mut self, loan: Loan) {
        self.change(loan.key, |blob| blob.lend(loan.groups));
        let seekers: Vec<NodeId> = self.peers.iter().filter(|(_, peer)| peer.seeks(loan.key)).map(|it| *it.0).collect();
        seekers.into_iter().for_each(|node| self.send_holds(node, loan.key));
    }

    /// Removes a blob at once.
    pub(crate) fn forget(&mut self, key: BlobKey) {
        self.leave_queue(key);
        self.bytes_used -= self.blobs.remove(&key).map_or(0, |blob| blob.allocated);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        blobs::{BlobEffect, Content, Priority},
        raft::Moment,
    };

    /// Lets two nodes exchange messages until neither has any left. Returns the number of stored parts.
    fn exchange(nodes: &mut [Transfers; 2]) -> usize {
        let (mut stored, mut is_busy) = (0, true);
        while std::mem::take(&mut is_busy) {
            for (from, to) in [(0, 1), (1, 0)] {
                nodes[from].tick(Moment::ZERO);
                for effect in nodes[from].take_effects() {
                    is_busy = true;
                    match effect {
                        BlobEffect::Send { message, .. } => {
                            nodes[to].receive(Moment::ZERO, NodeId(from as u64), message);
                        }
                        BlobEffect::Store { .. } => stored += 1,
                        _ => {}
                    }
                }
            }
        }
        stored
    }

    #[test]
    fn a_lent_snapshot_reaches_a_peer_that_was_looking_for_it() {
        for length in [1, 20_000, 1 << 20, 2_500_000] {
            let bytes: Bytes = (0..length).map(|byte: u32| (byte / 5) as u8).collect();
            let key = Content::new(bytes.clone()).expect("it is small").key();
            let mut nodes = [Transfers::new(1, 4 << 20), Transfers::new(2, 4 << 20)];
            nodes[0].set_peers(Moment::ZERO, &[NodeId(1)].into());
            nodes[1].set_peers(Moment::ZERO, &[NodeId(0)].into());
            nodes[1].want(Moment::ZERO, key, Priority::Snapshot);
            assert_eq!(exchange(&mut nodes), 0);
            assert!(nodes[0].is_sought(key));
            let mut loan = Loan::new(key);
            while let Some(missing) = loan.missing() {
                loan.add(bytes.slice(missing));
            }
            nodes[0].lend(loan);
            assert_eq!(exchange(&mut nodes), 0, "snapshots are stored elsewhere");
            assert_eq!(nodes[1].content(key), Some(bytes));
            assert_eq!((nodes[0].bytes_used, nodes[1].bytes_used), (0, length as usize));
            nodes.iter_mut().for_each(|node| node.forget(key));
            assert_eq!((nodes[1].bytes_used, nodes[1].content(key)), (0, None));
        }
    }
}
