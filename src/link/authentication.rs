//! The proofs of the handshake: how a node authenticates itself and checks its peer.
//!
//! A proof covers both hellos and the certificates of the connection, so it is worthless on any other connection.
//! Nobody can replay it, or stand between two peers and pass it on. It contains two signatures. One shows that the node
//! owns its key, and the other that it has an invitation. There is a signing key for editing and one for viewing, and
//! everybody knows both public keys. So a viewer can check who may edit, but can't pose as an editor.

use super::{ChannelBinding, authority::Grant};
use crate::{
    raft::{InvitationKeys, NodeId, Permission},
    wire::{Hello, Invitation, Plane, Proof, SessionTag, node_id_of},
};
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};

/// A node's key and its invitation. The secrets are wiped from memory when dropped.
#[derive(Clone)]
pub struct Credentials {
    key: SigningKey,
    invitation: Invitation,
    invitation_key: SigningKey,
}

impl Credentials {
    /// Creates the credentials of the node that has `key` and joins with `invitation`.
    pub fn new(key: SigningKey, invitation: &Invitation) -> Self {
        Self { key, invitation: invitation.clone(), invitation_key: invitation.signing_key() }
    }

    /// Returns the node's id.
    pub fn node(&self) -> NodeId {
        node_id_of(&self.key())
    }

    /// Returns the node's public key.
    pub fn key(&self) -> [u8; 32] {
        self.key.verifying_key().to_bytes()
    }

    pub(super) fn invitation(&self) -> &Invitation {
        &self.invitation
    }

    pub(super) fn set_invitation(&mut self, invitation: &Invitation) {
        (self.invitation, self.invitation_key) = (invitation.clone(), invitation.signing_key());
    }

    pub(super) fn hello(&self, nonce: [u8; 16], plane: Plane) -> Hello {
        let cluster = Hello::cluster_hash(self.invitation.cluster);
        Hello { cluster, node: self.node(), key: self.key(), nonce, plane }
    }

    /// Proves the key to a node that claims the same one. The sender's nonce comes first, so the proof can't be
    /// reflected. The sender's age takes the place of the epoch.
    pub(super) fn prove_to_twin(&self, binding: ChannelBinding, nonces: [[u8; 16]; 2], age: u32) -> Proof {
        Proof { epoch: age, ..self.prove(&self.twin_transcript(binding, nonces, age)) }
    }

    pub(super) fn is_from_twin(&self, binding: ChannelBinding, nonces: [[u8; 16]; 2], proof: &Proof) -> bool {
        let statement = self.twin_transcript(binding, nonces, proof.epoch).statement(&self.key());
        verify(&self.key(), &statement, proof.node).is_ok()
    }

    fn twin_transcript(&self, binding: ChannelBinding, nonces: [[u8; 16]; 2], age: u32) -> Transcript {
        let parts = [&self.invitation.cluster.0[..], &binding.0, nonces.as_flattened(), &age.to_le_bytes()];
        Transcript(blake3::derive_key("bevy_quorum hello: twins", &parts.concat()))
    }

    pub(super) fn prove(&self, transcript: &Transcript) -> Proof {
        let statement = transcript.statement(&self.key());
        let sign = |key: &SigningKey| {
            let signature = key.sign(&statement);
            [*signature.r_bytes(), *signature.s_bytes()]
        };
        Proof {
            node: sign(&self.key),
            invitation: sign(&self.invitation_key),
            permission: self.invitation.permission(),
            epoch: self.invitation.epoch,
        }
    }
}

/// Why a proof is invalid: one of its signatures is wrong.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct InvalidProof;

impl Proof {
    /// Checks only the signature of the node with `key`.
    pub(super) fn verify_node(&self, transcript: &Transcript, key: &[u8; 32]) -> Result<(), InvalidProof> {
        verify(key, &transcript.statement(key), self.node)
    }

