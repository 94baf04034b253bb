//! Goes through all saved rooms once a day: counts them, and deletes garbage and rooms whose grace has ended.

use super::{
    DAY, RoomFiles, Saves,
    expiry::{self, Expiry, GRACE_DAYS},
    folder::Folder,
    listed::Listed,
    monitor::Deletion,
    quota::Amount,
    room_files::SUBFOLDERS,
    storage::{Operation, Place},
};
use bevy_quorum::{
    feed::FeedName,
    saved::{SavingError, hosting::Files},
};
use futures::TryStreamExt;
use object_store::ObjectStore;
use std::{collections::BTreeMap, time::Duration};
use tokio::time::{Instant, sleep_until};

/// A room that has slept for longer has been swept since its last save. It costs no request until it is deleted.
const RECENT: Duration = Duration::from_secs(3 * DAY.as_secs());
/// The pause after a failed sweep doubles.
const RETRY_PAUSE_MIN: Duration = Duration::from_secs(2);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(10 * 60);
/// How often the running time is written down while expired rooms wait. A restart loses the time since then.
const BOOKKEEPING_INTERVAL: Duration = Duration::from_secs(60 * 60);
/// The number of newly expired rooms that one sweep names in the log. With a wrong clock, all rooms expire at once.
const NAMED_ROOMS_MAX: usize = 20;

struct Sweep<'a> {
    saves: &'a Saves,
    expiry: &'a Expiry,
    /// The rooms that go on waiting or begin to, with the dates of their newest files.
    expired: BTreeMap<FeedName, u64>,
    newly_expired: usize,
    skipped_rooms: u64,
    half_written_files: u64,
}

impl Saves {
    pub(super) async fn sweep_daily(&self) {
        let mut expiry = Expiry::new();
        let mut retry_pause = RETRY_PAUSE_MIN;
        loop {
            let succeeded = self.sweep(&mut expiry).await.is_ok();
            let next_sweep = Instant::now() + if succeeded { DAY } else { retry_pause };
            retry_pause = if succeeded { RETRY_PAUSE_MIN } else { (2 * retry_pause).min(RETRY_PAUSE_MAX) };
            loop {
                let bookkeeping = sleep_until(Instant::now() + BOOKKEEPING_INTERVAL);
                tokio::select! {
                    biased;
                    () = sleep_until(next_sweep) => break,
                    () = self.wants_sweep.notified() => break,
                    () = bookkeeping, if expiry.len() > 0 => {}
                }
                // A failure has been logged.
                let _ = expiry.update(&self.storage, None).await;
            }
        }
    }

    /// Lists each room in which a change has failed, once the storage works again. The storage may have carried the change
    /// out nevertheless, and the room's members may not return before the next sweep.
    pub(super) async fn recount_after_failures(&self) {
        loop {
            self.has_doubtful_rooms.notified().await;
            let rooms = self.quota().doubtful_rooms();
            for name in rooms {
                self.monitor.until_working().await;
                let _turn = self.turn(name).await;
                let files = RoomFiles::new(self, name, None);
                // Dropping `files` corrects the count. A failure has been logged, and leaves the room to the next sweep.
                let _ = (&files).list("").await;
            }
        }
    }

    async fn sweep(&self, expiry: &mut Expiry) -> Result<(), SavingError> {
        // Rooms are counted even if the list of expired ones fails. None is deleted then.
        let has_list = expiry.update(&self.storage, None).await.is_ok();
        let mut sweep = Sweep {
            saves: self,
            expiry: if has_list { expiry } else { &Expiry::new() },
            expired: BTreeMap::new(),
            newly_expired: 0,
            skipped_rooms: 0,
            half_written_files: 0,
        };
        self.quota().begin_recount();
        match &self.storage.place {
            Place::Folder(folder) => sweep.walk_folder(folder).await?,
            Place::Bucket(bucket) => sweep.walk_bucket(bucket.as_ref()).await?,
        }
        self.quota().finish_recount();
        let Sweep { expired, newly_expired, skipped_rooms, half_written_files, .. } = sweep;
        if has_list && expiry.update(&self.storage, Some(&expired)).await.is_ok() {
            self.monitor.set_expiring_rooms(expiry.len());
        }
        if !expired.is_empty() {
            tracing::warn!(
                rooms = expired.len(),
                new = newly_expired,
                "saved rooms have expired, and each is deleted {GRACE_DAYS} days of running time later; {} lists them; \
                 if that is a surprise, check this machine's clock",
                expiry::FILE,
            );
        }
        let Amount { rooms, bytes } = self.quota().stored;
        tracing::info!(rooms, bytes, skipped_rooms, half_written_files, "swept the saved rooms");
        Ok(())
    }

