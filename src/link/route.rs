//! The ways by which frames reach a peer.

use bevy_ecs::prelude::{Component, ReflectComponent};
use bevy_reflect::Reflect;
use std::fmt;

/// How a peer is reached, on the peer's entity. It is absent while the peer is disconnected, and displays as a few
/// words for the player.
///
/// Every route is encrypted from end to end. A node uses the first one in this list that works, but prefers the game's
/// transport to other tunnels.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{link::Route, prelude::*};
///
/// fn list(peers: Query<(&Peer, &Route), Changed<Route>>) {
///     for (peer, route) in &peers {
///         println!("{}: {route}", peer.node);
///     }
/// }
/// ```
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Reflect)]
#[reflect(Component)]
#[non_exhaustive]
pub enum Route {
    /// WebRTC, from one machine to the other.
    #[default]
    Direct,
    /// WebRTC through a TURN server.
    Turn,
    /// A tunnel through the websocket relay of a signaling server.
    Relay,
    /// A tunnel through another member of the room.
    Forwarded,
    /// A tunnel through the game's own transport.
    Transport,
}

impl Route {
    /// Returns a word for scripts: `direct`, `turn`, `relay`, `forwarded` or `transport`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Direct => "direct",
            Self::Turn => "turn",
            Self::Relay => "relay",
            Self::Forwarded => "forwarded",
            Self::Transport => "transport",
        }
    }

    /// Returns a number that is greater for better routes. WebRTC chooses between its two routes by itself.
    pub(super) fn rank(self) -> u8 {
        match self {
            Self::Direct | Self::Turn => 3,
            Self::Transport => 2,
            Self::Relay => 1,
            Self::Forwarded => 0,
        }
    }

    pub(super) fn is_tunnel(self) -> bool {
        !matches!(self, Self::Direct | Self::Turn)
    }
}

impl fmt::Display for Route {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Direct => "direct",
            Self::Turn => "through a TURN server",
            Self::Relay => "through the server's relay",
            Self::Forwarded => "through another member",
            Self::Transport => "through the game's transport",
        })
    }
}
