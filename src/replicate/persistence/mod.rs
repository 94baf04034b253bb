//! What outlasts an evening: snapshots, saves, saved rooms, archives, and rooms that go on.

pub(super) mod archive;
pub(crate) mod game_state;
pub(super) mod going_on;
pub(crate) mod rejected_commands;
pub(crate) mod rerun;
#[cfg(feature = "webrtc")]
pub(super) mod saved_rooms;
pub(super) mod saving;
