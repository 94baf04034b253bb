//! What the sweep learns about a room from its files' sizes and dates.

use super::room_files::describe;
use bevy_quorum::{feed::FeedName, saved::hosting::FileInfo};
use object_store::ObjectMeta;
use std::time::{Duration, SystemTime};

#[derive(Clone, Copy)]
pub struct Listed {
    pub name: FeedName,
    pub bytes: u64,
    /// The date of its newest file.
    modified: SystemTime,
}

impl Listed {
    pub fn of_file(name: FeedName, size: u64, modified: SystemTime) -> Self {
        Self { name, bytes: FileInfo::space(size), modified }
    }

    /// Returns `None` for a file that belongs to no room.
    pub fn of_object(object: &ObjectMeta) -> Option<Self> {
        describe(object).map(|(name, _)| Self::of_file(name, object.size, object.last_modified.into()))
    }

    /// Adds more files of the same room.
    pub fn with(self, other: Self) -> Self {
        Self { name: self.name, bytes: self.bytes + other.bytes, modified: self.modified.max(other.modified) }
    }

    pub fn idle_for(self) -> Duration {
        self.modified.elapsed().unwrap_or_default()
    }

    /// Returns the date in seconds since 1970.
    pub fn date(self) -> u64 {
        self.modified.duration_since(SystemTime::UNIX_EPOCH).map_or(0, |time| time.as_secs())
    }
}
