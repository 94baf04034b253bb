//! Encrypts the signals that pass through a signaling server or another member.
//!
//! A signal contains the fingerprint of the certificate that will encrypt the connection. An attacker who could replace
//! the fingerprint could intercept the connection. Signals are therefore encrypted and authenticated
//! (XChaCha20-Poly1305) under a key that only invited nodes have. They are also bound to their plane, sender and
//! receiver, so that they are useless elsewhere. A server can still drop or replay signals, but it can't make a
//! connection with them.

use super::signal::Signal;
use crate::{
    link::Plane,
    raft::NodeId,
    wire::{SIGNAL_BYTES_MAX, Secret},
};
use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use chacha20poly1305::{
    KeyInit, XChaCha20Poly1305, XNonce,
    aead::{Aead, Payload},
};
use matchbox_socket::PeerId;

const NONCE_BYTES: usize = 24;

/// Encrypts the signals of one plane of a room. The cipher is created for each signal, so that the only lasting copy of
/// the key is the [`Secret`], which is wiped from memory.
#[derive(Clone)]
pub struct Seal {
    key: Secret,
    plane: Plane,
}

/// The sender and receiver of a signal, with the ids used by the forwarding server or member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    Server {
        from: PeerId,
        to: PeerId,
    },
    Member {
        from: NodeId,
        to: NodeId,
    },
    /// The ids of a game's transport differ from one end to the other.
    Transport,
    /// To everybody who listens at a Nostr relay, with the time of the event.
    Nostr {
        from: PeerId,
        created_at: u64,
    },
}

impl Seal {
    pub fn new(key: &Secret, plane: Plane) -> Self {
        Self { key: key.clone(), plane }
    }

    fn cipher(&self) -> XChaCha20Poly1305 {
        XChaCha20Poly1305::new(self.key.bytes().into())
    }

    /// Encrypts a signal. Returns `None` if the system provides no random bytes.
    pub fn seal(&self, route: Route, signal: &Signal) -> Option<String> {
        self.seal_text(route, &serde_json::to_vec(signal).expect("numbers and strings always have a JSON form"))
    }

    /// Encrypts any text. Returns `None` if the system provides no random bytes.
    pub fn seal_text(&self, route: Route, text: &[u8]) -> Option<String> {
        let mut nonce = [0; NONCE_BYTES];
        getrandom::fill(&mut nonce).ok()?;
        let payload = Payload { msg: text, aad: &self.bound_to(route) };
        let sealed = self.cipher().encrypt(&XNonce::from(nonce), payload).ok()?;
        Some(STANDARD_NO_PAD.encode([&nonce[..], &sealed[..]].concat()))
    }

    /// Decrypts a signal. Returns `None` if it is invalid or was sealed for another route.
    pub fn open(&self, route: Route, sealed: &str) -> Option<Signal> {
        serde_json::from_slice(&self.open_text(route, sealed)?).ok()
    }

    /// Decrypts any text. Returns `None` if it was changed or sealed for another route.
    pub fn open_text(&self, route: Route, sealed: &str) -> Option<Vec<u8>> {
        let text = Some(sealed).filter(|text| text.len() <= SIGNAL_BYTES_MAX)?;
        let bytes = STANDARD_NO_PAD.decode(text).ok()?;
        let (nonce, sealed) = bytes.split_first_chunk::<NONCE_BYTES>()?;
        let payload = Payload { msg: sealed, aad: &self.bound_to(route) };
        self.cipher().decrypt(&XNonce::from(*nonce), payload).ok()
    }

