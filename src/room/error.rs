//! Room, proposal and read errors.

use crate::{
    link::IceServerError,
    raft::{Blocked, ChangeForbidden, NotAccepted},
    storage::StorageError,
    wire::{ClusterId, InvitationError},
};
use std::{sync::Arc, time::Duration};

/// Why a room can't be entered or can't continue. You usually get this error from
/// [`RoomState::Failed`](crate::replicate::RoomState::Failed).
///
/// Each message is one line that players can read, so a game can simply show it. To try again, despawn the room and
/// spawn a new one.
#[derive(Clone, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RoomError {
    /// The invitation or a server's address is invalid. Usually, the player has to copy the whole link again.
    #[error(transparent)]
    Invitation(InvitationError),
    /// The room's store can't be opened, or a write to it has failed. The [`StorageError`] says why, and what helps.
    #[error(transparent)]
    Storage(Arc<StorageError>),
    /// The STUN or TURN servers that the room was given are invalid. Correct them as the [`IceServerError`] says.
    #[error(transparent)]
    IceServers(#[from] IceServerError),
    /// The operating system can't start a thread for the room's connections. The player should close other programs,
    /// and try again.
    #[error("the operating system can't start a thread for connections ({0}); close other programs and try again")]
    Links(std::io::ErrorKind),
    /// The signaling server that the room runs on this machine can't start. Open the room at another server instead.
    #[error("can't start a signaling server on this machine: {0}; use a different server instead")]
    Signaling(std::io::ErrorKind),
    /// The store contains a different room from the one in the invitation. Give each room its own folder, as
    /// [`Room::profile`](crate::replicate::Room::profile) does, or resume the stored room without the invitation.
    #[error(
        "this store holds the room {stored}, but the invitation is for the room {invited}; \
         choose another folder, or leave the invitation out"
    )]
    OtherRoom {
        /// The room in the store.
        stored: ClusterId,
        /// The room in the invitation.
        invited: ClusterId,
    },
    /// The invitation is no longer valid: somebody has removed this player, or has renewed the room's invitations
    /// before this player could join. The player needs a new link.
    #[error(
        "this invitation is no longer valid: somebody removed you from the room or renewed its link; \
         ask for a new link"
    )]
    Uninvited,
    /// This build of the game can't use the room's shared state. The state is still in the store. The [`StateError`]
    /// says why, and what helps.
    #[error(transparent)]
    State(#[from] StateError),
    /// No new room can be made from the room that was passed to
    /// [`Room::continue_as_new`](crate::replicate::Room::continue_as_new), or from a copy. The text gives the reason.
    #[error("the room can't be continued: {0}")]
    NothingToContinue(&'static str),
    /// This library has panicked while running the room. Nothing that was committed is lost. Spawn the room again to
    /// continue from its store.
    #[error("the room stopped because of an internal error: {0}; open it again to continue")]
    Fault(Arc<str>),
    /// The room's settings need a Cargo feature that this build lacks, don't work on this platform, or don't work
    /// together. The text says what the developer has to change.
    #[error("rooms can't run here: {0}")]
    Unsupported(&'static str),
    /// The room already has its [maximum number of players](crate::replicate::Room::max_players), or the 256 members
    /// that any room can have. The player can try again when somebody has left.
    #[error("the room is full: it is for {players} players; try again when somebody has left")]
    #[non_exhaustive]
    Full {
        /// The room's maximum number of players.
        players: usize,
    },
    /// Nobody has let this player into the room before the [timeout](crate::replicate::Room::timeout). Unless
    /// `other_version` is set, the game has probably ended, and the player should ask for a new link.
    #[error(
        "nobody let you into the room within {after:?}; {}",
        .other_version.map_or("the game may have ended, so ask for a new link", super::connection::who_has_to_update)
    )]
    #[non_exhaustive]
    TimedOut {
        /// The timeout.
        after: Duration,
        /// If somebody answered whose build has another [protocol version](crate::wire::PROTOCOL_VERSION), this is that
        /// version. The side with the lower number has to update its game.
        other_version: Option<u16>,
    },
    /// The store is a duplicate or a restored backup, and has committed other commands than the room has. Only a room
    /// that [goes on without a majority](crate::replicate::Room::go_on) can merge the two. The store keeps all its
    /// data. The player should use the original store, or join again with an empty folder.
    #[error(
        "this is a copy or a backup of a room that has gone on elsewhere, and it keeps all that it has; \
         use the other one, or open the link with an empty folder"
    )]
    Copied,
    /// The recording that was passed to [`Room::replay`](crate::replicate::Room::replay) can't be played. The inner
    /// error says why.
    #[error(transparent)]
    Replay(super::ReplayError),
    /// A method was called on a room that hasn't started yet, has failed or was left. Call it while the room's
    /// [`RoomState`](crate::replicate::RoomState) is `Open`.
    #[error("the room isn't open")]
    NotOpen,
    /// A web page can't fetch its site's `config.json`, which names the servers for new rooms. The player should check
    /// the connection, and reload the page.
    #[error("can't fetch the site's config.json; check the connection and reload the page")]
    SiteUnavailable,
    /// Joining with a code or with a quick match has failed. The inner error says why, and what helps.
    #[error(transparent)]
    Lobby(super::LobbyError),
    /// The save that was passed to [`Room::starting_from`](crate::replicate::Room::starting_from) can't be loaded. The
    /// inner error says why, and what helps.
    #[error(transparent)]
    Save(super::SaveError),
}

