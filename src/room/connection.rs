//! How a player stands with its room, in one value.

use crate::{raft::NodeId, wire::PROTOCOL_VERSION};
use bevy_ecs::prelude::*;
use bevy_reflect::prelude::*;
use std::fmt;

/// Whether this player is connected to the room. This component is on the room's entity, and displays as a sentence for
/// the player.
///
/// [`RoomState`](crate::replicate::RoomState) and [`RoomPhase`](crate::replicate::RoomPhase) don't change while the
/// connection is lost, because the player still has the room's state. Commands wait unless this is `Connected`. It
/// stays `Connected` during an ordinary change of leader, which takes less than a second.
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
    /// The player is a member of a room that has a leader, so commands can be committed.
    Connected,
    /// The connection is lost, and the app is trying to restore it. This usually lasts for at most five seconds before
    /// a more specific variant follows. If several other players have vanished at once and nobody is left, it lasts for
    /// up to a minute, because this player's own network has probably failed.
    Reconnecting,
    /// The room has no majority, and can't go on until some of these members return. The list is empty for a newcomer,
    /// who doesn't know the members yet.
    WaitingFor(Vec<NodeId>),
    /// No other player answers, so the game has probably ended. The app keeps trying. To make a newcomer give up, set a
    /// [timeout](crate::replicate::Room::timeout).
    NobodyThere,
    /// The room has failed or was left. Its [`RoomState`](crate::replicate::RoomState) says why.
    Ended,
    /// The players that the room needs have a build with this [protocol version](crate::wire::PROTOCOL_VERSION), which
    /// differs from this build's. The side with the lower number has to update its game. Commands that wait in a store
    /// are sent after the update.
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
