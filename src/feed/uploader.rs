//! Encrypts, signs and uploads records, one request at a time, without holding up consensus.

use super::{
    FeedError, WatchLink,
    head::{Head, Receipt},
    http::Client,
    part::Part,
    record::{Kind, Signer, encrypt},
};
use crate::{link::net::spawn, raft::Moment, wire};
use bytes::Bytes;
use futures::{
    StreamExt,
    channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded},
};
use std::{task::Waker, time::Duration};

/// The maximum size of a server's answer, in bytes.
const RECEIPT_BYTES_MAX: usize = 64 * 1024;
/// The pause after a failure.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// It is a second longer for each time that the upload had this size, so that repeats don't fill the line.
const RETRY_BYTES_PER_SECOND: usize = 256 * 1024;

/// The contents of one request. The inventory and the head come with their stamps.
#[derive(Clone, Default)]
pub(super) struct Batch {
    pub inventory: Option<(u128, Vec<Part>)>,
    pub parts: Vec<(Part, Bytes)>,
    pub head: Option<(u128, Head)>,
}

impl Batch {
    pub fn part_bytes(&self) -> usize {
        self.parts.iter().map(|(_, bytes)| bytes.len()).sum()
    }

    pub fn seal(&self, link: &WatchLink, signer: &Signer) -> Bytes {
        let (secret, mut bytes) = (link.secret(), Vec::new());
        if let Some((stamp, parts)) = &self.inventory {
            let ids: Vec<u8> = parts.iter().flat_map(|part| part.id(secret).to_be_bytes()).collect();
            signer.write(Kind::Inventory, *stamp, &ids, &mut bytes);
        }
        for (part, plain) in &self.parts {
            signer.write(part.kind(), part.id(secret), &encrypt(secret, plain), &mut bytes);
        }
        if let Some((stamp, head)) = &self.head {
            let plain = wire::encode(head).expect("numbers and bytes always have an encoding");
            signer.write(Kind::Head, *stamp, &encrypt(secret, &plain), &mut bytes);
        }
        bytes.into()
    }
}

/// A task with a connection to the server. It ends when this is dropped.
pub(super) struct Uploader {
    batches: UnboundedSender<Batch>,
    results: UnboundedReceiver<(Batch, Result<Receipt, FeedError>)>,
    /// When it takes the next batch. `Moment::NEVER` while one is under way.
    pub ready_at: Moment,
    /// Why the last upload has failed.
    pub problem: Option<FeedError>,
}

impl Uploader {
    /// `waker` is woken when an upload has ended.
    pub fn start(link: WatchLink, signer: Signer, waker: Waker) -> Self {
        let ((batches, mut waiting), (ended, results)) = (unbounded::<Batch>(), unbounded());
        let started = spawn(move || async move {
            let mut client = Client::new(link.url());
            while let Some(batch) = waiting.next().await {
                let answer = client.request("upload", Some(batch.seal(&link, &signer)), RECEIPT_BYTES_MAX).await;
                let _ = ended.unbounded_send((batch, receipt(answer)));
                waker.wake_by_ref();
            }
        });
        Self { batches, results, ready_at: Moment::ZERO, problem: started.err().map(|_| FeedError::Unreachable) }
    }

    pub fn send(&mut self, batch: Batch) {
        self.ready_at = Moment::NEVER;
        // If the task hasn't started, `problem` says so.
        let _ = self.batches.unbounded_send(batch);
    }

    /// Returns the batch that has just been uploaded, with the server's answer.
    pub fn poll(&mut self, now: Moment) -> Option<(Batch, Receipt)> {
        let (batch, result) = self.results.try_recv().ok()?;
        let pause = RETRY_PAUSE + Duration::from_secs((batch.part_bytes() / RETRY_BYTES_PER_SECOND) as u64);
        (self.ready_at, self.problem) =
            result.as_ref().map_or_else(|error| (now + pause, Some(*error)), |_| (now, None));
        Some((batch, result.ok()?))
    }
}

fn receipt(answer: Result<Bytes, FeedError>) -> Result<Receipt, FeedError> {
    match answer {
        Ok(bytes) => wire::decode(&bytes, RECEIPT_BYTES_MAX).map_err(|_| FeedError::NotServed),
        Err(FeedError::Missing | FeedError::Forged | FeedError::Status(405)) => Err(FeedError::NotServed),
        Err(FeedError::Stalled) => Err(FeedError::Unreachable),
        Err(error) => Err(error),
    }
}
