//! Who belongs to a room, who votes, and how that changes.

pub(super) mod autopilot;
pub(super) mod leave;
pub(super) mod membership;
pub(super) mod membership_change;
pub(super) mod membership_request;
pub(super) mod viewers;
