//! Snapshots of a whole room at one index of its log, and their canonical encoding.

use crate::raft::{LogIndex, LogPosition, LogTime, MEMBERS_MAX, Membership, clients::sessions::ClientSessions};
use bytes::{Bytes, BytesMut};
use serde::{Deserialize, Serialize};
use std::{fmt, sync::Arc};

/// The maximum size of a game's state in a snapshot, in bytes.
pub const SNAPSHOT_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The maximum encoded size of the room's own part, in bytes.
pub(in crate::raft) const ROOM_BYTES_MAX: usize = 2_560 * 1024;
/// The size of the length field before that part.
const LENGTH_BYTES: usize = 4;

/// The state of a room right after the entry at `position`: the room's own part and the game's state.
///
/// Every replica encodes it to the same bytes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Snapshot {
    /// The last entry that the snapshot covers.
    pub position: LogPosition,
    /// The log time of that entry.
    pub time: LogTime,
    /// The configuration that was in force at that entry.
    pub membership: Membership,
    /// The index of that configuration.
    pub membership_index: LogIndex,
    /// The client sessions.
    pub sessions: ClientSessions,
    /// The encoded state of the game, at most [`SNAPSHOT_BYTES_MAX`] bytes.
    pub state: Bytes,
}

/// The BLAKE3 hash of an encoded snapshot. So parts of a snapshot can be checked like those of a blob.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Digest(pub [u8; 32]);

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Digest({self})")
    }
}

/// The room's own part, as it is encoded.
#[derive(Serialize, Deserialize)]
struct Room<M, S> {
    position: LogPosition,
    time: LogTime,
    membership: M,
    membership_index: LogIndex,
    sessions: S,
}

impl Snapshot {
    /// Returns the room's encoded part. Like the state, it is the same on every machine.
    pub fn room(&self) -> Bytes {
        let room = Room {
            position: self.position,
            time: self.time,
            membership: &self.membership,
            membership_index: self.membership_index,
            sessions: &self.sessions,
        };
        let encoded = match &self.sessions.ledger {
            Some(ledger) if let Some(chronicle) = &ledger.chronicle => {
                bincode::serde::encode_to_vec((room, ledger, chronicle), bincode::config::standard())
            }
            Some(ledger) => bincode::serde::encode_to_vec((room, ledger), bincode::config::standard()),
            None => bincode::serde::encode_to_vec(room, bincode::config::standard()),
        };
        encoded.expect("numbers and maps always encode").into()
    }

    /// Returns the hash of the encoded snapshot.
    pub fn digest(&self) -> Digest {
        digest(&[&head(&self.room()), &self.state])
    }

    /// Decodes a snapshot from the room's part and the game's state. Returns `None` if the room's part is invalid or
    /// not encoded canonically.
    pub fn from_parts(room: &[u8], state: Bytes) -> Option<Self> {
        let config = bincode::config::standard().with_limit::<{ 16 * ROOM_BYTES_MAX }>();
        let bounded = room.len() <= ROOM_BYTES_MAX && state.len() <= SNAPSHOT_BYTES_MAX;
        let (decoded, read) = bincode::serde::decode_from_slice(room, config).ok().filter(|_| bounded)?;
        let Room { position, time, membership, membership_index, mut sessions }: Room<Membership, ClientSessions> =
            decoded;
        if position.term.is_branching() {
            let (ledger, length) = bincode::serde::decode_from_slice(&room[read..], config).ok()?;
            let chronicle = bincode::serde::decode_from_slice(&room[read + length..], config).ok();
            sessions.ledger.insert(ledger).chronicle = chronicle.map(|(chronicle, _)| chronicle);
        }
        let snapshot = Self { position, time, membership, membership_index, sessions, state };
        let is_valid = membership_index <= position.index
            && snapshot.membership.members.len() <= MEMBERS_MAX
            && snapshot.sessions.is_valid(&snapshot.membership);
        (is_valid && snapshot.room() == room).then_some(snapshot)
    }
}

/// A snapshot with its encoding: the length of the room's part, that part, and the state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct SnapshotImage {
    pub snapshot: Arc<Snapshot>,
    pub digest: Digest,
    head: Bytes,
}

impl SnapshotImage {
    /// The maximum size.
    pub const BYTES_MAX: u64 = (LENGTH_BYTES + ROOM_BYTES_MAX + SNAPSHOT_BYTES_MAX) as u64;

    pub fn new(snapshot: Arc<Snapshot>) -> Self {
        let head = head(&snapshot.room());
        let digest = digest(&[&head, &snapshot.state]);
        Self { snapshot, digest, head }
    }

    /// Decodes a snapshot. Returns `None` if the bytes are invalid or don't match the expected digest.
    pub fn decode(bytes: Bytes, expected: Digest) -> Option<Self> {
        if digest(&[&bytes]) != expected {
            return None;
        }
        let (length, rest) = bytes.split_first_chunk::<LENGTH_BYTES>()?;
        let head_bytes = LENGTH_BYTES.checked_add(usize::try_from(u32::from_le_bytes(*length)).ok()?)?;
        let room = rest.get(..head_bytes - LENGTH_BYTES)?;
        let snapshot = Snapshot::from_parts(room, bytes.slice(head_bytes..))?;
        Some(Self { snapshot: Arc::new(snapshot), digest: expected, head: bytes.slice(..head_bytes) })
    }

