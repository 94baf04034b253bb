//! The log, and what a node writes to its store.

pub(super) mod entries;
pub(super) mod entry;
pub(super) mod log;
pub(super) mod pending_writes;
pub(super) mod persistent_state;
