//! The items that most games need. Import them with `use bevy_quorum::game::*;`.
//!
//! This module leaves out names that games often use for their own types. For that reason, it exports
//! [`Player`](crate::realtime::Player) as `RoomPlayer`.

#[cfg(all(feature = "webrtc", any(feature = "signaling", target_arch = "wasm32")))]
mod entering;

#[cfg(feature = "assets")]
pub use crate::replicate::BlobAssetPlugin;
#[cfg(feature = "webrtc")]
pub use crate::saved::{SaveProgress, SaveStatus};
#[doc(no_inline)]
pub use crate::state::Portable;
pub use crate::{
    LOG_FILTER,
    raft::NodeId,
    realtime::{
        Away, Couch, Departing, Directed, Directing, Focus, Levels, LoadLevel, Mine, Owner, Ownership, Placed,
        Player as RoomPlayer, Predicted, RealtimeAppExt, RelativeTo, Scenery, Stream, Takeable, Teleport,
        everybody_has_loaded, is_director,
    },
    replicate::{
        CaughtUp, Committed, Connection, CopyKept, GoOn, Outcome, QuorumAppExt, QuorumPlugins, Room, RoomPhase,
        RoomSave, RoomState, Saved, Settled, SharedEntities, Whispered,
    },
    room::RoomError,
    state::{
        Blob, Decided, Joined, Left, Lookup, OrReject, Reject, RoomCommands, Shared, SharedChildOf, SharedId,
        SharedPause, Tick,
    },
    sync::{FromPlayer, SyncAppExt, SyncCommandsExt, SyncInterval, Synced, SyncedOnce, Unstreamed, Unsynced},
};
#[cfg(all(feature = "webrtc", any(feature = "signaling", target_arch = "wasm32")))]
pub use entering::{open_or_join, room_while};
