//! Gives jobs to the task that talks to the host, so that consensus waits for neither the network nor compression.

use super::{
    Contents, FileId, Forward, Head, Keys, Label, Listing, SavingError, Section, Summary, connection::Http,
    worker::Worker,
};
use crate::{blobs::Content, link::net::spawn, wire::BlobKey};
use bytes::Bytes;
use futures::channel::mpsc::{UnboundedReceiver, UnboundedSender, unbounded};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    task::Waker,
};

/// Something to do under one name.
pub(crate) struct Job {
    pub keys: Arc<Keys>,
    pub task: Task,
}

pub(crate) enum Task {
    /// Lists the files, unless they still have this summary.
    List {
        known: Option<Summary>,
    },
    /// Downloads those parts of these sections that the node's own lack.
    Load {
        head: Arc<Head>,
        sections: &'static [Section],
        own: Contents,
    },
    LoadBlob(BlobKey),
    Save(Box<Save>),
    /// Locks a former name, and leaves the way to the next one there.
    Lock {
        forward: Option<Forward>,
        key: [u8; 32],
    },
    Clear {
        keys: Vec<[u8; 32]>,
    },
}

impl Task {
    pub fn is_write(&self) -> bool {
        matches!(self, Self::Save(_) | Self::Lock { .. } | Self::Clear { .. })
    }
}

pub(crate) struct Save {
    pub label: Label,
    pub contents: Contents,
    pub replaces: BTreeSet<FileId>,
    /// All blobs of the world, and the bytes of some that the host has lacked.
    pub blobs: Vec<BlobKey>,
    pub uploads: BTreeMap<BlobKey, Bytes>,
}

pub(crate) enum Answer {
    Listed(Listing),
    Unchanged,
    Loaded(Contents),
    Blob(Content),
    Saved { head: Arc<Head>, heads: BTreeSet<FileId>, missing_blobs: Vec<BlobKey>, summary: Summary },
    Done,
}

pub(super) enum Report {
    /// How much of a download or of a save's blobs has arrived, in percent.
    Progress(u8),
    Ended(Result<Answer, SavingError>),
}

/// Runs a worker in a party's virtual time.
pub(crate) type Launcher = Arc<dyn Fn(Worker) + Send + Sync>;

/// Does one job at a time. Its task begins with the first job.
pub(crate) struct Client {
    launcher: Option<Launcher>,
    task: Option<Channels>,
    job: Option<Arc<Job>>,
    pub percent: u8,
}

struct Channels {
    jobs: UnboundedSender<Arc<Job>>,
    reports: UnboundedReceiver<Report>,
}

impl Client {
    pub fn new(launcher: Option<Launcher>) -> Self {
        Self { launcher, task: None, job: None, percent: 0 }
    }

    pub fn running(&self) -> Option<&Task> {
        self.job.as_ref().map(|job| &job.task)
    }

    /// `waker` is woken when there is something to [poll](Self::poll).
    pub fn begin(&mut self, job: Job, waker: &Waker) {
        let channels = self.task.get_or_insert_with(|| launch(self.launcher.as_ref(), waker.clone()));
        // If the task hasn't started, the next poll says so.
        let _ = channels.jobs.unbounded_send(self.job.insert(Arc::new(job)).clone());
        self.percent = 0;
    }

    /// Ends the task after its present request.
    pub fn stop(&mut self) {
        self.task = None;
        self.job = None;
    }

    /// Returns the job that has just ended.
    pub fn poll(&mut self) -> Option<(Arc<Job>, Result<Answer, SavingError>)> {
        loop {
            match self.task.as_mut()?.reports.try_recv() {
                Ok(Report::Progress(percent)) => self.percent = percent,
                Ok(Report::Ended(result)) => return Some((self.job.take()?, result)),
                Err(error) if error.is_closed() => {
                    self.task = None;
                    return Some((self.job.take()?, Err(SavingError::Unreachable)));
                }
                Err(_) => return None,
            }
        }
    }
}

fn launch(launcher: Option<&Launcher>, waker: Waker) -> Channels {
    let (jobs, waiting) = unbounded();
    let (reporter, reports) = unbounded();
    let worker = Worker { jobs: waiting, reports: reporter, waker };
    if let Some(launcher) = launcher {
        launcher(worker);
    } else if let Err(error) = spawn(move || worker.run(Http::default())) {
        tracing::warn!("the room can't be saved, because a thread can't start: {error}");
    }
    Channels { jobs, reports }
}
