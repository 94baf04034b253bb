//! What a link knows about its servers and its network, for explaining why peers can't connect.

use super::{LinkError, Rendezvous};
use bevy_ecs::prelude::Component;
use std::{fmt, net::IpAddr};

/// What this app knows about its servers and its network, for finding out why players can't connect.
///
/// This component is on the room's entity. It displays as a few lines that a tester can send to you, and that contain
/// no secret. For a short explanation that suits players, use [`Obstacle`].
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::link::NetworkReport;
///
/// fn print(report: Single<&NetworkReport, Changed<NetworkReport>>) {
///     println!("{}", *report);
/// }
/// ```
#[derive(Component, Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct NetworkReport {
    /// The servers at which this node looks for others.
    #[doc(hidden)]
    pub servers: Vec<ServerReport>,
    /// The addresses of the STUN and TURN servers that the next connection would use.
    pub ice_servers: Vec<String>,
    /// This machine's public address, once a STUN server has answered. STUN servers are asked only when the app tries
    /// to connect to a peer.
    pub public_address: Option<IpAddr>,
    /// Whether the room is set to connect without WebRTC.
    pub is_webrtc_off: bool,
    /// Why WebRTC doesn't work on this device, if it has failed.
    pub webrtc_failure: Option<LinkError>,
    /// The number of other nodes that have answered through a server, whether or not they are connected.
    pub nodes_found: usize,
    /// Whether the first of them has only just answered, so that a connection may still be on its way.
    pub(super) is_first_contact: bool,
    /// The number of other nodes that are in the room now, if the link counts them.
    pub(super) present: Option<usize>,
}

/// One of the servers in a [`NetworkReport`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ServerReport {
    /// Its address.
    pub url: String,
    /// What it is.
    pub kind: ServerKind,
    /// Whether this node is connected to it.
    pub state: Rendezvous,
    /// Whether it carries tunnels for this node.
    pub relays: bool,
    /// Which of its relay's limits this node has reached, in the server's words.
    pub relay_limit: Option<String>,
}

/// The kinds of servers at which nodes find each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ServerKind {
    /// A signaling server that the invitation names.
    Signaling,
    /// A Nostr relay.
    Nostr,
    /// The server with which this node lets others on its network in.
    Own,
    /// The server of another member on this network.
    Neighbour,
}

/// Why this app can't connect to any other player.
///
/// This component is on the room's entity once the app has been without a connection for ten seconds. It displays as
/// sentences for the player, which say what is wrong and what to do.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::link::Obstacle;
///
/// fn explain(obstacle: Single<&Obstacle, Changed<Obstacle>>) {
///     println!("{}", *obstacle);
/// }
/// ```
#[derive(Component, Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Obstacle {
    /// The room's link works only on a local network, and no member answers on this network. The player should join the
    /// same network as the others, or ask for a link that works online.
    NotOnThisNetwork,
    /// No signaling server or Nostr relay can be used, for this reason. The player should check the internet
    /// connection, or ask for the latest link.
    NoServer(String),
    /// The servers work, but no member is online. The player should ask the others to open the room, and whether the
    /// link is their latest.
    NobodyAnswers,
    /// Another player is online, but the server's relay refuses this app, for this reason. The player can try again
    /// later, or ask the server's operator.
    RelayRefuses(String),
    /// Another player is online, but this app can't use WebRTC, and no server offers a relay. The player should allow
    /// WebRTC, or ask for a room at a server with a relay.
    NoWebRtc,
    /// Another player is online, but this network seems to block UDP, because no STUN server answers. No server offers
    /// a relay either. The player should try another network, or ask for a room at a server with a relay.
    UdpBlocked,
    /// Another player is online, but the routers allow no direct connection, and no server offers a relay. The player
    /// should try another network, or ask for a room at a server with a relay.
    NoRoute,
}

impl NetworkReport {
    /// Returns the most likely reason why a node with this report reaches nobody.
    pub fn obstacle(&self) -> Obstacle {
        if self.nodes_found > 0 && !self.is_first_contact {
            return self.between_nodes();
        }
        if self.servers.is_empty() && self.present.is_some() {
            return Obstacle::NoServer("the room has no server, and the game's transport reaches no member".into());
        }
        let others = || self.servers.iter().filter(|server| server.kind != ServerKind::Own);
        if others().any(|server| server.state == Rendezvous::Connected) {
            return self
                .webrtc_failure
                .as_ref()
                .filter(|_| !self.has_relay())
                .map_or(Obstacle::NobodyAnswers, |_| Obstacle::NoWebRtc);
        }
        let is_local = |server: &ServerReport| crate::wire::is_local_address(&server.url);
        let error = |server: &ServerReport| match &server.state {
            Rendezvous::Lost(error @ (LinkError::Full { .. } | LinkError::Dismissed { .. })) => Some(error.to_string()),
            _ if is_local(server) => None,
            Rendezvous::Lost(error) => Some(error.to_string()),
            _ => Some(format!("the server at {} doesn't answer", server.url)),
        };
        others().find_map(error).map_or(Obstacle::NotOnThisNetwork, Obstacle::NoServer)
    }

    /// Returns whether the room has servers beyond the local network, and none of them answers.
    pub(crate) fn is_offline(&self) -> bool {
        let mut remote = self.servers.iter().filter(|server| !crate::wire::is_local_address(&server.url)).peekable();
        remote.peek().is_some() && remote.all(|server| server.state != Rendezvous::Connected)
    }

    fn has_relay(&self) -> bool {
        self.servers.iter().any(|server| server.relays && server.kind != ServerKind::Own)
    }

