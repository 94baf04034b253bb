//! What travels beside the log: whispers, messages, blobs and broadcasts.

#[cfg(feature = "assets")]
pub(super) mod blob_assets;
pub(super) mod blobs;
#[cfg(feature = "webrtc")]
pub(super) mod broadcast;
pub(super) mod private;
pub(super) mod whisper;
