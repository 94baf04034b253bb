//! What a signaling server offers besides signaling: STUN and TURN servers, and a relay for tunnels.
//!
//! matchbox's own client fails on anything but signaling, so a client asks for these with a [query](QUERY). Other
//! servers ignore it. The server then sends [`Services`] before the client's id, and again whenever they change.
//!
//! Binary messages are for the relay. Each has the id of its receiver, which the server replaces with that of its
//! sender, and then a tunnel's packet. The server echoes an empty one, because pages can't send pings.

use super::IceServer;
use serde::{Deserialize, Serialize};

/// The query with which a client asks for services.
pub(crate) const QUERY: &str = "services";
/// The size of the id before a relayed packet.
pub(crate) const ADDRESS_BYTES: usize = 16;

/// The services for one client.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Services {
    pub ice_servers: Vec<IceServer>,
    /// The UDP port of a STUN server on the signaling server's host.
    pub stun_port: Option<u16>,
    /// Whether the server relays packets for this client.
    pub relays: bool,
    /// Which of the relay's limits the client has reached.
    pub relay_limit: Option<String>,
}

/// Returns whether a tunnel's packet may be dropped without breaking the tunnel. Its first byte says so.
pub(crate) fn is_droppable(packet: &[u8]) -> bool {
    packet.first() == Some(&0)
}
