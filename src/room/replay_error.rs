//! Why a recording can't be played.

use std::{io, sync::Arc};

/// Why a recording can't be read or played. Each message is one line that testers can read.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReplayError {
    /// Reading the file has failed with this I/O error. Check that the file is accessible.
    #[error("the recording can't be read: {0}")]
    Unreadable(Arc<io::Error>),
    /// The file isn't a recording. Choose a file that `Room::record` has written.
    #[error("this file isn't a recording of bevy_quorum")]
    NotARecording,
    /// Another version of this library has written the recording, in a format that this build can't read. Play it with
    /// the build that recorded it.
    #[error("the recording has format {version}, which this build can't read; play it with the build that made it")]
    #[non_exhaustive]
    OtherFormat {
        /// The version of the recording's format.
        version: u16,
    },
    /// Some of the recording's bytes have changed since it was written. Ask for the file again.
    #[error("the recording is damaged after byte {offset}; ask for the file again")]
    #[non_exhaustive]
    Damaged {
        /// The position in the file at which the first damaged part begins, in bytes.
        offset: usize,
    },
    /// The file has more than 256 MiB, or more than four million events. A recorder stops at those limits, so this file
    /// isn't an intact recording.
    #[error("the file is larger than any recording, which has at most 256 MiB and four million events")]
    TooLarge,
    /// The recording ends before its player had caught up with the room, so there is nothing to show.
    #[error("the recording has nothing to show: it ends before its player had entered the room")]
    Empty,
    /// This build of the game has other shared types or handlers than the build that made the recording. Play it with
    /// that build.
    #[error("the recording is from another build of the game: {difference}; play it with the build that made it")]
    #[non_exhaustive]
    OtherBuild {
        /// A description of what differs between the two builds.
        difference: Arc<str>,
    },
}
