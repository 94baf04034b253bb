//! The relay: passes the packets of tunnels between the members of a room, within limits. It can't read them.

use super::{Refusal, connection_limit::ConnectionPermit};
use crate::{link::budget::Budget, mutex::lock, raft::Moment, signaling::ConnectionLimit};
use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::time::Instant;

/// The maximum size of a packet with its address, in bytes.
pub(super) const PACKET_BYTES_MAX: usize = 16 * 1024;
/// What a small packet counts as, because handling it takes as long as handling a larger one.
pub(super) const PACKET_BYTES_MIN: usize = 128;
/// The maximum number of addresses whose bytes are counted in a day. Further ones are refused until the day ends.
const ADDRESSES_MAX: usize = 100_000;
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// Limits on clients' use of a [relay](super::Signaling::relay). The server tells a client which one it has reached.
///
/// Up to 512 KiB wait for each connection, so the defaults allow for a gigabyte of memory.
///
/// ```
/// use bevy_quorum::signaling::{RelayLimits, Signaling};
///
/// let mut limits = RelayLimits::default();
/// limits.connections = 100;
/// let signaling = Signaling::default().relay(limits);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RelayLimits {
    /// The maximum number of connections that may use the relay. A peer has two. Further ones get only signaling. The
    /// default is 2,000.
    pub connections: usize,
    /// How fast one connection may send. The server reads no faster. The default is 2 MiB, and the minimum 32 KiB.
    pub bytes_per_second: u32,
    /// How much one IPv4 address or one IPv6 /64 network may send in a day. After that, it gets only signaling. The
    /// default is 4 GiB.
    pub bytes_per_day: u64,
    /// Whether only clients with a loopback or private address may use the relay. The default is `false`.
    pub is_local_only: bool,
}

impl Default for RelayLimits {
    fn default() -> Self {
        Self { connections: 2_000, bytes_per_second: 2 << 20, bytes_per_day: 4 << 30, is_local_only: false }
    }
}

impl RelayLimits {
    /// Returns limits for a player's server on a local network, where nobody pays for traffic.
    pub fn local() -> Self {
        Self { connections: 256, bytes_per_second: 16 << 20, bytes_per_day: u64::MAX, is_local_only: true }
    }
}

/// The state of a relay that all connections share.
pub(super) struct Relay {
    limits: RelayLimits,
    connections: ConnectionLimit,
    today: Mutex<Day>,
    bytes: AtomicU64,
}

struct Day {
    end: Instant,
    sent: BTreeMap<IpAddr, u64>,
}

/// One connection's use of the relay.
pub(super) struct Pass {
    relay: Arc<Relay>,
    network: IpAddr,
    permit: Result<ConnectionPermit, Refusal>,
    origin: Instant,
    rate: Budget,
    was_slowed: bool,
}

impl Relay {
    pub(super) fn new(limits: RelayLimits) -> Self {
        let connections = ConnectionLimit::new(limits.connections, limits.connections);
        let today = Mutex::new(Day { end: Instant::now() + DAY, sent: BTreeMap::new() });
        Self { limits, connections, today, bytes: AtomicU64::new(0) }
    }

    /// Returns whether the relay is meant for a client from this network.
    pub(super) fn serves(&self, network: IpAddr) -> bool {
        // The network of IPv6's loopback address is all zeros.
        !self.limits.is_local_only
            || network.is_loopback()
            || network.is_unspecified()
            || crate::wire::is_local_ip(network)
    }

    /// Returns the number of bytes that clients have sent.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Counts bytes from a network, unless they exceed its share.
    fn count(&self, network: IpAddr, bytes: usize) -> Result<(), Refusal> {
        let (mut today, now) = (lock(&self.today), Instant::now());
        if now >= today.end {
            *today = Day { end: now + DAY, sent: BTreeMap::new() };
        }
        if today.sent.len() >= ADDRESSES_MAX && !today.sent.contains_key(&network) {
            return Err(Refusal::RelayFull);
        }
        let sent = today.sent.entry(network).or_default();
        *sent = sent.saturating_add(bytes as u64);
        if *sent >= self.limits.bytes_per_day {
            return Err(Refusal::RelayQuota);
        }
        self.bytes.fetch_add(bytes as u64, Ordering::Relaxed);
        Ok(())
    }
}

impl Pass {
    pub(super) fn new(relay: Arc<Relay>, network: IpAddr) -> Self {
        let rate = Budget::new(relay.limits.bytes_per_second.max(2 * PACKET_BYTES_MAX as u32), Duration::from_secs(1));
        let mut pass =
            Self { relay, network, permit: Err(Refusal::RelayFull), origin: Instant::now(), rate, was_slowed: false };
        pass.apply();
        pass
    }

    /// Asks for a place at the relay, unless the connection has one.
    pub(super) fn apply(&mut self) {
        if self.permit.is_err() {
            let acquire = |()| self.relay.connections.acquire(self.network).map_err(|_| Refusal::RelayFull);
            self.permit = self.relay.count(self.network, 0).and_then(acquire);
        }
    }

    pub(super) fn is_valid(&self) -> bool {
        self.permit.is_ok()
    }

    /// Returns the limit that the connection has reached.
    pub(super) fn limit(&self) -> Option<Refusal> {
        self.permit.as_ref().err().copied().or(self.was_slowed.then_some(Refusal::RelayRate))
    }

    /// Counts a packet. Returns whether to pass it on.
    pub(super) fn admit(&mut self, bytes: usize) -> bool {
        self.rate.take(Moment::ZERO + self.origin.elapsed(), bytes.max(PACKET_BYTES_MIN));
        self.was_slowed |= self.paused_until().is_some();
        if self.permit.is_ok()
            && let Err(refusal) = self.relay.count(self.network, bytes)
        {
            self.permit = Err(refusal);
        }
        self.permit.is_ok()
    }

    /// Returns until when the server must not read from the connection.
    pub(super) fn paused_until(&self) -> Option<Instant> {
        let resume_at = self.origin + (self.rate.available_at(PACKET_BYTES_MAX) - Moment::ZERO);
        (resume_at > Instant::now()).then_some(resume_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_players_relay_does_not_serve_the_internet() {
        let networks = [[127, 0, 0, 1], [192, 168, 1, 2], [203, 0, 113, 1]].map(IpAddr::from);
        assert_eq!(networks.map(|network| Relay::new(RelayLimits::local()).serves(network)), [true, true, false]);
        assert!(Relay::new(RelayLimits::default()).serves(networks[2]));
    }
}
