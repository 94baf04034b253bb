//! A room's files, and the storage that a server provides for them.

use crate::{
    feed::record::Kind,
    saved::{
        FileId, SavingError,
        protocol::{FILE_BYTES_MAX, Summary},
    },
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The folder with all files but the parts.
pub(super) const INDEX_FOLDER: &str = "index";

/// The storage of one room. Paths are relative to the room. No operation needs a lock or a condition.
pub trait Files: Sync {
    /// Lists the files in a folder, or all of them if it is empty. A folder that doesn't exist has none.
    fn list(&self, folder: &str) -> impl Future<Output = Result<Vec<FileInfo>, SavingError>> + Send;

    /// Returns `None` if the file doesn't exist. One beyond [`FileInfo::BYTES_MAX`] is damaged, and may be read as empty.
    fn get(&self, path: &str) -> impl Future<Output = Result<Option<Bytes>, SavingError>> + Send;

    /// Writes a file durably, and completely or not at all.
    fn put(&self, path: &str, bytes: Bytes) -> impl Future<Output = Result<(), SavingError>> + Send;

    /// Deletes a file if it exists.
    fn delete(&self, file: &FileInfo) -> impl Future<Output = Result<(), SavingError>> + Send;

    /// Counts an upload before it is written.
    ///
    /// # Errors
    /// Returns an error if that would exceed one of the server's own limits.
    fn charge(&self, charge: Charge) -> Result<(), SavingError>;

    /// Keeps the room's summary in memory, or forgets it. Without that, each [`Watch`](super::Route::Watch) lists the room's files.
    fn remember(&self, _summary: Option<Summary>) {}

    /// Returns the remembered summary. Forget it after a while, because players don't notice until then what another host or the
    /// operator has changed.
    fn recall(&self) -> Option<Summary> {
        None
    }
}

/// What an upload adds.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Charge {
    /// The [space](FileInfo::space) of its files, without that of those that it replaces.
    pub bytes: u64,
    /// Whether the room has no files yet.
    pub is_new_room: bool,
}

/// A stored file.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FileInfo {
    /// Its path within the room.
    pub path: String,
    /// Its size.
    pub bytes: u64,
    /// The time since it was written.
    pub age: Duration,
}

impl FileInfo {
    /// The maximum size of a file, in bytes.
    pub const BYTES_MAX: u64 = FILE_BYTES_MAX as u64;

    /// Describes a file.
    pub fn new(path: String, bytes: u64, age: Duration) -> Self {
        Self { path, bytes, age }
    }

    /// Returns how much a file of this size counts for quotas: whole blocks of 4 KiB, as on a disk.
    pub fn space(bytes: u64) -> u64 {
        bytes.next_multiple_of(4_096)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FileKind {
    Head,
    Part,
    Forward,
    /// Empty. Its id is the hash of the key with which the room's world can be deleted.
    Lock,
    /// Empty. Its age tells when the room was last read.
    Visit,
    /// Empty. The operator has removed the room.
    Removal,
}

impl FileKind {
    const ALL: [Self; 6] = [Self::Head, Self::Part, Self::Forward, Self::Lock, Self::Visit, Self::Removal];

    pub fn path(self, id: FileId) -> String {
        format!("{}{:032x}", self.prefix(), id.number())
    }

    pub fn holds(self, record: Kind) -> bool {
        matches!(
            (self, record),
            (Self::Head, Kind::Head) | (Self::Part, Kind::State | Kind::Blob) | (Self::Forward, Kind::Forward)
        )
    }

    fn prefix(self) -> &'static str {
        match self {
            Self::Head => "index/head-",
            Self::Part => "parts/",
            Self::Forward => "index/forward-",
            Self::Lock => "index/lock-",
            Self::Visit => "index/visit-",
            Self::Removal => "index/removed-",
        }
    }

    fn id_in(self, path: &str) -> Option<FileId> {
        let id = FileId::from_number(u128::from_str_radix(path.strip_prefix(self.prefix())?, 16).ok()?);
        (self.path(id) == path).then_some(id)
    }
}

/// A room's files. Those with other names aren't ours, and are never touched.
pub(super) struct Catalog(BTreeMap<(FileKind, FileId), FileInfo>);

impl Catalog {
    pub fn new(files: Vec<FileInfo>) -> Self {
        let key = |file: &FileInfo| FileKind::ALL.into_iter().find_map(|kind| Some((kind, kind.id_in(&file.path)?)));
        Self(files.into_iter().filter_map(|file| Some((key(&file)?, file))).collect())
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn get(&self, kind: FileKind, id: FileId) -> Option<&FileInfo> {
        self.0.get(&(kind, id))
    }

    pub fn ids(&self, kind: FileKind) -> BTreeSet<FileId> {
        self.files(kind).map(|(id, _)| id).collect()
    }

    pub fn count(&self, kind: FileKind) -> usize {
        self.files(kind).count()
    }

    pub fn is_locked(&self) -> bool {
        self.count(FileKind::Lock) > 0
    }

    pub fn is_removed(&self) -> bool {
        self.count(FileKind::Removal) > 0
    }

    pub fn summary(&self) -> Summary {
        let files = self.0.iter().filter(|((kind, _), _)| *kind != FileKind::Visit);
        let names: String = files.map(|(_, file)| format!("{} {}\n", file.path, file.bytes)).collect();
        Summary(FileId::of(names.as_bytes()))
    }

    pub fn files(&self, kind: FileKind) -> impl Iterator<Item = (FileId, &FileInfo)> {
        self.0.iter().filter(move |((other, _), _)| *other == kind).map(|((_, id), file)| (*id, file))
    }

    pub fn space(&self) -> u64 {
        self.0.values().map(|file| FileInfo::space(file.bytes)).sum()
    }

    pub fn idle_for(&self) -> Duration {
        self.0.values().map(|file| file.age).min().unwrap_or_default()
    }

    pub fn add(&mut self, kind: FileKind, id: FileId, bytes: usize) {
        self.0.insert((kind, id), FileInfo::new(kind.path(id), bytes as u64, Duration::ZERO));
    }

    /// Removes files from the catalog, and returns them with the heads first.
    pub fn take(&mut self, is_taken: impl Fn(FileKind, FileId, &FileInfo) -> bool) -> Vec<FileInfo> {
        self.0.extract_if(.., |(kind, id), file| is_taken(*kind, *id, file)).map(|(_, file)| file).collect()
    }
}
