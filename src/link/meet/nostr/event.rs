//! Nostr's events (NIP-01), and the encrypted envelopes that they carry.

use crate::{
    link::{
        Plane,
        meet::{
            seal::{Route, Seal},
            signal::Signal,
        },
    },
    wire::Secret,
};
use k256::schnorr::{SigningKey, signature::hazmat::PrehashSigner};
use matchbox_socket::PeerId;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use uuid::Uuid;

/// The kind of all events. It is ephemeral, so relays needn't store them, and fixed, so that they can refuse them.
const KIND: u32 = 24_781;
const KEY_CONTEXT: &str = "bevy_quorum 2026-12 key of a run at Nostr relays";
const TAG_CONTEXT: &str = "bevy_quorum 2026-12 tag of a room at Nostr relays";

/// What an event contains.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Envelope {
    /// Counts the sender's events.
    pub(super) number: u64,
    /// `None` for an announcement.
    pub(super) to: Option<PeerId>,
    pub(super) signals: Vec<Signal>,
    /// The STUN servers that the sender uses in place of the public ones.
    pub(super) stun: Vec<String>,
}

/// An event that a holder of the room's key has made.
pub struct Opened<E> {
    pub from: PeerId,
    pub created_at: u64,
    pub envelope: E,
}

/// Writes and reads the events of one room, under a key that lasts for one run.
pub struct Events {
    key: SigningKey,
    public_key: String,
    /// The beginning of the public key.
    pub own: PeerId,
    tag: String,
    seal: Seal,
}

impl Events {
    pub fn new(signal_key: &Secret, seed: &Secret) -> Self {
        let mut keys = (0..).map(|number| SigningKey::from_slice(&seed.derive(KEY_CONTEXT, &[number])));
        let key = keys.find_map(Result::ok).expect("nearly all numbers are keys");
        let public_key = hex(&key.verifying_key().to_bytes());
        let own = id_of(&public_key).expect("a key has 64 digits");
        let tag = hex(&signal_key.derive(TAG_CONTEXT, &[]));
        Self { key, public_key, own, tag, seal: Seal::new(signal_key, Plane::Consensus) }
    }

    /// Returns the message that subscribes to the room's future events. A limit on their time would hide senders whose
    /// clocks are behind. Some relays never confirm a subscription whose `limit` is zero.
    pub fn subscription(&self, id: u64) -> String {
        json!(["REQ", id.to_string(), { "kinds": [KIND], "#x": [self.tag], "limit": 1 }]).to_string()
    }

    /// Returns the message that publishes an envelope, or `None` if the system provides no random bytes.
    pub fn publish(&self, created_at: u64, envelope: &impl Serialize) -> Option<String> {
        let route = Route::Nostr { from: self.own, created_at };
        let content = self.seal.seal_text(route, &serde_json::to_vec(envelope).ok()?)?;
        let tags = json!([["x", self.tag]]);
        let id = Sha256::digest(json!([0, self.public_key, created_at, KIND, tags, content]).to_string());
        let signature = self.key.sign_prehash(&id).ok()?;
        let event = json!({
            "id": hex(&id), "pubkey": self.public_key, "created_at": created_at, "kind": KIND, "tags": tags,
            "content": content, "sig": hex(&signature.to_bytes()),
        });
        Some(json!(["EVENT", event]).to_string())
    }

    /// Reads an event. The seal covers its sender and its time, so the signature needs no check.
    pub fn open<E: DeserializeOwned>(&self, event: &Value) -> Option<Opened<E>> {
        let (from, created_at) = (id_of(event["pubkey"].as_str()?)?, event["created_at"].as_u64()?);
        let text = self.seal.open_text(Route::Nostr { from, created_at }, event["content"].as_str()?)?;
        Some(Opened { from, created_at, envelope: serde_json::from_slice(&text).ok()? })
    }
}

fn id_of(public_key: &str) -> Option<PeerId> {
    u128::from_str_radix(public_key.get(..32)?, 16).ok().map(Uuid::from_u128).map(PeerId)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
