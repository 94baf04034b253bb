//! Logging to standard error.

use bevy::log::{Level, LogPlugin};

/// Logs only errors. Room failures are left out, because the whiteboard shows them itself. Set
/// `RUST_LOG=bevy_quorum=debug` to see what the room does.
pub fn quiet() -> LogPlugin {
    LogPlugin { level: Level::ERROR, filter: "bevy_quorum::replicate::log=off".into(), ..LogPlugin::default() }
}
