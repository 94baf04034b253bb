//! What a folder needs beyond a bucket's operations.

use super::{
    listed::Listed,
    room_files::{SUBFOLDERS, room_in},
    storage::AnyError,
};
use bevy_quorum::feed::FeedName;
use object_store::local::LocalFileSystem;
use std::{
    fs,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::OnceLock,
    time::{Duration, Instant},
};
use tokio::task::spawn_blocking;

/// A batch of a scan ends at either limit. Handing each room to another thread would take longer than reading it.
const BATCH_ROOMS_MAX: usize = 256;
const BATCH_TIME: Duration = Duration::from_millis(200);

pub struct Folder {
    path: PathBuf,
    /// Empty until the folder exists. A full disk or wrong rights can delay that.
    objects: OnceLock<LocalFileSystem>,
}

/// The rooms that a sweep hasn't read yet.
pub struct Scan(fs::ReadDir);

/// A room's folder, as it was read without its lock.
pub struct Scanned {
    pub name: FeedName,
    pub files: Option<Listed>,
    /// Whether it has something half-written, unreadable or foreign. Then `files` is incomplete.
    pub is_irregular: bool,
}

impl Folder {
    /// Fails only if a file is in the way.
    pub fn open(path: &Path) -> io::Result<Self> {
        match fs::create_dir_all(path) {
            Err(error) if matches!(error.kind(), ErrorKind::AlreadyExists | ErrorKind::NotADirectory) => Err(error),
            _ => Ok(Self { path: std::path::absolute(path)?, objects: OnceLock::new() }),
        }
    }

    pub fn objects(&self) -> Result<&LocalFileSystem, AnyError> {
        if let Some(objects) = self.objects.get() {
            return Ok(objects);
        }
        fs::create_dir_all(&self.path).map_err(|error| format!("can't create {}: {error}", self.path.display()))?;
        let objects = LocalFileSystem::new_with_prefix(&self.path)?.with_fsync(true).with_automatic_cleanup(true);
        Ok(self.objects.get_or_init(|| objects))
    }

    /// Begins to go through the rooms. Other folders aren't opened, so an unreadable one such as `lost+found` does no harm.
    pub async fn scan(&self) -> Result<Scan, AnyError> {
        self.objects()?;
        let root = self.path.clone();
        let entries = spawn_blocking(move || fs::read_dir(root)).await?;
        Ok(Scan(entries.map_err(|error| format!("can't list {}: {error}", self.path.display()))?))
    }

    /// Deletes what failed writes and killed hosts have left in these subfolders, and then those that are empty. Nobody may be
    /// writing there. Returns the number of files. What can't be deleted stays, because it does no harm.
    pub async fn tidy(&self, subfolders: Vec<String>) -> Result<u64, AnyError> {
        let root = self.path.clone();
        let tidy = move |subfolder: String| {
            let path = root.join(subfolder);
            let count = delete_half_written(&path, |_| true);
            let _ = fs::remove_dir(path);
            count
        };
        Ok(spawn_blocking(move || subfolders.into_iter().map(tidy).sum()).await?)
    }

    /// Does the same for one file at the top level.
    pub async fn tidy_file(&self, name: &'static str) -> Result<u64, AnyError> {
        let root = self.path.clone();
        Ok(spawn_blocking(move || delete_half_written(&root, |other| other == name)).await?)
    }
}

impl Scan {
    /// Returns the next few rooms, or none at the end.
    pub async fn next(mut self) -> Result<(Self, Vec<Scanned>), AnyError> {
        let batch = move || {
            let began = Instant::now();
            let mut rooms = Vec::new();
            for entry in self.0.by_ref() {
                let entry = entry?;
                let Some(name) = entry.file_name().to_str().and_then(room_in) else { continue };
                rooms.push(Scanned::read(name, &entry.path()));
                if rooms.len() >= BATCH_ROOMS_MAX || began.elapsed() >= BATCH_TIME {
                    break;
                }
            }
            Ok((self, rooms))
        };
        spawn_blocking(batch).await?
    }
}

impl Scanned {
    fn read(name: FeedName, path: &Path) -> Self {
        let mut room = Self { name, files: None, is_irregular: false };
        for subfolder in SUBFOLDERS {
            let entries = match fs::read_dir(path.join(subfolder)) {
                Ok(entries) => entries,
                Err(error) => {
                    room.is_irregular |= error.kind() != ErrorKind::NotFound;
                    continue;
                }
            };
            for entry in entries {
                let entry = entry.ok().filter(|entry| half_written_name(entry).is_none());
                let metadata = entry.and_then(|entry| entry.metadata().ok()).filter(fs::Metadata::is_file);
                let Some(file) = metadata.and_then(|it| Some(Listed::of_file(name, it.len(), it.modified().ok()?)))
                else {
                    room.is_irregular = true;
                    break;
                };
                room.files = Some(room.files.map_or(file, |files| files.with(file)));
            }
        }
        room
    }
}

fn delete_half_written(folder: &Path, is_own: impl Fn(&str) -> bool) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().map_while(Result::ok);
    let files = entries.filter(|entry| half_written_name(entry).is_some_and(|name| is_own(&name)));
    files.filter(|entry| fs::remove_file(entry.path()).is_ok()).count() as u64
}

/// `object_store` writes `NAME#1` and then renames it. It never lists such a file.
fn half_written_name(entry: &fs::DirEntry) -> Option<String> {
    let file_name = entry.file_name();
    let (name, number) = file_name.to_str()?.split_once('#')?;
    number.parse::<u64>().is_ok().then(|| name.to_owned())
}
