//! Follows a feed, and hands out only what the room has signed.

use super::{
    FeedError, UPLOAD_BYTES_MAX, WatchLink,
    census::REPORT_INTERVAL,
    head::{Ending, HEAD_BYTES_MAX, HEADS_MAX, Head, unix_ms},
    http::Client,
    part::Part,
    record::{Kind, Record},
};
use crate::{
    blobs::{BlobKey, Content},
    raft::{Applied, Entry, LogIndex, LogPosition, Payload, Replica, Snapshot, SnapshotImage, Term},
    wire,
};
use bytes::Bytes;
use futures_timer::Delay;
use std::{collections::VecDeque, sync::Arc, time::Duration};
use web_time::Instant;

const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// How old a head may be by this device's clock, which may be off.
const AGE_MS_MAX: i128 = 60_000;
/// How much older it may be than the freshest one of the same leader. This doesn't depend on the clocks' settings.
const LAG_MS_MAX: i128 = 10_000;

/// Follows a broadcast in a program without a Bevy `App`, on any async executor. Needs the feature `webrtc`.
///
/// A game doesn't need this type. It passes the broadcast's link to [`Room::join`](crate::replicate::Room::join)
/// instead.
///
/// ```no_run
/// use bevy_quorum::feed::{Event, FeedError, Reader, WatchLink};
///
/// async fn follow(link: WatchLink) {
///     let mut reader = Reader::new(link);
///     loop {
///         match reader.next().await {
///             Ok(news) => println!("{} commands", news.events.iter().filter(|it| matches!(it, Event::Command(_))).count()),
///             Err(FeedError::Renewed) => return,
///             Err(problem) => println!("{problem}"),
///         }
///     }
/// }
/// ```
pub struct Reader {
    parts: Parts,
    /// The stamp of the latest head, and the heads that haven't been handed out.
    stamp: u128,
    waiting: VecDeque<Head>,
    pub(crate) head: Head,
    pub(crate) replica: Replica,
    freshness: Freshness,
    has_failed: bool,
    id: u64,
    reported_at: Option<Instant>,
}

/// The next piece of a broadcast, which [`Reader::next`] returns. Needs the feature `webrtc`.
#[derive(Debug)]
#[non_exhaustive]
pub struct News {
    /// What has happened, in order. It is empty if the room is idle.
    pub events: Vec<Event>,
    /// The index of the last entry of the room's log that the reader has read.
    pub applied: LogIndex,
    /// The index of the last entry that the room had committed when it published this piece.
    pub commit: LogIndex,
    /// The [number of watchers](super::Audience::watchers).
    pub watchers: u32,
    /// Whether this was published [long ago](FeedError::Delayed).
    pub is_delayed: bool,
}

/// Something that has happened to a room's state.
#[derive(Debug)]
#[non_exhaustive]
pub enum Event {
    /// A command takes effect. Each comes once.
    Command(Applied),
    /// The members have taken a snapshot here.
    Mark(LogPosition),
    /// A snapshot replaces the state.
    Restore(Arc<Snapshot>),
    /// The log starts over, because the broadcast follows another [branch](crate::replicate::Room::go_on).
    Restart,
}

impl Reader {
    /// Creates a reader that begins with the room's present state.
    pub fn new(link: WatchLink) -> Self {
        let (id, (waiting, head, replica, freshness)) = (u64::from_le_bytes(wire::random_bytes()), Default::default());
        Self {
            parts: Parts::new(link),
            stamp: 0,
            waiting,
            head,
            replica,
            freshness,
            has_failed: false,
            id,
            reported_at: None,
        }
    }

    /// Waits for the next piece of the feed.
    ///
    /// # Errors
    /// Returns an error if nothing genuine and new arrives within a few seconds. Nothing is lost then: call this again.
    pub async fn next(&mut self) -> Result<News, FeedError> {
        if self.has_failed {
            Delay::new(RETRY_PAUSE).await;
        }
        // A newer head may lead around a part that is gone.
        let needed =
            self.head.extent.part_after(self.replica.index).filter(|_| self.waiting.is_empty() && !self.has_failed);
        let events = match needed {
            Some(part) => self.read_part(part).await,
            None => self.read_head().await,
        };
        self.has_failed = events.is_err();
        let (applied, commit, watchers) = (self.replica.index, self.head.extent.commit, self.head.count.watchers);
        Ok(News { events: events?, applied, commit, watchers, is_delayed: self.freshness.is_delayed })
    }

    /// Returns the term of the leader that has published the latest head.
    pub(crate) fn term(&self) -> Term {
        Term((self.stamp >> 64) as u64)
    }

