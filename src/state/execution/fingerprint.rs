//! A hash of what a command has changed. Peers compare these hashes to notice that their states differ.

use crate::state::{Change, StateRegistry};

/// Hashes changes in the same way on every platform and in every build. It is fast, but not cryptographic, because
/// editors are trusted.
pub(crate) fn fingerprint(mut hash: u64, changes: &[Change], registry: &StateRegistry) -> u64 {
    for change in changes {
        let (what, bytes): (u64, &[u8]) = match change {
            Change::Spawn(_) => (1, &[]),
            Change::Despawn(_) => (2, &[]),
            Change::Remove { kind, .. } => (!registry.get(*kind).name_hash, &[]),
            Change::Set { kind, value, .. } => (registry.get(*kind).name_hash, &value.bytes),
        };
        hash = mix_bytes(mix(mix(hash, change.id().0), what), bytes);
    }
    hash
}

#[inline]
pub(crate) fn mix_bytes(hash: u64, bytes: &[u8]) -> u64 {
    let (words, rest) = bytes.as_chunks();
    let hash = words.iter().fold(hash, |hash, word| mix(hash, u64::from_le_bytes(*word)));
    mix(hash, rest.iter().fold(1, |word, byte| word << 8 | u64::from(*byte)))
}

#[inline]
fn mix(hash: u64, word: u64) -> u64 {
    let product = (hash ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    product ^ (product >> 32)
}
