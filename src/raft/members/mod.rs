//! The members of a room and their votes, and how both change.

pub(super) mod autopilot;
pub(super) mod leave;
pub(super) mod membership;
pub(super) mod membership_change;
pub(super) mod membership_request;
pub(super) mod viewers;