    /// Checks the signature of the node with `key`, and that of its invitation. Returns `None` if the invitation is of
    /// another epoch than `keys`, so that it can't be checked.
    pub(super) fn verify(
        &self,
        transcript: &Transcript,
        key: &[u8; 32],
        keys: &InvitationKeys,
    ) -> Result<Option<Grant>, InvalidProof> {
        let statement = transcript.statement(key);
        verify(key, &statement, self.node)?;
        if self.epoch != keys.epoch {
            return Ok(None);
        }
        let permission = if self.permission.may_edit() { Permission::Editor } else { Permission::Viewer };
        verify(if permission.may_edit() { &keys.editor } else { &keys.viewer }, &statement, self.invitation)?;
        Ok(Some(Grant { epoch: self.epoch, permission }))
    }
}

fn verify(key: &[u8; 32], statement: &[u8], [r, s]: [[u8; 32]; 2]) -> Result<(), InvalidProof> {
    let key = VerifyingKey::from_bytes(key).map_err(|_| InvalidProof)?;
    key.verify_strict(statement, &Signature::from_components(r, s)).map_err(|_| InvalidProof)
}

/// The hash of both hellos and of the channel that they were sent on.
#[derive(Clone, Copy)]
pub(super) struct Transcript([u8; 32]);

