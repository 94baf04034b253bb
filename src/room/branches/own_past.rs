//! Stores what this node has of the past that its room withholds.

use super::{Item, Shelf};
use crate::{
    blobs::BlobKey,
    raft::{Kept, KeptIds},
    room::Withheld,
};
use std::{collections::BTreeMap, sync::Arc};

/// Beyond this size, the oldest parts are deleted.
const BYTES_MAX: usize = 128 * 1024 * 1024;

#[derive(Default)]
pub struct OwnPast {
    /// By their numbers on the shelf.
    parts: BTreeMap<u32, Arc<Withheld>>,
    /// The work before all cutoffs.
    work: KeptIds,
    pub has_news: bool,
}

impl OwnPast {
    pub fn load(&mut self, number: u32, part: Arc<Withheld>) {
        self.work.add(&part.cutoff.work);
        self.parts.insert(number, part);
        self.has_news = true;
    }

    /// Adds a part, unless this node has been at its cutoff before.
    pub fn add(&mut self, part: Withheld, shelf: &mut Shelf) {
        if self.parts.values().any(|known| known.cutoff == part.cutoff) {
            return;
        }
        let part = Arc::new(part);
        self.load(shelf.add(&Item::Withheld(part.clone())), part);
        while self.parts.len() > 1
            && self.parts.values().map(|part| part.bytes()).sum::<usize>() > BYTES_MAX
            && let Some((oldest, _)) = self.parts.pop_first()
        {
            shelf.remove(oldest);
        }
    }

    pub fn parts(&self) -> Vec<Arc<Withheld>> {
        self.parts.values().cloned().collect()
    }

    pub fn archives(&self) -> impl Iterator<Item = BlobKey> {
        self.parts.values().flat_map(|part| part.archives.iter().copied())
    }

    /// Returns whether a command in the journal has to stay on this node. A chore can name the blob of an erased picture.
    pub fn withholds(&self, kept: &Kept) -> bool {
        !self.parts.is_empty() && (self.work.contains(kept.id()) || !kept.serial.is_lasting())
    }
}
