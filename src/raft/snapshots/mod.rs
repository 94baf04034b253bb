//! Replacing the start of the log with a snapshot, and getting that to other nodes.

pub(super) mod compaction;
pub(super) mod cutoff;
pub(super) mod shipment;
pub(super) mod snapshot;
pub(super) mod snapshot_fetch;
pub(super) mod snapshot_transfer;
