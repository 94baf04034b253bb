//! The host's side of saved rooms. It needs no secret, and remembers nothing but files, so several hosts can share them.
//!
//! A server reads a request's path with [`Route::parse`], and passes its body to [`SavedRoom::answer`].

mod files;
mod orders;

pub use super::protocol::{REQUEST_BYTES_MAX, Route};
pub use files::{Charge, FileInfo, Files};

use super::{
    FileId, SavingError,
    protocol::{BATCH_PARTS_MAX, GREETING, HEADS_MAX, Index, Inventory, decode, encode, verify},
};
use crate::feed::{FeedName, record::Record};
use bytes::Bytes;
use files::{Catalog, FileKind, INDEX_FOLDER};
use futures::future::try_join_all;
use std::{collections::BTreeSet, time::Duration};

/// An answer takes no further parts once it has this many bytes.
const ANSWER_BYTES: usize = 1024 * 1024;
/// The number of files that one request reads or writes at once.
const PARALLEL_MAX: usize = 8;
/// How often a room that is only read is marked as in use.
const VISIT_INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);
/// A part that no head lists stays this long, because its head may still be on its way.
const GRACE: Duration = Duration::from_secs(10 * 60);
/// How often the heads are listed again if a save replaces one before it is read.
const LISTINGS_MAX: usize = 4;

/// One room at a host. A server should let only one [order](Route::Order) or sweep at a time work on it.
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

    /// Returns the body of the answer to a request.
    ///
    /// # Errors
    /// Returns an error if the request is refused, or if the storage fails. Answer with its [status](SavingError::http_status).
    pub async fn answer(&self, route: Route, body: Bytes) -> Result<Bytes, SavingError> {
        let answer = match route {
            Route::Heads => encode(&self.index().await?),
            Route::Parts => encode(&self.parts(decode(&body)?).await?),
            Route::Order => encode(&self.carry_out(body).await?),
        };
        Ok([GREETING, &answer].concat().into())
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

    async fn index(&self) -> Result<Index, SavingError> {
        for _ in 0..LISTINGS_MAX {
            let catalog = self.catalog(INDEX_FOLDER).await?;
            if catalog.count(FileKind::Head) > 0 && !catalog.is_locked() && catalog.idle_for() >= VISIT_INTERVAL {
                // A full disk mustn't keep anybody from reading.
                let _ = self.files.put(&FileKind::Visit.path(FileId::default()), Bytes::new()).await;
            }
            if let Some(index) = self.read_index(&catalog).await? {
                return Ok(index);
            }
        }
        Err(SavingError::Unreachable)
    }

    /// Returns `None` if a file has vanished.
    async fn read_index(&self, catalog: &Catalog) -> Result<Option<Index>, SavingError> {
        let mut index = Index { files: Vec::new(), has_damage: false, is_locked: catalog.is_locked() };
        for kind in [FileKind::Head, FileKind::Forward] {
            for id in catalog.ids(kind).into_iter().take(HEADS_MAX) {
                match self.read(kind, id).await? {
                    Stored::Intact(record) => index.files.push(record.bytes),
                    Stored::Damaged => index.has_damage = true,
                    Stored::Missing => return Ok(None),
                }
            }
        }
        Ok(Some(index))
    }

    async fn parts(&self, mut wanted: Vec<FileId>) -> Result<Vec<Bytes>, SavingError> {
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
            self.files.delete(&info).await?;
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

    async fn delete(&self, files: Vec<FileInfo>) -> Result<(), SavingError> {
        for some in files.chunks(PARALLEL_MAX) {
            try_join_all(some.iter().map(|file| self.files.delete(file))).await?;
        }
        Ok(())
    }
}

enum Stored {
    Intact(Record),
    Damaged,
    Missing,
}
