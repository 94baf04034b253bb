//! Publishes a leader's committed log, its snapshot and its blobs, for one term.
//!
//! What the server should have follows from the node alone. So a new leader, or a server that has lost everything, needs
//! only an inventory to find out what is missing.

use super::{
    FeedError, WatchLink,
    head::{Count, Ending, FeedWhisper, Head, Receipt, unix_ms},
    part::{Extent, Part},
    record::{RECORDS_MAX, Signer},
    store::PARTS_MAX,
    uploader::{Batch, Uploader},
};
use crate::{
    blobs::Transfers,
    raft::{Entry, LogIndex, Moment, Node, NodeId, Term},
    wire::{self, Invitation},
};
use bytes::Bytes;
use std::{
    collections::{BTreeSet, VecDeque},
    task::Waker,
    time::Duration,
};

/// The time between two heads. Each costs every watcher a request.
const HEAD_INTERVAL: Duration = Duration::from_millis(400);
/// The same while nothing happens. These heads show that nobody holds the feed back.
const IDLE_HEAD_INTERVAL: Duration = Duration::from_secs(1);
const INVENTORY_INTERVAL: Duration = Duration::from_secs(10);
/// The maximum size of the entries in a head, and of its whispers, in bytes.
const NEWS_BYTES_MAX: usize = 24 * 1024;
/// The maximum size of a whisper without its body.
const WHISPER_HEADER_BYTES: usize = 22;
/// The size from which on a request takes no further tiles.
const BATCH_BYTES: usize = 512 * 1024;

pub(crate) struct Publisher {
    pub link: WatchLink,
    pub term: Term,
    /// Uploads tiles and heads.
    log: Uploader,
    /// Uploads snapshots and blobs, which may take long.
    files: Uploader,
    /// The server's store, once it has answered an inventory, and the parts that it has.
    store: Option<u64>,
    held: BTreeSet<Part>,
    count: Count,
    /// The upper half of the stamps.
    era: u64,
    /// The clock in the last stamp.
    stamped_at: Moment,
    /// When the last head was sent, and its commit index.
    published: (Moment, LogIndex),
    /// The commit index in the last step.
    pub seen: LogIndex,
    inventory_due: Moment,
    due: Moment,
    /// The whispers for the next head, their size, and when the last one arrived.
    whispers: VecDeque<FeedWhisper>,
    whisper_bytes: usize,
    whispered_at: Moment,
}

/// Repeats a feed's last head until the server has it.
pub(crate) struct Farewell {
    uploader: Uploader,
    batch: Batch,
}

impl Publisher {
    pub fn new(invitation: &Invitation, link: WatchLink, term: Term, waker: &Waker) -> Self {
        let [log, files] = [(); 2].map(|()| Uploader::start(link.clone(), Signer::of(invitation), waker.clone()));
        let (store, held, count, published, whispers, whisper_bytes) = Default::default();
        let [stamped_at, inventory_due, due, whispered_at] = [Moment::ZERO; 4];
        Self {
            link,
            term,
            log,
            files,
            store,
            held,
            count,
            era: era(term),
            stamped_at,
            published,
            seen: LogIndex(0),
            inventory_due,
            due,
            whispers,
            whisper_bytes,
            whispered_at,
        }
    }

    /// Adds a whisper to the next head. If they don't all fit, the oldest are dropped.
    pub fn whisper(&mut self, now: Moment, from: NodeId, kind: u64, body: Bytes) {
        let pause = now - std::mem::replace(&mut self.whispered_at, now).max(self.published.0);
        self.whisper_bytes += WHISPER_HEADER_BYTES + body.len();
        self.whispers.push_back(FeedWhisper {
            pause_ms: pause.as_millis().try_into().unwrap_or(u8::MAX),
            from,
            kind,
            body,
        });
        while self.whisper_bytes > NEWS_BYTES_MAX {
            self.whisper_bytes -= self.whispers.pop_front().map_or(0, |it| WHISPER_HEADER_BYTES + it.body.len());
        }
    }

    /// Starts the uploads that are due. `present` returns the connected editors.
    pub fn step(&mut self, now: Moment, node: &Node, blobs: &mut Transfers, present: impl FnOnce() -> Vec<NodeId>) {
        self.seen = node.commit();
        let receipts = [self.files.poll(now), self.log.poll(now)];
        let has_receipt = receipts.iter().any(Option::is_some);
        receipts.into_iter().flatten().for_each(|(batch, receipt)| self.record(batch, &receipt));
        if has_receipt && self.store.is_some() && self.files.ready_at <= now {
            self.upload_file(node, blobs);
        }
        let has_news = node.commit() != self.published.1 || !self.whispers.is_empty() || self.store.is_none();
        self.due =
            (self.published.0 + if has_news { HEAD_INTERVAL } else { IDLE_HEAD_INTERVAL }).max(self.log.ready_at);
        if self.due > now {
            return;
        }
        let mut batch = Batch::default();
        if self.store.is_none() || now >= self.inventory_due {
            let parts = extent(node).tiles().map(Part::Tile).chain(files(node, blobs));
            batch.inventory = Some((self.stamp(now), parts.take(PARTS_MAX).collect()));
            self.inventory_due = now + INVENTORY_INTERVAL;
        }
        if self.store.is_some() && self.add_tiles(node, &mut batch) {
            batch.head = Some((self.stamp(now), self.head(now, node, present())));
        }
        self.log.send(batch);
        self.due = Moment::NEVER;
    }

    pub fn deadline(&self) -> Moment {
        self.due
    }

