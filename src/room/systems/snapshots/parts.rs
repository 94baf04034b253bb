//! The parts of snapshots, and their compressed form.

use crate::blobs::{BlobId, BlobKey, Transfers};
use bytes::Bytes;
use miniz_oxide::{deflate::compress_to_vec, inflate::decompress_to_vec_with_limit};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The sizes of a part before it is compressed. Only a snapshot's last part can be smaller.
pub(super) const PART_BYTES_MIN: usize = 16 * 1024;
pub(super) const PART_BYTES_AVERAGE: usize = 64 * 1024;
pub(super) const PART_BYTES_MAX: usize = 256 * 1024;
/// How much larger compression can make a part, in bytes.
const GROWTH_MAX: u32 = 1024;
const COMPRESSION_LEVEL: u8 = 4;

/// An entry in the list of a snapshot's parts.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Part {
    /// The hash and the size of its plain bytes.
    pub plain: BlobKey,
    /// The blob with its compressed bytes. Another version of the compressor may make another one.
    pub packed: BlobKey,
}

impl Part {
    pub fn has_valid_sizes(&self) -> bool {
        self.plain.length as usize <= PART_BYTES_MAX && self.packed.length <= self.plain.length + GROWTH_MAX
    }
}

pub(super) fn key_of(part: &[u8]) -> BlobKey {
    BlobKey { id: BlobId::of(part), length: part.len() as u32 }
}

/// Returns `None` unless the result has this hash and size.
pub(super) fn unpack(packed: &[u8], plain: BlobKey) -> Option<Bytes> {
    let bytes = decompress_to_vec_with_limit(packed, plain.length as usize).ok()?;
    (key_of(&bytes) == plain).then(|| bytes.into())
}

/// The compressed parts that this node has made or downloaded, by the keys of their plain bytes. Its peers can get them.
#[derive(Default)]
pub(super) struct LentParts(BTreeMap<BlobKey, BlobKey>);

impl LentParts {
    /// Returns the blob that has a part.
    pub fn get(&self, plain: BlobKey) -> Option<BlobKey> {
        self.0.get(&plain).copied()
    }

    /// Lends a part, which is compressed only the first time.
    pub fn pack(&mut self, plain: BlobKey, bytes: &[u8], transfers: &mut Transfers) -> Part {
        let packed = self.add(plain, || Bytes::copy_from_slice(&compress_to_vec(bytes, COMPRESSION_LEVEL)), transfers);
        Part { plain, packed }
    }

    pub fn add(&mut self, plain: BlobKey, packed: impl FnOnce() -> Bytes, transfers: &mut Transfers) -> BlobKey {
        *self.0.entry(plain).or_insert_with(|| transfers.lend(packed()))
    }

    pub fn keep_only(&mut self, used: &BTreeSet<BlobKey>, transfers: &mut Transfers) {
        for (_, packed) in self.0.extract_if(.., |plain, _| !used.contains(plain)) {
            transfers.forget(packed);
        }
    }
}