    fn bound_to(&self, route: Route) -> Vec<u8> {
        let plane = self.plane as u8;
        match route {
            Route::Server { from, to } => [&[plane, 0], from.0.as_bytes().as_slice(), to.0.as_bytes()].concat(),
            Route::Member { from, to } => [&[plane, 1], &from.0.to_be_bytes()[..], &to.0.to_be_bytes()].concat(),
            Route::Transport => vec![plane, 3],
            Route::Nostr { from, created_at } => {
                [&[plane, 2], from.0.as_bytes().as_slice(), &created_at.to_be_bytes()].concat()
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::link::meet::{
        description::{CANDIDATES_MAX, DtlsRole},
        samples,
        signal::{SignalBody, Step},
    };
    use serde_json::json;
    use std::net::Ipv6Addr;

    fn under(key: u8, plane: Plane) -> Seal {
        Seal::new(&Secret::from_bytes([key; 32]), plane)
    }

    const ROUTE: Route = Route::Member { from: NodeId(1), to: NodeId(2) };

    fn offer() -> Signal {
        let body = SignalBody::Attempt { number: 3, step: Step::Offer(samples::description()) };
        Signal { node: NodeId(1), incarnation: u64::MAX, body }
    }

    #[test]
    fn only_the_key_opens_a_sealed_signal() {
        let seal = under(7, Plane::Consensus);
        let sealed = seal.seal(ROUTE, &offer()).unwrap();
        assert_eq!(seal.open(ROUTE, &sealed), Some(offer()));
        assert!(!sealed.contains("fingerprint"));
        assert_ne!(seal.seal(ROUTE, &offer()), Some(sealed), "every signal has a nonce of its own");
    }

    #[test]
    fn a_signal_opens_only_on_its_own_route_and_plane() {
        let [one, two, three] = [1, 2, 3].map(|id| PeerId(uuid::Uuid::from_u128(id)));
        let others = [(one, three), (three, two), (two, one)].map(|(from, to)| Route::Server { from, to });
        let (seal, route) = (under(7, Plane::Consensus), Route::Server { from: one, to: two });
        let sealed = seal.seal(route, &offer()).unwrap();
        for other in others.into_iter().chain([ROUTE]) {
            assert_eq!(seal.open(other, &sealed), None, "{other:?}");
        }
        assert_eq!(under(7, Plane::Bulk).open(route, &sealed), None);
        assert_eq!(under(8, Plane::Consensus).open(route, &sealed), None);
        let passed = seal.seal(ROUTE, &offer()).unwrap();
        assert_eq!(seal.open(Route::Member { from: NodeId(2), to: NodeId(1) }, &passed), None);
    }

    #[test]
    fn a_changed_or_truncated_signal_does_not_open() {
        let seal = under(7, Plane::Consensus);
        let sealed = seal.seal(ROUTE, &offer()).unwrap();
        let bytes = STANDARD_NO_PAD.decode(sealed).unwrap();
        for index in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[index] ^= 1;
            assert_eq!(seal.open(ROUTE, &STANDARD_NO_PAD.encode(&changed)), None, "byte {index}");
            assert_eq!(seal.open(ROUTE, &STANDARD_NO_PAD.encode(&bytes[..index])), None, "cut at {index}");
        }
    }

    #[test]
    fn even_the_longest_description_can_be_forwarded() {
        let candidate = json!({
            "foundation": "a".repeat(32),
            "priority": u32::MAX,
            "address": { "ServerReflexive": Ipv6Addr::from_bits(u128::MAX) },
            "port": u16::MAX,
        });
        let longest = json!({
            "username": "a".repeat(256),
            "password": "a".repeat(256),
            "fingerprint": vec![255; 32],
            "candidates": vec![candidate; CANDIDATES_MAX],
        });
        let step = Step::Answer(serde_json::from_value(longest).unwrap(), DtlsRole::Passive);
        let body = SignalBody::Attempt { number: u64::MAX, step };
        let signal = Signal { node: NodeId(u64::MAX), incarnation: u64::MAX, body };
        let seal = under(7, Plane::Consensus);
        let sealed = seal.seal(ROUTE, &signal).unwrap();
        assert_eq!(seal.open(ROUTE, &sealed), Some(signal), "{} bytes", sealed.len());
    }

    #[test]
    fn invalid_text_does_not_open() {
        let long = "A".repeat(SIGNAL_BYTES_MAX + 4);
        for text in ["", "*", "AAAA", &long] {
            assert_eq!(under(7, Plane::Consensus).open(ROUTE, text), None);
        }
    }
}
