//! Shared values that the library itself offers to games.

pub(super) mod blob;
pub(super) mod child_of;
pub(super) mod hidden;
pub(crate) mod joint_roll;
pub(super) mod pause;
pub(super) mod shared_map;
