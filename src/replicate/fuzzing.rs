//! Decoders for fuzz tests.

use super::persistence::game_state::GameState;
use crate::{
    raft::{LogIndex, NodeId},
    state::{self, Describe, Envelope, Portable, schema::Agreement},
    wire::WireError,
};
use bytes::Bytes;

/// Decodes a game's state and encodes it again. Returns `None` if the bytes aren't a state.
///
/// # Errors
/// Returns an error if the state can't be encoded.
pub fn game_state(bytes: &[u8]) -> Option<Result<Vec<u8>, WireError>> {
    GameState::open(bytes).and_then(|state| state.seal()).ok().map(|sealed| Ok(sealed.into()))
}

/// Carries out `room:describe` in an empty room, compares each of its schemas with itself, and encodes the state. Returns
/// `None` if the bytes are another command, or if the room rejects them.
#[must_use]
pub fn described_state(command: &[u8]) -> Option<Bytes> {
    let mut state = GameState::default();
    let descriptions = &mut state.shared.descriptions;
    descriptions.take_part(open::<Describe>(command)?, NodeId(1), LogIndex(1)).ok()?;
    for schema in descriptions.iter().map(|description| description.schema.root()) {
        _ = schema.disagreement(schema, Agreement::Positional);
    }
    state.seal().ok()
}

/// Encodes a value with its envelope.
///
/// # Errors
/// Returns an error if the value can't be encoded.
pub fn seal<T: Portable>(value: &T) -> Result<Bytes, WireError> {
    state::seal(value)
}

/// Decodes a value with its envelope. Returns `None` if it has a different type or can't be decoded.
pub fn open<T: Portable>(bytes: &[u8]) -> Option<T> {
    Envelope::read(bytes).filter(|envelope| envelope.name == T::NAME)?.open()
}
