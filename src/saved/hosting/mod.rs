//! The host's side of saved rooms. It needs no secret, and keeps nothing but files, so several hosts can share them.
//!
//! A server reads a request's path with [`Route::parse`], and passes its body to [`SavedRoom::answer`].

mod files;
mod orders;
mod tickets;

pub use super::protocol::{REQUEST_BYTES_MAX, Route, Summary};
pub use files::{Charge, FileInfo, Files};

use super::{
    FileId, SavingError,
    protocol::{
        BATCH_PARTS_MAX, FORWARDS_MAX, GREETING, Inventory, Outcome, Overview, PAGE_HEADS_MAX, Response, Watch, decode,
        encode, verify,
    },
};
use crate::{
    feed::{FeedName, record::Record},
    wire::Invitation,
};
use bytes::Bytes;
use files::{Catalog, FileKind, INDEX_FOLDER};
use futures::future::try_join_all;
use serde::{Serialize, de::DeserializeOwned};
use std::{collections::BTreeSet, time::Duration};

/// An answer takes no further parts once it has this many bytes.
const ANSWER_BYTES: usize = 1024 * 1024;
/// The number of files that one request reads or writes at once.
const PARALLEL_MAX: usize = 8;
/// How often a room that is only read is marked as in use.
const VISIT_INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);
/// A part that no head lists stays this long, because its head may still be on its way.
const GRACE: Duration = Duration::from_secs(10 * 60);

/// Returns the name under which a host saves the room of this invitation. Invitations for viewing have the same name.
pub fn name_of(invitation: &Invitation) -> FeedName {
    FeedName(invitation.keys().editor)
}

/// The answer to a request.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Reply {
    /// The HTTP status. It is 200 if the body itself tells the player about an error, because a proxy has errors with the same statuses.
    pub status: u16,
    /// The HTTP body.
    pub body: Bytes,
    /// Why the request has failed, for the server's log and metrics.
    pub error: Option<SavingError>,
}

/// One room at a host. A server should let only one request or sweep at a time work on it, except for
/// [downloads](Route::Parts).
pub struct SavedRoom<'a, F> {
    files: F,
    name: FeedName,
    bytes_max: u64,
    token: Option<&'a str>,
}

impl<'a, F: Files> SavedRoom<'a, F> {
    /// The room may take `bytes_max` bytes, of which a quarter is reserved for its state. If there is a `token`, a new room
    /// needs it.
    pub fn new(files: F, name: FeedName, bytes_max: u64, token: Option<&'a str>) -> Self {
        Self { files, name, bytes_max, token }
    }

    /// Returns the body of the answer to a request. [`reply`](Self::reply) also tells the server about each refusal.
    ///
    /// # Errors
    /// Returns an error that the body can't express. Answer with its [status](SavingError::http_status).
    pub async fn answer(&self, route: Route, body: Bytes) -> Result<Bytes, SavingError> {
        let reply = self.reply(route, body).await;
        reply.error.filter(|_| reply.status != 200).map_or(Ok(reply.body), Err)
    }

    /// Carries out a request.
    pub async fn reply(&self, route: Route, body: Bytes) -> Reply {
        let Some(request) = body.strip_prefix(GREETING).map(|request| body.slice_ref(request)) else {
            return Reply::refusal(&body, SavingError::BadRequest);
        };
        match route {
            Route::Watch => Reply::of(self.watch(&request).await.map(Outcome::Done)),
            Route::Parts => Reply::of(self.parts(&request).await.map(Outcome::Done)),
            Route::Order => Reply::of(self.order(request).await),
        }
    }

    /// Deletes the room's files, and refuses to save it again until it [expires](Self::sweep) or its folder is deleted. Otherwise, the
    /// next member who is online would upload it again.
    ///
    /// # Errors
    /// Returns an error if the storage fails.
    pub async fn remove(&self) -> Result<(), SavingError> {
        // On a full disk, this has to come first.
        self.delete(self.catalog("").await?.take(|kind, _, _| kind != FileKind::Removal)).await?;
        self.put(FileKind::Removal, FileId::default(), Bytes::new()).await
    }

    /// Deletes the room if nobody has opened it for `lifetime`. Otherwise, deletes the parts that it no longer needs, unless
    /// it is being saved. Returns the [space](FileInfo::space) that it still takes.
    ///
    /// # Errors
    /// Returns an error if the storage fails.
    pub async fn sweep(&self, lifetime: Duration) -> Result<u64, SavingError> {
        let mut catalog = self.catalog("").await?;
        if catalog.idle_for() >= lifetime {
            self.delete(catalog.take(|_, _, _| true)).await?;
        } else if catalog.idle_for() >= GRACE {
            self.collect_garbage(&mut catalog, BTreeSet::new(), GRACE).await?;
        }
        Ok(catalog.space())
    }

    async fn watch(&self, request: &[u8]) -> Result<Option<Overview>, SavingError> {
        let watch: Watch = decode_request(request)?;
        if watch.summary.is_some() && watch.summary == self.files.recall() {
            return Ok(None);
        }
        let catalog = self.catalog("").await?;
        self.note_visit(&catalog).await;
        let summary = catalog.summary();
        self.files.remember(Some(summary));
        if watch.summary == Some(summary) {
            return Ok(None);
        }
        let heads = catalog.ids(FileKind::Head);
        let wanted = heads.difference(&watch.known_heads).copied().take(PAGE_HEADS_MAX);
        let forwards = catalog.ids(FileKind::Forward).into_iter().take(FORWARDS_MAX);
        Ok(Some(Overview {
            summary,
            head_files: self.read_all(FileKind::Head, wanted.collect()).await?,
            forwards: self
                .read_all(FileKind::Forward, forwards.collect())
                .await?
                .into_iter()
                .map(|(_, file)| file)
                .collect(),
            heads,
            parts: catalog.ids(FileKind::Part),
            is_locked: catalog.is_locked(),
            is_removed: catalog.is_removed(),
        }))
    }

