//! What a player learns about saving.

use bevy_ecs::component::Component;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Whether the host has all work that this player sees. It is on the entity of a [saved](crate::replicate::Room::saved) room,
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
    /// The host has all work. What ticks and timers do is saved with the next command, and when the room closes.
    Saved,
    /// Saving has been turned off, but the host still has files.
    Deleting,
    /// The room goes on, and keeps trying.
    Failed(SavingError),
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
    /// A file or a request is damaged, forged or incomplete. It was ignored.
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
}

impl SavingError {
    /// What a host answers with.
    const STATUSES: [(Self, u16); 7] = [
        (Self::Damaged, 400),
        (Self::NeedsToken, 403),
        (Self::Renewed, 410),
        (Self::RoomFull, 413),
        (Self::DailyLimit, 402),
        (Self::Storage, 500),
        (Self::HostFull, 507),
    ];

    /// Returns the HTTP status with which a host reports this error.
    pub fn http_status(self) -> u16 {
        Self::STATUSES.iter().find(|(error, _)| *error == self).map_or(503, |(_, status)| *status)
    }

    pub(super) fn from_http_status(status: u16) -> Self {
        Self::STATUSES.iter().find(|(_, other)| *other == status).map_or(Self::Unreachable, |(error, _)| *error)
    }
}
