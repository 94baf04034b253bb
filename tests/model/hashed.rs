//! Values that carry their hash, so that a step hashes only what it changes.

use std::{
    fmt::{self, Debug},
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

/// A value and its hash. Two of these are equal if their hashes are.
pub struct Hashed<T> {
    pub hash: u64,
    pub value: T,
}

impl<T: Hash> Hashed<T> {
    pub fn new(value: T) -> Arc<Self> {
        Arc::new(Self { hash: hash_of(&value), value })
    }
}

/// Returns a hash that is the same in every run of the same program.
pub fn hash_of(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

impl<T: Debug> Debug for Hashed<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

impl<T> PartialEq for Hashed<T> {
    fn eq(&self, other: &Self) -> bool {
        self.hash == other.hash
    }
}

impl<T> Eq for Hashed<T> {}

impl<T> Hash for Hashed<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.hash.hash(state);
    }
}
