//! The Noise handshake that opens a tunnel.
//!
//! Both sides mix a key from the invitation into an exchange of ephemeral keys. So strangers can't take part, and other
//! members can't read along. The handshake doesn't say which member is at the other end: the nodes prove that
//! afterwards, with the handshake's hash as their [`ChannelBinding`].

use super::{channel::Channel, packet::TunnelId};
use crate::{
    link::{ChannelBinding, Plane},
    wire::Secret,
};
use snow::{Builder, HandshakeState};

const PATTERN: &str = "Noise_NNpsk0_25519_ChaChaPoly_SHA256";
const KEY_CONTEXT: &str = "bevy_quorum 2026-12 key of tunnels";
/// The size of both messages: an ephemeral key and a tag.
const MESSAGE_BYTES: usize = 32 + 16;

/// The key for the handshakes of one plane of a room.
pub(super) struct Key(Secret);

/// A handshake that waits for its answer.
pub(super) struct Call {
    id: TunnelId,
    state: HandshakeState,
    pub(super) message: Vec<u8>,
}

impl Key {
    pub(super) fn new(signal_key: &Secret, plane: Plane) -> Self {
        Self(Secret::from_bytes(signal_key.derive(KEY_CONTEXT, &[plane as u8])))
    }

    /// Begins a handshake. Returns `None` if the system provides no random bytes.
    pub(super) fn call(&self, id: TunnelId) -> Option<Call> {
        let mut state = self.start(id, true)?;
        let message = write(&mut state)?;
        Some(Call { id, state, message })
    }

    /// Answers a call. Returns `None` if the caller lacks the key.
    pub(super) fn answer(&self, id: TunnelId, call: &[u8]) -> Option<(Vec<u8>, Channel, ChannelBinding)> {
        let mut state = self.start(id, false)?;
        state.read_message(call, &mut []).ok()?;
        let answer = write(&mut state)?;
        let (channel, binding) = finish(id, state)?;
        Some((answer, channel, binding))
    }

    fn start(&self, id: TunnelId, is_caller: bool) -> Option<HandshakeState> {
        let prologue = id.0.to_be_bytes();
        let builder = Builder::new(PATTERN.parse().ok()?).psk(0, self.0.bytes()).ok()?.prologue(&prologue).ok()?;
        if is_caller { builder.build_initiator().ok() } else { builder.build_responder().ok() }
    }
}

impl Call {
    /// Returns whether this is the answer to the call. A false one leaves the call waiting.
    pub(super) fn accepts(&mut self, answer: &[u8]) -> bool {
        self.state.read_message(answer, &mut []).is_ok()
    }

    /// Returns the channel of a call that has accepted its answer.
    pub(super) fn finish(self) -> Option<(Channel, ChannelBinding)> {
        finish(self.id, self.state)
    }
}

fn write(state: &mut HandshakeState) -> Option<Vec<u8>> {
    let mut message = vec![0; MESSAGE_BYTES];
    state.write_message(&[], &mut message).ok()?;
    Some(message)
}

fn finish(id: TunnelId, state: HandshakeState) -> Option<(Channel, ChannelBinding)> {
    let binding = ChannelBinding(state.get_handshake_hash().try_into().ok()?);
    Some((Channel::new(id, state.into_stateless_transport_mode().ok()?), binding))
}
