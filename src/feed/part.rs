//! The immutable parts of a feed, and their names.
//!
//! The log after the snapshot is cut into tiles at fixed indexes, so publishers and watchers agree on them without a
//! list. A newcomer needs few large ones, and a watcher that has missed a moment needs a small one.

use super::record::Kind;
use crate::{
    raft::{Digest, LogIndex},
    wire::{self, BlobKey, Secret},
};
use serde::{Deserialize, Serialize};

/// The numbers of entries in complete tiles.
const LARGE_TILE: u64 = 256;
const SMALL_TILE: u64 = 16;
const NAME_CONTEXT: &str = "bevy_quorum 2026-12 name of a feed's part";

/// Says what a part contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) enum Part {
    Tile(Tile),
    Snapshot(Digest),
    Blob(BlobKey),
}

/// A run of committed entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) struct Tile {
    pub branch: u64,
    pub after: u64,
    pub last: u64,
}

impl Part {
    /// Returns the id of the part's record. It tells the server nothing about the contents.
    pub fn id(self, secret: &Secret) -> u128 {
        let hash = secret.derive(NAME_CONTEXT, &wire::encode(&self).expect("numbers always have an encoding"));
        u128::from_be_bytes(*hash.first_chunk().expect("a hash has 32 bytes"))
    }

    pub fn kind(self) -> Kind {
        if let Self::Blob(_) = self { Kind::Blob } else { Kind::State }
    }
}

/// How much of a room's log is published.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Extent {
    pub branch: u64,
    pub snapshot: Option<(LogIndex, Digest)>,
    pub commit: LogIndex,
}

impl Extent {
    /// Returns the part that a watcher needs next if it has applied the log up to here.
    pub(super) fn part_after(self, applied: LogIndex) -> Option<Part> {
        let snapshot = self.snapshot.filter(|(index, _)| applied < *index);
        snapshot.map(|(_, digest)| Part::Snapshot(digest)).or_else(|| self.tile_after(applied.0).map(Part::Tile))
    }

    /// Returns the tiles from the snapshot to the commit index.
    pub(super) fn tiles(self) -> impl Iterator<Item = Tile> {
        std::iter::successors(self.tile_after(self.start()), move |tile| self.tile_after(tile.last))
    }

    fn start(self) -> u64 {
        self.snapshot.map_or(0, |(index, _)| index.0)
    }

    fn tile_after(self, applied: u64) -> Option<Tile> {
        let commit = self.commit.0;
        let size = if applied / LARGE_TILE < commit / LARGE_TILE { LARGE_TILE } else { SMALL_TILE };
        let aligned = applied - applied % size;
        let (after, last) = (aligned.max(self.start()), aligned.saturating_add(size).min(commit));
        (applied < commit).then_some(Tile { branch: self.branch, after, last })
    }
}
