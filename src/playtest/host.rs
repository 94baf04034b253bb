//! The host at which a party's rooms are saved. It runs a real host's code on files in memory, in virtual time.

use crate::{
    feed::FeedName,
    link::in_process::Address,
    mutex::lock,
    raft::Moment,
    saved::{
        Connection, Keys, Launcher, SavingError, Worker,
        hosting::{Charge, FileInfo, Files, Route, SavedRoom, Summary},
    },
};
use bytes::Bytes;
use futures::{FutureExt, future::LocalBoxFuture};
use std::{
    collections::BTreeMap,
    future::poll_fn,
    sync::{Arc, Mutex, MutexGuard},
    task::Poll,
    time::Duration,
};

/// Each app reaches the host with 10 Mbit/s and a round trip of 50 ms.
const ONE_WAY: Duration = Duration::from_millis(25);
const TIME_PER_BYTE: Duration = Duration::from_nanos(800);

/// The simulated host at which a party's saved rooms keep their files. Needs the features `playtest` and `webrtc`.
///
/// [`Party::host`](super::Party::host) returns it. A test can read and change its fields at any time. Each app reaches
/// the host with 10 Mbit/s and a round trip of 50 ms.
#[non_exhaustive]
pub struct PartyHost {
    /// Whether the host is unreachable, so that all requests fail. Splitting the network between the apps doesn't
    /// affect the host.
    pub is_down: bool,
    /// Whether the host's disk is full, so that the host can only read and delete files.
    pub is_full: bool,
    /// Whether the host answers requests, but can't reach its storage.
    pub has_no_storage: bool,
    /// How many seconds the host's clock is ahead of the clock that dates its files. A negative number means that it is
    /// behind.
    pub clock_error_seconds: i64,
    /// How long the host caches the answer that a room hasn't changed. For this long, apps don't notice what a test
    /// does to the [`files`](Self::files). The default is two seconds.
    pub memory: Duration,
    /// The number of files that the host can still write or delete. At the next attempt, the host crashes and
    /// [is down](Self::is_down). By default, there is no limit.
    pub writes_left: usize,
    /// The host's files, by their paths.
    pub files: BTreeMap<String, Bytes>,
    /// The token that the host requires for new rooms, if any. Apps pass it to
    /// [`Room::set_saving_token`](crate::replicate::Room::set_saving_token).
    pub token: Option<String>,
    /// The maximum number of bytes that the host stores for one room. The default is 256 MiB.
    pub room_bytes: u64,
    /// The number of requests that the host has received.
    pub requests: usize,
    /// The total size of the bodies of the requests that the host has received.
    pub bytes_received: usize,
    /// The total size of the host's answers.
    pub bytes_sent: usize,
    /// How often the host has listed or written files. Cloud storage charges most for these two operations.
    pub costly_operations: usize,
    summaries: BTreeMap<FeedName, (Summary, Moment)>,
    written: BTreeMap<String, Moment>,
    now: Moment,
    next_due: Moment,
    launched: Vec<(Address, Worker)>,
}

/// The host, and the tasks of the apps that talk to it.
pub(super) struct Hosting {
    host: Line,
    tasks: Vec<(Address, LocalBoxFuture<'static, ()>)>,
}

impl Hosting {
    pub fn new() -> Self {
        let host = PartyHost {
            is_down: false,
            is_full: false,
            has_no_storage: false,
            clock_error_seconds: 0,
            memory: Duration::from_secs(2),
            writes_left: usize::MAX,
            files: BTreeMap::new(),
            token: None,
            room_bytes: 256 * 1024 * 1024,
            requests: 0,
            bytes_received: 0,
            bytes_sent: 0,
            costly_operations: 0,
            summaries: BTreeMap::new(),
            written: BTreeMap::new(),
            now: Moment::ZERO,
            next_due: Moment::NEVER,
            launched: Vec::new(),
        };
        Self { host: Line(Arc::new(Mutex::new(host))), tasks: Vec::new() }
    }

    pub fn lock(&self) -> MutexGuard<'_, PartyHost> {
        lock(&self.host.0)
    }

    pub fn launcher(&self, app: Address) -> Launcher {
        let host = self.host.clone();
        Arc::new(move |worker| lock(&host.0).launched.push((app, worker)))
    }

    pub fn kill(&mut self, app: Address) {
        self.tasks.retain(|(other, _)| *other != app);
    }

    pub fn advance(&mut self, now: Moment) {
        let mut host = lock(&self.host.0);
        host.now = now;
        host.next_due = Moment::NEVER;
        self.tasks
            .extend(host.launched.drain(..).map(|(app, worker)| (app, worker.run(self.host.clone()).boxed_local())));
        drop(host);
        self.tasks.retain_mut(|(_, task)| task.now_or_never().is_none());
    }

