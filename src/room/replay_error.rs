//! Why a recording can't be played.

use std::{io, sync::Arc};

/// Why a recording can't be read or played. Each message is one line that testers can read.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ReplayError {
    /// Reading has failed.
    #[error("the recording can't be read: {0}")]
    Unreadable(Arc<io::Error>),
    /// The file is something else.
    #[error("this file isn't a recording of bevy_quorum")]
    NotARecording,
    /// Another version of the library has written it.
    #[error("the recording has format {version}, which this build can't read; play it with the build that made it")]
    #[non_exhaustive]
    OtherFormat {
        /// The version of its format.
        version: u16,
    },
    /// Some of its bytes have changed.
    #[error("the recording is damaged after byte {offset}; ask for the file again")]
    #[non_exhaustive]
    Damaged {
        /// Where the first damaged part begins.
        offset: usize,
    },
    /// It exceeds the limits of recordings.
    #[error("the file is larger than any recording, which has at most 256 MiB and four million events")]
    TooLarge,
    /// It ends before its app had caught up with the room.
    #[error("the recording has nothing to show: it ends before its player had entered the room")]
    Empty,
    /// The game has other types or handlers than the one that was recorded.
    #[error("the recording is from another build of the game: {difference}; play it with the build that made it")]
    #[non_exhaustive]
    OtherBuild {
        /// What differs.
        difference: Arc<str>,
    },
}
