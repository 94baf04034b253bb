//! Encodes and decodes values, checking every limit before allocating memory.
//!
//! The encoding is bincode's, with variable-length, little-endian integers. Enum variants are encoded by their
//! position, so appending a variant is the only change after which stored values still decode. The consensus
//! core imports nothing from here and encodes its part of a [snapshot](crate::raft::Snapshot) itself, in the same way.

use super::{
    WireError,
    decoder::{Decoder, Malformed},
    encoder::Encoder,
};
use serde::{Serialize, de::DeserializeOwned};
use std::{any::type_name, cell::Cell};

/// The maximum number of bytes that [`decode`] accepts, regardless of its `limit`.
pub const DECODE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Larger buffers aren't kept for the next value.
const SCRATCH_BYTES_MAX: usize = 64 * 1024;

thread_local! {
    /// Values are encoded here first, so that each needs only one allocation, of exactly its size.
    static SCRATCH: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// Encodes `value`. Equal values have equal bytes if their collections are ordered.
///
/// ```
/// # use bevy_quorum::wire;
/// let bytes = wire::encode(&(7_u64, "seven"))?;
/// assert_eq!(bytes, b"\x07\x05seven");
/// assert_eq!(wire::decode::<(u64, String)>(&bytes, 64)?, (7, "seven".into()));
/// # Ok::<(), wire::WireError>(())
/// ```
///
/// # Errors
/// Returns an error if `T` can't be serialized, for example because a sequence doesn't know its length.
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, WireError> {
    let mut bytes = SCRATCH.take();
    let encoded = encode_onto(value, &mut bytes);
    if bytes.capacity() > SCRATCH_BYTES_MAX {
        bytes.shrink_to_fit();
        return encoded.map(|()| bytes);
    }
    let exact = encoded.map(|()| bytes.as_slice().into());
    bytes.clear();
    SCRATCH.set(bytes);
    exact
}

/// Appends an encoded value. If that fails, `bytes` stay as they are.
pub(crate) fn encode_onto<T: Serialize + ?Sized>(value: &T, bytes: &mut Vec<u8>) -> Result<(), WireError> {
    let before = bytes.len();
    value.serialize(&mut Encoder(bytes, true)).map_err(|_| {
        bytes.truncate(before);
        WireError::Unencodable { what: type_name::<T>() }
    })
}

/// Appends an encoded value. Returns `false` if that fails, or if one of its numbers is infinite or not a number.
pub(crate) fn encode_finite_onto<T: Serialize + ?Sized>(value: &T, bytes: &mut Vec<u8>) -> bool {
    let mut encoder = Encoder(bytes, true);
    value.serialize(&mut encoder).is_ok() && encoder.1
}

/// Returns whether a value can be encoded, and none of its numbers is infinite or not a number.
#[inline]
pub(crate) fn is_finite<T: Serialize>(value: &T) -> bool {
    let mut encoder = Encoder(&mut (), true);
    value.serialize(&mut encoder).is_ok() && encoder.1
}

/// Decodes a value from the bytes in which this library sends and stores it. A game needs this in a
/// [`migrate`](crate::state::Portable::migrate) function, to read the values of a type's earlier version.
///
/// The value must use all of `bytes`, which may be at most `limit` bytes long. In a `migrate` function, pass
/// `bytes.len()` as the limit.
///
/// A collection that claims more elements than its bytes could hold is refused before memory is allocated for it. Never
/// decode a type whose elements take no bytes, such as `Vec<()>`, from a peer's input, because its length is unbounded.
///
/// # Errors
/// Returns an error if there are too many or too few bytes, if some are left over, or if they don't encode a `T`.
pub fn decode<T: DeserializeOwned>(bytes: &[u8], limit: usize) -> Result<T, WireError> {
    let limit = limit.min(DECODE_BYTES_MAX);
    if bytes.len() > limit {
        return Err(WireError::TooLarge { bytes: bytes.len(), limit });
    }
    let (what, mut decoder) = (type_name::<T>(), Decoder::new(bytes));
    let value = T::deserialize(&mut decoder).map_err(|Malformed| WireError::Malformed { what, bytes: bytes.len() })?;
    match decoder.remaining() {
        0 => Ok(value),
        trailing => Err(WireError::Trailing { what, trailing }),
    }
}

/// Decodes a value from the front of `bytes`, and ignores the rest.
pub(crate) fn decode_prefix<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    decode_front(bytes).map(|(value, _)| value)
}

