//! The tables and records of a store. Every record begins with a checksum over its table, its key and its value.
//!
//! The database checks its own pages. These checksums also detect values that were moved or changed by another program.

/// The version with which a store begins.
///
/// A store gets version 9 once something is put on its [shelf](super::Shelf). This program reads versions 5 to 9.
pub const STORE_VERSION: u16 = 5;
pub(super) const SHELF_VERSION: u16 = 9;
/// The shelf's items follow the chunks in the table of the state, from this number on. In a browser, a table of their
/// own would need an upgrade of every database.
pub(super) const SHELF_START: u64 = 1 << 32;

/// The tables of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Table {
    /// The values stored under the names below.
    Meta,
    /// The log entries, by index.
    Log,
    /// The state of the latest snapshot, in chunks of [`CHUNK_BYTES`], numbered from zero.
    State,
    /// The bodies of unsettled commands, by serial.
    Outbox,
}

impl Table {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Meta => "meta",
            Self::Log => "log",
            Self::State => "state",
            Self::Outbox => "outbox",
        }
    }
}

/// The [`STORE_VERSION`], which is read before anything else.
pub(super) const VERSION: &str = "version";
/// The private half of the node's key.
pub(crate) const KEY: &str = "key";
pub(crate) const INVITATION: &str = "invitation";
pub(super) const BALLOT: &str = "ballot";
pub(crate) const COMMIT: &str = "commit index";
/// The position before the log's first entry.
pub(crate) const BASE: &str = "base";
/// The room's own part of the latest snapshot, if there is one.
pub(super) const ROOM: &str = "room";
/// The size of that snapshot's state.
pub(super) const STATE_BYTES: &str = "size of the state";
/// The session of the commands in the outbox.
pub(super) const SESSION: &str = "session";
/// The last serial assigned to a command.
pub(crate) const LAST_SERIAL: &str = "last serial";
/// The number of transactions completed so far.
pub(crate) const GROUPS: &str = "count of changes";

/// The size of the chunks that a state is split into. Any size can be read.
///
/// redb rounds a record up to a power of two, so this leaves space for the checksum, the key and the page's header.
pub(super) const CHUNK_BYTES: usize = 64 * 1024 - 64;

const CHECKSUM_BYTES: usize = 8;
const CHECKSUM_CONTEXT: &str = "bevy_quorum 2026-11 stored value";

/// Adds a checksum to the value for `key` in `table`.
pub(super) fn seal(table: Table, key: &[u8], value: &[u8]) -> Vec<u8> {
    [&checksum(table.name(), key, value)[..], value].concat()
}

/// Checks and removes the checksum. Returns `None` if the value was changed or belongs to another table or key.
pub(super) fn unseal<'a>(table: Table, key: &[u8], sealed: &'a [u8]) -> Option<&'a [u8]> {
    let (sum, value) = sealed.split_at_checked(CHECKSUM_BYTES)?;
    (sum == checksum(table.name(), key, value)).then_some(value)
}

fn checksum(table: &str, key: &[u8], value: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let mut hasher = blake3::Hasher::new_derive_key(CHECKSUM_CONTEXT);
    for part in [table.as_bytes(), key] {
        // The lengths keep the boundary between the parts unambiguous.
        hasher.update(&(part.len() as u64).to_le_bytes()).update(part);
    }
    let hash = hasher.update(value).finalize();
    let (sum, _) = hash.as_bytes().split_first_chunk().expect("a hash has 32 bytes");
    *sum
}

#[cfg(test)]
mod tests {
    use super::*;

    // If a vector changes, STORE_VERSION must change too.
    #[test]
    fn the_format_of_stored_values_is_stable() {
        let sealed = seal(Table::Log, &7_u64.to_le_bytes(), b"entry");
        let hex: String = sealed.iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, include_str!("../golden/stored_value.txt").trim());
    }

    #[test]
    fn a_value_is_valid_only_in_its_own_place() {
        let sealed = seal(Table::Log, &[7], b"entry");
        assert_eq!(unseal(Table::Log, &[7], &sealed), Some(&b"entry"[..]));
        assert_eq!(unseal(Table::Log, &[8], &sealed), None);
        assert_eq!(unseal(Table::Outbox, &[7], &sealed), None);
        assert_eq!(unseal(Table::Log, &[7], &sealed[..5]), None);
        for index in 0..sealed.len() {
            let mut changed = sealed.clone();
            changed[index] ^= 1;
            assert_eq!(unseal(Table::Log, &[7], &changed), None, "byte {index}");
        }
    }
}