    /// Keeps a room from expiring that is only read.
    async fn note_visit(&self, catalog: &Catalog) {
        if catalog.count(FileKind::Head) > 0 && !catalog.is_locked() && catalog.idle_for() >= VISIT_INTERVAL {
            // A full disk mustn't keep anybody from reading.
            let _ = self.put(FileKind::Visit, FileId::default(), Bytes::new()).await;
        }
    }

    /// A damaged file is returned empty, and one that has vanished is left out.
    async fn read_all(&self, kind: FileKind, ids: Vec<FileId>) -> Result<Vec<(FileId, Bytes)>, SavingError> {
        let mut files = Vec::new();
        for some in ids.chunks(PARALLEL_MAX) {
            for (id, stored) in some.iter().zip(try_join_all(some.iter().map(|id| self.read(kind, *id))).await?) {
                match stored {
                    Stored::Intact(record) => files.push((*id, record.bytes)),
                    Stored::Damaged => files.push((*id, Bytes::new())),
                    Stored::Missing => {}
                }
            }
        }
        Ok(files)
    }

    async fn parts(&self, request: &[u8]) -> Result<Vec<Bytes>, SavingError> {
        let mut wanted: Vec<FileId> = decode_request(request)?;
        wanted.truncate(BATCH_PARTS_MAX);
        let mut files = Vec::new();
        for ids in wanted.chunks(PARALLEL_MAX) {
            for stored in try_join_all(ids.iter().map(|id| self.read(FileKind::Part, *id))).await? {
                let Stored::Intact(record) = stored else { return Ok(files) };
                files.push(record.bytes);
                if files.iter().map(Bytes::len).sum::<usize>() >= ANSWER_BYTES {
                    return Ok(files);
                }
            }
        }
        Ok(files)
    }

    /// Checks a file's signature. A damaged part is deleted, so that the next save uploads it again.
    async fn read(&self, kind: FileKind, id: FileId) -> Result<Stored, SavingError> {
        let path = kind.path(id);
        let Some(bytes) = self.files.get(&path).await? else { return Ok(Stored::Missing) };
        let info = FileInfo::new(path, bytes.len() as u64, Duration::ZERO);
        if let Some(record) = verify(self.name, bytes).ok().filter(|it| it.id == id.number() && kind.holds(it.kind)) {
            return Ok(Stored::Intact(record));
        }
        tracing::warn!("the saved file {}/{} is damaged or forged; it is ignored", self.name, info.path);
        if kind == FileKind::Part {
            self.delete(vec![info]).await?;
        }
        Ok(Stored::Damaged)
    }

    /// Deletes the parts that are older than `grace`, unless they are `needed` or a head lists them.
    async fn collect_garbage(
        &self,
        catalog: &mut Catalog,
        mut needed: BTreeSet<FileId>,
        grace: Duration,
    ) -> Result<(), SavingError> {
        // Listing a large room takes a while, in which another host may have stored a head.
        for id in &catalog.ids(FileKind::Head) | &self.catalog(INDEX_FOLDER).await?.ids(FileKind::Head) {
            // The operator may restore a damaged head from a backup.
            let Stored::Intact(head) = self.read(FileKind::Head, id).await? else { return Ok(()) };
            needed.extend(Inventory::of(&head)?.all());
        }
        self.delete(catalog.take(|kind, id, file| kind == FileKind::Part && !needed.contains(&id) && file.age >= grace))
            .await
    }

    async fn catalog(&self, folder: &str) -> Result<Catalog, SavingError> {
        self.files.list(folder).await.map(Catalog::new)
    }

    async fn put(&self, kind: FileKind, id: FileId, bytes: Bytes) -> Result<(), SavingError> {
        self.files.remember(None);
        self.files.put(&kind.path(id), bytes).await
    }

    async fn delete(&self, files: Vec<FileInfo>) -> Result<(), SavingError> {
        for some in files.chunks(PARALLEL_MAX) {
            self.files.remember(None);
            try_join_all(some.iter().map(|file| self.files.delete(file))).await?;
        }
        Ok(())
    }
}

impl Reply {
    /// Refuses a request for a reason of the server's own, in the form that its sender understands. The beginning of the
    /// request's body suffices.
    pub fn refusal(request: &[u8], error: SavingError) -> Self {
        if request.starts_with(GREETING) {
            Self::of::<()>(Err(error))
        } else {
            Self { status: error.http_status(), body: error.to_string().into(), error: Some(error) }
        }
    }

    fn of<T: Serialize>(result: Result<Outcome<T>, SavingError>) -> Self {
        let error = result.as_ref().err().copied();
        let response = Response { ticket: tickets::issue(), outcome: result.unwrap_or_else(Outcome::Refused) };
        Self { status: 200, body: [GREETING, &encode(&response)].concat().into(), error }
    }
}

fn decode_request<T: DeserializeOwned>(request: &[u8]) -> Result<T, SavingError> {
    decode(request).map_err(|_| SavingError::BadRequest)
}

enum Stored {
    Intact(Record),
    Damaged,
    Missing,
}
