//! The limits for all saved rooms together, and for each address.

use super::{DAY, SaveArgs};
use bevy_quorum::saved::{SavingError, hosting::Charge};
use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv6Addr},
    time::Instant,
};

const BYTES: u64 = 10 * 1024 * 1024 * 1024;
const BYTES_PER_DAY: u64 = 2 * 1024 * 1024 * 1024;
const ROOMS_PER_DAY: u64 = 200;
/// The number of addresses that are counted. If there are more in a day, the count begins again.
const ADDRESSES_MAX: usize = 100_000;

#[derive(Clone, Copy, Default)]
pub struct Amount {
    pub rooms: u64,
    pub bytes: u64,
}

pub struct Quota {
    /// What the last sweep has found, and what this host has changed since.
    pub stored: Amount,
    bytes_max: u64,
    daily_max: Amount,
    today: BTreeMap<IpAddr, Amount>,
    day_began: Instant,
}

impl Quota {
    pub fn new(args: &SaveArgs) -> Self {
        Self {
            stored: Amount::default(),
            bytes_max: args.saves_bytes.map_or(BYTES, Into::into),
            daily_max: Amount {
                rooms: args.saves_rooms_per_day.unwrap_or(ROOMS_PER_DAY),
                bytes: args.saves_bytes_per_day.map_or(BYTES_PER_DAY, Into::into),
            },
            today: BTreeMap::new(),
            day_began: Instant::now(),
        }
    }

    pub fn charge(&mut self, client: IpAddr, charge: Charge) -> Result<(), SavingError> {
        if self.stored.bytes + charge.bytes > self.bytes_max {
            return Err(SavingError::HostFull);
        }
        if self.day_began.elapsed() >= DAY || self.today.len() >= ADDRESSES_MAX {
            self.today.clear();
            self.day_began = Instant::now();
        }
        let used = self.today.entry(network_of(client)).or_default();
        let new_rooms = u64::from(charge.is_new_room);
        if used.rooms + new_rooms > self.daily_max.rooms || used.bytes + charge.bytes > self.daily_max.bytes {
            return Err(SavingError::DailyLimit);
        }
        used.rooms += new_rooms;
        used.bytes += charge.bytes;
        self.stored.rooms += new_rooms;
        Ok(())
    }
}

/// A home has a whole /64 network of IPv6 addresses.
fn network_of(address: IpAddr) -> IpAddr {
    match address {
        IpAddr::V4(_) => address,
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
    }
}
