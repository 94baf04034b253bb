//! What a player learns about saving.

use bevy_ecs::component::Component;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Whether a [saved](crate::replicate::Room::saved) room is up to date at its host. Needs the feature `webrtc`.
///
/// This component is on the room's entity, and displays as a few words for the player, such as "Saved online".
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SaveStatus {
    /// None of the servers in the room's invitation has offered to save the room so far. A host does that only if it
    /// runs with `--saves`. A player who is new to the room also has this status until the host's first answer.
    Unavailable,
    /// The host could save the room, but saving is turned off. An owner of the room can turn it on with
    /// [`Room::set_saved`](crate::replicate::Room::set_saved).
    Off,
    /// The app is downloading the world from the host.
    #[non_exhaustive]
    Loading {
        /// How much of the world has arrived, from 0 to 100.
        percent: u8,
    },
    /// The host doesn't have the latest work yet.
    Saving,
    /// The host has all the work that this player sees, and this player has everything that the host had a few seconds
    /// ago.
    ///
    /// Changes that only ticks and timers make don't count as work. They are saved with the next command, when the room
    /// closes, and when the game's web page is hidden.
    Saved,
    /// Saving has been turned off, and the room is deleting its files at the host.
    Deleting,
    /// Saving or loading has failed for this reason. The players can keep playing, and the room keeps trying.
    Failed(SavingError),
    /// This player's work is saved. The room is asking the host what other players have saved since, or is downloading
    /// that.
    Checking,
    /// This player's work is saved, but the room can't ask the host for news, for this reason. Other players may have
    /// saved more.
    Unchecked(SavingError),
    /// This player is a viewer, and sees only a part of the saved work, because groups have played apart. The next
    /// editor who enters the room merges their work.
    Incomplete,
    /// Saving has been turned off, but deleting the room's files at the host has failed for this reason. The room keeps
    /// trying.
    NotDeleted(SavingError),
}

/// Whether this player has work that hasn't reached the host yet. Needs the feature `webrtc`.
///
/// This component is on the entity of a [saved](crate::replicate::Room::saved) room, beside its [`SaveStatus`]. A web
/// page automatically asks the player before it closes with unsaved work. A native game can use this component to do
/// the same:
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
    /// How much of the room's new blobs has reached the host, from 0 to 100. It is `None` while no blobs are being
    /// uploaded.
    pub upload_percent: Option<u8>,
}

impl fmt::Display for SaveStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unavailable => f.write_str("No server has offered to save this yet"),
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

/// Why a room can't be saved at its host, or can't be loaded from there. Needs the feature `webrtc`.
///
/// You get this error from [`SaveStatus`]. Each message is a few words that players can read. The room keeps trying, so
/// a game only has to show the message. [Hosting](crate::guide::hosting) describes the host's options and limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum SavingError {
    /// The connection to the host has failed. The player should check the network, and the operator that the host is
    /// running.
    #[error("the server can't be reached")]
    Unreachable,
    /// The host's TLS certificate isn't trusted. The operator has to install a valid one.
    #[error("the server has an invalid certificate")]
    Certificate,
    /// The host doesn't save rooms. The operator has to start it with `--saves`.
    #[error("the server doesn't save rooms; ask its operator")]
    NotOffered,
    /// The host can't read or write its folder or its storage bucket. The operator has to repair that.
    #[error("the server's storage has failed; ask its operator")]
    Storage,
    /// All rooms together have reached the host's limit on storage. The operator has to raise the limit, or remove
    /// rooms.
    #[error("the server is full; ask its operator")]
    HostFull,
    /// This room has reached the host's limit for one room. The players can remove large blobs, or the operator can
    /// raise the limit.
    #[error("this is more than the server stores for one room; remove large files, or ask its operator")]
    RoomFull,
    /// This player's network address has uploaded as much as the host allows in a day. Saving continues on the next
    /// day.
    #[error("your network has uploaded too much today; saving continues tomorrow")]
    DailyLimit,
    /// The host saves new rooms only with a token, and the app has given none or a wrong one. Get the token from the
    /// operator, and pass it to [`Room::set_saving_token`](crate::replicate::Room::set_saving_token).
    #[error("the server wants a valid token; ask its operator")]
    NeedsToken,
    /// A file at the host is damaged, forged or incomplete, and was ignored. The files are repaired when the last
    /// player who was in the room returns.
    #[error("the server's files are damaged; they are repaired when the last person who was here returns")]
    Damaged,
    /// The room's invitations were renewed, and this player has neither the new invitation nor the world that was saved
    /// with it. The player should ask for a new link, or wait for the room's owner.
    #[error("the links were renewed; ask for a new one, or wait for the owner")]
    Renewed,
    /// This player is new to the room, nobody leads the room, and the host has no saved world for it. The room may have
    /// expired at the host. The player has to wait for somebody who has played in the room before.
    #[error("the server doesn't have this; wait for somebody who has been here")]
    NotFound,
    /// A later version of this library has saved the room. The player has to update the game.
    #[error("a newer version has saved this; update your program")]
    Outdated,
    /// The shared state is saved, but neither the host nor the room's leader has all of its blobs. The player who added
    /// those blobs has to come online.
    #[error("some files are still only on the device that added them")]
    MissingBlobs,
    /// The room's leader has a build of the game that doesn't save rooms. All players have to update to a build that
    /// does.
    #[error("somebody's program is too old for that; everybody has to update")]
    NoSaver,
    /// The host or its proxy has too many requests at once, or too many separated groups are saving this room. This
    /// usually passes within a minute.
    #[error("the server is busy; this usually passes within a minute")]
    Busy,
    /// The host has received a request that is malformed, too large, or not signed by an editor. The operator should
    /// check the proxy in front of the host.
    #[error("the server has got a malformed or oversized request; check its proxy")]
    BadRequest,
    /// Something other than a host has answered, such as a proxy or a network's login page. The player may have to log
    /// in to the network. The app's debug log has the answer's HTTP status.
    #[error("a proxy or a login page answers instead of the server")]
    Intercepted,
    /// A proxy in front of the host has refused an upload with the HTTP status 413. The operator has to let the proxy
    /// accept requests of 4 MiB.
    #[error("the server's proxy refuses large uploads; ask its operator")]
    ProxyLimit,
    /// The host was built with an earlier version of this library. The operator has to update it.
    #[error("the server is too old for this program; ask its operator to update it")]
    HostOutdated,
    /// The host's operator has removed the room from the host. The players still have the world in their own stores.
    #[error("the server's operator has removed this")]
    Removed,
}

impl SavingError {
    /// Returns the HTTP status with which a host reports this error.
    #[doc(hidden)]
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
