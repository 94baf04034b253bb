//! The address of a client, which may be behind a proxy.

use axum::http::{HeaderMap, HeaderName};
use std::net::{IpAddr, SocketAddr};

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// Returns the address of a client that connected from `peer`. Behind a proxy, this is the last address in the header
/// `X-Forwarded-For`: the proxy wrote that one, but the client may have made up those before it.
///
/// ```
/// use axum::http::HeaderMap;
/// use bevy_quorum::signaling::client_address;
/// use std::net::SocketAddr;
///
/// let proxy: SocketAddr = ([127, 0, 0, 1], 4242).into();
/// let headers = HeaderMap::from_iter([("x-forwarded-for".parse()?, "203.0.113.7".parse()?)]);
/// assert_eq!(client_address(proxy, &headers, true).to_string(), "203.0.113.7");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub fn client_address(peer: SocketAddr, headers: &HeaderMap, behind_proxy: bool) -> IpAddr {
    client_address_behind(peer, headers, behind_proxy.into())
}

/// Does the same behind this many proxies in a row, each of which adds an address to the header.
pub fn client_address_behind(peer: SocketAddr, headers: &HeaderMap, proxies: usize) -> IpAddr {
    let lines = headers.get_all(FORWARDED_FOR).iter().rev();
    let entry = lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b',')).take(proxies).last();
    let address = entry.and_then(|entry| parse(str::from_utf8(entry).ok()?.trim()));
    address.unwrap_or(peer.ip()).to_canonical()
}

/// Returns whether a browser's request for a websocket came through a proxy. Web pages can't set this header.
pub(super) fn is_forwarded(headers: &HeaderMap) -> bool {
    headers.contains_key(FORWARDED_FOR)
}

fn parse(entry: &str) -> Option<IpAddr> {
    // Some proxies add a port.
    entry.parse().or_else(|_| entry.parse::<SocketAddr>().map(|address| address.ip())).ok()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn address(forwarded_for: &[&'static str], behind_proxy: bool) -> String {
        let mut headers = HeaderMap::new();
        for line in forwarded_for {
            headers.append(FORWARDED_FOR, line.parse().unwrap());
        }
        client_address(([127, 0, 0, 1], 9).into(), &headers, behind_proxy).to_string()
    }

    #[test]
    fn the_header_counts_only_behind_a_proxy() {
        assert_eq!(address(&["203.0.113.7"], false), "127.0.0.1");
        assert_eq!(address(&["203.0.113.7"], true), "203.0.113.7");
    }

    #[test]
    fn addresses_that_the_client_claims_are_ignored() {
        assert_eq!(address(&["1.2.3.4, 203.0.113.7"], true), "203.0.113.7");
        assert_eq!(address(&["1.2.3.4", "203.0.113.7:4242"], true), "203.0.113.7");
        assert_eq!(address(&["[2001:db8::1]:4242"], true), "2001:db8::1");
    }

    #[test]
    fn without_a_valid_header_the_address_is_the_proxys() {
        assert_eq!(address(&[], true), "127.0.0.1");
        assert_eq!(address(&["unknown"], true), "127.0.0.1");
    }
}
