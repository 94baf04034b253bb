//! What a node does for its own app: proposing commands exactly once, and reading.

pub(super) mod backpressure;
pub(super) mod blocked;
pub(super) mod forwarding;
pub(super) mod outbox;
pub(super) mod reads;
pub(super) mod rounds;
pub(super) mod sessions;
