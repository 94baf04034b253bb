//! What a folder needs beyond a bucket's operations.

use super::storage::AnyError;
use object_store::local::LocalFileSystem;
use std::{
    fs,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::OnceLock,
};
use tokio::task::spawn_blocking;

pub struct Folder {
    path: PathBuf,
    /// Empty until the folder exists. A full disk or wrong rights can delay that.
    objects: OnceLock<LocalFileSystem>,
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

    /// Lists the top level alone. A listing of everything would end at the first unreadable folder, such as `lost+found`.
    pub async fn entries(&self) -> Result<tokio::fs::ReadDir, AnyError> {
        self.objects()?;
        let entries = tokio::fs::read_dir(&self.path).await;
        Ok(entries.map_err(|error| format!("can't list {}: {error}", self.path.display()))?)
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

/// `object_store` writes `NAME#1` and then renames it. It never lists such a file.
fn delete_half_written(folder: &Path, is_own: impl Fn(&str) -> bool) -> u64 {
    let is_half_written = |entry: &fs::DirEntry| {
        let name = entry.file_name();
        let parts = name.to_str().and_then(|name| name.split_once('#'));
        parts.is_some_and(|(name, number)| is_own(name) && number.parse::<u64>().is_ok())
    };
    let entries = fs::read_dir(folder).into_iter().flatten().map_while(Result::ok);
    entries.filter(is_half_written).filter(|entry| fs::remove_file(entry.path()).is_ok()).count() as u64
}
