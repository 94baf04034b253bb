//! The ways by which frames reach a peer.

use bevy_ecs::prelude::{Component, ReflectComponent};
use bevy_reflect::Reflect;
use std::fmt;

/// How this app's traffic reaches a peer. This component is on the peer's entity while the peer is connected, and
/// displays as a few words for the player.
///
/// Every route is encrypted from end to end. An app uses the first variant in this list that works, except that it
/// prefers `Transport` to `Relay` and `Forwarded`.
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
    /// The traffic goes directly from one machine to the other, over WebRTC.
    #[default]
    Direct,
    /// A TURN server forwards the traffic, over WebRTC.
    Turn,
    /// The relay of a signaling server forwards the traffic, over a websocket.
    Relay,
    /// Another member of the room forwards the traffic.
    Forwarded,
    /// The game's own [`Transport`](super::Transport) carries the traffic.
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