impl From<StorageError> for RoomError {
    fn from(error: StorageError) -> Self {
        Self::Storage(Arc::new(error))
    }
}

impl From<InvitationError> for RoomError {
    fn from(error: InvitationError) -> Self {
        Self::Invitation(error)
    }
}

/// Why this build of the game can't read, write or share a room's state.
///
/// Most variants mean that two versions of the game differ. [Writing a game](crate::guide::games) explains how to ship
/// an update.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StateError {
    /// A shared value gives different bytes when it is decoded and encoded again, so peers can't compare their states.
    /// Use types with a fixed order, such as `BTreeMap` instead of `HashMap`, and don't skip fields.
    #[error(
        "the state {name:?} encodes differently after it is decoded; use types with a fixed order, \
         for example a BTreeMap instead of a HashMap, and skip no fields"
    )]
    NotCanonical {
        /// The name of the value's type.
        name: &'static str,
    },
    /// The shared state is too large for a snapshot. Keep large data in [blobs](crate::state::Blob) instead.
    #[error("the state has {bytes} bytes, but a snapshot holds at most {limit}; keep large data outside the state")]
    TooLarge {
        /// The size of the state, in bytes.
        bytes: usize,
        /// The maximum size, in bytes.
        limit: usize,
    },
    /// A command's handler uses a component or a resource that isn't replicated. Register the type with
    /// [`replicate`](crate::replicate::QuorumAppExt::replicate) or
    /// [`replicate_resource`](crate::replicate::QuorumAppExt::replicate_resource).
    #[error(
        "the handler of {command:?} uses `{type_name}`, which isn't replicated; \
         call `app.replicate` or `app.replicate_resource` for it"
    )]
    Unregistered {
        /// The command's name.
        command: &'static str,
        /// The name of the type that isn't replicated.
        type_name: &'static str,
    },
    /// The room has used a command for which this build has no handler. The player has to install the version of the
    /// game that the others have, or that last played the room. As the developer, keep the handlers of commands that
    /// your game no longer uses.
    #[error(
        "the room uses {command:?}, which this version of the game doesn't know; \
         install the version that the others have, or that the room was played with last"
    )]
    Outdated {
        /// The command's name.
        command: Arc<str>,
    },
    /// A player who was in the room first has another version of a shared type or a command, so the two builds would
    /// compute different states. Both players have to install the same version of the game.
    #[error(
        "the others play another version of the game: {name:?} has version {} there and {} here; \
         install the version that they have, or ask them to update",
        shown(*other), shown(*own)
    )]
    Incompatible {
        /// The name of the type or command that differs.
        name: Arc<str>,
        /// Its version in this build, or `None` if this build lacks it.
        own: Option<u16>,
        /// Its version in the other player's build, or `None` if that build lacks it.
        other: Option<u16>,
    },
    /// The room's state contains a type that this build hasn't registered. The player has to use the same build as the
    /// others. As the developer, call `retire` if you have removed the type. If you have renamed it, keep its stored
    /// name with `rename_type` or `#[portable(name = "…")]`.
    #[error(
        "the room's state contains {name:?}, which this build of the game doesn't know; \
         use the same build as the other players; as the developer, call `retire` if the type is gone, or keep its name \
         with `rename_type` or `#[portable(name)]`"
    )]
    Unknown {
        /// The type's name in the room's state.
        name: Arc<str>,
    },
    /// Another version of the game has written a value that this build can't decode. The player has to use the same
    /// build as the others. As the developer, convert values of earlier versions with `#[portable(migrate =
    /// function)]`.
    #[error(
        "this build of the game can't read version {version} of the state {name:?}; \
         use the same build as the other players; as the developer, convert it with `#[portable(migrate)]`"
    )]
    Unreadable {
        /// The name of the value's type.
        name: &'static str,
        /// The version of the type in the room's state.
        version: u16,
    },
    /// The store comes from an earlier version of the game, and the game's handler for `replicate::Upgrade` has refused
    /// to convert it. The player can open it with that earlier version.
    #[error("the room comes from an earlier version of the game, and this version can't take it over: {reason}")]
    #[non_exhaustive]
    NotUpgraded {
        /// The handler's reason.
        reason: Arc<str>,
    },
    /// The room's state can't be decoded at all. It is damaged, or belongs to another game. Check that the invitation,
    /// the store or the save is for this game.
    #[error("the room's state is unreadable; it is damaged, or belongs to another game")]
    Malformed,
    /// A player who was in the room first has the same version of a shared type, but with other fields or variants.
    /// Both players have to install the same version of the game. As the developer, raise the version of a
    /// [`Portable`](crate::state::Portable) type whenever you change the type. A type that is only synced has no version
    /// to raise, and gets this error whenever two builds differ in it.
    #[error(
        "the others play another version of the game: {name:?} has other fields or variants there; \
         install the version that they have, or ask them to update; \
         as the developer, raise the version of a `Portable` type whenever it changes"
    )]
    #[non_exhaustive]
    OtherLayout {
        /// The type's name.
        name: Arc<str>,
    },
    /// The store has an older format, which contains commands without the state that they led to, and this build would
    /// compute a different state from those commands. The store is left unchanged. The player should open it with a
    /// version of the game that still has the old rules.
    #[error(
        "this world can't be opened without changing it, because this version of the game handles {name:?} differently; \
         it is untouched, so open it with a version that has the old rules"
    )]
    #[non_exhaustive]
    OtherRules {
        /// The name of the command or event that this build handles differently.
        name: Arc<str>,
    },
    /// The store has commands without the state that they led to, and they may have begun with a value that the app had
    /// inserted. The store is left unchanged. As the developer, implement `Default` with the value that the world began
    /// with, and don't insert another one.
    #[error(
        "this world stays unchanged, because it may have begun with another `{name}` than this version of the game \
         would use; as the developer, move its starting value from `insert_resource` into its `Default`"
    )]
    #[non_exhaustive]
    OtherStart {
        /// The name of the resource's type.
        name: &'static str,
    },
    /// The stored world has a type with other fields or variants, whose values this build would misread or lose. The
    /// world is left unchanged. As the developer, add the call that `reason` names, such as `rename_field` or
    /// `add_migration`.
    #[error("this world stays unchanged, because this version of the game can't read its {name:?}: {reason}")]
    #[non_exhaustive]
    NotConverted {
        /// The type's name.
        name: Arc<str>,
        /// Which field or variant differs, and which call solves the problem.
        reason: Arc<str>,
    },
    /// A later version of the game has played this world. The world is left unchanged, and the player has to update the
    /// game.
    #[error("this world has version {version} of {name:?}, but this game knows only version {own}; update the game")]
    #[non_exhaustive]
    LaterVersion {
        /// The type's name.
        name: &'static str,
        /// The type's version in the world.
        version: u16,
        /// The type's version in this build.
        own: u16,
    },
}

