//! The types that a game has registered, and whether two builds agree on them.

pub(super) mod build;
pub(super) mod entity_fields;
pub(super) mod generic_names;
pub(super) mod registry;
pub(crate) mod shared_types;
pub(super) mod streamed_types;
pub(crate) mod synced_types;
pub(super) mod value_type;
