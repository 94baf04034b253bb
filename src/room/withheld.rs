//! What a device keeps of the past that its room withholds from newcomers.

use crate::{
    blobs::BlobKey,
    raft::{KeptIds, LogIndex},
    wire::Cutoff,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The size of all parts on one device.
const BYTES_MAX: usize = 128 * 1024 * 1024;

/// What this device had when the room carried out a [`Withhold`](crate::state::Withhold).
/// [`Room::withheld`](crate::replicate::Room::withheld) lists these. They never leave the device.
///
/// A [`Rerun`](crate::replay::Rerun) reads the states in it. To go through all that a player has seen, do this for each of
/// them in order: run the archives that its [removed entities](Self::removed) refer to, then its
/// [commands](Self::commands), and then change to the state at which it has [resumed](Self::resumed), if any.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Withheld {
    pub(crate) cutoff: Cutoff,
    pub(crate) removed: Bytes,
    pub(crate) commands: Option<Bytes>,
    pub(crate) resumed: Option<(LogIndex, Bytes)>,
    /// The archives among the removed entities' blobs. The other blobs stay only until their space is needed.
    pub(crate) archives: Vec<BlobKey>,
}

impl Withheld {
    /// Returns a state with only the entities that were removed or changed, as they were before.
    #[must_use]
    pub fn removed(&self) -> &Bytes {
        &self.removed
    }

    /// Returns the commands that no archive had yet, for [`Archive::read`](crate::replicate::Archive::read).
    #[must_use]
    pub fn commands(&self) -> Option<&Bytes> {
        self.commands.as_ref()
    }

    /// Returns the first state that this device got afterwards, with its index, if the device wasn't there at the time.
    #[must_use]
    pub fn resumed(&self) -> Option<(LogIndex, &Bytes)> {
        self.resumed.as_ref().map(|(index, state)| (*index, state))
    }

    pub(super) fn has_cutoff_of(&self, other: &Self) -> bool {
        (self.cutoff.index, self.cutoff.time) == (other.cutoff.index, other.cutoff.time)
    }

    /// Takes out the ids of all earlier work, which grow with the room's age.
    pub(super) fn without_work(mut self) -> (Self, KeptIds) {
        let work = std::mem::take(&mut self.cutoff.work);
        (self, work)
    }

    /// Returns how many of the oldest parts have to go. The latest always stays.
    pub(super) fn count_excess(parts: &[Arc<Self>]) -> usize {
        let mut bytes = 0;
        let fits = |part: &&Arc<Self>| {
            bytes += part.bytes();
            bytes <= BYTES_MAX
        };
        parts.len().saturating_sub(parts.iter().rev().take_while(fits).count().max(1))
    }

    fn bytes(&self) -> usize {
        let own = [Some(&self.removed), self.commands(), self.resumed().map(|(_, state)| state)];
        own.into_iter().flatten().map(Bytes::len).chain(self.archives.iter().map(|blob| blob.length as usize)).sum()
    }
}
