//! A cache with a limit, because other people choose the texts that fill it.

use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard, PoisonError},
};

/// A map that forgets everything when it is full.
pub struct Cache<K, V> {
    entries: BTreeMap<K, V>,
    size: usize,
    size_max: usize,
}

impl<K: Ord, V> Cache<K, V> {
    pub const fn new(size_max: usize) -> Self {
        Self { entries: BTreeMap::new(), size: 0, size_max }
    }

    /// Returns the value for a key. If there is none, `create` returns it with its size.
    pub fn get(&mut self, key: K, create: impl FnOnce() -> (V, usize)) -> &V {
        if self.size > self.size_max {
            *self = Self::new(self.size_max);
        }
        self.entries.entry(key).or_insert_with(|| {
            let (value, size) = create();
            self.size += size;
            value
        })
    }
}

pub fn lock<T>(cache: &Mutex<T>) -> MutexGuard<'_, T> {
    cache.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cache_keeps_its_values_until_it_is_full() {
        let mut cache = Cache::new(10);
        cache.get(1, || ("old", 6));
        assert_eq!(*cache.get(1, || ("new", 6)), "old");
        cache.get(2, || ("other", 6));
        assert_eq!(*cache.get(1, || ("new", 6)), "new");
    }
}
