//! One room's files during one request. What was really written and deleted is counted at its end.

use super::{
    Saves, lock,
    quota::{Amount, signed},
};
use axum::body::Bytes;
use bevy_quorum::{
    feed::FeedName,
    saved::{
        SavingError,
        hosting::{Charge, FileInfo, Files, Summary},
    },
};
use object_store::{ObjectMeta, path::Path};
use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::Mutex,
    time::{Duration, SystemTime},
};
use tokio::sync::RwLock;

/// The subfolders of a room. Files elsewhere aren't the host's.
pub const SUBFOLDERS: [&str; 2] = ["index", "parts"];

/// Drop it while the room is still locked.
pub struct RoomFiles<'a> {
    saves: &'a Saves,
    pub name: FeedName,
    /// `None` for the sweep and the operator, which upload nothing.
    client: Option<IpAddr>,
    ledger: Mutex<Ledger>,
    /// Each write and deletion holds this for reading.
    changes: RwLock<()>,
}

#[derive(Default)]
struct Ledger {
    /// The room's space before the request. `None` if the request hasn't listed the room.
    listed: Option<u64>,
    /// The space of each file, as far as it is known.
    spaces: BTreeMap<String, u64>,
    growth: i64,
    reserved: Amount,
    written: Amount,
    has_failed_change: bool,
}

impl<'a> RoomFiles<'a> {
    pub fn new(saves: &'a Saves, name: FeedName, client: Option<IpAddr>) -> Self {
        Self { saves, name, client, ledger: Mutex::default(), changes: RwLock::new(()) }
    }

    fn path(&self, path: &str) -> Path {
        format!("{}/{path}", self.name).into()
    }

    /// After a failure, waits for the changes that run beside this one. The caller would drop them, and the storage would still
    /// carry them out.
    async fn change(&self, work: impl Future<Output = Result<(), SavingError>>) -> Result<(), SavingError> {
        let running = self.changes.read().await;
        let result = work.await;
        drop(running);
        // A download deletes a damaged part without the lock, so a listing may have come in between.
        self.saves.summaries.forget(self.name);
        if result.is_err() {
            lock(&self.ledger).has_failed_change = true;
            drop(self.changes.write().await);
        }
        result
    }
}

impl Files for &RoomFiles<'_> {
    async fn list(&self, folder: &str) -> Result<Vec<FileInfo>, SavingError> {
        let objects = self.saves.storage.list(&self.path(folder)).await?;
        let files: Vec<_> = objects.iter().filter_map(describe).map(|(_, file)| file).collect();
        let mut ledger = lock(&self.ledger);
        if folder.is_empty() && ledger.listed.is_none() {
            ledger.spaces = files.iter().map(|file| (file.path.clone(), FileInfo::space(file.bytes))).collect();
            ledger.listed = Some(ledger.spaces.values().sum());
        }
        Ok(files)
    }

    async fn get(&self, path: &str) -> Result<Option<Bytes>, SavingError> {
        self.saves.storage.read(&self.path(path), FileInfo::BYTES_MAX).await
    }

    async fn put(&self, path: &str, bytes: Bytes) -> Result<(), SavingError> {
        let space = FileInfo::space(bytes.len() as u64);
        let write = async {
            self.saves.storage.write(&self.path(path), bytes).await?;
            let mut ledger = lock(&self.ledger);
            let overwritten = ledger.spaces.insert(path.into(), space).unwrap_or(0);
            ledger.growth += signed(space) - signed(overwritten);
            ledger.written = Amount { rooms: 1, bytes: ledger.written.bytes + signed(space) };
            Ok(())
        };
        self.change(write).await
    }

    async fn delete(&self, file: &FileInfo) -> Result<(), SavingError> {
        let delete = async {
            self.saves.storage.delete(&self.path(&file.path)).await?;
            let mut ledger = lock(&self.ledger);
            ledger.growth -= signed(ledger.spaces.remove(&file.path).unwrap_or(FileInfo::space(file.bytes)));
            Ok(())
        };
        self.change(delete).await
    }

    fn charge(&self, charge: Charge) -> Result<(), SavingError> {
        let Some(client) = self.client else { return Ok(()) };
        let upload = Amount { rooms: charge.is_new_room.into(), bytes: signed(charge.bytes) };
        self.saves.quota().reserve(client, upload)?;
        let mut ledger = lock(&self.ledger);
        ledger.reserved = ledger.reserved + upload;
        Ok(())
    }

    fn remember(&self, summary: Option<Summary>) {
        match summary {
            Some(summary) => self.saves.summaries.remember(self.name, summary),
            None => self.saves.summaries.forget(self.name),
        }
    }

    fn recall(&self) -> Option<Summary> {
        self.saves.summaries.recall(self.name)
    }
}

impl Drop for RoomFiles<'_> {
    fn drop(&mut self) {
        let ledger = std::mem::take(&mut *lock(&self.ledger));
        let change = match ledger.listed {
            Some(before) => Amount::of_room(before.saturating_add_signed(ledger.growth)) - Amount::of_room(before),
            None => Amount { rooms: 0, bytes: ledger.growth },
        };
        let mut quota = self.saves.quota();
        if let Some(before) = ledger.listed {
            quota.confirm(self.name, before);
            if ledger.has_failed_change {
                quota.doubt(self.name, before.saturating_add_signed(ledger.growth));
                self.saves.has_doubtful_rooms.notify_one();
            }
        }
        if ledger.growth != 0 || ledger.written != Amount::default() {
            quota.change(self.name, change);
        }
        if let Some(client) = self.client {
            quota.settle(client, ledger.reserved, ledger.written);
        }
    }
}

/// Returns `None` for a file that belongs to no room.
pub fn describe(object: &ObjectMeta) -> Option<(FeedName, FileInfo)> {
    let (folder, path) = object.location.as_ref().split_once('/')?;
    let (subfolder, _) = path.split_once('/')?;
    let name = room_in(folder).filter(|_| SUBFOLDERS.contains(&subfolder))?;
    Some((name, FileInfo::new(path.into(), object.size, age_of(object))))
}

/// Returns the room that has a folder with this name.
pub fn room_in(folder: &str) -> Option<FeedName> {
    FeedName::from_hex(folder).filter(|_| !folder.bytes().any(|byte| byte.is_ascii_uppercase()))
}

pub fn age_of(object: &ObjectMeta) -> Duration {
    SystemTime::from(object.last_modified).elapsed().unwrap_or(Duration::ZERO)
}
