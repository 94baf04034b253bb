//! What a player learns about saving.

use bevy_ecs::component::Component;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Whether this player and the host have the same work. It is on the entity of a [saved](crate::replicate::Room::saved) room,
/// and displays as a few words for the player.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SaveStatus {
    /// None of the link's servers has offered to save the room so far.
    Unavailable,
    /// The host would save the room, but an owner has to [turn that on](crate::replicate::Room::set_saved).
    Off,
    /// The world is on its way from the host.
    #[non_exhaustive]
    Loading {
        /// How much of it has arrived.
        percent: u8,
    },
    /// The host doesn't have the latest work yet.
    Saving,
    /// The host has all work, and this player has all that the host had a few seconds ago. What ticks and timers do is saved with
    /// the next command, when the room closes, and when its page is hidden.
    Saved,
    /// Saving has been turned off, but the host still has files.
    Deleting,
    /// The room goes on, and keeps trying.
    Failed(SavingError),
    /// This player's work was saved, and the room is finding out what others have saved since, or is fetching that.
    Checking,
    /// This player's work was saved, but the host can't be asked now. Others may have saved more.
    Unchecked(SavingError),
    /// A viewer sees only a part of the saved work, because groups have worked apart. The next editor who comes combines their work.
    Incomplete,
    /// Saving has been turned off, but the host may still have files. The room keeps trying to delete them.
    NotDeleted(SavingError),
}

/// What the host still lacks. It is on the entity of a [saved](crate::replicate::Room::saved) room, beside its [`SaveStatus`].
///
/// A page asks by itself before it closes with unsaved work. A native game can do that with this component:
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::saved::SaveProgress;
///
/// fn may_quit(progress: Single<&SaveProgress>) -> bool {
///     !progress.has_unsaved_work
/// }
/// ```
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SaveProgress {
    /// Whether the host lacks something that this player has done, or a blob that this player is uploading.
    pub has_unsaved_work: bool,
    /// How much of the room's new blobs has reached the host. `None` while none are on their way.
    pub upload_percent: Option<u8>,
}

impl fmt::Display for SaveStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unavailable => f.write_str("No server offers to save this"),
            Self::Off => f.write_str("Saving online is off"),
            Self::Loading { percent } => write!(f, "Loading… {percent} %"),
            Self::Saving => f.write_str("Saving…"),
            Self::Saved => f.write_str("Saved online"),
            Self::Deleting => f.write_str("Deleting from the server…"),
            Self::Failed(error) => write!(f, "Not saved online: {error}"),
            Self::Checking => f.write_str("Looking for others' work…"),
            Self::Unchecked(error) => write!(f, "Can't look for others' work: {error}"),
            Self::Incomplete => f.write_str("More work is saved; it appears when an editor opens this"),
            Self::NotDeleted(error) => write!(f, "Not deleted yet: {error}"),
        }
    }
}

/// Why a room isn't saved at its host, or can't be loaded from there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum SavingError {
    /// The connection has failed.
    #[error("the server can't be reached")]
    Unreachable,
    /// The server's certificate isn't trusted.
    #[error("the server has an invalid certificate")]
    Certificate,
    /// The host runs without `--saves`.
    #[error("the server doesn't save rooms; ask its operator")]
    NotOffered,
    /// The host can't use its folder or its bucket.
    #[error("the server's storage has failed; ask its operator")]
    Storage,
    /// All rooms together have reached the host's limit.
    #[error("the server is full; ask its operator")]
    HostFull,
    /// This room has reached the host's limit.
    #[error("this is more than the server stores for one room; remove large files, or ask its operator")]
    RoomFull,
    /// This player's address has reached its daily limit.
    #[error("your network has uploaded too much today; saving continues tomorrow")]
    DailyLimit,
    /// The host wants a [token](crate::replicate::Room::set_saving_token) for new rooms, and hasn't got the right one.
    #[error("the server wants a valid token; ask its operator")]
    NeedsToken,
    /// A file is damaged, forged or incomplete. It was ignored.
    #[error("the server's files are damaged; they are repaired when the last person who was here returns")]
    Damaged,
    /// The room's invitations were renewed, and this player has neither the new one nor its world.
    #[error("the links were renewed; ask for a new one, or wait for the owner")]
    Renewed,
    /// A newcomer finds neither a leader nor a saved world. The room may have expired.
    #[error("the server doesn't have this; wait for somebody who has been here")]
    NotFound,
    /// A later version of this library has saved the room.
    #[error("a newer version has saved this; update your program")]
    Outdated,
    /// The state is saved, but neither the host nor the leader has all of its blobs.
    #[error("some files are still only on the device that added them")]
    MissingBlobs,
    /// The leader's build of the game doesn't save.
    #[error("somebody's program is too old for that; everybody has to update")]
    NoSaver,
    /// The host or its proxy has too many requests at once, or too many groups are saving this room apart.
    #[error("the server is busy; this usually passes within a minute")]
    Busy,
    /// The host has got a request that is malformed, too large, or not signed by an editor.
    #[error("the server has got a malformed or oversized request; check its proxy")]
    BadRequest,
    /// The answer didn't come from a host. The debug log has its HTTP status.
    #[error("a proxy or a login page answers instead of the server")]
    Intercepted,
    /// A proxy has answered with the HTTP status 413. It has to accept [`REQUEST_BYTES_MAX`](super::hosting::REQUEST_BYTES_MAX).
    #[error("the server's proxy refuses large uploads; ask its operator")]
    ProxyLimit,
    /// The host was built with an earlier version of this library.
    #[error("the server is too old for this program; ask its operator to update it")]
    HostOutdated,
    /// The host's operator has [removed](super::hosting::SavedRoom::remove) the room.
    #[error("the server's operator has removed this")]
    Removed,
}

impl SavingError {
    /// Returns the HTTP status with which a host reports this error.
    pub fn http_status(self) -> u16 {
        match self {
            Self::Damaged | Self::BadRequest => 400,
            Self::DailyLimit => 402,
            Self::NeedsToken | Self::Removed => 403,
            Self::Renewed => 410,
            Self::RoomFull => 413,
            Self::Busy => 429,
            Self::Storage => 500,
            Self::HostFull => 507,
            _ => 503,
        }
    }
}
