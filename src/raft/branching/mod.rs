//! Going on without a majority: branches of the log, and the commands that are carried between them.

pub(super) mod branches;
pub(super) mod kept;
pub(super) mod kept_ids;
pub(super) mod ledger;
pub(super) mod past;
pub(super) mod twins;
pub(super) mod welcome;
