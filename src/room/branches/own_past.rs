//! Stores what this node has of the past that its room withholds.

use super::{Item, Shelf};
use crate::{blobs::BlobKey, room::Withheld};
use std::{collections::BTreeMap, sync::Arc};

#[derive(Default)]
pub struct OwnPast {
    /// By their numbers on the shelf.
    parts: BTreeMap<u32, Arc<Withheld>>,
    pub has_news: bool,
}

impl OwnPast {
    pub fn load(&mut self, number: u32, part: Arc<Withheld>) {
        self.parts.insert(number, part);
        self.has_news = true;
    }

    /// Adds a part, unless this node has been at its cutoff before.
    pub fn add(&mut self, part: Withheld, shelf: &mut Shelf) {
        if self.parts.values().any(|known| known.has_cutoff_of(&part)) {
            return;
        }
        let (part, work) = part.without_work();
        shelf.change_privacy(|privacy| privacy.withheld.add(&work));
        let part = Arc::new(part);
        self.load(shelf.add(&Item::Withheld(part.clone())), part);
        for _ in 0..Withheld::count_excess(&self.parts()) {
            self.parts.pop_first().into_iter().for_each(|(oldest, _)| shelf.remove(oldest));
        }
    }

    pub fn parts(&self) -> Vec<Arc<Withheld>> {
        self.parts.values().cloned().collect()
    }

    pub fn archives(&self) -> impl Iterator<Item = BlobKey> {
        self.parts.values().flat_map(|part| part.archives.iter().copied())
    }
}
