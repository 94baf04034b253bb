//! A room of the first release, inside the first snapshot of the room that continues it.
//!
//! Only a game can compute the state after these commands, but a witness has to upgrade its store without one. So the
//! snapshot contains the old state and commands as they are, and every app that restores it carries them out.

use crate::{
    raft::{Entry, LogTime},
    wire::{ClusterId, DECODE_BYTES_MAX, WireError, decode},
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// No other state begins like this, because its first byte is the tag of an `Option`.
const PREFIX: &[u8] = b"\xffstore version 2";

/// What a node knew about its room.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FormerRoom {
    pub cluster: ClusterId,
    /// The game's state in the latest snapshot, and the time of that snapshot.
    pub snapshot: Option<(Bytes, LogTime)>,
    /// The commands after that state, in order. The node's own pending ones come last.
    pub commands: Vec<Entry>,
}

impl FormerRoom {
    /// Encodes the room as the state of a snapshot.
    #[cfg(feature = "disk")]
    pub fn seal(&self) -> Bytes {
        let mut bytes = PREFIX.to_vec();
        crate::wire::encode_onto(self, &mut bytes).expect("numbers and bytes can always be encoded");
        bytes.into()
    }

    /// Decodes the state of a snapshot. Returns `None` if it is an ordinary state.
    pub fn open(state: &[u8]) -> Option<Result<Self, WireError>> {
        state.strip_prefix(PREFIX).map(|bytes| decode(bytes, DECODE_BYTES_MAX))
    }
}