    /// Returns `None` if the room has no files.
    async fn list_room(&self, name: FeedName) -> Result<Option<Listed>, SavingError> {
        let objects = self.storage.list(&name.to_string().into()).await?;
        Ok(objects.iter().filter_map(Listed::of_object).reduce(Listed::with))
    }
}

impl Sweep<'_> {
    async fn walk_folder(&mut self, folder: &Folder) -> Result<(), SavingError> {
        let storage = &self.saves.storage;
        let mut scan = storage.wait(Operation::List, folder.scan()).await?;
        self.half_written_files += storage.wait(Operation::Delete, folder.tidy_file(expiry::FILE)).await?;
        loop {
            let (rest, rooms) = storage.wait(Operation::List, scan.next()).await?;
            if rooms.is_empty() {
                return Ok(());
            }
            for room in rooms {
                match room.files.filter(|_| !room.is_irregular) {
                    Some(files) => self.lock_and_finish(files).await,
                    None => self.tidy_and_finish(folder, room.name).await?,
                }
            }
            scan = rest;
        }
    }

    async fn tidy_and_finish(&mut self, folder: &Folder, name: FeedName) -> Result<(), SavingError> {
        let _turn = self.saves.turn(name).await;
        let subfolders = SUBFOLDERS.iter().map(|subfolder| format!("{name}/{subfolder}"));
        let tidy = folder.tidy(subfolders.chain([name.to_string()]).collect());
        self.half_written_files += self.saves.storage.wait(Operation::Delete, tidy).await?;
        self.list_and_finish(name).await;
        Ok(())
    }

    /// One listing serves a thousand files. It has a room's files together.
    async fn walk_bucket(&mut self, bucket: &dyn ObjectStore) -> Result<(), SavingError> {
        let mut room: Option<Listed> = None;
        let mut objects = bucket.list(None);
        self.saves.monitor.began(Operation::List);
        while let Some(object) = self.saves.storage.wait(Operation::List, objects.try_next()).await? {
            let Some(file) = Listed::of_object(&object) else { continue };
            if let Some(complete) = room.take_if(|room| room.name != file.name) {
                self.lock_and_finish(complete).await;
            }
            room = Some(room.map_or(file, |room| room.with(file)));
        }
        if let Some(last) = room {
            self.lock_and_finish(last).await;
        }
        Ok(())
    }

    async fn lock_and_finish(&mut self, room: Listed) {
        let _turn = self.saves.turn(room.name).await;
        let has_changed = self.saves.quota().has_changed(room.name);
        if has_changed { self.list_and_finish(room.name).await } else { self.finish(room).await }
    }

    async fn list_and_finish(&mut self, name: FeedName) {
        match self.saves.list_room(name).await {
            Ok(Some(room)) => self.finish(room).await,
            Ok(None) => self.saves.quota().count(name, 0),
            // The failure has been logged, and mustn't stop the sweep of the other rooms.
            Err(_) => self.skipped_rooms += 1,
        }
    }

    /// The room has to be locked.
    async fn finish(&mut self, room: Listed) {
        let saves = self.saves;
        saves.quota().count(room.name, room.bytes);
        let files = RoomFiles::new(saves, room.name, None);
        if room.idle_for() < saves.lifetime {
            if room.idle_for() < RECENT {
                self.skipped_rooms += u64::from(saves.room(&files).sweep(Duration::MAX).await.is_err());
            }
        } else if !self.expiry.is_due(room.name, room.date()) {
            self.keep_waiting(room);
        } else {
            match saves.room(&files).sweep(saves.lifetime).await {
                Ok(0) => saves.monitor.deleted(room.name, room.bytes, Deletion::Expired),
                // Somebody has just opened it at another host.
                Ok(_) => {}
                Err(_) => self.keep_waiting(room),
            }
        }
    }

    fn keep_waiting(&mut self, room: Listed) {
        if !self.expiry.is_waiting(room.name, room.date()) {
            if self.expiry.len() + self.newly_expired >= expiry::ROOMS_MAX {
                return;
            }
            self.newly_expired += 1;
            if self.newly_expired <= NAMED_ROOMS_MAX {
                let days = room.idle_for().as_secs() / DAY.as_secs();
                tracing::warn!(
                    "the saved room {} seems unused for {days} days; it is deleted in {GRACE_DAYS} days unless somebody opens it",
                    room.name,
                );
            }
        }
        self.expired.insert(room.name, room.date());
    }
}
