//! Choosing the leader: elections, their timeouts, and handing over.

pub(super) mod adaptive_timeouts;
pub(super) mod candidate_catch_up;
pub(super) mod election;
pub(super) mod priority;
pub(super) mod term_limit;
pub(super) mod transfer;
