//! Records what an app sees of its room into a file, and plays the file back with pausing and seeking.
//!
//! [`Room::record`](crate::replicate::Room::record) writes a recording.
//! [`Room::replay`](crate::replicate::Room::replay) shows a recording in the same game, in place of a live room. The
//! companion crate `bevy_quorum_devtools` does both for any game, with the environment variables `QUORUM_RECORD` and
//! `QUORUM_REPLAY`. A recording ends when it reaches 256 MiB, or four million commands and packets.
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

#[doc(hidden)]
pub use crate::replicate::recording::{RECORDING_BYTES_MAX, RECORDING_EVENTS_MAX};
pub use crate::{
    replicate::{
        persistence::rerun::{Bookmark, Rerun},
        recording::{Playback, Recording},
    },
    room::ReplayError,
};