    fn between_nodes(&self) -> Obstacle {
        let refusing = self.servers.iter().filter(|server| !server.relays);
        match refusing.filter_map(|server| server.relay_limit.clone()).next() {
            Some(reason) => Obstacle::RelayRefuses(reason),
            None if self.has_relay() => Obstacle::NoRoute,
            None if self.is_webrtc_off || self.webrtc_failure.is_some() => Obstacle::NoWebRtc,
            None if self.public_address.is_none() && !self.ice_servers.is_empty() => Obstacle::UdpBlocked,
            None => Obstacle::NoRoute,
        }
    }
}

impl Obstacle {
    /// Returns what is wrong, as a sentence.
    pub fn reason(&self) -> String {
        match self {
            Self::NotOnThisNetwork => "This link is for a local network, and nobody answers on this one.".into(),
            Self::NoServer(reason) => format!("Nobody can be found: {reason}."),
            Self::NobodyAnswers => "The server works, but nobody else is in the room.".into(),
            Self::RelayRefuses(reason) => format!("Somebody is there, but the relay refuses this device: {reason}."),
            Self::NoWebRtc => "This device has no WebRTC, and the room has no relay.".into(),
            Self::UdpBlocked => "Somebody is there, but this network seems to block direct connections (UDP).".into(),
            Self::NoRoute => "Somebody is there, but no connection gets through between your networks.".into(),
        }
    }

    /// Returns what to do, as a sentence.
    pub fn advice(&self) -> &'static str {
        match self {
            Self::NotOnThisNetwork if cfg!(target_os = "macos") => {
                "Join the same network as the others, and allow this app under Privacy & Security > Local Network."
            }
            Self::NotOnThisNetwork => "Join the same network as the others, or ask them for a link that works online.",
            Self::NoServer(_) => "Check your internet connection, or ask the others for their latest link.",
            Self::NobodyAnswers => "Ask the others to open the room, and whether this is their latest link.",
            Self::RelayRefuses(_) => "Try again later, or ask the person who runs the server.",
            Self::NoWebRtc => "Allow WebRTC, or ask for a room on a server with a relay.",
            Self::UdpBlocked | Self::NoRoute => "Try another network, or ask for a room on a server with a relay.",
        }
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.reason(), self.advice())
    }
}

impl fmt::Display for NetworkReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.servers.iter().try_for_each(|server| writeln!(f, "{server}"))?;
        match (&self.webrtc_failure, self.is_webrtc_off) {
            (_, true) => writeln!(f, "WebRTC: turned off")?,
            (Some(failure), _) => writeln!(f, "WebRTC: {failure}")?,
            (None, false) => writeln!(f, "WebRTC: available")?,
        }
        match &self.ice_servers[..] {
            [] => writeln!(f, "STUN and TURN servers: none")?,
            servers => writeln!(f, "STUN and TURN servers: {}", servers.join(", "))?,
        }
        match self.public_address {
            Some(address) => writeln!(f, "public address: {address}")?,
            None => writeln!(f, "public address: unknown")?,
        }
        write!(f, "others found: {}", self.nodes_found)
    }
}

impl fmt::Display for ServerReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.kind {
            ServerKind::Signaling => "signaling server",
            ServerKind::Nostr => "Nostr relay",
            ServerKind::Own => "own server",
            ServerKind::Neighbour => "server of a member on this network",
        };
        write!(f, "{kind} {}: ", self.url)?;
        match &self.state {
            Rendezvous::Connecting => f.write_str("no answer yet")?,
            Rendezvous::Connected if self.kind == ServerKind::Nostr => f.write_str("connected")?,
            Rendezvous::Connected if self.relays => f.write_str("connected, with a relay")?,
            Rendezvous::Connected => f.write_str("connected, without a relay")?,
            Rendezvous::Lost(error) => write!(f, "{error}")?,
        }
        self.relay_limit.iter().try_for_each(|limit| write!(f, " ({limit})"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn server(url: &str, kind: ServerKind, is_connected: bool) -> ServerReport {
        let lost = Rendezvous::Lost(LinkError::Gone { url: url.into() });
        let state = if is_connected { Rendezvous::Connected } else { lost };
        ServerReport { url: url.into(), kind, state, relays: false, relay_limit: None }
    }

    #[test]
    fn the_obstacle_is_the_first_thing_that_fails() {
        let own = server("ws://127.0.0.1:1", ServerKind::Own, true);
        let servers = vec![server("ws://192.168.1.2:3536", ServerKind::Signaling, false), own];
        let mut report = NetworkReport { servers, ..NetworkReport::default() };
        assert_eq!(report.obstacle(), Obstacle::NotOnThisNetwork);
        report.servers.push(server("wss://signal.example", ServerKind::Signaling, false));
        assert!(matches!(report.obstacle(), Obstacle::NoServer(reason) if reason.contains("wss://signal.example")));
        report.servers[2].state = Rendezvous::Connected;
        assert_eq!(report.obstacle(), Obstacle::NobodyAnswers);
        (report.nodes_found, report.ice_servers) = (1, vec!["stun:stun.example".into()]);
        assert_eq!(report.obstacle(), Obstacle::UdpBlocked);
        report.public_address = Some([203, 0, 113, 7].into());
        assert_eq!(report.obstacle(), Obstacle::NoRoute);
        report.is_webrtc_off = true;
        assert_eq!(report.obstacle(), Obstacle::NoWebRtc);
        report.servers[2].relay_limit = Some("the relay is full".into());
        assert_eq!(report.obstacle(), Obstacle::RelayRefuses("the relay is full".into()));
    }
}
