//! The encoding of a snapshot's room: everything in the snapshot but the game's state.

use bevy_quorum::raft::Snapshot;
use bytes::Bytes;

/// Bytes that decode to a room are the only encoding of that room. They stop decoding when a byte is missing or added.
pub fn have_one_encoding(bytes: &[u8]) {
    let Some(snapshot) = Snapshot::from_parts(bytes, Bytes::new()) else { return };
    assert_eq!(snapshot.room(), bytes);
    assert!(snapshot.membership_index <= snapshot.position.index);
    for end in 0..bytes.len() {
        assert_eq!(Snapshot::from_parts(&bytes[..end], Bytes::new()), None, "truncated to {end} bytes");
    }
    assert_eq!(Snapshot::from_parts(&[bytes, &[0]].concat(), Bytes::new()), None);
}
