//! Records: what publishers upload and watchers download, and the files of saved rooms.
//!
//! A record is the length of its body in four bytes, a kind, an id of 16 bytes, the body, and an Ed25519 signature over
//! all of that. Numbers are big-endian. A feed's name is the public key, so a server can check uploads without any
//! secret.

use super::FeedError;
use crate::{
    raft::SnapshotImage,
    wire::{Invitation, Secret},
};
use bytes::{Buf, BufMut, Bytes};
use chacha20poly1305::{KeyInit, XChaCha20Poly1305, XNonce, aead::Aead};
use ed25519_dalek::{Signature, Signer as _, SigningKey, VerifyingKey};
use std::fmt;

/// The maximum size of one upload, and of one download, in bytes. The largest snapshot fits.
pub const UPLOAD_BYTES_MAX: usize = SnapshotImage::BYTES_MAX as usize + 1_024;
/// The maximum number of records in either. Each costs the check of a signature.
pub(super) const RECORDS_MAX: usize = 64;

const HEADER_BYTES: usize = 4 + 1 + 16;
const SIGNATURE_BYTES: usize = 64;
const NONCE_BYTES: usize = 24;

const SIGNING_CONTEXT: &str = "bevy_quorum 2026-12 key of a feed's publishers";
const RECORD_CONTEXT: &str = "bevy_quorum 2026-12 record of a feed";
const CIPHER_CONTEXT: &str = "bevy_quorum 2026-12 cipher of a feed";
const NONCE_CONTEXT: &str = "bevy_quorum 2026-12 nonce of a feed's record";

/// The public name of a feed. It displays as 64 hexadecimal digits, and reveals nothing about the room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FeedName(pub(crate) [u8; 32]);

impl FeedName {
    /// Reads a name as it is displayed.
    pub fn from_hex(text: &str) -> Option<Self> {
        blake3::Hash::from_hex(text).ok().map(|hash| Self(hash.into()))
    }
}

impl fmt::Display for FeedName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&blake3::Hash::from_bytes(self.0).to_hex())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Its id is a stamp: the publisher's term, and then its clock.
    Head,
    /// The ids of the parts that the server has to keep, unencrypted. Its id is a stamp too.
    Inventory,
    /// Entries or a snapshot.
    State,
    Blob,
    /// Only saved rooms have these two.
    Forward,
    Order,
}

/// A record whose signature has been checked.
#[derive(Clone, Debug)]
pub(crate) struct Record {
    pub kind: Kind,
    pub id: u128,
    /// All of the record.
    pub bytes: Bytes,
}

impl Record {
    /// Checks one or more records that follow each other.
    pub fn verify_all(name: FeedName, mut bytes: Bytes) -> Result<Vec<Self>, FeedError> {
        let key = VerifyingKey::from_bytes(&name.0).map_err(|_| FeedError::Forged)?;
        let mut records = Vec::new();
        while records.len() < RECORDS_MAX {
            records.push(Self::take(&key, &mut bytes).ok_or(FeedError::Forged)?);
            if bytes.is_empty() {
                return Ok(records);
            }
        }
        Err(FeedError::Forged)
    }

    /// Checks exactly one record.
    pub fn verify(name: FeedName, mut bytes: Bytes) -> Option<Self> {
        Self::take(&VerifyingKey::from_bytes(&name.0).ok()?, &mut bytes).filter(|_| bytes.is_empty())
    }

    fn take(key: &VerifyingKey, rest: &mut Bytes) -> Option<Self> {
        let mut header = rest.get(..HEADER_BYTES)?;
        let length = (header.get_u32() as usize).checked_add(HEADER_BYTES + SIGNATURE_BYTES)?;
        let kind = *[Kind::Head, Kind::Inventory, Kind::State, Kind::Blob, Kind::Forward, Kind::Order]
            .get(usize::from(header.get_u8()))?;
        let id = header.get_u128();
        let (signed, signature) = rest.get(..length)?.split_last_chunk()?;
        key.verify_strict(&blake3::derive_key(RECORD_CONTEXT, signed), &Signature::from_bytes(signature)).ok()?;
        Some(Self { kind, id, bytes: rest.split_to(length) })
    }

    pub fn body(&self) -> &[u8] {
        &self.bytes[HEADER_BYTES..self.bytes.len() - SIGNATURE_BYTES]
    }

    pub fn decrypt(&self, secret: &Secret) -> Result<Bytes, FeedError> {
        decrypt(secret, self.body())
    }
}

/// The body of a publisher's request, once its signatures have been checked.
#[derive(Debug)]
pub struct Upload(pub(super) Vec<Record>);

impl Upload {
    /// Checks that a request comes from a publisher of this feed. That takes about a millisecond per megabyte.
    ///
    /// # Errors
    /// Returns [`FeedError::Forged`] if it doesn't, or if it is malformed.
    pub fn verify(name: FeedName, body: Bytes) -> Result<Self, FeedError> {
        Record::verify_all(name, body).map(Self)
    }
}

/// The key that all editors of a room have, until its invitations are renewed.
#[derive(Clone)]
pub(crate) struct Signer(pub SigningKey);

impl Signer {
    pub fn of(invitation: &Invitation) -> Self {
        Self(SigningKey::from_bytes(&invitation.secret.derive(SIGNING_CONTEXT, &invitation.cluster.0)))
    }

    pub fn name(&self) -> FeedName {
        FeedName(self.0.verifying_key().to_bytes())
    }

    /// Appends a record to `bytes`.
    pub fn write(&self, kind: Kind, id: u128, body: &[u8], bytes: &mut Vec<u8>) {
        let start = bytes.len();
        bytes.reserve(HEADER_BYTES + body.len() + SIGNATURE_BYTES);
        bytes.put_u32(u32::try_from(body.len()).expect("snapshots and blobs have limits"));
        bytes.put_u8(kind as u8);
        bytes.put_u128(id);
        bytes.put_slice(body);
        let signature = self.0.sign(&blake3::derive_key(RECORD_CONTEXT, &bytes[start..]));
        bytes.put_slice(&signature.to_bytes());
    }
}

/// Encrypts a body. The nonce is a keyed hash of it, so every leader publishes the same bytes for the same part.
pub(crate) fn encrypt(secret: &Secret, plain: &[u8]) -> Vec<u8> {
    let nonce: [u8; NONCE_BYTES] = *secret.derive(NONCE_CONTEXT, plain).first_chunk().expect("a hash has 32 bytes");
    let sealed = cipher(secret).encrypt(&XNonce::from(nonce), plain).expect("the cipher takes up to 256 GB");
    [&nonce[..], &sealed].concat()
}

pub(crate) fn decrypt(secret: &Secret, body: &[u8]) -> Result<Bytes, FeedError> {
    let (nonce, sealed) = body.split_first_chunk::<NONCE_BYTES>().ok_or(FeedError::Forged)?;
    cipher(secret).decrypt(&XNonce::from(*nonce), sealed).map(Bytes::from).map_err(|_| FeedError::Forged)
}

fn cipher(secret: &Secret) -> XChaCha20Poly1305 {
    XChaCha20Poly1305::new(Secret::from_bytes(secret.derive(CIPHER_CONTEXT, &[])).bytes().into())
}
