//! A forward: the file under a former name from which members who were away get the new invitation.

use super::{
    Keys,
    protocol::{decode, encode},
};
use crate::{
    feed::record::{decrypt, encrypt},
    raft::{Membership, Permission},
    wire::{Invitation, NO_SERVER, Secret, node_id_of},
};
use bytes::Bytes;
use ed25519_dalek::{SigningKey, VerifyingKey};
use serde::{Deserialize, Serialize};

const CONTEXT: &str = "bevy_quorum 2027-01 envelope of a forward";

/// Everybody with the former invitation can read this, but only one member can open each envelope.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Forward {
    /// The public key of the member who has written it.
    pub sender: [u8; 32],
    envelopes: Vec<Bytes>,
}

impl Forward {
    /// Gives each member the invitation that it is entitled to.
    pub fn new(own: &SigningKey, former: &Keys, next: &Invitation, membership: &Membership) -> Self {
        let envelopes = membership.members.values().filter_map(|member| {
            let invitation = next.clone().with_permission(member.permission.min(Permission::Editor)).ok()?;
            // Each member keeps its own servers.
            let invitation = invitation.with_rendezvous([NO_SERVER]).ok()?;
            Some(encrypt(&shared_secret(own, &member.key, former)?, &encode(&invitation)).into())
        });
        Self { sender: own.verifying_key().to_bytes(), envelopes: envelopes.collect() }
    }

    /// Returns this member's new invitation. Only an owner is believed, because a removed editor can write forwards too.
    pub fn open(&self, own: &SigningKey, former: &Keys, membership: &Membership) -> Option<Invitation> {
        let sender = membership.members.get(&node_id_of(&self.sender))?;
        let secret = shared_secret(own, &sender.key, former).filter(|_| sender.permission == Permission::Owner)?;
        let plain = self.envelopes.iter().find_map(|envelope| decrypt(&secret, envelope).ok())?;
        former.invitation.succeeded_by(&decode(&plain).ok()?)
    }
}

/// X25519 between two members' own keys. Nobody else can derive it, so it also proves the sender.
fn shared_secret(own: &SigningKey, other: &[u8; 32], former: &Keys) -> Option<Secret> {
    let other = VerifyingKey::from_bytes(other).ok().filter(|key| !key.is_weak())?;
    let shared = Secret::from_bytes(other.to_montgomery().mul_clamped(own.to_scalar_bytes()).to_bytes());
    Some(Secret::from_bytes(shared.derive(CONTEXT, &former.name.0)))
}
