//! The handlers of commands: their parameters, and how their changes are recorded.

pub(super) mod decided;
pub(super) mod handler;
pub(super) mod handler_param;
pub(super) mod lookup;
pub(super) mod random;
pub(super) mod recorded_changes;
pub(super) mod recorder;
pub(super) mod reject;
pub(super) mod requirements;
pub(super) mod room_commands;
pub(super) mod shared;
