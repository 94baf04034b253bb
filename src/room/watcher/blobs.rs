//! Downloads the blobs that a watched room refers to, one after another.

use crate::{
    blobs::BlobKey,
    feed::{Parts, WatchLink},
    raft::Moment,
    room::{
        BlobRequest, Shared,
        systems::{BLOBS_BYTES_MAX, RoomBlobs},
    },
};
use futures_timer::Delay;
use std::{
    cell::{Cell, RefCell},
    collections::BTreeMap,
    sync::Arc,
    time::Duration,
};

const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// The pause before a blob is asked for again. It doubles up to this many times.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
const DOUBLINGS_MAX: u32 = 5;

/// A member's blobs, with the feed in place of peers.
pub(super) struct WatchedBlobs {
    blobs: RefCell<RoomBlobs>,
    /// The time spent waiting for the server to get a blob. Downloads don't count, so a slow one isn't reported as
    /// missing.
    waited: Cell<Moment>,
    app: Arc<Shared>,
}

impl WatchedBlobs {
    pub fn new(app: Arc<Shared>) -> Self {
        let mut blobs = RoomBlobs::new(0, BLOBS_BYTES_MAX, None);
        blobs.transfers.set_knows_references();
        Self { blobs: RefCell::new(blobs), waited: Cell::default(), app }
    }

    pub fn handle(&self, request: BlobRequest) {
        let mut blobs = self.blobs.borrow_mut();
        blobs.handle(self.waited.get(), request);
        blobs.carry_out_effects(self.app.now(), &self.app, |_, _, _| {});
    }

    /// Never returns.
    pub async fn download(&self, link: WatchLink) {
        let (mut parts, mut tries) = (Parts::new(link), BTreeMap::new());
        loop {
            match self.next(&mut tries) {
                Some(key) => {
                    parts.blob(key).await.into_iter().for_each(|content| self.handle(BlobRequest::Add(content)))
                }
                None => {
                    Delay::new(CHECK_INTERVAL).await;
                    self.waited.set(self.waited.get() + CHECK_INTERVAL);
                }
            }
        }
    }

    /// Returns the blob to download now. `tries` says how often each was tried, and when it is due again.
    fn next(&self, tries: &mut BTreeMap<BlobKey, (u32, Moment)>) -> Option<BlobKey> {
        let (mut blobs, now) = (self.blobs.borrow_mut(), self.waited.get());
        blobs.drop_replies(now, &self.app);
        blobs.transfers.tick(now);
        blobs.carry_out_effects(self.app.now(), &self.app, |_, _, _| {});
        let wanted = blobs.transfers.downloads();
        tries.retain(|key, _| wanted.contains_key(key));
        let due = wanted.into_keys().filter(|key| tries.get(key).is_none_or(|(_, due)| *due <= now));
        let key = due.min_by_key(|key| (!blobs.is_awaited(key.id), key.length))?;
        let (count, due) = tries.entry(key).or_default();
        (*count, *due) = ((*count + 1).min(DOUBLINGS_MAX), now + RETRY_PAUSE * (1 << *count));
        Some(key)
    }
}
