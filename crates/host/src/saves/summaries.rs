//! The summaries of open rooms, with which their polls are answered from memory.

use super::{lock, storage::Place};
use bevy_quorum::{feed::FeedName, saved::hosting::Summary};
use std::{collections::BTreeMap, sync::Mutex, time::Duration};
use tokio::time::Instant;

/// A bucket has a price for each listing. For this long, players miss what another host has saved.
const BUCKET_LIFETIME: Duration = Duration::from_secs(15 * 60);
/// Listing a folder is cheap, so players soon notice a restored backup.
const FOLDER_LIFETIME: Duration = Duration::from_secs(4);
/// With more, all are forgotten, which costs each open room one listing.
pub const ROOMS_MAX: usize = 65_536;

pub struct Summaries {
    lifetime: Duration,
    rooms: Mutex<BTreeMap<FeedName, (Summary, Instant)>>,
}

impl Summaries {
    pub fn new(place: &Place) -> Self {
        let lifetime = if place.folder().is_some() { FOLDER_LIFETIME } else { BUCKET_LIFETIME };
        Self { lifetime, rooms: Mutex::default() }
    }

    pub fn remember(&self, name: FeedName, summary: Summary) {
        let mut rooms = lock(&self.rooms);
        if rooms.len() >= ROOMS_MAX {
            rooms.clear();
        }
        rooms.insert(name, (summary, Instant::now()));
    }

    pub fn recall(&self, name: FeedName) -> Option<Summary> {
        let (summary, listed_at) = *lock(&self.rooms).get(&name)?;
        (listed_at.elapsed() < self.lifetime).then_some(summary)
    }

    pub fn forget(&self, name: FeedName) {
        lock(&self.rooms).remove(&name);
    }

    pub fn forget_all(&self) {
        lock(&self.rooms).clear();
    }
}
