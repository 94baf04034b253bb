//! Links of version 3, which the first release made.

use crate::{
    raft::Permission,
    wire::{
        ClusterId, INVITATION_BYTES_MAX, InvitationError, Secret, decode_canonical,
        invitation::{LINK_VERSION, link_bytes},
        signaling_address,
    },
};
use serde::{Deserialize, Serialize};
use std::str::FromStr;

const VERSION: u16 = 3;

/// A link to a room of the first release. It starts with `#q3.`.
///
/// Such a room continues under a new link, so nobody can join it with this one. But the link still opens a store that
/// contains the room: pass its text to [`Room::join`](crate::replicate::Room::join). Parse it only to find that store.
///
/// ```
/// use bevy_quorum::wire::{ClusterId, Invitation, InvitationError, OutdatedLink};
///
/// fn room_of(link: &str) -> Result<ClusterId, InvitationError> {
///     match link.parse::<OutdatedLink>() {
///         Ok(outdated) => Ok(outdated.cluster()),
///         Err(_) => Ok(link.parse::<Invitation>()?.cluster),
///     }
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutdatedLink {
    cluster: ClusterId,
    secret: Secret,
    epoch: u32,
    permission: Permission,
    rendezvous: Vec<String>,
}

impl OutdatedLink {
    /// Returns the id that the room had in the first release.
    pub fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// Returns the room's signaling servers.
    pub fn rendezvous(&self) -> &[String] {
        &self.rendezvous
    }

    /// Returns the error for somebody who has this link, but no store with its room.
    pub fn error(&self) -> InvitationError {
        InvitationError::OtherVersion { found: VERSION, expected: LINK_VERSION }
    }

    /// Returns the id under which the node with this private key continues the room. Each member gets a different one,
    /// because their logs mustn't meet.
    #[cfg(feature = "disk")]
    pub(crate) fn successor(&self, key: &ed25519_dalek::SigningKey) -> ClusterId {
        let mut hasher = blake3::Hasher::new_derive_key("bevy_quorum 2026-12 successor of a room");
        let hash = hasher.update(&self.cluster.0).update(key.as_bytes()).finalize();
        ClusterId(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
    }
}

impl FromStr for OutdatedLink {
    type Err = InvitationError;

    /// Accepts the same spellings as an [`Invitation`](super::Invitation).
    fn from_str(text: &str) -> Result<Self, InvitationError> {
        let link: Self = decode_canonical(&link_bytes(text, VERSION)?, INVITATION_BYTES_MAX)
            .map_err(|_| InvitationError::NotAnInvitation)?;
        signaling_address::check_all(&link.rendezvous)?;
        Ok(link)
    }
}
