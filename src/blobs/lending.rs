//! Blobs that aren't stored, because they only pass through: the parts of snapshots, and the commands behind them.

use super::{Content, Priority, transfers::Transfers};
use crate::{
    raft::{Moment, NodeId},
    wire::BlobKey,
};
use bytes::Bytes;

impl Transfers {
    /// Returns the complete blobs that the room refers to.
    #[cfg(feature = "webrtc")]
    pub(crate) fn kept(&self) -> impl Iterator<Item = BlobKey> {
        let wanted = self.blobs.iter().filter(|(_, blob)| blob.turn.is_some() && !blob.is_borrowed());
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

    /// Gives a blob to everybody who wants it, until [`forget`](Self::forget). It takes none of the space for blobs.
    pub(crate) fn lend(&mut self, bytes: Bytes) -> BlobKey {
        let content = Content::new(bytes).expect("a snapshot is smaller than the largest blob");
        let key = content.key();
        self.stop_borrowing(key);
        if !self.blobs.contains_key(&key) {
            self.change(key, |blob| blob.lend(&content));
            let seekers: Vec<NodeId> = self.peers.iter().filter(|(_, peer)| peer.seeks(key)).map(|it| *it.0).collect();
            seekers.into_iter().for_each(|node| self.send_holds(node, key));
        }
        key
    }

    /// Removes a lent blob, unless the room refers to the same bytes.
    pub(crate) fn forget(&mut self, key: BlobKey) {
        if self.blobs.get(&key).is_some_and(|blob| blob.is_lent()) {
            self.blobs.remove(&key);
        }
    }

    /// Downloads a blob before all others, without storing it. A peer has named it, so a blob that this node has for
    /// another reason stays as it is.
    pub(crate) fn borrow(&mut self, now: Moment, key: BlobKey) {
        if !self.blobs.contains_key(&key) {
            self.want(now, key, Priority::Snapshot);
        }
    }

    /// Returns whether a blob is neither lent nor borrowed.
    pub(crate) fn is_stored(&self, key: BlobKey) -> bool {
        self.blobs.get(&key).is_some_and(|blob| !blob.is_lent() && !blob.is_borrowed())
    }

    /// Removes a borrowed blob.
    pub(crate) fn stop_borrowing(&mut self, key: BlobKey) {
        if self.blobs.get(&key).is_some_and(|blob| blob.is_borrowed()) {
            self.leave_queue(key);
            self.bytes_used -= self.blobs.remove(&key).map_or(0, |blob| blob.allocated);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blobs::BlobEffect;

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
            nodes[1].borrow(Moment::ZERO, key);
            assert_eq!(exchange(&mut nodes), 0);
            assert_eq!(nodes[0].lend(bytes.clone()), key);
            assert_eq!(exchange(&mut nodes), 0, "snapshots are stored elsewhere");
            assert_eq!(nodes[1].content(key), Some(bytes));
            assert_eq!((nodes[0].bytes_used, nodes[1].bytes_used), (0, length as usize));
            nodes[0].forget(key);
            nodes[1].stop_borrowing(key);
            assert_eq!(nodes[0].content(key), None);
            assert_eq!((nodes[1].bytes_used, nodes[1].content(key)), (0, None));
        }
    }
}
