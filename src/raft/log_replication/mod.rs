//! Copying the log from the leader to its followers, committing it, and applying it.

pub(super) mod apply;
pub(super) mod early_commit;
pub(super) mod follower;
pub(super) mod inflight;
pub(super) mod progress;
pub(super) mod quorum;
pub(super) mod replica;
pub(super) mod replication;
pub(super) mod window;
