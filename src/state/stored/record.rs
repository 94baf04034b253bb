//! The values of one shared entity, in canonical bytes.

use serde::{Deserialize, Serialize, Serializer};
use std::{iter::from_fn, sync::Arc};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct StoredType {
    pub name: Arc<str>,
    pub version: u16,
}

/// The values of one entity, ordered by the numbers of their types. Each is stored as number, length and bytes.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub(in crate::state) struct Record(pub Arc<[u8]>);

/// The derived code would write the same bytes, but one by one.
impl Serialize for Record {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl Default for Record {
    fn default() -> Self {
        Self(Arc::new([]))
    }
}

/// Returns the number of a type. The first value of a type gives it one.
pub(in crate::state) fn number_of(types: &mut Vec<StoredType>, name: &str, version: u16) -> usize {
    let known = types.iter().position(|known| known.version == version && *known.name == *name);
    known.unwrap_or_else(|| {
        types.push(StoredType { name: name.into(), version });
        types.len() - 1
    })
}

impl Record {
    /// Replaces the value of a type, or removes it. Returns `false` if that makes no difference.
    pub fn set(&mut self, types: &[StoredType], name: &str, value: Option<(usize, &[u8])>) -> bool {
        if let Some((number, bytes)) = value
            && let Some(is_different) = self.overwrite(number, bytes)
        {
            return is_different;
        }
        let others = self.values().filter(|(number, _)| *types[*number].name != *name);
        *self = Self::new(others, value);
        true
    }

    /// Combines the `others`, which are ordered, with one more value.
    fn new<'a>(others: impl Iterator<Item = (usize, &'a [u8])>, added: Option<(usize, &'a [u8])>) -> Self {
        let mut values: Vec<_> = others.chain(added).collect();
        values.sort_unstable_by_key(|(number, _)| *number);
        let mut bytes = Vec::with_capacity(values.iter().map(|(_, value)| value.len() + 4).sum());
        for (number, value) in values {
            put_number(&mut bytes, number);
            put_number(&mut bytes, value.len());
            bytes.extend_from_slice(value);
        }
        Self(bytes.into())
    }

    /// Overwrites a value with one of the same length, which saves copying the others. Returns whether it differs, or
    /// `None` if there is no such value or if a clone shares the bytes.
    fn overwrite(&mut self, number: usize, value: &[u8]) -> Option<bool> {
        let mut rest = &*self.0;
        loop {
            let (found, length) = (take_number(&mut rest)?, take_number(&mut rest)?);
            let start = self.0.len() - rest.len();
            let former = rest.split_off(..length)?;
            if found != number {
                continue;
            }
            if former == value {
                return Some(false);
            }
            let bytes = Arc::get_mut(&mut self.0).filter(|_| length == value.len())?;
            bytes[start..start + length].copy_from_slice(value);
            return Some(true);
        }
    }

    /// Returns the values with the numbers of their types. Stops at a malformed one.
    pub fn values(&self) -> impl Iterator<Item = (usize, &[u8])> {
        let mut rest = &*self.0;
        from_fn(move || {
            let number = take_number(&mut rest)?;
            let length = take_number(&mut rest)?;
            Some((number, rest.split_off(..length)?))
        })
    }

    /// Returns whether this is what [`Self::new`] would create.
    pub fn is_valid(&self, types: usize) -> bool {
        let numbers = || self.values().map(|(number, _)| number);
        let sizes = self.values().map(|(number, value)| number_size(number) + number_size(value.len()) + value.len());
        // A longer form of a number, or anything after the last value, would make the record larger.
        let is_shortest = sizes.sum::<usize>() == self.0.len();
        is_shortest && numbers().all(|number| number < types) && numbers().is_sorted_by(|a, b| a < b)
    }
}

/// Appends a number in as few bytes as possible (LEB128).
fn put_number(bytes: &mut Vec<u8>, mut number: usize) {
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
}

/// Returns the number of bytes that [`put_number`] appends.
fn number_size(number: usize) -> usize {
    (usize::BITS - number.leading_zeros()).max(1).div_ceil(7) as usize
}

/// Removes a number of at most four bytes from the front.
fn take_number(rest: &mut &[u8]) -> Option<usize> {
    let mut number = 0;
    for shift in [0, 7, 14, 21] {
        let byte = *rest.split_off_first()?;
        number |= usize::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            return Some(number);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_shortest_form_of_a_record_is_valid() {
        let value = [7; 200];
        let record = Record::new([(0, &value[..1]), (130, &value)].into_iter(), None);
        assert!(record.is_valid(131) && !record.is_valid(130));
        for invalid in [&[0x80, 0, 1, 7][..], &[0, 0x81, 0, 7], &[0, 1, 7, 0], &[0, 2, 7], &[1, 0, 0, 0], &[0, 0, 0, 0]]
        {
            assert!(!Record(invalid.into()).is_valid(2), "{invalid:?}");
        }
    }
}
