//! Opens what earlier releases have stored. `docs/compatibility.md` lists their store versions.
//!
//! A container, such as a store's tables, is converted when it is opened. Log entries and agreed snapshots can't be
//! rewritten, because other members and digests refer to their bytes, so they are decoded into today's types instead.
//! A world that would come out wrong is refused, and stays as it is.

pub(crate) mod delta_7;
pub(crate) mod former_room;
pub(crate) mod old_store;
pub(crate) mod outdated_link;
pub(crate) mod pairs;
pub(crate) mod starting_values;
#[cfg(feature = "disk")]
pub(crate) mod store_2;
#[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
pub(crate) mod store_2_on_disk;
#[cfg(all(test, feature = "transform"))]
mod tests;
pub(crate) mod type_hashes;
pub(crate) mod upgrade;
