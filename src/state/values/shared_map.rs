//! Values for many shared entities.

use crate::state::SharedId;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};
use std::{mem, ops::Deref, slice, vec};

/// A compact map from [`SharedId`]s to values, for a command that changes many shared entities at once. It is ordered
/// by id.
///
/// An id usually takes one byte in this map, because only its difference from the previous id is encoded. In a `Vec` of
/// pairs, each id would take three bytes or more.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Component, Clone, Serialize, Deserialize)]
/// # struct Position(f32, f32);
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct MoveAll(SharedMap<Position>);
///
/// fn move_all(moves: In<Decided<MoveAll>>, mut positions: Shared<&mut Position>) -> Result<(), Reject> {
///     for (id, position) in &moves.0.0 {
///         *positions.get_mut(*id)? = position.clone();
///     }
///     Ok(())
/// }
///
/// fn shift(room: Single<&Room>, positions: Query<(&SharedId, &Position)>) -> Result {
///     let moved = positions.iter().map(|(id, position)| (*id, Position(position.0 + 1.0, position.1)));
///     room.propose(&MoveAll(moved.collect()))?;
///     Ok(())
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SharedMap<T>(Vec<(SharedId, T)>);

impl<T> Default for SharedMap<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

/// If an entity occurs several times, its last value counts.
impl<T> FromIterator<(SharedId, T)> for SharedMap<T> {
    fn from_iter<I: IntoIterator<Item = (SharedId, T)>>(values: I) -> Self {
        let mut values: Vec<_> = values.into_iter().collect();
        values.sort_by_key(|(id, _)| *id);
        values.dedup_by(|next, kept| {
            let is_same = next.0 == kept.0;
            if is_same {
                mem::swap(next, kept);
            }
            is_same
        });
        Self(values)
    }
}

impl<T> Deref for SharedMap<T> {
    type Target = [(SharedId, T)];

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<T> IntoIterator for SharedMap<T> {
    type Item = (SharedId, T);
    type IntoIter = vec::IntoIter<(SharedId, T)>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, T> IntoIterator for &'a SharedMap<T> {
    type Item = &'a (SharedId, T);
    type IntoIter = slice::Iter<'a, (SharedId, T)>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<T: Serialize> Serialize for SharedMap<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut before = 0;
        let mut distance = |id: SharedId| id.0 - mem::replace(&mut before, id.0);
        if self.0.last().is_some_and(|(id, _)| id.is_provisional()) {
            let sealed: SharedMap<_> = self.0.iter().map(|(id, value)| (id.sealed(), value)).collect();
            return serializer.collect_seq(sealed.into_iter().map(|(id, value)| (distance(id), value)));
        }
        serializer.collect_seq(self.0.iter().map(|(id, value)| (distance(*id), value)))
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for SharedMap<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut last = 0_u64;
        let values = Vec::<(u64, T)>::deserialize(deserializer)?.into_iter().map(|(distance, value)| {
            last = last.checked_add(distance).filter(|_| distance > 0)?;
            Some((SharedId(last), value))
        });
        let values: Option<_> = values.collect();
        values.map(Self).ok_or_else(|| D::Error::custom("the ids aren't in ascending order"))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::wire::{decode, encode};

    #[test]
    fn neighbouring_ids_take_one_byte() {
        let map: SharedMap<u8> = [(1_002, 8), (1_000, 7), (1_001, 1), (1_001, 2)]
            .map(|(id, value)| (SharedId(id), value))
            .into_iter()
            .collect();
        let bytes = encode(&map).unwrap();
        assert_eq!(bytes, [3, 251, 0xe8, 3, 7, 1, 2, 1, 8]);
        assert_eq!(decode(&bytes, 16), Ok(map));
    }

    #[test]
    fn repeated_and_excessive_ids_are_refused() {
        for distances in [vec![(0, 1)], vec![(5, 1), (0, 2)], vec![(5, 1), (u64::MAX, 2)]] {
            let bytes = encode::<Vec<(u64, u8)>>(&distances).unwrap();
            assert!(decode::<SharedMap<u8>>(&bytes, 64).is_err(), "{distances:?}");
        }
    }
}
