//! What a room's builder methods collect before it starts.

use crate::{
    raft::Moment,
    replicate::recording::{Cue, Sink},
    room::{OpenMode, RoomOptions},
};
use bevy_ecs::prelude::*;

/// How a room is entered.
pub(in crate::replicate) struct Entry {
    pub options: RoomOptions,
    /// The room that the new one continues.
    pub continues: Option<Entity>,
    /// The copy that the new room starts as, and the room that has its blobs.
    pub copies: Option<(crate::replicate::RoomHandle, crate::room::RoomCopy)>,
    /// The world that the new room begins with.
    pub save: Option<crate::room::RoomSave>,
    /// The start time of a room that a test drives by hand. `None` if the room gets its own driver.
    pub manual_start: Option<Moment>,
    /// Where the room is recorded.
    pub recording: Option<Sink>,
    /// The recording that plays in place of a room.
    pub replay: Option<Cue>,
    /// The broadcast that is watched in place of a room.
    #[cfg(feature = "webrtc")]
    pub watches: Option<crate::feed::WatchLink>,
    /// How to find the invitation, which then replaces the mode.
    #[cfg(feature = "webrtc")]
    pub search: Option<crate::replicate::lobby::Search>,
}

impl Entry {
    pub fn new(mode: OpenMode) -> Self {
        Self {
            options: RoomOptions::new(mode),
            continues: None,
            copies: None,
            save: None,
            manual_start: None,
            recording: None,
            replay: None,
            #[cfg(feature = "webrtc")]
            watches: None,
            #[cfg(feature = "webrtc")]
            search: None,
        }
    }
}
