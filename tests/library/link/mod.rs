//! Links between peers: what travels over them, how peers find each other, and what hostile ones can do.

mod meeting;

mod crowd;
mod frames;
mod golden;
#[cfg(all(feature = "webrtc", not(target_arch = "wasm32")))]
mod hostile;
mod invitations;
#[cfg(all(feature = "webrtc", feature = "signaling", not(target_arch = "wasm32")))]
mod malicious;
mod mesh_repair;
mod sessions;
#[cfg(all(feature = "webrtc", feature = "disk", feature = "signaling", unix))]
mod transport;
#[cfg(all(feature = "webrtc", feature = "signaling", not(target_arch = "wasm32")))]
mod webrtc;