impl Transcript {
    pub(super) fn of(ours: &Hello, theirs: &Hello, binding: ChannelBinding) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key("bevy_quorum hello: transcript");
        hasher.update(&binding.0);
        let (first, second) = if ours.node < theirs.node { (ours, theirs) } else { (theirs, ours) };
        for hello in [first, second] {
            hasher.update(&hello.cluster);
            hasher.update(&hello.key);
            hasher.update(&hello.nonce);
            hasher.update(&[hello.plane as u8]);
        }
        Self(*hasher.finalize().as_bytes())
    }

    pub(super) fn tag(&self) -> SessionTag {
        let hash = blake3::derive_key("bevy_quorum session tag", &self.0);
        let mut tag = [0; 8];
        tag.copy_from_slice(&hash[..8]);
        // `SessionTag::NONE` is reserved for the handshake.
        tag[0] |= u8::from(tag == SessionTag::NONE.0);
        SessionTag(tag)
    }

    /// Returns the bytes that the owner of `key` signs. They differ between the two sides, so that a proof can't be
    /// reflected.
    fn statement(&self, key: &[u8; 32]) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new_derive_key("bevy_quorum hello: proof");
        hasher.update(&self.0);
        hasher.update(key);
        *hasher.finalize().as_bytes()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const EDITOR: Grant = Grant { epoch: 0, permission: Permission::Editor };
    const VIEWER: Grant = Grant { epoch: 0, permission: Permission::Viewer };

    fn credentials(key: u8, invitation: &Invitation) -> Credentials {
        Credentials::new(SigningKey::from_bytes(&[key; 32]), invitation)
    }

    fn invitation() -> Invitation {
        Invitation::new(["ws://127.0.0.1:3536"], Permission::Editor).unwrap()
    }

    fn transcript_of(ada: &Credentials, bob: &Credentials, nonces: [u8; 2]) -> Transcript {
        transcript_on(ChannelBinding([1; 32]), ada, bob, nonces)
    }

    fn transcript_on(channel: ChannelBinding, ada: &Credentials, bob: &Credentials, nonces: [u8; 2]) -> Transcript {
        let (ada, bob) = (ada.hello([nonces[0]; 16], Plane::Bulk), bob.hello([nonces[1]; 16], Plane::Bulk));
        let transcript = Transcript::of(&ada, &bob, channel);
        assert_eq!(transcript.tag(), Transcript::of(&bob, &ada, channel).tag(), "both sides derive the same tag");
        transcript
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn dropped_credentials_are_wiped_from_memory() {
        let (invitation, key) = (invitation(), crate::wire::random_bytes());
        let credentials = Credentials::new(SigningKey::from_bytes(&key), &invitation);
        let secrets = [key, invitation.signing_key().to_bytes()];
        crate::wire::tests::assert_wiped(credentials, &secrets);
    }

    #[test]
    fn only_a_node_with_the_same_key_can_pose_as_a_twin() {
        let [ada, twin, eve] = [1, 1, 2].map({
            let invitation = invitation();
            move |key| credentials(key, &invitation)
        });
        let (channel, theirs, ours) = (ChannelBinding([1; 32]), [1; 16], [2; 16]);
        let believes = |proof| ada.is_from_twin(channel, [theirs, ours], &proof);
        assert!(believes(twin.prove_to_twin(channel, [theirs, ours], 7)));
        assert!(!believes(eve.prove_to_twin(channel, [theirs, ours], 7)));
        assert!(!believes(ada.prove_to_twin(channel, [ours, theirs], 7)), "her own proof comes back");
        assert!(!believes(ada.prove_to_twin(ChannelBinding([2; 32]), [theirs, ours], 7)), "on another connection");
        assert!(!believes(Proof { epoch: 8, ..twin.prove_to_twin(channel, [theirs, ours], 7) }), "with another age");
    }

    #[test]
    fn a_proof_is_valid_only_for_its_key_its_hellos_and_its_channel() {
        let invitation = invitation();
        let keys = invitation.keys();
        let (ada, bob) = (credentials(1, &invitation), credentials(2, &invitation));
        let transcript = transcript_of(&ada, &bob, [1, 2]);
        let proof = bob.prove(&transcript);
        assert_eq!(proof.verify(&transcript, &bob.key(), &keys), Ok(Some(EDITOR)));
        assert_eq!(proof.verify(&transcript, &ada.key(), &keys), Err(InvalidProof));
        assert_eq!(proof.verify(&transcript_of(&ada, &bob, [1, 3]), &bob.key(), &keys), Err(InvalidProof));
        assert_ne!(transcript.tag(), transcript_of(&ada, &bob, [1, 3]).tag());
        let elsewhere = transcript_on(ChannelBinding([2; 32]), &ada, &bob, [1, 2]);
        assert_eq!(proof.verify(&elsewhere, &bob.key(), &keys), Err(InvalidProof));
    }

    #[test]
    fn a_proof_needs_both_the_key_and_the_invitation() {
        let invitation = invitation();
        let keys = invitation.keys();
        let (ada, bob, eve) = (credentials(1, &invitation), credentials(2, &invitation), credentials(3, &invitation));
        let transcript = transcript_of(&ada, &bob, [1, 2]);
        let proof = bob.prove(&transcript);
        // Eve was invited and claims to be Bob.
        let forged = Proof { node: eve.prove(&transcript).node, ..proof.clone() };
        assert_eq!(forged.verify(&transcript, &bob.key(), &keys), Err(InvalidProof));
        for byte in [0, 31] {
            let mut changed = proof.clone();
            changed.invitation[1][byte] ^= 1;
            assert_eq!(changed.verify(&transcript, &bob.key(), &keys), Err(InvalidProof));
        }
    }

    #[test]
    fn viewers_recognise_editors_and_cannot_pose_as_one() {
        let invitation = invitation();
        let viewing = invitation.clone().with_permission(Permission::Viewer).unwrap();
        assert_eq!(viewing.keys(), invitation.keys(), "viewers know the same keys");
        let (editor, viewer) = (credentials(1, &invitation), credentials(2, &viewing));
        let transcript = transcript_of(&editor, &viewer, [1, 2]);
        let proof = viewer.prove(&transcript);
        assert_eq!(proof.verify(&transcript, &viewer.key(), &invitation.keys()), Ok(Some(VIEWER)));
        let claims = Proof { permission: Permission::Editor, ..proof };
        for keys in [invitation.keys(), viewing.keys()] {
            assert_eq!(claims.verify(&transcript, &viewer.key(), &keys), Err(InvalidProof));
        }
        assert_eq!(editor.prove(&transcript).verify(&transcript, &editor.key(), &viewing.keys()), Ok(Some(EDITOR)));
    }

    #[test]
    fn an_invitation_of_another_epoch_proves_only_the_nodes_own_key() {
        let (old, new) = (invitation(), invitation().renewed(1).unwrap());
        let (ada, bob) = (credentials(1, &new), credentials(2, &old));
        let transcript = transcript_of(&ada, &bob, [1, 2]);
        assert_eq!(bob.prove(&transcript).verify(&transcript, &bob.key(), &new.keys()), Ok(None));
        assert_eq!(bob.prove(&transcript).verify(&transcript, &ada.key(), &new.keys()), Err(InvalidProof));
    }
}
