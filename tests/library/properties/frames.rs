//! Frames from peers.

use super::memory::within_bounds;
use bevy_quorum::wire::{DATAGRAM_BYTES_MAX, FRAME_BYTES_MAX, Frame};

/// The longest truncated frame that is tested.
const CUTS_MAX: usize = 300;

/// A valid frame decodes from its own encoding, which is no longer than the input. Truncated frames and trailing bytes
/// are refused.
pub fn survive_a_round_trip(bytes: &[u8]) {
    let limit = if bytes.len() > DATAGRAM_BYTES_MAX { FRAME_BYTES_MAX } else { DATAGRAM_BYTES_MAX };
    let Ok(frame) = within_bounds(bytes, |bytes| Frame::decode(bytes, limit)) else { return };
    let encoded = frame.encode().expect("a decoded frame fits its lane");
    assert!(encoded.len() <= bytes.len(), "the encoding is longer than the input");
    assert_eq!(Frame::decode(&encoded, limit).as_ref(), Ok(&frame));
    for end in 0..bytes.len().min(CUTS_MAX) {
        assert!(Frame::decode(&bytes[..end], limit).is_err(), "cut at {end}");
    }
    assert!(Frame::decode(&[bytes, &[0]].concat(), FRAME_BYTES_MAX).is_err(), "a trailing byte");
}
