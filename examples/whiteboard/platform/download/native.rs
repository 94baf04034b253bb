//! Saves files in the native program.

use super::{CANCELLED, Download};
use rfd::AsyncFileDialog;
use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    sync::{Mutex, PoisonError},
    time::{Duration, Instant, SystemTime},
};

/// Nobody closes a dialog as quickly as this, so it never opened.
pub const CLOSED_AT_ONCE: Duration = Duration::from_millis(300);

/// The file in which each board was saved last, and when.
static SAVED: Mutex<BTreeMap<String, (PathBuf, SystemTime)>> = Mutex::new(BTreeMap::new());

impl Download {
    /// Never replaces a file.
    pub fn save_new(self) -> Result<String, String> {
        report(self.create())
    }

    /// Replaces the board's file, or asks for another one. macOS opens the dialog only if this is called on the main thread.
    pub fn save_board(self, board: String, asks: bool) -> impl Future<Output = Result<String, String>> {
        let dialog = AsyncFileDialog::new().set_file_name(self.file_name()).add_filter("Drawings", &[self.ending]);
        let (opened, choice) = (Instant::now(), asks.then(|| dialog.save_file()));
        async move {
            let Some(choice) = choice else { return report(self.write(board, None)) };
            match choice.await {
                Some(file) => report(self.write(board, Some(file.path().to_owned()))),
                None if opened.elapsed() < CLOSED_AT_ONCE => self.save_new(),
                None => Ok(CANCELLED.to_owned()),
            }
        }
    }

    /// A file that another program has changed is replaced only if this person has just chosen it.
    fn write(&self, board: String, chosen: Option<PathBuf>) -> io::Result<PathBuf> {
        let mut saved = SAVED.lock().unwrap_or_else(PoisonError::into_inner);
        let changed_at = |path: &Path| fs::metadata(path)?.modified();
        let known = saved.get(&board).filter(|(path, time)| changed_at(path).ok() == Some(*time));
        let path = match chosen.or(known.map(|(path, _)| path.clone())) {
            Some(path) => replace(&path, &self.bytes).map(|()| path)?,
            None => self.create()?,
        };
        saved.extend(changed_at(&path).map(|time| (board, (path.clone(), time))));
        Ok(path)
    }

    fn create(&self) -> io::Result<PathBuf> {
        let folders = directories::UserDirs::new().ok_or(io::Error::other("this system has no home folder"))?;
        let folder = folders.download_dir().filter(|folder| folder.is_dir()).unwrap_or(folders.home_dir());
        let numbered = (2..1_000).map(|number| format!("{} {number}.{}", self.name, self.ending));
        for path in [self.file_name()].into_iter().chain(numbered).map(|name| folder.join(name)) {
            match File::create_new(&path) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                created => return created?.write_all(&self.bytes).map(|()| path),
            }
        }
        Err(io::Error::other(format!("there are too many boards in {}", folder.display())))
    }
}

fn report(saved: io::Result<PathBuf>) -> Result<String, String> {
    saved.map(|path| format!("Saved as {}", path.display())).map_err(|error| error.to_string())
}

/// Writes a file so that a crash or a full disk leaves its old contents.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let draft = path.with_added_extension(format!("{}.new", std::process::id()));
    let write = |mut file: File| {
        fs::metadata(&path).map_or(Ok(()), |old| file.set_permissions(old.permissions()))?;
        file.write_all(bytes).and_then(|()| file.sync_all())
    };
    write(File::create_new(&draft)?)
        .and_then(|()| fs::rename(&draft, &path))
        .inspect_err(|_| drop(fs::remove_file(&draft)))
}
