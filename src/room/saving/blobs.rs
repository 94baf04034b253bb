//! Downloads the blobs that no peer has from the host.

use super::{Saving, names::Name};
use crate::{
    blobs::{BlobKey, Content},
    feed::FeedName,
    saved::{Job, Keys, Task},
};
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct Downloads {
    /// What the host has lacked under each name, or what this node had no space for.
    failed: BTreeSet<(FeedName, BlobKey)>,
    pub lacks_space: bool,
}

impl Downloads {
    /// A head arrives before its blobs, so the host may have more by now.
    pub fn try_again_except(&mut self, missing: &[BlobKey]) {
        self.failed.retain(|(_, blob)| self.lacks_space || missing.contains(blob));
    }

    pub fn give_up_on(&mut self, keys: &Keys, blob: BlobKey) {
        self.failed.insert((keys.name, blob));
    }
}

impl Saving<'_, '_, '_> {
    pub(super) fn load_blob(&self) -> Option<Job> {
        let blobs = self.room.blobs.lock();
        blobs.transfers.without_source().find_map(|blob| {
            let has_it = |name: &&Name| {
                !self.saver.blobs.failed.contains(&(name.keys.name, blob))
                    && name.listing.heads.iter().any(|head| head.lists(&name.keys, blob))
            };
            Some(self.saver.names.all().find(has_it)?.job(Task::LoadBlob(blob)))
        })
    }

    pub(super) fn receive_blob(&mut self, keys: &Keys, content: &Content) {
        let transfers = &mut self.room.blobs.lock().transfers;
        transfers.add(self.now, content);
        if transfers.progress(content.key()).is_none_or(|it| it.received < it.length) {
            self.saver.blobs.lacks_space = true;
            self.saver.blobs.give_up_on(keys, content.key());
        }
    }
}
