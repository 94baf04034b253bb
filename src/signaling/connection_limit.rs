//! Limits connections, in total and for each address.

use super::Refusal;
use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv6Addr},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// Limits simultaneous connections, in total and from one IPv4 address or one IPv6 /64 network. Clones share their
/// count.
///
/// [`Signaling`](super::Signaling) limits its websockets itself. The HTTP server around it can use this for all other
/// connections.
///
/// ```
/// use bevy_quorum::signaling::ConnectionLimit;
/// use std::net::{IpAddr, Ipv4Addr};
///
/// let limit = ConnectionLimit::new(100, 1);
/// let address = IpAddr::V4(Ipv4Addr::LOCALHOST);
/// let permit = limit.acquire(address);
/// assert!(permit.is_ok() && limit.acquire(address).is_err());
/// drop(permit);
/// assert!(limit.acquire(address).is_ok());
/// ```
#[derive(Clone, Debug)]
pub struct ConnectionLimit {
    open: Arc<Mutex<Open>>,
    total: usize,
    per_address: usize,
}

#[derive(Debug, Default)]
struct Open {
    total: usize,
    by_network: BTreeMap<IpAddr, usize>,
}

/// Counts as a connection until it is dropped.
#[derive(Debug)]
pub struct ConnectionPermit {
    limit: ConnectionLimit,
    /// The client's IPv4 address or IPv6 /64 network.
    pub(super) network: IpAddr,
}

impl ConnectionLimit {
    /// Creates a limit for all addresses together and for each of them.
    pub fn new(total: usize, per_address: usize) -> Self {
        Self { open: Arc::default(), total, per_address }
    }

    /// Counts a connection from `address`.
    ///
    /// # Errors
    /// Returns [`Refusal::ServerFull`] or [`Refusal::AddressFull`] if there are too many connections.
    pub fn acquire(&self, address: IpAddr) -> Result<ConnectionPermit, Refusal> {
        let network = network(address);
        let mut open = self.lock();
        if open.total >= self.total {
            return Err(Refusal::ServerFull);
        }
        if open.by_network.get(&network).is_some_and(|count| *count >= self.per_address) {
            return Err(Refusal::AddressFull);
        }
        open.total += 1;
        *open.by_network.entry(network).or_default() += 1;
        Ok(ConnectionPermit { limit: self.clone(), network })
    }

    fn lock(&self) -> MutexGuard<'_, Open> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        let mut open = self.limit.lock();
        open.total -= 1;
        if let Some(count) = open.by_network.get_mut(&self.network) {
            *count -= 1;
            if *count == 0 {
                open.by_network.remove(&self.network);
            }
        }
    }
}

/// A subscriber usually has one IPv4 address, but 2⁶⁴ IPv6 addresses.
pub(super) fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V4(address) => IpAddr::V4(address),
        IpAddr::V6(address) => {
            let [a, b, c, d, ..] = address.segments();
            IpAddr::V6(Ipv6Addr::new(a, b, c, d, 0, 0, 0, 0))
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[test]
    fn an_address_has_a_limited_number_of_connections() {
        let limit = ConnectionLimit::new(9, 2);
        let first = limit.acquire(ip("10.0.0.1")).unwrap();
        let _second = limit.acquire(ip("::ffff:10.0.0.1")).unwrap();
        assert_eq!(limit.acquire(ip("10.0.0.1")).err(), Some(Refusal::AddressFull));
        assert!(limit.acquire(ip("10.0.0.2")).is_ok());
        drop(first);
        assert!(limit.acquire(ip("10.0.0.1")).is_ok());
    }

    #[test]
    fn the_ipv6_addresses_of_one_network_count_together() {
        let limit = ConnectionLimit::new(9, 1);
        let _first = limit.acquire(ip("2001:db8:0:1::1")).unwrap();
        assert!(limit.acquire(ip("2001:db8:0:1:ffff::2")).is_err());
        assert!(limit.acquire(ip("2001:db8:0:2::1")).is_ok());
    }

    #[test]
    fn all_addresses_together_have_a_limited_number_of_connections() {
        let limit = ConnectionLimit::new(1, 1);
        let first = limit.acquire(ip("10.0.0.1")).unwrap();
        assert_eq!(limit.acquire(ip("10.0.0.2")).err(), Some(Refusal::ServerFull));
        drop(first);
        assert!(limit.lock().by_network.is_empty());
        assert!(limit.acquire(ip("10.0.0.2")).is_ok());
    }
}
