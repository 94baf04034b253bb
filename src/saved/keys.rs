//! The name under which a host knows a room, and the keys of its files. All of them change with the invitations.

use super::{SavingError, hosting::name_of};
use crate::{
    feed::{
        FeedName,
        record::{self, Kind, Signer},
    },
    wire::{BlobKey, Invitation, Secret},
};
use bytes::Bytes;
use miniz_oxide::{deflate::compress_to_vec, inflate::decompress_to_vec_with_limit};
use serde::{Deserialize, Serialize};

const SECRET_CONTEXT: &str = "bevy_quorum 2027-01 secret of a saved room";
const PART_CONTEXT: &str = "bevy_quorum 2027-01 id of a saved part";
const BLOB_CONTEXT: &str = "bevy_quorum 2027-01 id of a part of a saved blob";
const PASS_CONTEXT: &str = "bevy_quorum 2027-01 pass of a saved room";
const UNLOCK_CONTEXT: &str = "bevy_quorum 2027-01 key to a former name";

/// Blobs are cut into parts of this size. No part is larger.
pub(super) const PART_BYTES_MAX: usize = 1024 * 1024;
/// A page compresses on its only thread, so this is a fast level.
const COMPRESSION_LEVEL: u8 = 3;

/// Names one of a room's files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct FileId([u8; 16]);

impl FileId {
    pub(super) fn of(bytes: &[u8]) -> Self {
        Self::from_hash(blake3::hash(bytes).into())
    }

    fn from_hash(hash: [u8; 32]) -> Self {
        Self(*hash.first_chunk().expect("a hash has 32 bytes"))
    }

    pub(super) fn from_number(number: u128) -> Self {
        Self(number.to_be_bytes())
    }

    pub(super) fn number(self) -> u128 {
        u128::from_be_bytes(self.0)
    }
}

/// Shows a host that somebody with its token wants this room there. It is worthless for any other room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Pass([u8; 32]);

impl Pass {
    pub fn new(token: &str, name: FeedName) -> Self {
        Self(blake3::derive_key(PASS_CONTEXT, &[&name.0, token.trim().as_bytes()].concat()))
    }

    /// Compares in constant time.
    pub(super) fn is_for(self, token: &str, name: FeedName) -> bool {
        blake3::Hash::from_bytes(self.0) == Self::new(token, name).0
    }
}

/// What follows from one invitation. A viewer's keys read the same files, but no host accepts their signature.
pub(crate) struct Keys {
    pub name: FeedName,
    pub invitation: Invitation,
    secret: Secret,
    signer: Signer,
}

impl Keys {
    pub fn new(invitation: &Invitation) -> Self {
        Self {
            name: name_of(invitation),
            invitation: invitation.clone(),
            secret: Secret::from_bytes(invitation.viewing_secret().derive(SECRET_CONTEXT, &invitation.cluster.0)),
            signer: Signer(invitation.signing_key()),
        }
    }

    /// Returns the secret that lets this invitation's editors delete the world under a former name.
    pub fn key_to(&self, former: &Self) -> [u8; 32] {
        self.invitation.secret.derive(UNLOCK_CONTEXT, &former.name.0)
    }

    pub(super) fn part_id(&self, plain: &[u8]) -> FileId {
        FileId::from_hash(self.secret.derive(PART_CONTEXT, plain))
    }

    /// These ids don't need the blob's bytes, so a head can list a blob that its writer hasn't downloaded yet.
    pub(super) fn blob_ids(&self, blob: BlobKey) -> impl Iterator<Item = FileId> {
        let count = blob.length.div_ceil(PART_BYTES_MAX as u32);
        (0..count).map(move |number| {
            FileId::from_hash(self.secret.derive(BLOB_CONTEXT, &[&blob.id.0[..], &number.to_be_bytes()].concat()))
        })
    }

    /// Returns the seed for cutting parts, so that their sizes don't reveal known contents.
    pub(super) fn cutting_seed(&self) -> u64 {
        self.part_id(&[]).number() as u64
    }

    pub(super) fn sign(&self, kind: Kind, id: FileId, body: &[u8]) -> Bytes {
        let mut file = Vec::new();
        self.signer.write(kind, id.number(), body, &mut file);
        file.into()
    }

    /// Compresses and encrypts.
    pub(super) fn seal(&self, plain: &[u8]) -> Vec<u8> {
        record::encrypt(&self.secret, &compress_to_vec(plain, COMPRESSION_LEVEL))
    }

    pub(super) fn open(&self, sealed: &[u8]) -> Result<Bytes, SavingError> {
        let compressed = record::decrypt(&self.secret, sealed).map_err(|_| SavingError::Damaged)?;
        decompress_to_vec_with_limit(&compressed, PART_BYTES_MAX).map(Bytes::from).map_err(|_| SavingError::Damaged)
    }
}
