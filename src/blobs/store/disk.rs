//! Stores parts of blobs as files.

use super::{Job, PartName, Queue};
use crate::{
    storage::{
        StorageError,
        disk::{file, private},
    },
    wire::BlobKey,
};
use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
    sync::Arc,
    task::{Context, Poll, Wake, Waker},
    thread::{self, JoinHandle, Thread},
};

/// Starts the thread that reads and writes the files in a folder.
pub(super) fn serve(folder: PathBuf, queue: Arc<Queue>) -> io::Result<JoinHandle<()>> {
    thread::Builder::new().name("quorum blobs".into()).spawn(move || {
        // Earlier releases have let everybody read the parts.
        private::restrict_folder(&folder);
        load(&folder, &queue);
        let waker = Waker::from(Arc::new(ThreadWaker(thread::current())));
        loop {
            match queue.poll(&Context::from_waker(&waker)) {
                Poll::Pending => thread::park(),
                Poll::Ready(None) => return,
                Poll::Ready(Some(job)) => {
                    queue.finish(&job, carry_out(&folder, &job).map_err(|error| StorageError::io(&folder, error)));
                }
            }
        }
    })
}

/// Loads every part in the folder. Those that can't be read are downloaded again.
fn load(folder: &Path, queue: &Queue) {
    let mut names = names(folder).unwrap_or_default();
    // The hashes of a blob's parts have to come before the parts.
    names.sort_unstable_by_key(|name| name.group);
    for name in names {
        match fs::read(folder.join(name.to_string())) {
            Ok(bytes) => queue.loaded(name, bytes.into()),
            Err(error) => tracing::warn!("can't read {name} in {}: {error}", folder.display()),
        }
    }
}

fn names(folder: &Path) -> io::Result<Vec<PartName>> {
    Ok(fs::read_dir(folder)?.flatten().filter_map(|file| file.file_name().to_str()?.parse().ok()).collect())
}

fn parts(folder: &Path, blob: BlobKey) -> io::Result<Vec<PathBuf>> {
    Ok(names(folder)?.iter().filter(|name| name.blob == blob).map(|name| folder.join(name.to_string())).collect())
}

fn carry_out(folder: &Path, job: &Job) -> io::Result<()> {
    match job {
        Job::Save(name, bytes) => {
            private::create_folder(folder)?;
            // The file gets its name only once it is complete. Its hash reveals whether the disk has kept all of it.
            let unfinished = folder.join("unfinished");
            let mut file = private::open_or_create(&unfinished)?;
            file.set_len(0)?;
            file.write_all(bytes)?;
            drop(file);
            fs::rename(unfinished, folder.join(name.to_string()))
        }
        Job::Sync(blob) => {
            // A blob for which the room had no space has no parts, and perhaps no folder.
            private::create_folder(folder)?;
            for part in parts(folder, *blob)? {
                File::options().write(true).open(part)?.sync_data()?;
            }
            file::sync_folder(folder)
        }
        Job::Remove(blob) => parts(folder, *blob)?.into_iter().try_for_each(fs::remove_file),
    }
}

struct ThreadWaker(Thread);

impl Wake for ThreadWaker {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}
