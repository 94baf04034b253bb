//! The task that uploads and downloads a room's files.

use super::{
    Answer, Contents, FileId, Head, Job, Keys, Save, SavingError, Section, Summary, Task,
    client::Report,
    connection::Connection,
    keys::PART_BYTES_MAX,
    listing::KnownHeads,
    parts::Cutter,
    protocol::{
        BATCH_PARTS_MAX, FILES_MAX, GREETING, Order, Outcome, Overview, PAGE_HEADS_MAX, Receipt, Response, Route,
        Watch, decode, encode, verify,
    },
};
use crate::{
    blobs::Content,
    feed::{FeedName, record::Kind},
    wire::BlobKey,
};
use bytes::Bytes;
use futures::{
    StreamExt,
    channel::mpsc::{UnboundedReceiver, UnboundedSender},
};
use serde::de::DeserializeOwned;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    task::Waker,
};

/// An upload takes no further part once it has this many plain bytes. A page draws no frame while it compresses them.
const BATCH_BYTES: usize = 512 * 1024;
/// The most that one job downloads, in plain bytes.
const DOWNLOAD_BYTES_MAX: usize = 3 * Section::BYTES_MAX;
/// The most answers that one listing takes. They suffice for a room whose files are all heads.
const PAGES_MAX: usize = 2 * FILES_MAX / PAGE_HEADS_MAX;
/// How often an order is sent. The first ticket may be from an earlier run of the host, or from another host.
const ORDER_ATTEMPTS_MAX: usize = 3;

/// The task's ends of its channels.
pub(crate) struct Worker {
    pub(super) jobs: UnboundedReceiver<Arc<Job>>,
    pub(super) reports: UnboundedSender<Report>,
    pub(super) waker: Waker,
}

impl Worker {
    /// Ends when its client stops.
    pub async fn run(self, connection: impl Connection) {
        let mut session = Session {
            worker: self,
            connection,
            cutter: Cutter::default(),
            parts: BTreeMap::new(),
            heads: BTreeMap::new(),
            stored_parts: BTreeSet::new(),
            ticket: FileId::default(),
        };
        while let Some(job) = session.worker.jobs.next().await {
            let result = session.work(&job.keys, &job.task).await;
            session.worker.report(Report::Ended(result));
        }
    }

    fn report(&self, report: Report) {
        if self.reports.unbounded_send(report).is_ok() {
            self.waker.wake_by_ref();
        }
    }
}

struct Session<C> {
    worker: Worker,
    connection: C,
    cutter: Cutter,
    /// The parts of a download. If it breaks off, the next attempt goes on from them.
    parts: BTreeMap<FileId, Bytes>,
    heads: BTreeMap<FeedName, KnownHeads>,
    /// The parts that the host had after the last save. It probably lacks all others.
    stored_parts: BTreeSet<FileId>,
    ticket: FileId,
}

impl<C: Connection> Session<C> {
    async fn work(&mut self, keys: &Arc<Keys>, task: &Task) -> Result<Answer, SavingError> {
        let order = match task {
            Task::List { known } => return self.list(keys, *known).await,
            Task::Load { head, sections, own } => return self.load(keys, head, sections, own).await,
            Task::LoadBlob(blob) => return self.load_blob(keys, *blob).await,
            Task::Save(save) => return self.save(keys, save).await,
            Task::Lock { forward: None, key } => Order::Lock { lock: FileId::of(key) },
            Task::Lock { forward: Some(forward), key } => {
                let body = keys.seal(&encode(forward));
                Order::Forward { file: keys.sign(Kind::Forward, FileId::of(&body), &body), lock: FileId::of(key) }
            }
            Task::Clear { keys } => Order::Clear { keys: keys.clone() },
        };
        self.order(keys, &order).await.map(|_| Answer::Done)
    }

    async fn list(&mut self, keys: &Keys, mut summary: Option<Summary>) -> Result<Answer, SavingError> {
        self.heads_of(keys).forget_damage();
        for _ in 0..PAGES_MAX {
            let watch = Watch { summary: summary.take(), known_heads: self.heads_of(keys).needless() };
            let Some(overview): Option<Overview> = self.ask(keys, Route::Watch, &encode(&watch)).await? else {
                return Ok(Answer::Unchanged);
            };
            if overview.is_removed {
                return Err(SavingError::Removed);
            }
            if overview.heads.len() > FILES_MAX {
                return Err(SavingError::RoomFull);
            }
            if let Some(listing) = self.heads_of(keys).add_page(keys, overview)? {
                if listing.has_damage {
                    tracing::warn!("the host has a damaged or forged file of this room; it is ignored");
                }
                return Ok(Answer::Listed(listing));
            }
        }
        Err(SavingError::Busy)
    }

