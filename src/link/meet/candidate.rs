//! ICE candidates: the addresses at which a peer may be reached.

use super::ice_text::IceText;
use serde::{Deserialize, Serialize};
use std::{fmt, net::IpAddr};
use uuid::Uuid;

/// Stands for the address behind a candidate, which the standard requires but nobody needs. A node that connects only
/// through relays would reveal its own address here.
const NO_RELATED_ADDRESS: &str = "raddr 0.0.0.0 rport 9";

/// A candidate for UDP. Browsers also list TCP candidates, but those only reach servers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Candidate {
    foundation: IceText<1, 32>,
    priority: u32,
    address: Address,
    port: u16,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum Address {
    /// An address of the peer's machine.
    Host(IpAddr),
    /// A name that a browser announces in its local network, so that pages don't learn the address behind it.
    Mdns(Uuid),
    /// The peer's address as seen by a STUN server.
    ServerReflexive(IpAddr),
    /// An address on a TURN server.
    Relay(IpAddr),
}

impl Candidate {
    /// Reads a candidate attribute (RFC 8839, section 5.1). Returns `None` if it is invalid or if peers can't use it.
    pub fn parse(attribute: &str) -> Option<Self> {
        let words: Vec<&str> = attribute.strip_prefix("candidate:")?.split_whitespace().collect();
        let [foundation, "1", protocol, priority, address, port, "typ", kind, ..] = words[..] else { return None };
        if !protocol.eq_ignore_ascii_case("udp") {
            return None;
        }
        Some(Self {
            foundation: foundation.to_owned().try_into().ok()?,
            priority: priority.parse().ok()?,
            address: Address::parse(address, kind)?,
            port: port.parse().ok()?,
        })
    }

    pub fn public_address(&self) -> Option<IpAddr> {
        if let Address::ServerReflexive(address) = self.address { Some(address) } else { None }
    }

    /// Lets a public address pass for the machine's own. It keeps its lower priority.
    pub fn pass_for_host(&mut self) {
        self.address = self.public_address().map_or(self.address, Address::Host);
    }

    pub fn is_relay(&self) -> bool {
        matches!(self.address, Address::Relay(_))
    }
}

impl Address {
    fn parse(text: &str, kind: &str) -> Option<Self> {
        match (kind, text.strip_suffix(".local")) {
            ("host", Some(name)) => name.parse().ok().map(Self::Mdns),
            ("host", None) => text.parse().ok().map(Self::Host),
            ("srflx", _) => text.parse().ok().map(Self::ServerReflexive),
            ("relay", _) => text.parse().ok().map(Self::Relay),
            _ => None,
        }
    }
}

/// Writes the candidate attribute.
impl fmt::Display for Candidate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { foundation, priority, address, port } = self;
        write!(f, "candidate:{foundation} 1 udp {priority} ")?;
        match address {
            Address::Host(ip) => write!(f, "{ip} {port} typ host"),
            Address::Mdns(name) => write!(f, "{name}.local {port} typ host"),
            Address::ServerReflexive(ip) => write!(f, "{ip} {port} typ srflx {NO_RELATED_ADDRESS}"),
            Address::Relay(ip) => write!(f, "{ip} {port} typ relay {NO_RELATED_ADDRESS}"),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Returns a candidate as matchbox gets it from a peer.
    fn forwarded(attribute: &str) -> Option<String> {
        let json = serde_json::to_string(&Candidate::parse(attribute)?).unwrap();
        let received: Candidate = serde_json::from_str(&json).unwrap();
        assert_eq!(Candidate::parse(&received.to_string()), Some(received.clone()));
        Some(received.to_string())
    }

    #[test]
    fn candidates_keep_their_meaning_and_lose_related_addresses() {
        for (sent, received) in [
            (
                "candidate:412734507 1 udp 2113937151 192.0.2.2 56010 typ host generation 0 network-cost 999",
                "candidate:412734507 1 udp 2113937151 192.0.2.2 56010 typ host",
            ),
            (
                "candidate:0 1 UDP 2122187007 640f466a-0343-4138-a873-d3484fdfd0f8.local 38653 typ host",
                "candidate:0 1 udp 2122187007 640f466a-0343-4138-a873-d3484fdfd0f8.local 38653 typ host",
            ),
            (
                "candidate:1 1 udp 1677729535 2001:db8::7 38174 typ srflx raddr fd00::2 rport 38174",
                "candidate:1 1 udp 1677729535 2001:db8::7 38174 typ srflx raddr 0.0.0.0 rport 9",
            ),
            (
                "candidate:2 1 udp 92151807 198.51.100.1 53049 typ relay raddr 192.0.2.2 rport 53049",
                "candidate:2 1 udp 92151807 198.51.100.1 53049 typ relay raddr 0.0.0.0 rport 9",
            ),
        ] {
            assert_eq!(forwarded(sent).as_deref(), Some(received));
        }
    }

    #[test]
    fn unusable_and_invalid_candidates_are_dropped() {
        for attribute in [
            "",
            "candidate:",
            "1 1 udp 1 192.0.2.2 5000 typ host",
            "candidate:1 1 udp 1 192.0.2.2 5000",
            "candidate:1 1 udp 1 192.0.2.2 5000 typ",
            "candidate:1 1 udp 1 192.0.2.2 5000 type host",
            "candidate:1 2 udp 1 192.0.2.2 5000 typ host",
            "candidate:2 1 TCP 2105458943 192.0.2.2 9 typ host tcptype active",
            "candidate:1 1 udp 4294967296 192.0.2.2 5000 typ host",
            "candidate:1 1 udp 1 192.0.2.2 65536 typ host",
            "candidate:1 1 udp 1 192.0.2 5000 typ host",
            "candidate:1 1 udp 1 example.org 5000 typ host",
            "candidate:1 1 udp 1 printer.local 5000 typ host",
            "candidate:1 1 udp 1 640f466a-0343-4138-a873-d3484fdfd0f8.local 5000 typ relay",
            "candidate:1 1 udp 1 192.0.2.2 5000 typ prflx raddr 0.0.0.0 rport 9",
            "candidate:a-b 1 udp 1 192.0.2.2 5000 typ host",
        ] {
            assert_eq!(forwarded(attribute), None, "{attribute}");
        }
    }
}