    /// Returns the number of watchers, and why the last upload has failed.
    pub fn status(&self) -> (u32, Option<FeedError>) {
        (self.count.watchers, self.log.problem.or(self.files.problem))
    }

    /// Tells the watchers why nothing follows, and lets the server drop the feed's contents.
    pub fn end(mut self, now: Moment, ending: Ending) -> Farewell {
        let inventory = Some((self.stamp(now), Vec::new()));
        let head = Some((self.stamp(now), Head { ending: Some(ending), ..Head::default() }));
        Farewell { uploader: self.log, batch: Batch { inventory, parts: Vec::new(), head } }
    }

    /// Returns a stamp above all earlier ones of the feed. A term has one leader, whose clock doesn't go back.
    fn stamp(&mut self, now: Moment) -> u128 {
        self.stamped_at = now.max(Moment(self.stamped_at.0 + 1));
        if self.log.problem.is_some() {
            self.era = self.era.max(era(self.term));
        }
        u128::from(self.era) << 64 | u128::from(self.stamped_at.0)
    }

    fn record(&mut self, batch: Batch, receipt: &Receipt) {
        if self.store != Some(receipt.store) {
            (self.store, self.held) = Default::default();
        }
        if let Some((_, listed)) = batch.inventory {
            // A file may have arrived after the inventory.
            let held =
                listed.into_iter().zip(&receipt.held).filter(|(part, is_held)| **is_held || self.held.contains(part));
            (self.store, self.held) = (Some(receipt.store), held.map(|(part, _)| part).collect());
        }
        self.held.extend(batch.parts.iter().map(|(part, _)| *part));
        self.count = receipt.count;
    }

    fn upload_file(&mut self, node: &Node, blobs: &mut Transfers) {
        let listed = PARTS_MAX.saturating_sub(extent(node).tiles().count());
        let missing = files(node, blobs).take(listed).find(|part| !self.held.contains(part));
        let bytes = match missing {
            Some(Part::Blob(key)) => blobs.content(key),
            Some(_) => node.snapshot_image().map(|image| image.chunk(0, image.len())),
            None => None,
        };
        match missing.zip(bytes) {
            Some(file) => self.files.send(Batch { parts: vec![file], ..Batch::default() }),
            None => self.files.problem = None,
        }
    }

    /// Adds tiles that the server lacks. Returns whether those are all.
    fn add_tiles(&self, node: &Node, batch: &mut Batch) -> bool {
        for tile in extent(node).tiles().filter(|tile| !self.held.contains(&Part::Tile(*tile))) {
            if batch.part_bytes() >= BATCH_BYTES || batch.parts.len() + 2 == RECORDS_MAX {
                return false;
            }
            let entries: Vec<&Entry> = entries(node, tile.after, tile.last).collect();
            batch.parts.push((Part::Tile(tile), wire::encode(&entries).expect("entries have an encoding").into()));
        }
        true
    }

    fn head(&mut self, now: Moment, node: &Node, present: Vec<NodeId>) -> Head {
        let (_, before) = std::mem::replace(&mut self.published, (now, node.commit()));
        // The entries before a cutoff are only for those who have watched them.
        let before = if before == LogIndex(0) { node.snapshot_index() } else { before };
        let mut bytes = 0;
        let fits = |entry: &&Entry| {
            bytes += entry.bytes();
            bytes <= NEWS_BYTES_MAX
        };
        let mut entries: Vec<Entry> =
            entries(node, before.0, node.commit().0).rev().take_while(fits).cloned().collect();
        entries.reverse();
        let whispers = self.whispers.drain(..).collect();
        self.whisper_bytes = 0;
        Head { ending: None, unix_ms: unix_ms(), extent: extent(node), entries, whispers, present, count: self.count }
    }
}

impl Farewell {
    /// Returns when to call this again at the latest, or `None` once that is pointless.
    pub fn step(&mut self, now: Moment) -> Option<Moment> {
        let sent = self.uploader.poll(now).and_then(|(batch, _)| batch.head);
        let is_refused = self.uploader.problem.is_some_and(|problem| problem != FeedError::Unreachable);
        if sent.is_some_and(|(_, head)| head.ending.is_some()) {
            return None;
        }
        if self.uploader.ready_at <= now {
            self.uploader.send(self.batch.clone());
            // The task finishes this last try on its own.
            return (!is_refused).then_some(Moment::NEVER);
        }
        Some(self.uploader.ready_at)
    }
}

/// Returns what orders the publishers of a feed. Where any group goes on, a branch with lower terms can win, so the
/// time of day takes the place of the term.
fn era(term: Term) -> u64 {
    if term.is_branching() { 1 << 63 | unix_ms() } else { term.0 }
}

fn extent(node: &Node) -> Extent {
    let snapshot = node.snapshot_image().map(|image| (image.index(), image.digest));
    Extent { branch: node.term().branch(), snapshot, commit: node.commit() }
}

/// Returns the snapshot, and then the blobs. Small ones come first, so that one that doesn't fit holds up no others.
fn files(node: &Node, blobs: &Transfers) -> impl Iterator<Item = Part> + use<> {
    let mut kept: Vec<_> = blobs.kept().collect();
    kept.sort_unstable_by_key(|blob| blob.length);
    node.snapshot_image().map(|image| Part::Snapshot(image.digest)).into_iter().chain(kept.into_iter().map(Part::Blob))
}

fn entries(node: &Node, after: u64, last: u64) -> impl DoubleEndedIterator<Item = &Entry> {
    (after.max(node.base().index.0) + 1..=last).filter_map(|index| node.entry(LogIndex(index)))
}
