//! The addresses of signaling servers.

use super::InvitationError;
use std::net::IpAddr;

/// The maximum number of addresses in one invitation.
pub const RENDEZVOUS_MAX: usize = 4;
/// The maximum length of an address, in bytes.
pub const RENDEZVOUS_BYTES_MAX: usize = 256;

/// The maximum number of characters that an error shows of an invalid address.
const SHOWN_CHARS_MAX: usize = 80;

/// Checks that there are one to [`RENDEZVOUS_MAX`] valid addresses.
pub(crate) fn check_all(addresses: &[String]) -> Result<(), InvitationError> {
    match addresses.len() {
        0 => Err(InvitationError::NoRendezvous),
        1..=RENDEZVOUS_MAX => addresses.iter().try_for_each(|address| check(address)),
        count => Err(InvitationError::TooManyRendezvous { count, limit: RENDEZVOUS_MAX }),
    }
}

/// Returns the HTTP origin of the server at `address`. Invitation links begin with it, so that a browser can open them.
pub(crate) fn origin(address: &str) -> String {
    let (secure, rest) = split_scheme(address).unwrap_or((false, address));
    let host = rest.split('/').next().unwrap_or(rest);
    format!("{}://{host}", if secure { "https" } else { "http" })
}

/// Returns the host of the server at `address`, with brackets if it is an IPv6 address.
pub(crate) fn host_of(address: &str) -> &str {
    let rest = split_scheme(address).map_or(address, |(_, rest)| rest);
    let end = if rest.starts_with('[') { rest.find(']').map(|end| end + 1) } else { rest.find([':', '/']) };
    &rest[..end.unwrap_or(rest.len())]
}

/// Returns whether the server at `address` is on a local network, as a player's own is.
pub(crate) fn is_local_address(address: &str) -> bool {
    address.starts_with("ws://") && host_of(address).trim_matches(['[', ']']).parse().is_ok_and(is_local_ip)
}

/// Returns whether the host of a URL is this machine, or on its network.
#[cfg(feature = "webrtc")]
pub(crate) fn is_private_host(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || host.ends_with(".local") || address.is_ok_and(|it| it.is_loopback() || is_local_ip(it))
}

/// Returns whether an address is for private networks (RFC 1918, 6598 and 4193).
pub(crate) fn is_local_ip(address: IpAddr) -> bool {
    match address {
        IpAddr::V4(address) => address.is_private() || matches!(address.octets(), [100, 64..128, ..]),
        IpAddr::V6(address) => address.is_unique_local(),
    }
}

pub(crate) fn check(address: &str) -> Result<(), InvitationError> {
    if is_address(address) {
        return Ok(());
    }
    Err(InvitationError::BadRendezvous { address: address.chars().take(SHOWN_CHARS_MAX).collect() })
}

fn is_address(address: &str) -> bool {
    let Some((_, rest)) = split_scheme(address) else { return false };
    let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
    address.len() <= RENDEZVOUS_BYTES_MAX && is_authority(authority) && path.bytes().all(is_path_byte)
}

/// Returns whether the scheme is encrypted, and the rest of the address.
fn split_scheme(address: &str) -> Option<(bool, &str)> {
    let secure = address.strip_prefix("wss://").map(|rest| (true, rest));
    secure.or_else(|| address.strip_prefix("ws://").map(|rest| (false, rest)))
}

/// Returns whether this is a host with an optional port.
pub(crate) fn is_authority(authority: &str) -> bool {
    let (host, port) = match authority.strip_prefix('[') {
        Some(rest) => match rest.split_once(']') {
            Some((host, port)) if host.parse::<std::net::Ipv6Addr>().is_ok() => return is_port_suffix(port),
            _ => return false,
        },
        None => authority.split_at(authority.find(':').unwrap_or(authority.len())),
    };
    !host.is_empty() && host.bytes().all(is_host_byte) && is_port_suffix(port)
}

/// Returns whether this is either empty or a colon and a port.
fn is_port_suffix(suffix: &str) -> bool {
    let Some(port) = suffix.strip_prefix(':') else { return suffix.is_empty() };
    port.bytes().all(|byte| byte.is_ascii_digit()) && port.parse::<u16>().is_ok_and(|port| port > 0)
}

fn is_host_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_')
}

fn is_path_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-' | b'_' | b'~' | b'/' | b'%')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_of_signaling_servers_are_valid() {
        for address in ["ws://127.0.0.1:3536", "wss://signal.example", "ws://[::1]:9/", "wss://a-b.example:443/x/y_z"] {
            assert!(is_address(address), "{address}");
        }
    }

    #[test]
    fn other_addresses_are_invalid() {
        let long = format!("ws://{}", "a".repeat(RENDEZVOUS_BYTES_MAX));
        for address in [
            "",
            "ws://",
            "ws:///x",
            "http://a",
            "ws://a:0",
            "ws://a:65536",
            "ws://a:",
            "ws://a:+1",
            "ws://a b",
            "ws://u@a",
            "ws://a#b",
            "ws://a?b",
            "ws://[::1",
            "ws://[a]",
            "ws://a\n",
            "WS://a",
            "ws://ä",
            &long,
        ] {
            assert!(!is_address(address), "{address}");
        }
    }

    #[test]
    fn the_link_points_at_the_first_server() {
        assert_eq!(origin("ws://127.0.0.1:3536/room"), "http://127.0.0.1:3536");
        assert_eq!(origin("wss://signal.example"), "https://signal.example");
    }
}
