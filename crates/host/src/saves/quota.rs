//! The limits for all saved rooms together, and for each address.

use super::{DAY, SaveArgs};
use bevy_quorum::{
    feed::FeedName,
    saved::{SavingError, hosting::FileInfo},
};
use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv6Addr},
    ops::{Add, Sub},
};
use tokio::time::Instant;

const BYTES: u64 = 10 * 1024 * 1024 * 1024;
const BYTES_PER_DAY: u64 = 2 * 1024 * 1024 * 1024;
const ROOMS_PER_DAY: u64 = 200;
/// The number of addresses that are counted. If there are more in a day, the count begins again.
const ADDRESSES_MAX: usize = 100_000;
/// The number of changed rooms that a sweep tracks. Changes to further rooms may count twice until the next sweep.
const CHANGED_ROOMS_MAX: usize = 100_000;

/// A total, or a change of one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Amount {
    pub rooms: i64,
    pub bytes: i64,
}

impl Amount {
    /// A name that has only empty markers is no room.
    pub fn of_room(bytes: u64) -> Self {
        Self { rooms: (bytes > 0).into(), bytes: signed(bytes) }
    }
}

impl Add for Amount {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self { rooms: self.rooms + other.rooms, bytes: self.bytes.saturating_add(other.bytes) }
    }
}

impl Sub for Amount {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self { rooms: self.rooms - other.rooms, bytes: self.bytes.saturating_sub(other.bytes) }
    }
}

pub struct Quota {
    /// What the last sweep has found, and what this host has changed since.
    pub stored: Amount,
    pub bytes_max: u64,
    /// The bytes of uploads that are being written.
    reserved: i64,
    daily_max: Amount,
    today: BTreeMap<IpAddr, Amount>,
    day_began: Instant,
    recount: Option<Recount>,
    /// The space that is counted for each room in which a change has failed. The storage may have carried it out nevertheless.
    doubtful: BTreeMap<FeedName, u64>,
}

/// A sweep's count. Its total is `found` and all `changes`.
#[derive(Default)]
struct Recount {
    found: Amount,
    /// How rooms have changed since the sweep counted them, or since it began.
    changes: BTreeMap<FeedName, Amount>,
}

impl Quota {
    pub fn new(args: &SaveArgs) -> Self {
        Self {
            stored: Amount::default(),
            bytes_max: args.saves_bytes.map_or(BYTES, Into::into),
            reserved: 0,
            daily_max: Amount {
                rooms: signed(args.saves_rooms_per_day.unwrap_or(ROOMS_PER_DAY)),
                bytes: signed(args.saves_bytes_per_day.map_or(BYTES_PER_DAY, Into::into)),
            },
            today: BTreeMap::new(),
            day_began: Instant::now(),
            recount: None,
            doubtful: BTreeMap::new(),
        }
    }

    /// Returns whether some files don't fit any more.
    pub fn is_full(&self) -> bool {
        self.stored.bytes.saturating_add(signed(FileInfo::BYTES_MAX)) > signed(self.bytes_max)
    }

    /// Admits an upload. It has to be [settled](Self::settle).
    pub fn reserve(&mut self, client: IpAddr, upload: Amount) -> Result<(), SavingError> {
        if self.stored.bytes.saturating_add(self.reserved + upload.bytes) > signed(self.bytes_max) {
            return Err(SavingError::HostFull);
        }
        if self.day_began.elapsed() >= DAY || self.today.len() >= ADDRESSES_MAX {
            self.today.clear();
            self.day_began = Instant::now();
        }
        let used = self.today.entry(network_of(client)).or_default();
        let total = *used + upload;
        if total.rooms > self.daily_max.rooms || total.bytes > self.daily_max.bytes {
            return Err(SavingError::DailyLimit);
        }
        *used = total;
        self.reserved += upload.bytes;
        Ok(())
    }

    /// Gives back what was reserved and not written.
    pub fn settle(&mut self, client: IpAddr, reserved: Amount, written: Amount) {
        self.reserved -= reserved.bytes;
        if let Some(used) = self.today.get_mut(&network_of(client)) {
            let unused = reserved - written;
            // A new day may have begun in between.
            used.rooms -= unused.rooms.clamp(0, used.rooms);
            used.bytes -= unused.bytes.clamp(0, used.bytes);
        }
    }

    pub fn change(&mut self, room: FeedName, change: Amount) {
        // Other hosts' uploads aren't counted before the next sweep, but this host may delete them.
        let stored = self.stored + change;
        self.stored = Amount { rooms: stored.rooms.max(0), bytes: stored.bytes.max(0) };
        if let Some(Recount { found, changes }) = &mut self.recount {
            let total = if changes.len() < CHANGED_ROOMS_MAX { changes.entry(room).or_default() } else { found };
            *total = *total + change;
        }
    }

    /// Notes how much is counted for a room whose real size is unknown.
    pub fn doubt(&mut self, room: FeedName, counted_bytes: u64) {
        if self.doubtful.len() < CHANGED_ROOMS_MAX {
            self.doubtful.insert(room, counted_bytes);
        }
    }

    pub fn doubtful_rooms(&self) -> Vec<FeedName> {
        self.doubtful.keys().copied().collect()
    }

    /// Corrects the count of a room that was in doubt.
    pub fn confirm(&mut self, room: FeedName, listed_bytes: u64) {
        if let Some(counted_bytes) = self.doubtful.remove(&room) {
            self.change(room, Amount::of_room(listed_bytes) - Amount::of_room(counted_bytes));
        }
    }

    pub fn begin_recount(&mut self) {
        self.recount = Some(Recount::default());
    }

    /// Returns whether the sweep's listing of this room may be out of date.
    pub fn has_changed(&self, room: FeedName) -> bool {
        self.recount.as_ref().is_some_and(|recount| recount.changes.contains_key(&room))
    }

    /// Counts a room as it is now.
    pub fn count(&mut self, room: FeedName, bytes: u64) {
        self.doubtful.remove(&room);
        if let Some(recount) = &mut self.recount {
            recount.changes.remove(&room);
            recount.found = recount.found + Amount::of_room(bytes);
        }
    }

    pub fn finish_recount(&mut self) {
        if let Some(Recount { found, changes }) = self.recount.take() {
            self.stored = changes.into_values().fold(found, Add::add);
        }
    }
}

pub fn signed(count: u64) -> i64 {
    count.try_into().unwrap_or(i64::MAX)
}

/// A home has a whole /64 network of IPv6 addresses.
fn network_of(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(_) => address,
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
    }
}