    pub fn position(&self) -> LogPosition {
        self.snapshot.position
    }

    pub fn index(&self) -> LogIndex {
        self.snapshot.position.index
    }

    pub fn len(&self) -> u64 {
        (self.head.len() + self.snapshot.state.len()) as u64
    }

    /// Returns up to `bytes_max` bytes, starting at `offset`. They are copied only where the chunk crosses the boundary
    /// between the room's part and the state.
    pub fn chunk(&self, offset: u64, bytes_max: u64) -> Bytes {
        let (head, state) = (&self.head, &self.snapshot.state);
        let start = usize::try_from(offset.min(self.len())).expect("snapshots fit in memory");
        let end = usize::try_from(offset.saturating_add(bytes_max).min(self.len())).expect("snapshots fit in memory");
        match (start.checked_sub(head.len()), end.checked_sub(head.len())) {
            (Some(start), Some(end)) => state.slice(start..end),
            (None, None) => head.slice(start..end),
            (_, end) => [&head[start..], &state[..end.unwrap_or_default()]].concat().into(),
        }
    }
}

/// Encodes everything before the state.
fn head(room: &[u8]) -> Bytes {
    assert!(room.len() <= ROOM_BYTES_MAX, "the room's part has {} bytes, more than its limit", room.len());
    let mut head = BytesMut::with_capacity(LENGTH_BYTES + room.len());
    head.extend_from_slice(&(room.len() as u32).to_le_bytes());
    head.extend_from_slice(room);
    head.freeze()
}

fn digest(parts: &[&[u8]]) -> Digest {
    let mut hasher = blake3::Hasher::new();
    for part in parts {
        hasher.update(part);
    }
    Digest(*hasher.finalize().as_bytes())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::raft::{Decision, Member, NodeId, Permission, Rejection, Serial, Standing, Term};

    fn snapshot(state: &[u8]) -> Snapshot {
        let member =
            Member { standing: Standing::Voter, permission: Permission::Owner, key: [7; 32], session: LogIndex(1) };
        let membership = Membership { members: [(NodeId(5), member)].into(), ..Membership::default() };
        let mut sessions = ClientSessions::default();
        sessions.configure(&membership, LogTime(7));
        for (serial, rejection) in [(3, None), (4, Some(Rejection::NotPermitted))] {
            let decision = Decision { index: LogIndex(serial + 10), rejection };
            let session = sessions.of_mut(NodeId(5)).expect("it is a member");
            assert!(session.decide(Serial(serial), LogTime(60_000), decision));
        }
        Snapshot {
            position: LogPosition { term: Term(3), index: LogIndex(900) },
            time: LogTime(70_000),
            membership,
            membership_index: LogIndex(4),
            sessions,
            state: Bytes::copy_from_slice(state),
        }
    }

    fn whole(image: &SnapshotImage) -> Bytes {
        image.chunk(0, u64::MAX)
    }

    // If this vector changes, the protocol and the store need a new version.
    #[test]
    fn the_encoding_of_a_snapshot_is_fixed() {
        let image = SnapshotImage::new(Arc::new(snapshot(b"board")));
        let hex: String = whole(&image).iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(image.snapshot.digest(), image.digest);
        let text = format!("bytes {hex}\ndigest {}", image.digest);
        assert_eq!(text, include_str!("../../golden/snapshot.txt").trim());
    }

    #[test]
    fn a_snapshot_can_be_joined_from_chunks_of_any_size() {
        let image = SnapshotImage::new(Arc::new(snapshot(&[9; 1_000])));
        for size in [1, 7, 64, 500, 5_000] {
            let mut bytes = Vec::new();
            while (bytes.len() as u64) < image.len() {
                bytes.extend_from_slice(&image.chunk(bytes.len() as u64, size));
            }
            assert_eq!(SnapshotImage::decode(bytes.into(), image.digest).as_ref(), Some(&image));
        }
        assert!(image.chunk(image.len(), 10).is_empty());
    }

    #[test]
    fn a_changed_byte_changes_the_digest() {
        let image = SnapshotImage::new(Arc::new(snapshot(b"board")));
        let bytes = whole(&image).to_vec();
        for index in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[index] ^= 1;
            assert_eq!(SnapshotImage::decode(changed.into(), image.digest), None, "byte {index}");
        }
        assert_ne!(SnapshotImage::new(Arc::new(snapshot(b"bored"))).digest, image.digest);
    }

    #[test]
    fn invalid_bytes_are_refused_even_if_their_digest_is_right() {
        let bytes = whole(&SnapshotImage::new(Arc::new(snapshot(b"board")))).to_vec();
        for end in 0..bytes.len() - 5 {
            let cut = Bytes::copy_from_slice(&bytes[..end]);
            let right = digest(&[&cut]);
            assert_eq!(SnapshotImage::decode(cut, right), None, "cut at {end}");
        }
        let mut long = bytes;
        long[..4].copy_from_slice(&u32::MAX.to_le_bytes());
        let right = digest(&[&long]);
        assert_eq!(SnapshotImage::decode(long.into(), right), None);
    }

    #[test]
    fn a_configuration_after_the_snapshot_is_refused() {
        let wrong = Snapshot { membership_index: LogIndex(901), ..snapshot(b"") };
        assert_eq!(Snapshot::from_parts(&wrong.room(), Bytes::new()), None);
    }
}
