//! What the link and its connections tell the signaling client of a plane.

use crate::{
    link::{Lane, LocalServers, tunnel::TunnelId},
    raft::NodeId,
};
use bytes::Bytes;
use matchbox_socket::PeerId;

/// A message to the signaling client. A `PeerId` is that of one of matchbox's attempts.
pub(super) enum Notice {
    /// An attempt led to a connection, or that connection works again.
    Connected(PeerId),
    /// An attempt ended without a connection.
    Failed {
        id: PeerId,
        reason: String,
    },
    /// Pings on a connection go unanswered.
    Stalled(PeerId),
    Broken(PeerId),
    /// The link closed a connection on purpose.
    Closed(PeerId),
    /// Connect to a node through members.
    Seek(NodeId),
    StopSeeking(NodeId),
    /// A member forwarded a signal or a tunnel's packet.
    Signal {
        from: NodeId,
        sealed: String,
    },
    /// Send a frame through a tunnel.
    Frame(TunnelId, Lane, Bytes),
    CloseTunnel(TunnelId),
    /// This machine's address may have changed, which breaks the connections to servers without closing them.
    CheckServers,
    /// A member has named its STUN servers, which only the consensus plane hears.
    Stun(Vec<String>),
    /// The invitation has other addresses.
    Rendezvous(Vec<String>),
    #[cfg_attr(any(not(feature = "signaling"), target_arch = "wasm32"), allow(dead_code))]
    LocalServers(LocalServers),
}
