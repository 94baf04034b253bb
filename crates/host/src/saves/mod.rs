//! Stores saved rooms. A room that sleeps is only files, so any number of hosts can share a bucket.

mod admin;
mod args;
#[cfg(feature = "s3")]
mod bucket;
mod expiry;
mod folder;
mod listed;
mod monitor;
mod probe;
mod quota;
mod requests;
mod room_files;
mod storage;
mod summaries;
mod sweep;
#[cfg(test)]
mod tests;

pub use admin::name_of_link;
pub use args::SaveArgs;
pub(crate) use {monitor::Health, requests::answer};

use crate::Failure;
use bevy_quorum::{feed::FeedName, saved::hosting::SavedRoom, signaling::ConnectionLimit};
use monitor::Monitor;
use quota::Quota;
use room_files::RoomFiles;
use std::{
    hash::{BuildHasher, RandomState},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use storage::Storage;
use summaries::Summaries;
use tokio::sync::{Notify, OwnedMutexGuard};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const ROOM_BYTES: u64 = 256 * 1024 * 1024;
const DAYS: u64 = 180;
/// The number of requests that may be under way: in all, and from one address, which may be a whole class.
const REQUESTS_MAX: usize = 256;
const REQUESTS_PER_ADDRESS_MAX: usize = 48;
/// Rooms share this many locks, so that none needs memory of its own.
const LOCKS: usize = 1_024;

/// All saved rooms of a host.
pub struct Saves {
    storage: Storage,
    summaries: Arc<Summaries>,
    monitor: Arc<Monitor>,
    room_bytes: u64,
    lifetime: Duration,
    token: Option<String>,
    admin_token: Option<String>,
    quota: Mutex<Quota>,
    requests: ConnectionLimit,
    locks: Vec<Arc<tokio::sync::Mutex<()>>>,
    hasher: RandomState,
    wants_sweep: Notify,
    has_doubtful_rooms: Notify,
}

impl Saves {
    /// Opens the storage. Returns `None` if the settings name none. Storage that doesn't work is no error: the running host
    /// reports that, and keeps trying.
    ///
    /// # Errors
    /// Returns an error if a setting is invalid, or if a token can't be read.
    pub async fn open(args: &SaveArgs) -> Result<Option<Self>, Failure> {
        let Some(place) = &args.saves else {
            let has_limits = *args != SaveArgs::default();
            return if has_limits {
                Err(Failure::Usage("the settings for saved rooms need --saves".into()))
            } else {
                Ok(None)
            };
        };
        let failure = |error| Failure::Usage(format!("can't save rooms in {}: {error}", place.display()));
        Self::at(storage::Place::open(place).map_err(failure)?, args).map(Some)
    }

    fn at(place: storage::Place, args: &SaveArgs) -> Result<Self, Failure> {
        let summaries = Arc::new(Summaries::new(&place));
        let monitor = Arc::new(Monitor::default());
        Ok(Self {
            token: args::read_token(args.saves_token_file.as_deref())?,
            admin_token: args::read_token(args.saves_admin_token_file.as_deref())?,
            storage: Storage { place, monitor: monitor.clone(), summaries: summaries.clone() },
            summaries,
            monitor,
            room_bytes: args.saves_room_bytes.map_or(ROOM_BYTES, Into::into),
            lifetime: Duration::from_secs(DAY.as_secs().saturating_mul(args.saves_days.map_or(DAYS, Into::into))),
            quota: Mutex::new(Quota::new(args)),
            requests: ConnectionLimit::new(REQUESTS_MAX, REQUESTS_PER_ADDRESS_MAX),
            locks: (0..LOCKS).map(|_| Arc::default()).collect(),
            hasher: RandomState::new(),
            wants_sweep: Notify::new(),
            has_doubtful_rooms: Notify::new(),
        })
    }

    /// Probes the storage and sweeps it. Never returns.
    pub(crate) async fn maintain(&self) {
        tokio::join!(self.storage.probe_while_failing(), self.sweep_daily(), self.recount_after_failures());
    }

    pub(crate) fn health(&self) -> Health {
        self.monitor.health(&self.quota())
    }

    /// Returns its lines for `/metrics`.
    pub(crate) fn metrics(&self) -> String {
        self.monitor.metrics(&self.quota())
    }

    fn room<'a>(&'a self, files: &'a RoomFiles<'a>) -> SavedRoom<'a, &'a RoomFiles<'a>> {
        SavedRoom::new(files, files.name, self.room_bytes, self.token.as_deref())
    }

    async fn turn(&self, name: FeedName) -> OwnedMutexGuard<()> {
        self.locks[self.hasher.hash_one(name) as usize % LOCKS].clone().lock_owned().await
    }

    fn quota(&self) -> MutexGuard<'_, Quota> {
        lock(&self.quota)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
