//! The JSON messages exchanged through a signaling server.
//!
//! The server reads a message's sender and receiver. The content, a [`Signal`], is encrypted.

use super::{
    candidate::Candidate,
    description::{Description, DtlsRole, MEDIA_ID},
};
use crate::{link::services::Services, raft::NodeId};
use matchbox_socket::{PeerId, PeerSignal};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::net::IpAddr;

/// A message to the server.
#[derive(Debug, Serialize)]
pub enum Request {
    /// Forward this to a peer.
    Signal {
        receiver: PeerId,
        data: Value,
    },
    KeepAlive,
}

/// A message from the server.
#[derive(Debug, Clone, PartialEq, Deserialize)]
pub enum Event {
    /// The server's id for the local peer on this connection.
    IdAssigned(PeerId),
    /// A peer joined the room.
    NewPeer(PeerId),
    /// A peer left the room.
    PeerLeft(PeerId),
    /// A peer sent something to the local peer.
    Signal { sender: PeerId, data: Value },
    /// What else the server offers.
    Services(Services),
}

/// A message from one node to another, used to set up a connection.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Signal {
    /// The sender.
    pub node: NodeId,
    /// Chosen at random whenever the sender starts its socket. Signals from an earlier incarnation are obsolete.
    pub incarnation: u64,
    pub body: SignalBody,
}

/// The content of a [`Signal`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum SignalBody {
    /// The sender announces itself.
    Here,
    /// The sender asks its caller for a further connection.
    Lossy,
    /// The sender uses these STUN servers in place of the public ones.
    Stun(Vec<String>),
    /// A step of one connection attempt.
    Attempt {
        /// The caller's number for the attempt.
        number: u64,
        step: Step,
    },
}

/// What two nodes tell each other to connect.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Step {
    Offer(Description),
    Answer(Description, DtlsRole),
    /// An address that the sender found after it had sent its description.
    Candidate(Candidate),
}

impl Step {
    /// Reads a signal from the local matchbox. Returns `None` if peers couldn't use it.
    pub fn from_matchbox(signal: &PeerSignal) -> Option<Self> {
        match signal {
            PeerSignal::Offer(sdp) => Description::parse(sdp).map(Self::Offer),
            PeerSignal::Answer(sdp) => Some(Self::Answer(Description::parse(sdp)?, DtlsRole::parse(sdp)?)),
            PeerSignal::IceCandidate(json) => {
                let json: Value = serde_json::from_str(json).ok()?;
                Candidate::parse(json.get("candidate")?.as_str()?).map(Self::Candidate)
            }
        }
    }

    /// Writes the signal for the local matchbox.
    pub fn to_matchbox(&self) -> PeerSignal {
        match self {
            Self::Offer(offer) => PeerSignal::Offer(offer.write_offer()),
            Self::Answer(answer, role) => PeerSignal::Answer(answer.write_answer(*role)),
            Self::Candidate(candidate) => {
                let json = json!({ "candidate": candidate.to_string(), "sdpMid": MEDIA_ID, "sdpMLineIndex": 0 });
                PeerSignal::IceCandidate(json.to_string())
            }
        }
    }

    /// Returns the public address that a STUN server has reported, if this step contains one.
    pub fn public_address(&self) -> Option<IpAddr> {
        match self {
            Self::Offer(description) | Self::Answer(description, _) => description.public_address(),
            Self::Candidate(candidate) => candidate.public_address(),
        }
    }

    /// Makes webrtc-rs use a public address as soon as that works. It would wait half a second for a private one, although
    /// those answer first, and matchbox has no setting for that.
    pub fn hastened(mut self) -> Self {
        let candidates = match &mut self {
            Self::Offer(description) | Self::Answer(description, _) => description.candidates_mut(),
            Self::Candidate(candidate) => std::slice::from_mut(candidate),
        };
        candidates.iter_mut().for_each(Candidate::pass_for_host);
        self
    }

    /// Removes all addresses except relays, for nodes that connect only through relays. They neither reveal their own
    /// address nor try those of others. Returns `None` if nothing is left.
    pub fn only_relays(mut self) -> Option<Self> {
        match &mut self {
            Self::Offer(description) | Self::Answer(description, _) => description.retain_relays(),
            Self::Candidate(candidate) if !candidate.is_relay() => return None,
            Self::Candidate(_) => {}
        }
        Some(self)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::link::meet::samples::{CHROMIUM_OFFER, NATIVE_CANDIDATE, NATIVE_OFFER};

    fn candidate(json: &str) -> Option<Step> {
        Step::from_matchbox(&PeerSignal::IceCandidate(json.to_owned()))
    }

    #[test]
    fn a_single_candidate_names_the_section_of_the_receivers_description() {
        let written = r#"{"candidate":"candidate:2722046357 1 udp 2130706431 fd00::2 58613 typ host","sdpMLineIndex":0,"sdpMid":"0"}"#;
        let step = candidate(NATIVE_CANDIDATE).unwrap();
        assert_eq!(step.to_matchbox(), PeerSignal::IceCandidate(written.to_owned()));
        assert_eq!(Step::from_matchbox(&step.to_matchbox()), Some(step));
        for json in ["null", "{", "{}", r#"{"candidate":""}"#, r#"{"candidate":7}"#] {
            assert_eq!(candidate(json), None, "{json}");
        }
    }

    #[test]
    fn hastening_changes_only_the_type_of_a_public_address() {
        let offer = Step::from_matchbox(&PeerSignal::Offer(CHROMIUM_OFFER.to_owned())).unwrap();
        let PeerSignal::Offer(sdp) = offer.to_matchbox() else { unreachable!() };
        let expected = sdp.replace("34770 typ srflx raddr 0.0.0.0 rport 9", "34770 typ host");
        assert_ne!(expected, sdp);
        assert_eq!(offer.hastened().to_matchbox(), PeerSignal::Offer(expected));
        let public = candidate(&NATIVE_CANDIDATE.replace("typ host", "typ srflx raddr 192.0.2.2 rport 5000"));
        assert_eq!(public.map(Step::hastened), candidate(NATIVE_CANDIDATE));
    }

    #[test]
    fn only_relays_remain_for_nodes_that_connect_only_through_relays() {
        let offer = Step::from_matchbox(&PeerSignal::Offer(CHROMIUM_OFFER.to_owned())).unwrap();
        let PeerSignal::Offer(sdp) = offer.only_relays().unwrap().to_matchbox() else { unreachable!() };
        let candidates: Vec<&str> = sdp.lines().filter(|line| line.starts_with("a=candidate")).collect();
        assert_eq!(
            candidates,
            ["a=candidate:3060788524 1 udp 50339839 192.0.2.2 55238 typ relay raddr 0.0.0.0 rport 9"]
        );
        assert_eq!(candidate(NATIVE_CANDIDATE).unwrap().only_relays(), None);
        let relay = candidate(&NATIVE_CANDIDATE.replace("typ host", "typ relay raddr 192.0.2.2 rport 5000")).unwrap();
        assert_eq!(relay.clone().only_relays(), Some(relay));
        let native = Step::from_matchbox(&PeerSignal::Offer(NATIVE_OFFER.to_owned())).unwrap();
        assert_eq!(native.clone().only_relays(), Some(native), "it has no candidates yet");
    }
}
