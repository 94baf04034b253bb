//! For tools such as `bevy_quorum_devtools`: see what a room decides, and compare its members' states.
//!
//! The methods are on [`Room`](crate::replicate::Room): `redirect`, `wrap_link`, `request_digest`,
//! `request_snapshot` and `pending_commands`.

#[cfg(all(feature = "webrtc", not(target_arch = "wasm32")))]
mod upload;

#[cfg(all(feature = "webrtc", not(target_arch = "wasm32")))]
pub use upload::{UploadError, Uploader};

pub use crate::{
    replicate::inspect::{Digested, LogTail, LoggedCommand, Redirection, TAIL_MAX},
    state::types::shared_types::SharedTypes,
};

/// Returns the token for testers' uploads to the playtest of a room. Everybody with a link can compute it, and it reveals
/// nothing about the link.
pub fn playtest_token(invitation: &crate::wire::Invitation) -> String {
    let token = invitation.signal_key().derive("bevy_quorum 2026-12 token of a playtest", &[]);
    blake3::Hash::from_bytes(token).to_string()
}
