//! The period of grace between a room's expiry and its deletion.
//!
//! Whether a room has expired depends on the clock and on the dates of its files, and both can be wrong. So the grace is counted
//! in the hosts' running time, with the monotonic clock. One file has that time and the rooms that wait.

use super::{DAY, storage::Storage};
use base64::{Engine, prelude::BASE64_STANDARD};
use bevy_quorum::{feed::FeedName, saved::SavingError};
use sha1::{Digest, Sha1};
use std::collections::BTreeMap;
use tokio::time::Instant;

pub const FILE: &str = "expiry.txt";
pub const GRACE_DAYS: u64 = 14;
/// Further expired rooms begin their grace when these have gone.
pub const ROOMS_MAX: usize = 100_000;
const FILE_BYTES_MAX: u64 = 128 * ROOMS_MAX as u64;
const HEADING: &str =
    "# Expired rooms of bevy_quorum that wait for their deletion. Delete this file to begin their grace again.\n";

/// The contents of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Waitlist {
    /// The seconds for which any host has run while rooms were waiting.
    running: u64,
    rooms: BTreeMap<FeedName, Waiting>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Waiting {
    /// The date of the room's newest file. Opening the room changes it, even if a wrong clock makes the new date look old too.
    modified: u64,
    /// The running time at which the room was first found expired.
    since: u64,
}

pub struct Expiry {
    list: Waitlist,
    updated_at: Instant,
}

impl Expiry {
    pub fn new() -> Self {
        Self { list: Waitlist::default(), updated_at: Instant::now() }
    }

    pub fn len(&self) -> usize {
        self.list.rooms.len()
    }

    pub fn is_waiting(&self, room: FeedName, modified: u64) -> bool {
        self.list.find(room, modified).is_some()
    }

    pub fn is_due(&self, room: FeedName, modified: u64) -> bool {
        let waited = self.list.find(room, modified).map(|waiting| self.list.running.saturating_sub(waiting.since));
        waited.is_some_and(|seconds| seconds >= GRACE_DAYS * DAY.as_secs())
    }

    /// Adds the time since the last update. If there are `expired` rooms and their dates, they replace those that wait.
    ///
    /// Time that can't be written down doesn't count, because opening a room can't be written down then either.
    pub async fn update(
        &mut self,
        storage: &Storage,
        expired: Option<&BTreeMap<FeedName, u64>>,
    ) -> Result<(), SavingError> {
        let elapsed = std::mem::replace(&mut self.updated_at, Instant::now()).elapsed();
        let file = storage.read(&FILE.into(), FILE_BYTES_MAX).await?;
        let stored = file.as_deref().map(Waitlist::decode);
        if stored == Some(None) {
            tracing::warn!("{FILE} among the saved rooms is damaged; the grace of expired rooms begins again");
        }
        let mut list = stored.clone().flatten().unwrap_or_default();
        // Another host may have counted the same time, and a restored file may be behind this host's count.
        let own =
            if self.len() == 0 { 0 } else { self.list.running.min(list.running).saturating_add(elapsed.as_secs()) };
        list.running = list.running.max(own);
        if let Some(expired) = expired {
            let waiting =
                |room, modified| list.find(room, modified).unwrap_or(Waiting { modified, since: list.running });
            list.rooms = expired.iter().map(|(room, modified)| (*room, waiting(*room, *modified))).collect();
        }
        match stored {
            None if list.rooms.is_empty() => {}
            Some(_) if list.rooms.is_empty() => storage.delete(&FILE.into()).await?,
            Some(Some(stored)) if stored == list => {}
            _ => storage.write(&FILE.into(), list.encode().into()).await?,
        }
        self.list = list;
        Ok(())
    }
}

impl Waitlist {
    fn find(&self, room: FeedName, modified: u64) -> Option<Waiting> {
        self.rooms.get(&room).copied().filter(|waiting| waiting.modified == modified)
    }

    fn encode(&self) -> String {
        let rooms = self.rooms.iter().map(|(room, waiting)| format!("{room} {} {}\n", waiting.modified, waiting.since));
        let text = format!("{HEADING}running {}\n{}", self.running, rooms.collect::<String>());
        format!("{text}check {}\n", checksum(&text))
    }

    /// Returns `None` if the file is damaged. One wrong digit could end the grace, hence the checksum.
    fn decode(bytes: &[u8]) -> Option<Self> {
        let (text, check) = str::from_utf8(bytes).ok()?.rsplit_once("check ")?;
        if check.trim_end() != checksum(text) {
            return None;
        }
        let mut lines = text.lines().filter(|line| !line.starts_with('#'));
        let running = lines.next()?.strip_prefix("running ")?.parse().ok()?;
        let room = |line: &str| {
            let mut words = line.split(' ');
            let name = FeedName::from_hex(words.next()?)?;
            Some((name, Waiting { modified: words.next()?.parse().ok()?, since: words.next()?.parse().ok()? }))
        };
        Some(Self { running, rooms: lines.take(ROOMS_MAX).map(room).collect::<Option<_>>()? })
    }
}

fn checksum(text: &str) -> String {
    BASE64_STANDARD.encode(Sha1::digest(text))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn list(rooms: usize) -> Waitlist {
        let room = |number| FeedName::from_hex(&format!("{number:064x}")).unwrap();
        let waiting = Waiting { modified: u64::MAX, since: u64::MAX };
        Waitlist { running: 77, rooms: (0..rooms).map(|number| (room(number), waiting)).collect() }
    }

    #[test]
    fn no_damage_changes_what_the_file_says() {
        let bytes = list(2).encode().into_bytes();
        for index in 0..bytes.len() - 1 {
            let mut flipped = bytes.clone();
            flipped[index] ^= 1;
            assert_eq!([Waitlist::decode(&flipped), Waitlist::decode(&bytes[..index])], [None, None], "{index}");
        }
    }

    #[test]
    fn the_longest_list_can_be_read() {
        let list = list(ROOMS_MAX);
        let text = list.encode();
        assert!(text.len() as u64 <= FILE_BYTES_MAX && Waitlist::decode(text.as_bytes()) == Some(list));
    }
}