fn shown(version: Option<u16>) -> String {
    version.map_or_else(|| "none".to_owned(), |version| version.to_string())
}

/// Why a command wasn't proposed. The command won't be sent later.
///
/// A handler that rejects a command doesn't cause this error. The event [`Settled`](crate::replicate::Settled) reports
/// that.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ProposeError {
    /// The room doesn't accept the command, for example because the command is too large, or because this player is a
    /// viewer. The inner error says why, and what helps.
    #[error(transparent)]
    NotAccepted(#[from] NotAccepted),
    /// Serializing the command has failed. A command may contain only types that serde can serialize.
    #[error("the command can't be encoded; commands may contain only types that serde can serialize")]
    Unencodable,
    /// The room hasn't started yet. Spawn it, and propose from the next frame on.
    #[error("the room is not ready yet; spawn it, and propose from the next frame on")]
    NotReady,
    /// The room has failed or was left, and accepts no more commands. Its [`RoomState`](crate::replicate::RoomState)
    /// says why.
    #[error("the room is closed")]
    Closed,
}

/// Why a member can't be removed, be given another permission, or be voted against.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum MemberError {
    /// This player lacks the permission, or the target isn't a member. The inner error says which.
    #[error(transparent)]
    Forbidden(#[from] ChangeForbidden),
    /// The room hasn't started yet. Try again when it is open.
    #[error("the room is not ready yet; wait until it is open")]
    NotReady,
    /// The room failed or was left. Its [`RoomState`](crate::replicate::RoomState) says why.
    #[error("the room is closed")]
    Closed,
    /// Players can vote only in a [public](crate::replicate::Room::is_public) room. In other rooms, call
    /// [`Room::remove`](crate::replicate::Room::remove) instead.
    #[error("players can vote only in a room that is open to strangers")]
    NotPublic,
    /// The target of the vote is this player, or isn't a player at all. Offer the vote only against other players.
    #[error("you can vote only against another player")]
    NotAnotherPlayer,
}

/// Why [`Room::read`](crate::replicate::Room::read) has failed. A read changes nothing, so it is safe to try again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ReadError {
    /// The room couldn't confirm its latest state within the [timeout](crate::raft::Config::read_timeout), usually
    /// because it has no leader or no majority. Try again later.
    #[error("the room can't confirm its latest state: {0}")]
    Blocked(#[from] Blocked),
    /// The room doesn't accept the read, for example because too many reads are waiting. The inner error says why.
    #[error(transparent)]
    NotAccepted(#[from] NotAccepted),
    /// The room hasn't started yet. Spawn it, and read from the next frame on.
    #[error("the room is not ready yet; spawn it, and read from the next frame on")]
    NotReady,
    /// The room failed or was left. Its [`RoomState`](crate::replicate::RoomState) says why.
    #[error("the room is closed")]
    Closed,
}
