//! Tunnels through a member: how their packets are written, and how much a member forwards.
//!
//! A packet travels in the same frame as a signal, so that nodes without tunnels ignore it instead of closing the link.

use super::budget::Budget;
use std::time::Duration;

/// The number of bytes that a node forwards for one neighbour each second. Further packets are dropped.
pub const FORWARDED_BYTES_PER_SECOND: u32 = 1024 * 1024;

/// Begins the text of a packet. Encrypted signals are in Base64, which lacks this character.
const MARK: char = '~';

/// What each plane sends through members. Both together stay below what one member forwards, because a packet that it
/// dropped would close the tunnel. A frame that is dropped before it is sent is only sent again.
#[cfg(feature = "webrtc")]
pub(super) const SENT: [Budget; 2] =
    [Budget::new(192 * 1024, Duration::from_millis(500)), Budget::new(64 * 1024, Duration::from_millis(250))];
/// A neighbour's budget for forwarding.
pub(super) const FORWARDED: Budget = Budget::new(FORWARDED_BYTES_PER_SECOND, Duration::from_secs(1));

/// Returns whether this text is a tunnel's packet rather than a signal.
pub(super) fn is_packet(text: &str) -> bool {
    text.starts_with(MARK)
}

/// Writes a packet as text.
#[cfg(feature = "webrtc")]
pub(super) fn encode(packet: &[u8]) -> String {
    use base64::Engine;
    format!("{MARK}{}", base64::engine::general_purpose::STANDARD_NO_PAD.encode(packet))
}

/// Reads a packet. Returns `None` for any other text.
#[cfg(feature = "webrtc")]
pub(super) fn decode(text: &str) -> Option<Vec<u8>> {
    use base64::Engine;
    base64::engine::general_purpose::STANDARD_NO_PAD.decode(text.strip_prefix(MARK)?).ok()
}
