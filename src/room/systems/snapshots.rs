//! Loads large snapshots from all members at once, and gives this node's own to others.
//!
//! On the bulk plane, a snapshot is a blob whose id is the digest that the room has agreed on.

use super::{
    blobs::{Blobs, RoomBlobs},
    components::*,
};
use crate::{
    blobs::{BlobId, BlobKey, Loan, Priority, Transfers},
    raft::{Digest, Input, Moment, Node, SnapshotImage, WantedSnapshot},
};
use bevy_ecs::prelude::*;
use std::collections::VecDeque;

/// Smaller snapshots come from the leader alone, which is faster than asking around.
pub const FETCH_BYTES_MIN: u64 = 256 * 1024;
/// The number of snapshots to offer. The last one but one serves transfers that began before the last one was taken.
const OFFERED_MAX: usize = 2;
/// How much has to arrive before the node waits for more. Otherwise, a single slow peer could delay it for good.
const PROGRESS_BYTES: usize = 256 * 1024;

/// The snapshots that a node exchanges with its peers.
#[derive(Default)]
pub struct SharedSnapshots {
    /// The snapshot that this node needs, and how much of it had arrived at the last report.
    fetched: Option<(BlobKey, usize)>,
    /// This node's own snapshots, the newest one last.
    offered: VecDeque<Offer>,
    is_hashing: bool,
    /// The commands behind a snapshot that this node is downloading.
    pub journal: Option<BlobKey>,
}

struct Offer {
    key: BlobKey,
    image: SnapshotImage,
    /// What is hashed so far. `None` once others can get it.
    loan: Option<Loan>,
}

/// Exchanges snapshots with peers.
pub fn exchange(clock: Res<Clock>, mut nodes: Query<(&mut ConsensusNode, &Blobs)>) {
    for (mut node, blobs) in &mut nodes {
        let RoomBlobs { transfers, snapshots, .. } = &mut *blobs.lock();
        snapshots.fetch(clock.now, &mut node.0, transfers);
        snapshots.offer(&node.0, transfers);
    }
}

impl SharedSnapshots {
    /// Returns whether a blob is the snapshot that this node needs, or the commands behind one.
    pub fn fetches(&self, blob: BlobKey) -> bool {
        self.fetched.is_some_and(|(fetched, _)| fetched == blob) || self.journal == Some(blob)
    }

    /// Returns when there is more to do, even if nothing happens.
    pub fn deadline(&self) -> Moment {
        if self.is_hashing { Moment::ZERO } else { Moment::NEVER }
    }

    /// Downloads the snapshot that the node needs.
    fn fetch(&mut self, now: Moment, node: &mut Node, transfers: &mut Transfers) {
        let wanted = node.wanted_snapshot().map(|WantedSnapshot { digest, length }| key(digest, length));
        if let Some((former, _)) = self.fetched.take_if(|(fetched, _)| Some(*fetched) != wanted) {
            transfers.forget(former);
        }
        let Some(key) = wanted else { return };
        let (_, reported) = self.fetched.get_or_insert_with(|| {
            transfers.want(now, key, Priority::Snapshot);
            (key, 0)
        });
        let received = transfers.progress(key).map_or(0, |progress| progress.received);
        let digest = Digest(key.id.0);
        if received == key.length as usize
            && let Some(bytes) = transfers.content(key)
        {
            transfers.forget(key);
            self.fetched = None;
            node.handle(now, Input::SnapshotFetched { digest, bytes });
        } else if received >= *reported + PROGRESS_BYTES {
            *reported = received;
            node.handle(now, Input::SnapshotArriving(digest));
        }
    }

    /// Offers the node's latest snapshots. They are hashed once somebody needs them, one part in each step.
    fn offer(&mut self, node: &Node, transfers: &mut Transfers) {
        if let Some(image) = node.snapshot_image() {
            let key = key(image.digest, image.len());
            if self.offered.back().is_none_or(|newest| newest.key != key) {
                self.offered.push_back(Offer { key, image: image.clone(), loan: Some(Loan::new(key)) });
            }
        }
        while self.offered.len() > OFFERED_MAX {
            self.offered.pop_front().into_iter().for_each(|offer| transfers.forget(offer.key));
        }
        let is_sought = |offer: &&mut Offer| offer.loan.is_some() && transfers.is_sought(offer.key);
        let sought = self.offered.iter_mut().find(is_sought);
        self.is_hashing = sought.is_some();
        let Some(Offer { image, loan, .. }) = sought else { return };
        let Some(mut begun) = loan.take() else { return };
        match begun.missing() {
            Some(missing) => {
                begun.add(image.chunk(missing.start as u64, missing.len() as u64));
                *loan = Some(begun);
            }
            None => transfers.lend(begun),
        }
    }
}

/// Returns the name of a snapshot on the bulk plane.
fn key(digest: Digest, length: u64) -> BlobKey {
    BlobKey { id: BlobId(digest.0), length: u32::try_from(length).expect("the size of a snapshot is limited") }
}
