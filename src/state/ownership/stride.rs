//! Tells a group that has moved an entity from a group in whose world it has merely settled.
//!
//! During a split, each group adopts the other group's loose entities, and physics moves a resting body a little. If the
//! checkpoints of that were carried like all others, the body would jump back from where the other group has pushed it. So a
//! carried checkpoint may move an entity only about as far as it did the first time. That needs no unit of length.

use serde::{Deserialize, Serialize};

/// How far a checkpoint moves an entity, rounded down to a power of two. The byte is the exponent of an `f32`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Stride(u8);

impl Stride {
    /// Lets a carried checkpoint move its entity by any distance.
    pub const ANY: Self = Self(u8::MAX);

    pub fn of(distance: f32) -> Self {
        Self((distance.abs().to_bits() >> (f32::MANTISSA_DIGITS - 1)) as u8)
    }

    /// Returns whether a checkpoint that had this stride the first time may have the stride `carried` now. Twice the original
    /// distance is always allowed, and four times that distance never.
    pub fn allows(self, carried: Self) -> bool {
        carried.0 <= self.0.saturating_add(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stride_allows_twice_its_distance_and_not_four_times() {
        for distance in [1e-6, 0.3, 1.0, 1.999, 640.0, 1e9] {
            let stride = Stride::of(distance);
            assert!([0.0, distance, 2.0 * distance].iter().all(|it| stride.allows(Stride::of(*it))), "{distance}");
            assert!(!stride.allows(Stride::of(4.0 * distance)), "{distance}");
        }
        assert!(!Stride::of(0.0).allows(Stride::of(1e-6)));
        assert!(Stride::ANY.allows(Stride::of(f32::INFINITY)));
    }
}
