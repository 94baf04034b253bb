//! Decoders for fuzz tests.

use super::persistence::game_state::GameState;
use crate::{
    state::{self, Envelope, Portable},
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
