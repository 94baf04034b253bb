//! Random numbers for the handlers of commands.

/// A generator of random numbers that are the same in every app. A handler gets one from
/// [`Decided::random`](crate::state::Decided::random).
#[derive(Clone, Debug)]
pub struct Random {
    seed: [u8; 32],
    numbers: blake3::OutputReader,
}

impl Random {
    pub(in crate::state) fn new(seed: [u8; 32]) -> Self {
        Self { seed, numbers: blake3::Hasher::new_keyed(&seed).finalize_xof() }
    }

    /// Returns a seed for a random number generator of your choice. Choose a generator that gives the same numbers on
    /// every platform, such as `ChaCha8Rng`, and don't use floating-point distributions.
    pub fn seed(&self) -> [u8; 32] {
        self.seed
    }

    /// Returns the next random number, which can be any `u64`.
    pub fn next_u64(&mut self) -> u64 {
        let mut bytes = [0; 8];
        self.numbers.fill(&mut bytes);
        u64::from_le_bytes(bytes)
    }

    /// Returns a number from zero up to, but not including, `end`.
    ///
    /// # Panics
    /// Panics if `end` is zero. In a handler, that rejects the command.
    pub fn below(&mut self, end: u64) -> u64 {
        assert!(end > 0, "there is no number below zero");
        // Numbers above the largest multiple of `end` would make small results more likely.
        let limit = u64::MAX - u64::MAX % end;
        loop {
            let number = self.next_u64();
            if number < limit {
                return number % end;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_seed_gives_the_same_numbers_and_all_results_occur() {
        let rolls = |seed| {
            let mut random = Random::new([seed; 32]);
            (0..60).map(|_| random.below(6)).collect::<Vec<_>>()
        };
        assert_eq!(rolls(1), rolls(1));
        assert_ne!(rolls(1), rolls(2));
        assert!((0..6).all(|number| rolls(1).contains(&number)));
        assert_eq!(Random::new([3; 32]).below(1), 0);
    }
}
