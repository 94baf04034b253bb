//! Loads large snapshots from all members at once, and gives this node's own to others.
//!
//! A snapshot travels in compressed parts, each of which is a blob. `docs/design/snapshots.md` explains how.

mod fetch;
mod offer;
mod parts;
#[cfg(test)]
mod tests;

use super::{
    blobs::{Blobs, RoomBlobs},
    components::*,
};
use crate::{
    blobs::{BlobKey, Transfers},
    raft::{Dice, Digest, Input, Moment, Node, NodeId, Role},
    wire::Notice,
};
use bevy_ecs::prelude::*;
use fetch::Fetch;
use offer::Offer;
use parts::LentParts;
use std::collections::BTreeSet;

/// Smaller snapshots come from the leader alone, which is faster than asking around.
pub const FETCH_BYTES_MIN: u64 = 256 * 1024;
/// The number of snapshots to offer. The last one but one serves transfers that began before the last one was taken.
const OFFERED_MAX: usize = 2;

/// The snapshots that a node exchanges with its peers.
#[derive(Default)]
pub struct SharedSnapshots {
    fetch: Option<Fetch>,
    /// This node's own snapshots, the newest one last.
    offers: Vec<Offer>,
    lent: LentParts,
    /// Who has asked for which snapshot, and has no list yet.
    waiting: BTreeSet<(NodeId, Digest)>,
    /// The commands behind a snapshot that this node is downloading.
    pub journal: Option<BlobKey>,
}

/// Exchanges snapshots with peers.
pub fn exchange(clock: Res<Clock>, mut nodes: Query<(&mut ConsensusNode, &Blobs, &Notices, &Sessions, &Bridge)>) {
    for (mut node, blobs, notices, sessions, bridge) in &mut nodes {
        let node = &mut node.0;
        let RoomBlobs { transfers, snapshots, .. } = &mut *blobs.lock();
        let progress = snapshots.fetch.as_ref().and_then(Fetch::progress);
        snapshots.follow(node, transfers);
        for (from, _, notice) in &notices.0 {
            match *notice {
                Notice::AskForParts(digest) => snapshots.hear_question(*from, digest, node, sessions),
                Notice::Parts { digest, list } if Some(*from) == node.leader() => {
                    snapshots.hear_answer(clock.now, digest, list, node, transfers);
                }
                _ => {}
            }
        }
        snapshots.download(clock.now, node, transfers, sessions);
        snapshots.pack(transfers, sessions);

        let new_progress = snapshots.fetch.as_ref().and_then(Fetch::progress);
        if new_progress != progress {
            bridge.0.shared.publish_state_download(new_progress);
        }
    }
}

impl SharedSnapshots {
    /// Returns whether a blob belongs to the snapshot that this node needs, or has the commands behind one.
    pub fn fetches(&self, blob: BlobKey) -> bool {
        self.fetch.as_ref().is_some_and(|fetch| fetch.waits_for(blob)) || self.journal == Some(blob)
    }

    /// Returns when there is more to do, even if nothing happens.
    pub fn deadline(&self) -> Moment {
        if self.offers.iter().any(Offer::is_packing) {
            return Moment::ZERO;
        }
        self.fetch.as_ref().map_or(Moment::NEVER, Fetch::deadline)
    }

    /// Notes which snapshot the node has, and which one it needs.
    fn follow(&mut self, node: &Node, transfers: &mut Transfers) {
        if let Some(image) = node.snapshot_image().filter(|it| self.offers.iter().all(|own| own.digest() != it.digest))
        {
            self.offers.push(Offer::new(image.clone()));
            if self.offers.len() > OFFERED_MAX {
                self.offers.remove(0).withdraw(transfers);
                self.withdraw_unused_parts(transfers);
            }
        }
        let wanted = node.wanted_snapshot();
        if self.fetch.as_ref().map(|fetch| fetch.wanted) == wanted {
            return;
        }
        if let Some(former) = &mut self.fetch {
            former.stop(transfers);
        }
        if wanted.is_some() {
            self.withdraw_unused_parts(transfers);
        }
        self.fetch = wanted.map(|wanted| Fetch::new(wanted, Dice::new(node.id().0)));
    }

    fn withdraw_unused_parts(&mut self, transfers: &mut Transfers) {
        let offered = self.offers.iter().flat_map(Offer::packed_parts);
        let fetched = self.fetch.iter().flat_map(Fetch::parts);
        self.lent.keep_only(&offered.chain(fetched).map(|part| part.plain).collect(), transfers);
    }

    /// Everybody who has the snapshot packs it, but only the leader's list counts.
    fn hear_question(&mut self, from: NodeId, digest: Digest, node: &Node, sessions: &Sessions) {
        let Some(offer) = self.offers.iter_mut().find(|offer| offer.digest() == digest) else { return };
        offer.is_wanted = true;
        if node.role() == Role::Leader && !self.waiting.insert((from, digest)) {
            let _ = sessions.lock().send(from, Notice::Parts { digest, list: None }.payload());
        }
    }

    fn hear_answer(
        &mut self,
        now: Moment,
        digest: Digest,
        list: Option<BlobKey>,
        node: &mut Node,
        transfers: &mut Transfers,
    ) {
        let Some(fetch) = self.fetch.as_mut().filter(|fetch| fetch.wanted.digest == digest) else { return };
        match list {
            Some(list) => fetch.download_list(now, list, transfers),
            None => node.handle(now, Input::SnapshotArriving(digest)),
        }
    }

    fn download(&mut self, now: Moment, node: &mut Node, transfers: &mut Transfers, sessions: &Sessions) {
        let Some(fetch) = &mut self.fetch else { return };
        if fetch.begin_asking(now) {
            let question = Notice::AskForParts(fetch.wanted.digest).payload();
            let mut sessions = sessions.lock();
            for peer in Vec::from_iter(sessions.linked()) {
                let _ = sessions.send(peer, question.clone());
            }
        }
        if let Some(input) = fetch.work(now, self.offers.last_mut(), &mut self.lent, transfers) {
            node.handle(now, input);
        }
    }

    /// Packs one part in each step, so that heartbeats don't wait.
    fn pack(&mut self, transfers: &mut Transfers, sessions: &Sessions) {
        if let Some(offer) = self.offers.iter_mut().find(|offer| offer.is_packing()) {
            offer.pack_more(&mut self.lent, transfers);
        }
        self.waiting.retain(|&(peer, digest)| {
            let Some(offer) = self.offers.iter().find(|offer| offer.digest() == digest) else { return false };
            if offer.list.is_some() {
                let _ = sessions.lock().send(peer, Notice::Parts { digest, list: offer.list }.payload());
            }
            offer.list.is_none()
        });
    }
}