    fn heads_of(&mut self, keys: &Keys) -> &mut KnownHeads {
        self.heads.entry(keys.name).or_default()
    }

    async fn load(
        &mut self,
        keys: &Arc<Keys>,
        head: &Head,
        sections: &[Section],
        own: &Contents,
    ) -> Result<Answer, SavingError> {
        let layouts = || head.sections.iter().filter(|(section, _)| sections.contains(section));
        for (section, whole) in own.iter().filter(|(section, _)| sections.contains(section)) {
            self.parts.extend(self.cutter.cut(keys, *section, whole).parts.clone());
        }
        let parts = self.download(keys, layouts().flat_map(|(_, layout)| &layout.parts).copied().collect()).await?;
        let mut contents = Contents::new();
        for (section, layout) in layouts() {
            let slices = layout.parts.iter().map(|id| &parts[id]).chain([&layout.tail]);
            contents.insert(*section, join(slices, Section::BYTES_MAX)?);
        }
        Ok(Answer::Loaded(contents))
    }

    async fn load_blob(&mut self, keys: &Keys, blob: BlobKey) -> Result<Answer, SavingError> {
        let parts = self.download(keys, keys.blob_ids(blob).collect()).await?;
        let content = Content::new(join(keys.blob_ids(blob).map(|id| &parts[&id]), blob.length as usize)?);
        content.filter(|content| content.key() == blob).map(Answer::Blob).ok_or(SavingError::Damaged)
    }

    async fn download(&mut self, keys: &Keys, mut wanted: Vec<FileId>) -> Result<BTreeMap<FileId, Bytes>, SavingError> {
        wanted.sort_unstable();
        wanted.dedup();
        self.parts.retain(|id, _| wanted.binary_search(id).is_ok());
        wanted.retain(|id| !self.parts.contains_key(id));
        let mut done = 0;
        let mut bytes = 0;
        while done < wanted.len() {
            let batch = &wanted[done..wanted.len().min(done + BATCH_PARTS_MAX)];
            // The host answers with the first ones, as far as it has them.
            let files: Vec<Bytes> = self.ask(keys, Route::Parts, &encode(&batch)).await?;
            if files.is_empty() {
                return Err(SavingError::Damaged);
            }
            for (id, file) in batch.iter().zip(files) {
                let record = verify(keys.name, file)?;
                let plain = keys.open(record.body())?;
                bytes += plain.len();
                if record.id != id.number() || bytes > DOWNLOAD_BYTES_MAX {
                    return Err(SavingError::Damaged);
                }
                self.parts.insert(*id, plain);
                done += 1;
            }
            self.worker.report(Report::Progress((100 * done / wanted.len()) as u8));
        }
        Ok(std::mem::take(&mut self.parts))
    }

    /// Offers the head, and uploads what the host lacks of it. So it doesn't matter what the host had before, or has lost.
    async fn save(&mut self, keys: &Arc<Keys>, save: &Save) -> Result<Answer, SavingError> {
        let mut sections = BTreeMap::new();
        let mut unsent = Vec::new();
        for (section, whole) in &save.contents {
            let cut = self.cutter.cut(keys, *section, whole);
            sections.insert(*section, cut.layout.clone());
            unsent.extend(cut.parts.iter().map(|(id, plain)| Part {
                kind: Kind::State,
                id: *id,
                plain: plain.clone(),
            }));
        }
        for (blob, whole) in &save.uploads {
            let parts = keys.blob_ids(*blob).zip(whole.chunks(PART_BYTES_MAX));
            unsent.extend(parts.map(|(id, plain)| Part { kind: Kind::Blob, id, plain: whole.slice_ref(plain) }));
        }
        let head = Head::new(keys, save.label, sections, &save.blobs);
        if head.inventory.all().count() > FILES_MAX || save.contents.values().any(|it| it.len() > Section::BYTES_MAX) {
            return Err(SavingError::RoomFull);
        }
        let blob_bytes = bytes_of_blobs(&unsent);
        let mut parts = self.first_batch(keys, &unsent);
        loop {
            let order = Order::Save {
                pass: save.label.pass,
                head: head.file.clone(),
                parts,
                replaces: save.replaces.clone(),
                purges: save.label.world.is_none(),
            };
            self.stored_parts.clear();
            let (Receipt { missing, heads }, summary) = self.order(keys, &order).await?;
            unsent.retain(|part| missing.contains(&part.id));
            if let Some(percent) = (100 * (blob_bytes - bytes_of_blobs(&unsent))).checked_div(blob_bytes) {
                self.worker.report(Report::Progress(percent as u8));
            }
            parts = take_batch(keys, &mut unsent);
            if parts.is_empty() {
                if !heads.contains(&head.id) || !missing.is_disjoint(&head.inventory.needed) {
                    return Err(SavingError::Storage);
                }
                let is_missing = |blob: &BlobKey| keys.blob_ids(*blob).any(|id| missing.contains(&id));
                let missing_blobs = save.blobs.iter().copied().filter(is_missing).collect();
                let head = Arc::new(head);
                self.stored_parts = head.inventory.all().filter(|id| !missing.contains(id)).collect();
                self.heads_of(keys).retain(&heads);
                self.heads_of(keys).add(head.clone());
                return Ok(Answer::Saved { head, heads, missing_blobs, summary });
            }
        }
    }

