//! Session descriptions: what a peer needs to know to set up an encrypted data channel.
//!
//! WebRTC exchanges them as SDP, a text format with hundreds of attributes. matchbox panics if WebRTC rejects a
//! description, which ends a page. Peers therefore exchange only the fields that matter. The types of these fields
//! admit only values that every WebRTC implementation accepts, and the receiver writes the text itself.

use super::{candidate::Candidate, ice_text::IceText};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The maximum number of candidates accepted from a peer for one connection. A machine has one or two for each of its
/// networks.
pub const CANDIDATES_MAX: usize = 64;

/// The name of the only media section. All implementations number the sections of an offer, and the answer to an offer
/// has to use the same names.
pub const MEDIA_ID: &str = "0";

/// An offer or an answer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Description {
    username: IceText<4, 256>,
    password: IceText<22, 256>,
    pub fingerprint: Fingerprint,
    candidates: Candidates,
}

/// The SHA-256 hash of the certificate that a peer uses for one connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Fingerprint(pub [u8; 32]);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "Vec<Candidate>")]
struct Candidates(Vec<Candidate>);

/// Which end begins the DTLS handshake. The answer decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DtlsRole {
    /// The sender of the answer begins.
    Active,
    /// The sender of the answer waits.
    Passive,
}

impl Description {
    /// Reads a description from the local WebRTC implementation. Returns `None` if peers couldn't use it.
    pub fn parse(sdp: &str) -> Option<Self> {
        if attribute(sdp, "mid:")? != MEDIA_ID {
            return None;
        }
        let candidates = sdp.lines().filter_map(|line| Candidate::parse(line.strip_prefix("a=")?));
        Some(Self {
            username: attribute(sdp, "ice-ufrag:")?.to_owned().try_into().ok()?,
            password: attribute(sdp, "ice-pwd:")?.to_owned().try_into().ok()?,
            fingerprint: Fingerprint::parse(attribute(sdp, "fingerprint:sha-256 ")?)?,
            candidates: Candidates(candidates.take(CANDIDATES_MAX).collect()),
        })
    }

    /// Writes an offer for the local WebRTC implementation.
    pub fn write_offer(&self) -> String {
        self.write("actpass")
    }

    /// Writes an answer for the local WebRTC implementation.
    pub fn write_answer(&self, role: DtlsRole) -> String {
        self.write(match role {
            DtlsRole::Active => "active",
            DtlsRole::Passive => "passive",
        })
    }

    fn write(&self, setup: &str) -> String {
        let Self { username, password, fingerprint, candidates } = self;
        let candidates: String = candidates.0.iter().map(|candidate| format!("a={candidate}\r\n")).collect();
        format!(
            "v=0\r\n\
             o=- 1 1 IN IP4 0.0.0.0\r\n\
             s=-\r\n\
             t=0 0\r\n\
             a=group:BUNDLE {MEDIA_ID}\r\n\
             m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\n\
             c=IN IP4 0.0.0.0\r\n\
             a=mid:{MEDIA_ID}\r\n\
             a=ice-ufrag:{username}\r\n\
             a=ice-pwd:{password}\r\n\
             a=ice-options:trickle\r\n\
             a=fingerprint:sha-256 {fingerprint}\r\n\
             a=setup:{setup}\r\n\
             a=sctp-port:5000\r\n\
             {candidates}"
        )
    }

    /// Removes all candidates except relays.
    pub fn retain_relays(&mut self) {
        self.candidates.0.retain(Candidate::is_relay);
    }

    pub fn has_candidates(&self) -> bool {
        !self.candidates.0.is_empty()
    }

    pub fn candidates_mut(&mut self) -> &mut [Candidate] {
        &mut self.candidates.0
    }

    pub fn public_address(&self) -> Option<std::net::IpAddr> {
        self.candidates.0.iter().find_map(Candidate::public_address)
    }
}

impl DtlsRole {
    /// Reads the role from an answer.
    pub fn parse(sdp: &str) -> Option<Self> {
        match attribute(sdp, "setup:")? {
            "active" => Some(Self::Active),
            "passive" => Some(Self::Passive),
            _ => None,
        }
    }
}

/// Returns the value of the first attribute with this name.
fn attribute<'a>(sdp: &'a str, name: &str) -> Option<&'a str> {
    sdp.lines().find_map(|line| line.strip_prefix("a=")?.strip_prefix(name))
}

impl TryFrom<Vec<Candidate>> for Candidates {
    type Error = &'static str;

    fn try_from(candidates: Vec<Candidate>) -> Result<Self, Self::Error> {
        (candidates.len() <= CANDIDATES_MAX).then_some(Self(candidates)).ok_or("too many candidates")
    }
}

impl Fingerprint {
    fn parse(text: &str) -> Option<Self> {
        let bytes = text.split(':').map(|byte| u8::from_str_radix(byte, 16).ok());
        bytes.collect::<Option<Vec<u8>>>()?.try_into().ok().map(Self)
    }
}