/// Like [`decode_prefix`], for a type that is known only at run time.
pub(crate) fn decode_with<'a, S: serde::de::DeserializeSeed<'a>>(seed: S, bytes: &'a [u8]) -> Option<S::Value> {
    seed.deserialize(&mut Decoder::new(bytes)).ok()
}

/// Like [`decode_prefix`], but also returns the rest.
pub(crate) fn decode_front<T: DeserializeOwned>(bytes: &[u8]) -> Option<(T, &[u8])> {
    let mut decoder = Decoder::new(bytes);
    let value = T::deserialize(&mut decoder).ok()?;
    Some((value, &bytes[bytes.len() - decoder.remaining()..]))
}

/// Like [`decode`], but accepts only the bytes that [`encode`] produces for the value.
///
/// Use it for values that are hashed, compared or stored, so that each has exactly one encoding.
///
/// ```
/// # use bevy_quorum::wire::{self, WireError};
/// // The number seven, encoded in three bytes although one is enough.
/// assert_eq!(wire::decode::<u64>(&[251, 7, 0], 64), Ok(7));
/// assert!(matches!(wire::decode_canonical::<u64>(&[251, 7, 0], 64), Err(WireError::NotCanonical { .. })));
/// ```
///
/// # Errors
/// Returns the same errors as [`decode`], and also an error if the bytes encode the value in a different way.
pub fn decode_canonical<T: Serialize + DeserializeOwned>(bytes: &[u8], limit: usize) -> Result<T, WireError> {
    let value = decode(bytes, limit)?;
    if encode(&value)? == bytes { Ok(value) } else { Err(WireError::NotCanonical { what: type_name::<T>() }) }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::raft::{Command, Entry, LogIndex, LogTime, NodeId, Payload, Serial, Term};
    use bytes::Bytes;
    use serde::Deserialize;
    use std::collections::BTreeMap;

    fn entry() -> Entry {
        let command = Command { author: NodeId(7), serial: Serial(1), body: Bytes::from_static(b"draw") };
        Entry { term: Term(3), index: LogIndex(300), time: LogTime(70_000), payload: Payload::Command(command) }
    }

    #[test]
    fn an_encoded_entry_decodes_to_itself() {
        let bytes = encode(&entry()).unwrap();
        assert_eq!(decode_canonical::<Entry>(&bytes, 64), Ok(entry()));
    }

    #[test]
    fn truncated_and_trailing_bytes_are_refused() {
        let mut bytes = encode(&entry()).unwrap();
        for end in 0..bytes.len() {
            assert!(matches!(decode::<Entry>(&bytes[..end], 64), Err(WireError::Malformed { .. })), "cut at {end}");
        }
        bytes.push(0);
        assert!(matches!(decode::<Entry>(&bytes, 64), Err(WireError::Trailing { trailing: 1, .. })));
    }

    #[test]
    fn input_above_the_limit_is_refused_unread() {
        let bytes = encode(&vec![1_u8; 100]).unwrap();
        assert_eq!(decode::<Vec<u8>>(&bytes, 100), Err(WireError::TooLarge { bytes: 101, limit: 100 }));
        assert!(decode::<Vec<u8>>(&bytes, 101).is_ok());
        let endless = vec![0; DECODE_BYTES_MAX + 1];
        assert!(matches!(decode::<[u8; 4]>(&endless, usize::MAX), Err(WireError::TooLarge { .. })));
    }

    #[test]
    fn a_length_that_exceeds_the_input_is_refused() {
        for claim in [1_100, u64::from(u32::MAX), u64::MAX] {
            let bytes = encode(&claim).unwrap();
            assert!(decode::<Bytes>(&bytes, 1_100).is_err(), "{claim} bytes");
            assert!(decode::<String>(&bytes, 1_100).is_err(), "{claim} bytes of text");
            assert!(decode::<Vec<u64>>(&bytes, 1_100).is_err(), "{claim} numbers");
            assert!(decode::<BTreeMap<u64, u64>>(&bytes, 1_100).is_err(), "{claim} pairs");
        }
    }

    /// One field of every kind in serde's data model.
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    struct Everything {
        unsigned: (u8, u16, u32, u64, u128),
        signed: (i8, i16, i32, i64, i128),
        others: (bool, char, (), Option<u16>, f32, f64),
        text: String,
        list: Vec<Shape>,
        map: BTreeMap<i32, Box<str>>,
        bytes: Bytes,
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
    enum Shape {
        Point,
        Circle(u32),
        Line(i64, [u8; 3]),
        Text { size: Option<u32>, text: String },
    }

    fn everything(u: &mut arbtest::arbitrary::Unstructured) -> arbtest::arbitrary::Result<Everything> {
        // Small and large numbers are encoded differently.
        let shift = u.int_in_range(0..=127)?;
        let large = u.arbitrary::<u128>()? >> shift;
        let list = [
            Shape::Text { size: u.arbitrary()?, text: u.arbitrary()? },
            Shape::Point,
            Shape::Line(large as i64, u.arbitrary()?),
            Shape::Circle(large as u32),
        ];
        Ok(Everything {
            unsigned: (large as u8, large as u16, large as u32, large as u64, large),
            signed: (large as i8, large as i16, large as i32, large as i64, large as i128),
            others: (u.arbitrary()?, u.arbitrary()?, (), u.arbitrary()?, large as f32, large as f64),
            text: u.arbitrary()?,
            list: list[..u.int_in_range(0..=4)?].to_vec(),
            map: u.arbitrary()?,
            bytes: u.arbitrary::<Vec<u8>>()?.into(),
        })
    }

    #[test]
    fn the_format_is_bincodes() {
        // Without a limit, bincode would allocate whatever a damaged length asks for.
        let config = bincode::config::standard().with_limit::<{ 1 << 20 }>();
        arbtest::arbtest(|u| {
            let value = everything(u)?;
            let mut bytes = encode(&value).unwrap();
            assert_eq!(bytes, bincode::serde::encode_to_vec(&value, config).unwrap());
            assert_eq!(decode::<Everything>(&bytes, DECODE_BYTES_MAX), Ok(value));
            let index = u.choose_index(bytes.len())?;
            bytes[index] = u.arbitrary()?;
            bytes.truncate(u.int_in_range(0..=2 * bytes.len())?);
            let theirs = bincode::serde::decode_from_slice::<Everything, _>(&bytes, config);
            let theirs = theirs.ok().filter(|(_, read)| *read == bytes.len()).map(|(value, _)| value);
            let ours = decode::<Everything>(&bytes, DECODE_BYTES_MAX).ok();
            // Not every number equals itself.
            assert_eq!(ours.map(|value| encode(&value)), theirs.map(|value| encode(&value)));
            Ok(())
        });
    }

    #[test]
    fn a_map_with_duplicate_or_unordered_keys_is_not_canonical() {
        for pairs in [[(1_u64, 1_u64), (1, 2)], [(2, 1), (1, 1)]] {
            let bytes = encode(&pairs.to_vec()).unwrap();
            assert!(decode::<BTreeMap<u64, u64>>(&bytes, 64).is_ok());
            let refused = decode_canonical::<BTreeMap<u64, u64>>(&bytes, 64);
            assert!(matches!(refused, Err(WireError::NotCanonical { .. })));
        }
    }

    #[test]
    fn arbitrary_bytes_never_panic() {
        arbtest::arbtest(|u| {
            let bytes: Vec<u8> = u.arbitrary()?;
            if let Ok(entry) = decode_canonical::<Entry>(&bytes, 1_100) {
                assert_eq!(encode(&entry).unwrap(), bytes);
            }
            Ok(())
        })
        .budget_ms(200);
    }
}
