//! Settings for [`MatchboxLink`](super::MatchboxLink).

use crate::{
    link::{IceServer, IceServerError},
    raft::NodeId,
    wire::Secret,
};
use matchbox_socket::RtcIceServerConfig;

/// Where peers meet, and how they connect.
#[derive(Clone, Debug)]
pub struct MatchboxConfig {
    /// The local node.
    pub node: NodeId,
    /// Addresses of signaling servers (`ws://` or `wss://`). The link connects to all of them at the same time.
    pub rendezvous: Vec<String>,
    /// The name under which the room's members meet on these servers: a single path segment.
    pub room_name: String,
    /// The key shared by the room's members. It encrypts their signals, so that signaling servers can neither read nor
    /// change them.
    pub signal_key: Secret,
    /// Tells peers their public address. The default is Google's public STUN server. Without `urls`, only peers on the
    /// same network can connect.
    pub ice_server: RtcIceServerConfig,
    /// Connects only through relays: other addresses are neither revealed to peers nor tried.
    pub relay_only: bool,
}

impl MatchboxConfig {
    /// Creates settings for meeting peers at the `rendezvous` under `room_name`, with the default ICE servers.
    pub fn new(
        node: NodeId,
        rendezvous: impl IntoIterator<Item = impl Into<String>>,
        room_name: impl Into<String>,
        signal_key: Secret,
    ) -> Self {
        let rendezvous = rendezvous.into_iter().map(Into::into).collect();
        let ice_server = RtcIceServerConfig::default();
        Self { node, rendezvous, room_name: room_name.into(), signal_key, ice_server, relay_only: false }
    }

    /// Connects without ICE servers, for peers on the same network and for tests.
    #[must_use]
    pub fn without_ice_servers(mut self) -> Self {
        self.ice_server.urls.clear();
        self
    }

    /// Replaces the ICE servers.
    ///
    /// # Errors
    /// Returns an error if the servers can't be combined; see [`IceServer::merged`].
    pub fn with_ice_servers<'a>(
        mut self,
        servers: impl IntoIterator<Item = &'a IceServer>,
    ) -> Result<Self, IceServerError> {
        let IceServer { urls, username, credential } = IceServer::merged(servers)?;
        self.ice_server = RtcIceServerConfig { urls, username, credential };
        Ok(self)
    }

    /// Connects only through relays.
    #[must_use]
    pub fn through_relays_alone(mut self) -> Self {
        self.relay_only = true;
        self
    }
}

/// What a room's link does beyond WebRTC through signaling servers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Routing {
    /// Whether it opens tunnels, and asks servers for their relay and their STUN and TURN servers.
    pub has_services: bool,
    pub has_webrtc: bool,
}
