//! Hash maps by [`SharedId`].

use super::SharedId;
use std::{
    collections::HashMap,
    hash::{BuildHasherDefault, Hasher},
};

pub(crate) type IdMap<T> = HashMap<SharedId, T, BuildHasherDefault<IdHasher>>;

/// Bevy's `EntityHash` chooses a bucket by the lowest bits alone. In a room that carries work, those only count the spawns
/// within one command.
#[derive(Default)]
pub(crate) struct IdHasher(u64);

impl Hasher for IdHasher {
    fn write_u64(&mut self, id: u64) {
        /// 2⁶⁴ divided by the golden ratio.
        const FACTOR: u128 = 0x9e37_79b9_7f4a_7c15;
        let product = u128::from(self.0 ^ id) * FACTOR;
        self.0 = (product >> 64) as u64 ^ product as u64;
    }

    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u64((*byte).into()));
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{collections::BTreeSet, hash::BuildHasher};

    #[test]
    fn ids_spread_over_the_buckets_whichever_of_their_bits_differ() {
        let map = IdMap::<()>::default();
        for shift in 0..54 {
            let buckets = (0..1_000).map(|number| map.hasher().hash_one(SharedId(number << shift)) % 4_096);
            assert!(BTreeSet::from_iter(buckets).len() > 400, "{shift}");
        }
    }
}
