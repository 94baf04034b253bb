//! The game in `examples/arena`.

#[allow(dead_code, unused_imports, reason = "the rest is for the arena's window")]
#[path = "../../../examples/arena/game/mod.rs"]
mod game;

mod matches;
#[cfg(all(feature = "webrtc", feature = "disk", feature = "signaling", unix))]
mod processes;
mod rules;
