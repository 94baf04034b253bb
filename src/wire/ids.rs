//! Cluster and node ids.

use super::random_bytes;
use crate::raft::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;

const NODE_ID_CONTEXT: &str = "bevy_quorum 2026-11 node id of a public key";

/// The id of a room. The app that opens the room chooses it at random. "Cluster" is Raft's word for a room's members.
///
/// ```
/// # use bevy_quorum::wire::ClusterId;
/// assert_eq!(ClusterId([0xab; 16]).to_string(), "abababababababababababababababab");
/// assert_ne!(ClusterId::random(), ClusterId::random());
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClusterId(pub [u8; 16]);

impl ClusterId {
    /// Generates a new random id.
    #[must_use]
    pub fn random() -> Self {
        Self(random_bytes())
    }
}

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

impl fmt::Debug for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ClusterId({self})")
    }
}

/// Returns the id of the node that owns this public key: the first bytes of the key's hash.
#[must_use]
pub fn node_id_of(public_key: &[u8; 32]) -> NodeId {
    let [a, b, c, d, e, f, g, h, ..] = blake3::derive_key(NODE_ID_CONTEXT, public_key);
    NodeId(u64::from_be_bytes([a, b, c, d, e, f, g, h]))
}
