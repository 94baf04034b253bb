//! The permissions, rules and votes that decide which players may be in a room.

pub(super) mod members;
pub(super) mod policies;
pub(super) mod voting;
