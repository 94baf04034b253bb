//! How a player stands with its room, in one value.

use crate::{raft::NodeId, wire::PROTOCOL_VERSION};
use bevy_ecs::prelude::*;
use bevy_reflect::prelude::*;
use std::fmt;

/// How this player stands with its room, on the room's entity. It displays as a sentence for the player.
///
/// [`RoomState`](crate::replicate::RoomState) and [`RoomPhase`](crate::replicate::RoomPhase) don't change while the
/// connection is lost, because the player still has the room's state. Commands wait unless this is `Connected`. An
/// ordinary change of leader is too short to show.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::replicate::Connection;
///
/// fn show(connection: Single<&Connection, Changed<Connection>>) {
///     match *connection {
///         Connection::Connected => println!("play on"),
///         Connection::WaitingFor(players) => println!("waiting for {} players", players.len()),
///         other => println!("{other}"),
///     }
/// }
/// ```
#[derive(Component, Clone, Debug, Default, PartialEq, Eq, Reflect)]
#[reflect(Component, Debug, Default)]
#[non_exhaustive]
pub enum Connection {
    /// The player is looking for the room, or waiting to be let in.
    #[default]
    Connecting,
    /// Commands are decided.
    Connected,
    /// The connection was lost a moment ago. Or all other players have vanished at once, so that the fault is probably
    /// here.
    Reconnecting,
    /// The room needs some of these members to go on. The list is empty for a newcomer, which doesn't know them yet.
    WaitingFor(Vec<NodeId>),
    /// Nobody answers, so the game has probably ended. The player keeps trying, unless it has set a
    /// [timeout](crate::replicate::Room::timeout).
    NobodyThere,
    /// The room has failed or was left. Its `RoomState` says why.
    Ended,
    /// The players who are needed have this [protocol version](crate::wire::PROTOCOL_VERSION), which isn't this build's.
    /// The side with the lower number has to update. Commands that wait in a store arrive after the update.
    OtherVersion(u16),
}

impl fmt::Display for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Connecting => "connecting to the room",
            Self::Connected => "connected",
            Self::Reconnecting => "the connection is lost; trying to reconnect",
            Self::WaitingFor(members) if members.len() == 1 => "waiting for the other player to come back",
            Self::WaitingFor(_) => "waiting for other players to come back",
            Self::NobodyThere => "nobody is in the room; the game may have ended",
            Self::Ended => "the room is closed",
            Self::OtherVersion(version) => who_has_to_update(*version),
        })
    }
}

/// Returns a sentence for a player who has met somebody with this protocol version.
pub(super) fn who_has_to_update(other_version: u16) -> &'static str {
    if other_version > PROTOCOL_VERSION {
        "somebody has a newer version of this program; update yours to join them"
    } else {
        "somebody has an older version of this program; ask them to update"
    }
}
