//! The state of a room in its snapshots.

use super::rejected_commands::Rejections;
use crate::{
    raft::{LogIndex, SNAPSHOT_BYTES_MAX},
    room::{Patch, StateError},
    state::{SharedId, Store, StoreHead, StorePatch},
    wire::{self, BlobKey, ClusterId, Rules, Tally},
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The room that another one [continues](crate::replicate::Room::continue_as_new).
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Parent {
    /// The room's cluster.
    pub cluster: ClusterId,
    /// The last entry of its log that the new room's state includes.
    pub index: LogIndex,
}

/// Everything that a room's commands have changed, with the same bytes on every peer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct GameState {
    /// The room that this one continues.
    pub parent: Option<Parent>,
    /// The latest rejected commands.
    pub rejections: Rejections,
    /// The shared entities and resources.
    pub shared: Store,
}

impl GameState {
    /// Encodes the state.
    ///
    /// # Errors
    /// Returns an error if the state is too large.
    pub fn seal(&self) -> Result<Bytes, StateError> {
        let mut bytes =
            wire::encode(&(self.parent, &self.rejections)).expect("names and numbers can always be encoded");
        self.shared.seal_onto(&mut bytes);
        bytes.shrink_to_fit();
        match bytes.len() {
            ..=SNAPSHOT_BYTES_MAX => Ok(bytes.into()),
            bytes => Err(StateError::TooLarge { bytes, limit: SNAPSHOT_BYTES_MAX }),
        }
    }

    /// Decodes a state.
    ///
    /// # Errors
    /// Returns an error if the bytes aren't the canonical encoding of a valid state.
    pub fn open(bytes: &[u8]) -> Result<Self, StateError> {
        let is_valid = |state: &Self| state.rejections.is_valid() && state.seal().is_ok_and(|sealed| sealed == bytes);
        Self::decode(bytes).filter(is_valid).ok_or(StateError::Malformed)
    }

    /// Decodes a state on whose bytes the room has agreed, so that they needn't be checked again.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let ((parent, rejections), rest) = wire::decode_front(bytes)?;
        Some(Self { parent, rejections, shared: Store::open(rest)? })
    }

    /// Applies a patch, and tells `note` which entities it concerns. Returns `None` if it doesn't fit.
    pub fn patch(self, patch: &Patch, note: impl FnOnce(&mut dyn Iterator<Item = SharedId>)) -> Option<Self> {
        if patch.is_whole {
            let whole = Self::decode(&patch.bytes)?;
            note(&mut self.shared.ids().chain(whole.shared.ids()));
            return Some(whole);
        }
        let (rejections, rest): (Rejections, _) = wire::decode_front(&patch.bytes)?;
        let changes = StorePatch::open(rest)?;
        note(&mut changes.ids());
        Some(Self { parent: self.parent, rejections, shared: self.shared.patched(changes)? })
    }

    #[cfg(feature = "webrtc")]
    pub fn patched(snapshot: Option<&[u8]>, patches: &[Patch]) -> Option<(Bytes, Tally)> {
        let start = snapshot.map_or(Some(Self::default()), Self::decode)?;
        let state = patches.iter().try_fold(start, |state, patch| state.patch(patch, |_| {}))?;
        Some((state.seal().ok()?, state.shared.work.tally))
    }

    pub fn tally(bytes: &[u8]) -> Option<Tally> {
        Some(Self::decode(bytes)?.shared.work.tally)
    }

    /// Returns the rules in an encoded state, without decoding its entities.
    pub fn rules(bytes: &[u8]) -> Option<Rules> {
        let (_, _, head): (Option<Parent>, Rejections, StoreHead) = wire::decode_prefix(bytes)?;
        head.rules()
    }

    /// Returns up to `count` blobs to which an encoded state refers, or `None` if it can't be decoded. That needs none
    /// of the game's types.
    pub fn blobs(bytes: &[u8], count: usize) -> Option<BTreeSet<BlobKey>> {
        let blobs: BTreeSet<_> = Self::decode(bytes)?.shared.blobs().collect();
        Some(blobs.into_iter().take(count).collect())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        raft::{NodeId, Serial},
        state::{Change, Reject, SharedId, StateRegistry, Value, ValueType},
    };

    /// Creates a state with an entity, a resource and a rejected command.
    fn state() -> GameState {
        let mut registry = StateRegistry::default();
        registry.add_type(ValueType::foreign_component::<SharedId>("target"));
        let mut state = GameState::default();
        state.rejections.record(NodeId(7), Serial(2), LogIndex(9), &Err(Reject::because("locked")));
        let value = |bytes: &'static [u8]| Value { version: 0, bytes: bytes.into() };
        let changes = [
            Change::Spawn(SharedId(1)),
            Change::Spawn(SharedId(2)),
            Change::Set { id: SharedId(2), kind: 0, value: value(&[1]) },
            Change::Set { id: SharedId::ROOM, kind: 0, value: value(&[2]) },
            Change::Despawn(SharedId(1)),
        ];
        changes.iter().for_each(|change| state.shared.apply(change, &registry));
        state
    }

    // If this vector changes, the protocol and the store need new versions.
    #[test]
    fn the_encoding_of_a_state_is_stable() {
        let hex: String = state().seal().unwrap().iter().map(|byte| format!("{byte:02x}")).collect();
        assert_eq!(hex, include_str!("../../golden/game_state.txt").trim());
    }

    #[test]
    fn damaged_and_noncanonical_states_are_rejected() {
        let bytes = state().seal().unwrap();
        assert_eq!(GameState::open(&bytes), Ok(state()));
        for end in 0..bytes.len() {
            assert_eq!(GameState::open(&bytes[..end]), Err(StateError::Malformed), "cut at {end}");
        }
        let long = [&bytes[..], &[0]].concat();
        assert_eq!(GameState::open(&long), Err(StateError::Malformed));
        arbtest::arbtest(|u| {
            let mut changed = bytes.to_vec();
            let index = u.int_in_range(0..=changed.len() - 1)?;
            changed[index] ^= u.int_in_range(1..=255)?;
            if let Ok(state) = GameState::open(&changed) {
                assert_eq!(state.seal().unwrap(), changed);
            }
            Ok(())
        });
    }
}
