//! Who may be in a room, and how its players decide that.

pub(super) mod members;
pub(super) mod policies;
pub(super) mod voting;
