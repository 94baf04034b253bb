//! The values in a store, without their checksums.

use super::memory::within_bounds;
use bevy_quorum::{
    raft::{Ballot, Entry, LogIndex, LogPosition, Serial},
    wire::{DECODE_BYTES_MAX, Invitation, decode, decode_canonical, encode},
};
use bytes::Bytes;
use serde::{Serialize, de::DeserializeOwned};
use std::fmt::Debug;

/// Only the canonical encoding of a value is accepted. The first byte selects the type.
pub fn have_one_encoding(bytes: &[u8]) {
    let Some((kind, value)) = bytes.split_first() else { return };
    match kind % 7 {
        0 => has_one_encoding::<Entry>(value),
        1 => has_one_encoding::<Invitation>(value),
        2 => has_one_encoding::<Ballot>(value),
        3 => has_one_encoding::<LogPosition>(value),
        4 => has_one_encoding::<Option<LogIndex>>(value),
        5 => has_one_encoding::<Option<Bytes>>(value),
        _ => has_one_encoding::<(Serial, u16, [u8; 32])>(value),
    }
}

fn has_one_encoding<T: Serialize + DeserializeOwned + PartialEq + Debug>(bytes: &[u8]) {
    let canonical = within_bounds(bytes, |bytes| decode_canonical::<T>(bytes, DECODE_BYTES_MAX));
    // Other encodings of a value can be decoded, but aren't canonical.
    if let Ok(value) = decode::<T>(bytes, DECODE_BYTES_MAX) {
        let encoded = encode(&value).expect("a decoded value can be encoded");
        assert_eq!(canonical.is_ok(), encoded == bytes);
        assert_eq!(decode_canonical::<T>(&encoded, DECODE_BYTES_MAX).as_ref(), Ok(&value));
    }
    if canonical.is_ok() {
        for end in 0..bytes.len() {
            assert!(decode::<T>(&bytes[..end], DECODE_BYTES_MAX).is_err(), "cut at {end}");
        }
        assert!(decode::<T>(&[bytes, &[0]].concat(), DECODE_BYTES_MAX).is_err(), "a trailing byte");
    }
}