    pub fn next_due(&self) -> Moment {
        self.lock().next_due
    }

    pub fn sweep(&self, lifetime: Duration) {
        let mut names =
            Vec::from_iter(self.lock().files.keys().filter_map(|path| FeedName::from_hex(path.split('/').next()?)));
        names.dedup();
        for name in names {
            SavedRoom::new(Folder { host: &self.host.0, name }, name, 0, None).sweep(lifetime).now_or_never();
        }
    }
}

#[derive(Clone)]
struct Line(Arc<Mutex<PartyHost>>);

impl Line {
    async fn carry(&self, bytes: usize) -> Result<(), SavingError> {
        let due = lock(&self.0).now + ONE_WAY + TIME_PER_BYTE * bytes as u32;
        poll_fn(|_| {
            let mut host = lock(&self.0);
            if host.now < due {
                host.next_due = host.next_due.min(due);
                return Poll::Pending;
            }
            Poll::Ready(if host.is_down { Err(SavingError::Unreachable) } else { Ok(()) })
        })
        .await
    }
}

impl Connection for Line {
    async fn request(&mut self, keys: &Keys, route: Route, body: Bytes) -> Result<Bytes, SavingError> {
        self.carry(body.len()).await?;
        lock(&self.0).requests += 1;
        lock(&self.0).bytes_received += body.len();
        let token = lock(&self.0).token.clone();
        let bytes_max = lock(&self.0).room_bytes;
        let room = SavedRoom::new(Folder { host: &self.0, name: keys.name }, keys.name, bytes_max, token.as_deref());
        let answer = room.answer(route, body).await;
        let bytes = answer.as_ref().map_or(0, Bytes::len);
        lock(&self.0).bytes_sent += bytes;
        self.carry(bytes).await?;
        answer
    }
}

struct Folder<'a> {
    host: &'a Mutex<PartyHost>,
    name: FeedName,
}

impl Folder<'_> {
    fn storage(&self) -> Result<MutexGuard<'_, PartyHost>, SavingError> {
        Some(lock(self.host)).filter(|host| !host.has_no_storage).ok_or(SavingError::Storage)
    }

    fn write(&self, path: &str, bytes: Option<Bytes>) -> Result<(), SavingError> {
        let host = &mut *lock(self.host);
        if host.has_no_storage || (host.is_full && bytes.is_some()) {
            return Err(SavingError::Storage);
        }
        host.costly_operations += usize::from(bytes.is_some());
        host.is_down |= host.writes_left == 0;
        host.writes_left = host.writes_left.checked_sub(1).ok_or(SavingError::Unreachable)?;
        let path = format!("{}/{path}", self.name);
        host.written.insert(path.clone(), host.now);
        match bytes {
            Some(bytes) => host.files.insert(path, bytes),
            None => host.files.remove(&path),
        };
        Ok(())
    }
}

impl Files for Folder<'_> {
    async fn list(&self, folder: &str) -> Result<Vec<FileInfo>, SavingError> {
        let mut host = self.storage()?;
        host.costly_operations += 1;
        let room = format!("{}/", self.name);
        let describe = |(path, bytes): (&String, &Bytes)| {
            let age = host.now - host.written.get(path).copied().unwrap_or_default();
            let error = Duration::from_secs(host.clock_error_seconds.unsigned_abs());
            let age = if host.clock_error_seconds < 0 { age.saturating_sub(error) } else { age.saturating_add(error) };
            Some(FileInfo::new(path.strip_prefix(&room)?.into(), bytes.len() as u64, age))
        };
        Ok(host.files.iter().filter_map(describe).filter(|file| file.path.starts_with(folder)).collect())
    }

    async fn get(&self, path: &str) -> Result<Option<Bytes>, SavingError> {
        Ok(self.storage()?.files.get(&format!("{}/{path}", self.name)).cloned())
    }

    async fn put(&self, path: &str, bytes: Bytes) -> Result<(), SavingError> {
        self.write(path, Some(bytes))
    }

    async fn delete(&self, file: &FileInfo) -> Result<(), SavingError> {
        self.write(&file.path, None)
    }

    fn charge(&self, _: Charge) -> Result<(), SavingError> {
        Ok(())
    }

    fn remember(&self, summary: Option<Summary>) {
        let host = &mut *lock(self.host);
        match summary {
            Some(summary) => host.summaries.insert(self.name, (summary, host.now)),
            None => host.summaries.remove(&self.name),
        };
    }

    fn recall(&self) -> Option<Summary> {
        let host = lock(self.host);
        let (summary, since) = *host.summaries.get(&self.name)?;
        (host.now < since + host.memory).then_some(summary)
    }
}
