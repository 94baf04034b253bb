//! The shared state in canonical bytes, and the typed values that follow them.

pub(super) mod record;
pub(super) mod records;
pub(super) mod store;
pub(super) mod store_bytes;
pub(super) mod typed_values;