    async fn read_head(&mut self) -> Result<Vec<Event>, FeedError> {
        let fetched = if self.waiting.is_empty() { self.fetch_heads().await } else { Ok(()) };
        let branch = self.head.extent.branch;
        match self.waiting.pop_front() {
            Some(Head { ending: ending @ Some(_), .. }) => self.head.ending = ending,
            Some(head) => self.head = head,
            None => {}
        }
        match self.head.ending {
            Some(Ending::Stopped) => return Err(FeedError::Stopped),
            Some(Ending::Renewed) => return Err(FeedError::Renewed),
            None => fetched?,
        }
        if self.head.extent.branch != branch && std::mem::take(&mut self.replica).index > LogIndex(0) {
            return Ok(vec![Event::Restart]);
        }
        let entries = std::mem::take(&mut self.head.entries);
        Ok(self.apply(entries))
    }

    async fn fetch_heads(&mut self) -> Result<(), FeedError> {
        self.report().await;
        let (path, Parts { client, link }) = (format!("head/{:032x}", self.stamp), &mut self.parts);
        let bytes = client.request(&path, None, HEADS_MAX * HEAD_BYTES_MAX).await?;
        if bytes.is_empty() {
            return Err(FeedError::Stalled);
        }
        let (mut stamp, mut heads) = (self.stamp, VecDeque::<Head>::new());
        for record in Record::verify_all(link.name(), bytes)? {
            stamp = match record.kind {
                Kind::Head if record.id > stamp => record.id,
                Kind::Head => return Err(FeedError::Replayed),
                _ => return Err(FeedError::Forged),
            };
            heads.push_back(
                wire::decode(&record.decrypt(link.secret())?, HEAD_BYTES_MAX).map_err(|_| FeedError::Forged)?,
            );
        }
        (self.stamp, self.waiting) = (stamp, heads);
        let published = self.waiting.back().map_or(0, |head| head.unix_ms);
        self.freshness.observe(self.term(), i128::from(unix_ms()) - i128::from(published));
        Ok(())
    }

    /// Lets the server count this watcher, if it is in the sample.
    async fn report(&mut self) {
        let is_sampled = self.stamp > 0 && self.id.trailing_zeros() >= self.head.count.level;
        if is_sampled && !self.has_failed && self.reported_at.is_none_or(|at| at.elapsed() >= REPORT_INTERVAL) {
            self.reported_at = Some(Instant::now());
            // Watching doesn't depend on being counted.
            let _ = self
                .parts
                .client
                .request(&format!("watcher/{:032x}", self.id), Some(Bytes::new()), HEAD_BYTES_MAX)
                .await;
        }
    }

    async fn read_part(&mut self, part: Part) -> Result<Vec<Event>, FeedError> {
        let (bytes, before) = (self.parts.fetch(part).await?, self.replica.index);
        if let Part::Snapshot(digest) = part {
            let image = SnapshotImage::decode(bytes, digest).filter(|image| image.index() > before);
            let snapshot = image.ok_or(FeedError::Forged)?.snapshot;
            self.replica = Replica::at(&snapshot);
            return Ok(vec![Event::Restore(snapshot)]);
        }
        let events = self.apply(wire::decode(&bytes, UPLOAD_BYTES_MAX).map_err(|_| FeedError::Forged)?);
        if self.replica.index > before { Ok(events) } else { Err(FeedError::Forged) }
    }

    /// Applies those entries that continue the log.
    fn apply(&mut self, entries: Vec<Entry>) -> Vec<Event> {
        let event = |entry: Entry| {
            if entry.index.0.checked_sub(1) != Some(self.replica.index.0) {
                return None;
            }
            let mark = (entry.payload == Payload::Mark).then(|| Event::Mark(entry.position()));
            self.replica.apply(entry).map(Event::Command).or(mark)
        };
        entries.into_iter().filter_map(event).collect()
    }
}

/// Fetches and checks the immutable parts of a feed.
pub(crate) struct Parts {
    client: Client,
    link: WatchLink,
}

impl Parts {
    pub fn new(link: WatchLink) -> Self {
        Self { client: Client::new(link.url()), link }
    }

    pub async fn blob(&mut self, key: BlobKey) -> Result<Content, FeedError> {
        Content::new(self.fetch(Part::Blob(key)).await?).filter(|content| content.key() == key).ok_or(FeedError::Forged)
    }

    async fn fetch(&mut self, part: Part) -> Result<Bytes, FeedError> {
        let id = part.id(self.link.secret());
        let bytes = self.client.request(&format!("part/{id:032x}"), None, UPLOAD_BYTES_MAX).await?;
        match &Record::verify_all(self.link.name(), bytes)?[..] {
            [record] if (record.kind, record.id) == (part.kind(), id) => record.decrypt(self.link.secret()),
            _ => Err(FeedError::Forged),
        }
    }
}

/// Notices a server that serves genuine heads in the right order, but late.
#[derive(Default)]
pub(super) struct Freshness {
    /// The age of the freshest head in a term.
    freshest: Option<(Term, i128)>,
    pub is_delayed: bool,
}

impl Freshness {
    pub fn observe(&mut self, term: Term, age_ms: i128) {
        let least = self.freshest.filter(|(of, _)| *of == term).map_or(age_ms, |(_, least)| least.min(age_ms));
        (self.freshest, self.is_delayed) = (Some((term, least)), age_ms > AGE_MS_MAX || age_ms > least + LAG_MS_MAX);
    }
}
