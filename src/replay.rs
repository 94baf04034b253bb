//! Records what an app sees of its room into one file, and plays that back with pause and seek.
//!
//! [`Room::record`](crate::replicate::Room::record) writes a recording. [`Room::replay`](crate::replicate::Room::replay)
//! shows it in the same game, in place of a room. The companion crate `bevy_quorum_devtools` does both for any game, with
//! the variables `QUORUM_RECORD` and `QUORUM_REPLAY`.
//!
//! A game that keeps its [archives](crate::state::Archived) needs no recording to look back: a [`Rerun`] computes any
//! earlier state while the room goes on.
//!
//! ```no_run
//! use bevy_ecs::prelude::*;
//! use bevy_quorum::{prelude::*, replay::{Playback, Recording}};
//! use std::{fs::File, time::Duration};
//!
//! fn watch(mut commands: Commands) -> Result {
//!     commands.spawn(Room::replay(Recording::read(File::open("match.replay")?)?));
//!     Ok(())
//! }
//!
//! fn go_back(mut playback: Single<&mut Playback>) {
//!     let position = playback.position().saturating_sub(Duration::from_secs(5));
//!     playback.seek(position);
//! }
//! ```

pub use crate::{
    replicate::{
        persistence::rerun::{Bookmark, Rerun},
        recording::{Playback, RECORDING_BYTES_MAX, RECORDING_EVENTS_MAX, Recording},
    },
    room::ReplayError,
};
