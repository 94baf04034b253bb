//! Messages about blobs, and the sizes that both sides must agree on.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};

/// The size of a chunk in bytes. Chunks are checked and requested one by one.
pub const CHUNK_BYTES: usize = 16 * 1024;
/// The size of a piece in bytes. Pieces of chunks fit in one datagram.
pub const PIECE_BYTES: usize = 1024;
/// The number of chunks in a group. Peers tell each other which groups they have.
pub const GROUP_CHUNKS: usize = 64;
/// The maximum number of groups in a blob.
pub const GROUPS_MAX: usize = 256;
/// The maximum size of a blob: 256 MiB.
pub const BLOB_BYTES_MAX: usize = GROUPS_MAX * GROUP_CHUNKS * CHUNK_BYTES;
/// The maximum number of blobs that one message asks for.
pub const SOUGHT_MAX: usize = 256;

/// The id of a blob: the BLAKE3 hash of its bytes. It displays as the program `b3sum` prints it.
///
/// ```
/// # use bevy_quorum::wire::BlobId;
/// let id = BlobId::of(b"hello");
/// assert_eq!(id.to_string(), "ea8f163db38682925e4491c5e58d4bb3506ef8c14eb78a86e908c5624a67200f");
/// assert_eq!(id.to_string().parse(), Ok(id));
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct BlobId(pub [u8; 32]);

/// Identifies a blob together with its size. Peers exchange it under this name, so that a reference with a wrong size
/// never meets the right bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct BlobKey {
    /// The hash of the bytes.
    pub id: BlobId,
    /// The number of bytes.
    pub length: u32,
}

/// The text isn't the id of a blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the id of a blob has 64 hexadecimal digits")]
pub struct BlobIdError;

impl BlobId {
    /// Returns the id of these bytes.
    #[must_use]
    pub fn of(bytes: &[u8]) -> Self {
        Self(*blake3::hash(bytes).as_bytes())
    }
}

impl fmt::Display for BlobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&blake3::Hash::from_bytes(self.0).to_hex())
    }
}

impl fmt::Debug for BlobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "BlobId({self})")
    }
}

impl FromStr for BlobId {
    type Err = BlobIdError;

    fn from_str(text: &str) -> Result<Self, BlobIdError> {
        blake3::Hash::from_hex(text).map(|hash| Self(*hash.as_bytes())).map_err(|_| BlobIdError)
    }
}

/// A set of a blob's groups.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupSet([u64; GROUPS_MAX / 64]);

impl GroupSet {
    /// All groups.
    pub const ALL: Self = Self([u64::MAX; GROUPS_MAX / 64]);

    /// Adds a group.
    pub fn insert(&mut self, group: u8) {
        self.0[usize::from(group) / 64] |= 1 << (group % 64);
    }

    /// Returns whether the set contains a group.
    #[must_use]
    pub fn contains(&self, group: u8) -> bool {
        self.0[usize::from(group) / 64] & (1 << (group % 64)) != 0
    }

    /// Returns whether the set is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A message about blobs. Members exchange them on the bulk plane.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BlobMessage {
    /// Asks which parts of these blobs the receiver has, at most [`SOUGHT_MAX`]. The receiver answers now, and again
    /// each time it gets more of them.
    Seek(Vec<BlobKey>),
    /// Says which groups of a blob the sender has.
    Holds {
        /// The blob.
        blob: BlobKey,
        /// The groups.
        groups: GroupSet,
    },
    /// Asks for the hashes of the chunks in a group, or for those of all groups.
    GetHashes {
        /// The blob.
        blob: BlobKey,
        /// The group.
        group: Option<u8>,
    },
    /// Answers [`GetHashes`](Self::GetHashes), with at most [`GROUPS_MAX`] hashes.
    Hashes {
        /// The blob.
        blob: BlobKey,
        /// The group.
        group: Option<u8>,
        /// The hashes of its chunks, or of all groups: nodes in BLAKE3's tree.
        hashes: Vec<[u8; 32]>,
    },
    /// Asks for pieces of a chunk.
    GetPieces {
        /// Identifies the request in its answers.
        request: u32,
        /// The blob.
        blob: BlobKey,
        /// The chunk's number in the blob.
        chunk: u16,
        /// A bit for each piece.
        pieces: u16,
    },
    /// Answers [`GetPieces`](Self::GetPieces) with one piece.
    Piece {
        /// The request.
        request: u32,
        /// The piece's number in the chunk.
        piece: u8,
        /// At most [`PIECE_BYTES`].
        bytes: Bytes,
    },
}

impl BlobMessage {
    /// Returns whether the message should arrive even on a bad connection. The others are repeated by those who need
    /// them.
    #[must_use]
    pub fn is_reliable(&self) -> bool {
        !matches!(self, Self::GetPieces { .. } | Self::Piece { .. })
    }

    /// Returns whether all parts have a valid size.
    pub(super) fn is_valid(&self) -> bool {
        match self {
            Self::Seek(blobs) => blobs.len() <= SOUGHT_MAX,
            Self::Hashes { hashes, .. } => hashes.len() <= GROUPS_MAX,
            Self::Piece { piece, bytes, .. } => {
                bytes.len() <= PIECE_BYTES && usize::from(*piece) < CHUNK_BYTES / PIECE_BYTES
            }
            Self::Holds { .. } | Self::GetHashes { .. } | Self::GetPieces { .. } => true,
        }
    }
}