    /// Returns new parts of the state. Sending them with the first offer saves the host a listing.
    fn first_batch(&self, keys: &Keys, parts: &[Part]) -> Vec<Bytes> {
        let is_new = |part: &&Part| part.kind == Kind::State && !self.stored_parts.contains(&part.id);
        let mut new_parts: Vec<Part> = parts.iter().filter(is_new).cloned().collect();
        if self.stored_parts.is_empty() { Vec::new() } else { take_batch(keys, &mut new_parts) }
    }

    async fn order(&mut self, keys: &Keys, order: &Order) -> Result<(Receipt, Summary), SavingError> {
        for _ in 0..ORDER_ATTEMPTS_MAX {
            let signed = keys.sign(Kind::Order, self.ticket, &encode(order));
            if let Some(answer) = self.request(keys, Route::Order, &signed).await? {
                return Ok(answer);
            }
        }
        Err(SavingError::Busy)
    }

    /// Sends a request that needs no ticket.
    async fn ask<T: DeserializeOwned>(&mut self, keys: &Keys, route: Route, body: &[u8]) -> Result<T, SavingError> {
        self.request(keys, route, body).await?.ok_or(SavingError::Damaged)
    }

    /// Returns `None` if the ticket was stale.
    async fn request<T: DeserializeOwned>(
        &mut self,
        keys: &Keys,
        route: Route,
        body: &[u8],
    ) -> Result<Option<T>, SavingError> {
        if self.worker.reports.is_closed() {
            return Err(SavingError::Unreachable);
        }
        let answer = self.connection.request(keys, route, [GREETING, body].concat().into()).await?;
        let Response { ticket, outcome } = decode(answer.strip_prefix(GREETING).ok_or(SavingError::Intercepted)?)?;
        self.ticket = ticket;
        match outcome {
            Outcome::Done(value) => Ok(Some(value)),
            Outcome::Refused(error) => Err(error),
            Outcome::StaleTicket => Ok(None),
        }
    }
}

#[derive(Clone)]
struct Part {
    kind: Kind,
    id: FileId,
    plain: Bytes,
}

/// Seals the next parts. Blobs get batches of their own, so that the state is saved even if they don't fit.
fn take_batch(keys: &Keys, unsent: &mut Vec<Part>) -> Vec<Bytes> {
    let mut files = Vec::new();
    let mut bytes = 0;
    for part in unsent.iter().take(BATCH_PARTS_MAX).take_while(|part| part.kind == unsent[0].kind) {
        files.push(keys.sign(part.kind, part.id, &keys.seal(&part.plain)));
        bytes += part.plain.len();
        if bytes >= BATCH_BYTES {
            break;
        }
    }
    unsent.drain(..files.len());
    files
}

fn bytes_of_blobs(parts: &[Part]) -> u64 {
    parts.iter().filter(|part| part.kind == Kind::Blob).map(|part| part.plain.len() as u64).sum()
}

/// A head can list one part many times, so the size is checked again.
fn join<'a>(slices: impl Iterator<Item = &'a Bytes>, bytes_max: usize) -> Result<Bytes, SavingError> {
    let slices: Vec<&[u8]> = slices.map(|slice| &slice[..]).collect();
    let bytes = slices.iter().map(|slice| slice.len()).fold(0, usize::saturating_add);
    if bytes > bytes_max { Err(SavingError::Damaged) } else { Ok(slices.concat().into()) }
}
