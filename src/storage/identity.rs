//! The identity of a node.

use crate::{
    raft::NodeId,
    wire::{Invitation, Secret, node_id_of, random_bytes},
};
use ed25519_dalek::SigningKey;

/// A node's key and the room the node belongs to. An identity is created with the node's store and lost with it.
///
/// ```
/// use bevy_quorum::{raft::Permission, storage::Identity, wire::{Invitation, node_id_of}};
///
/// let identity = Identity::generate(Invitation::new(["ws://127.0.0.1:3536"], Permission::Editor)?);
/// assert_eq!(identity.node(), node_id_of(&identity.public_key()));
/// # Ok::<(), bevy_quorum::wire::InvitationError>(())
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The static key. The node's id is derived from its public half.
    pub key: SigningKey,
    /// The invitation that the node uses to rejoin its room after a restart.
    pub invitation: Invitation,
}

impl Identity {
    /// Creates the identity of a new node.
    #[must_use]
    pub fn generate(invitation: Invitation) -> Self {
        Self { key: SigningKey::from_bytes(&random_bytes()), invitation }
    }

    /// Returns the secret from which the keys of this node's hidden values are derived.
    pub(crate) fn hiding_secret(&self) -> Secret {
        let key = Secret::from_bytes(self.key.to_bytes());
        Secret::from_bytes(key.derive("bevy_quorum 2026-12 secret of hidden values", &self.invitation.cluster.0))
    }

    /// Returns the node's id.
    #[must_use]
    pub fn node(&self) -> NodeId {
        node_id_of(&self.public_key())
    }

    /// Returns the node's public key.
    #[must_use]
    pub fn public_key(&self) -> [u8; 32] {
        self.key.verifying_key().to_bytes()
    }
}
