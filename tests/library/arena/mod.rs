//! The game in `examples/arena`.

mod matches;
#[cfg(all(feature = "webrtc", feature = "disk", feature = "signaling", unix))]
mod processes;
mod rules;

use bevy_quorum_examples::arena::game;