/// Writes the bytes in uppercase, because Firefox rejects lowercase.
impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = self.0.map(|byte| format!("{byte:02X}"));
        f.write_str(&bytes.join(":"))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::link::meet::samples::{CHROMIUM_OFFER, FIREFOX_ANSWER, NATIVE_OFFER};
    use serde_json::{Value, json};

    /// Returns a description as its receiver decodes it.
    fn forwarded(description: &Description) -> Description {
        serde_json::from_str(&serde_json::to_string(description).unwrap()).unwrap()
    }

    #[test]
    fn an_offer_from_chromium_is_reduced_to_what_peers_need() {
        let offer = Description::parse(CHROMIUM_OFFER).unwrap();
        let written = "\
v=0
o=- 1 1 IN IP4 0.0.0.0
s=-
t=0 0
a=group:BUNDLE 0
m=application 9 UDP/DTLS/SCTP webrtc-datachannel
c=IN IP4 0.0.0.0
a=mid:0
a=ice-ufrag:8zSN
a=ice-pwd:5fG8nA+hfUv8F7rn37MChglq
a=ice-options:trickle
a=fingerprint:sha-256 9B:B1:D8:6A:63:F1:12:A0:0E:64:1A:2E:D3:18:AF:49:03:76:AB:69:A4:7C:0E:BC:6E:D4:EA:29:A9:7B:FC:7A
a=setup:actpass
a=sctp-port:5000
a=candidate:2464715096 1 udp 1677729535 192.0.2.2 34770 typ srflx raddr 0.0.0.0 rport 9
a=candidate:2292984043 1 udp 2113937151 5a6590e3-a72e-4435-8894-720ba63aa3c9.local 34770 typ host
a=candidate:1137371403 1 udp 2113942271 e20a9db9-c875-4b34-bb09-76bd46221320.local 43313 typ host
a=candidate:3060788524 1 udp 50339839 192.0.2.2 55238 typ relay raddr 0.0.0.0 rport 9
";
        assert_eq!(forwarded(&offer).write_offer(), written.replace('\n', "\r\n"));
    }

    #[test]
    fn written_descriptions_are_read_back_unchanged() {
        for sdp in [CHROMIUM_OFFER, FIREFOX_ANSWER, NATIVE_OFFER] {
            let description = Description::parse(sdp).unwrap();
            assert_eq!(forwarded(&description), description);
            assert_eq!(Description::parse(&description.write_offer()).as_ref(), Some(&description));
            for role in [DtlsRole::Active, DtlsRole::Passive] {
                let answer = description.write_answer(role);
                assert_eq!(
                    (Description::parse(&answer).as_ref(), DtlsRole::parse(&answer)),
                    (Some(&description), Some(role))
                );
            }
        }
        assert_eq!(DtlsRole::parse(FIREFOX_ANSWER), Some(DtlsRole::Active));
        assert_eq!(DtlsRole::parse(CHROMIUM_OFFER), None, "an offer leaves the role to the answer");
    }

    #[test]
    fn descriptions_that_peers_could_not_use_are_not_sent() {
        let with = |from: &str, to: &str| {
            assert!(CHROMIUM_OFFER.contains(from));
            Description::parse(&CHROMIUM_OFFER.replace(from, to))
        };
        assert!(with("a=msid-semantic", "a=unknown").is_some());
        for (from, to) in [
            ("a=mid:0", "a=mid:data"),
            ("a=mid:0", ""),
            ("a=ice-ufrag:8zSN", "a=ice-ufrag:8zS"),
            ("a=ice-pwd:", "a=ice-pwd: "),
            ("a=fingerprint:sha-256", "a=fingerprint:sha-1"),
            ("sha-256 9B:", "sha-256 "),
            ("sha-256 9B:", "sha-256 9B:9B:"),
            ("sha-256 9B:", "sha-256 XY:"),
        ] {
            assert_eq!(with(from, to), None, "{from} -> {to}");
        }
    }

    #[test]
    fn invalid_descriptions_from_peers_are_refused() {
        let valid = serde_json::to_value(Description::parse(CHROMIUM_OFFER).unwrap()).unwrap();
        let is_valid = |value: &Value| serde_json::from_value::<Description>(value.clone()).is_ok();
        assert!(is_valid(&valid));
        for (field, invalid) in [
            ("/username", json!("abc")),
            ("/username", json!("a".repeat(257))),
            ("/username", json!("abcd\r\na=setup:active")),
            ("/password", json!("a".repeat(21))),
            ("/password", json!(null)),
            ("/fingerprint", json!(vec![0; 31])),
            ("/fingerprint", json!("9B:B1")),
            ("/candidates", json!(vec![valid["candidates"][0].clone(); CANDIDATES_MAX + 1])),
            ("/candidates/0", json!("candidate:1 1 udp 1 192.0.2.2 5000 typ host")),
            ("/candidates/0/foundation", json!("")),
            ("/candidates/0/foundation", json!("1 2")),
            ("/candidates/0/priority", json!(-1)),
            ("/candidates/0/port", json!(65_536)),
            ("/candidates/0/address", json!({ "Host": "example.org" })),
            ("/candidates/0/address", json!({ "Mdns": "printer" })),
            ("/candidates/0/address", json!({ "Prflx": "192.0.2.2" })),
        ] {
            let mut changed = valid.clone();
            *changed.pointer_mut(field).unwrap() = invalid;
            assert!(!is_valid(&changed), "{changed}");
        }
    }
}
