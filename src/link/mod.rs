//! How peers are connected: routes, STUN and TURN servers, reports of network problems, and transports of your own.
//!
//! # Internals
//!
//! Games need nothing of what follows.
//!
//! Links carry frames between peers.
//!
//! A [`Link`] is a transport with connections to many peers. Each connection has two lanes, one reliable and one
//! unreliable. A link knows nothing about rooms: it opens and closes connections and carries frames. [`PeerSessions`]
//! turns its connections into sessions with authenticated nodes.

mod authentication;
mod authority;
pub(crate) mod budget;
mod connection;
mod error;
mod forwarding;
mod ice;
#[cfg(any(test, feature = "playtest"))]
#[doc(hidden)]
pub mod in_process;
#[cfg(feature = "webrtc")]
#[doc(hidden)]
pub mod matchbox;
#[cfg(feature = "webrtc")]
pub(crate) mod meet;
#[cfg(feature = "webrtc")]
pub(crate) mod net;
mod outstanding;
#[cfg(feature = "webrtc")]
mod paths;
mod peer;
mod refusal;
mod report;
mod route;
#[cfg(feature = "webrtc")]
pub(crate) mod router;
#[cfg(any(feature = "webrtc", all(feature = "signaling", not(target_arch = "wasm32"))))]
pub(crate) mod services;
mod session_event;
mod sessions;
#[cfg(all(test, feature = "webrtc"))]
mod simulation;
pub(crate) mod timing;
#[cfg(feature = "webrtc")]
mod transport;
#[cfg(feature = "webrtc")]
mod tunnel;

#[doc(hidden)]
pub use crate::wire::{DATAGRAM_BYTES_MAX, FRAME_BYTES_MAX, Plane};
#[doc(hidden)]
pub use authentication::Credentials;
#[doc(hidden)]
pub use connection::UNPROVEN_BYTES_MAX;
#[doc(hidden)]
pub use error::LinkError;
#[doc(hidden)]
pub use forwarding::FORWARDED_BYTES_PER_SECOND;
pub use ice::{IceServer, IceServerError};
#[cfg(all(feature = "webrtc", not(target_arch = "wasm32")))]
#[doc(hidden)]
pub use net::tcp::reach_server;
#[doc(hidden)]
pub use outstanding::UNANSWERED_BYTES_MAX;
pub use peer::LinkStats;
#[doc(hidden)]
pub use peer::NODE_LINKS_MAX;
#[doc(hidden)]
pub use refusal::{RefusalKind, RefusalReason, Refusals};
pub use report::{NetworkReport, Obstacle};
#[doc(hidden)]
pub use report::{ServerKind, ServerReport};
pub use route::Route;
#[doc(hidden)]
pub use session_event::{SendError, SessionEvent, UnlinkReason};
#[doc(hidden)]
pub use sessions::{
    FOREIGN_FRAMES_SHOWN, FRAMES_PER_POLL, LINKS_MAX, MISSING_MAX, PeerSessions, REFUSAL_PATIENCE, SIGNALS_MAX,
    SIGNALS_PER_SECOND, UNPROVEN_LINKS_MAX,
};
#[doc(hidden)]
pub use timing::{
    ABANDONED_AFTER, ANNOUNCE_INTERVAL, HANDSHAKE_TIMEOUT, HELLO_INTERVAL, MISSING_GRACE, PING_INTERVAL,
    REVIEW_INTERVAL, SEEK_INTERVAL, SILENCE_MAX, SLOW_PING_INTERVAL, STALLED_AFTER,
};
#[cfg(feature = "webrtc")]
pub(crate) use transport::SharedTransport;
#[cfg(feature = "webrtc")]
pub use transport::{Transport, TransportEvent};

use crate::raft::NodeId;
use bytes::Bytes;
use std::{sync::Arc, task::Waker};

/// Returns the maximum number of WebRTC connections that a plane uses at once to a peer whose line loses packets.
fn parallel_max(plane: Plane) -> usize {
    if plane == Plane::Bulk { 8 } else { 4 }
}

/// One of the four channels to a peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[doc(hidden)]
pub enum Lane {
    /// Whispers, and consensus messages that fit in one packet. Lost packets aren't resent.
    Unreliable,
    /// Larger consensus messages. Reliable but unordered.
    Reliable,
    /// Chunks of blobs. Unreliable.
    BulkUnreliable,
    /// Requests and offers of blobs. Reliable.
    BulkReliable,
}

impl Lane {
    /// Returns the plane that the lane belongs to.
    pub fn plane(self) -> Plane {
        match self {
            Self::Unreliable | Self::Reliable => Plane::Consensus,
            Self::BulkUnreliable | Self::BulkReliable => Plane::Bulk,
        }
    }

    /// Returns the lane of `plane` that doesn't lose frames while the connection lasts.
    pub fn reliable(plane: Plane) -> Self {
        match plane {
            Plane::Consensus => Self::Reliable,
            Plane::Bulk => Self::BulkReliable,
        }
    }

    /// Returns the lane of `plane` that may lose frames.
    pub fn unreliable(plane: Plane) -> Self {
        match plane {
            Plane::Consensus => Self::Unreliable,
            Plane::Bulk => Self::BulkUnreliable,
        }
    }

    /// Returns the size of the largest frame that the lane carries, in bytes.
    pub fn bytes_max(self) -> usize {
        match self {
            Self::Unreliable | Self::BulkUnreliable => DATAGRAM_BYTES_MAX,
            Self::Reliable | Self::BulkReliable => FRAME_BYTES_MAX,
        }
    }
}

/// Identifies a connection. A link never uses an id twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[doc(hidden)]
pub struct LinkId(pub u64);

/// Identifies the encrypted channel below a connection: a hash of the certificates that both ends use for it.
///
/// Both ends of a connection have the same value, and no two connections do. A proof of identity that includes it is
/// worthless on any other connection, so nobody can pass it on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub struct ChannelBinding(pub [u8; 32]);

/// An event of a [`Link`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum LinkEvent {
    /// A connection opened.
    Opened {
        /// The new connection.
        link: LinkId,
        /// The plane that it serves.
        plane: Plane,
        /// What ties proofs to this connection.
        binding: ChannelBinding,
    },
    /// A frame arrived.
    Received {
        /// The connection.
        link: LinkId,
        /// The lane.
        lane: Lane,
        /// The unchecked bytes.
        frame: Bytes,
    },
    /// A connection seems to be closed. This is a hint: it may still carry frames.
    Closed(LinkId),
    /// Whether a connection runs through a relay. Reported once known, and whenever it changes.
    Relayed {
        /// The connection.
        link: LinkId,
        /// Whether it runs through a relay.
        relayed: bool,
    },
    /// The state of the rendezvous changed.
    Rendezvous(Rendezvous),
    /// A signal for another node, to be forwarded by other members so that the two can connect.
    Signal {
        /// The plane of the new connection.
        plane: Plane,
        /// The receiver.
        to: NodeId,
        /// The encrypted signal, at most [`SIGNAL_BYTES_MAX`](crate::wire::SIGNAL_BYTES_MAX) bytes long. Longer signals
        /// are dropped.
        sealed: String,
    },
}

/// Whether newcomers can find this node.
#[derive(Clone, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Rendezvous {
    /// The link is connecting to the signaling servers.
    Connecting,
    /// Newcomers can connect.
    Connected,
    /// No signaling server is available. Existing connections continue, and the link retries.
    Lost(LinkError),
}

/// The addresses of the signaling servers that members run on the local network.
#[derive(Clone, Debug, Default)]
#[cfg(feature = "webrtc")]
pub(crate) struct LocalServers {
    pub own: Option<String>,
    /// The addresses of each other member, oldest first.
    pub neighbours: Vec<Vec<String>>,
}

/// Tells a link about these servers.
#[cfg(all(feature = "webrtc", feature = "signaling", not(target_arch = "wasm32")))]
pub(crate) type LocalServersSink = Box<dyn Fn(LocalServers) + Send>;

/// A transport that carries frames to the peers it finds at the rendezvous.
#[doc(hidden)]
pub trait Link: Send + 'static {
    /// Returns the next event.
    fn poll(&mut self) -> Option<LinkEvent>;

    /// Sends `frame`, which must fit the lane. Never blocks; the frame may be lost.
    fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes);

    /// Closes a connection for good.
    fn close(&mut self, link: LinkId);

    /// Closes a connection that doesn't work. The link may replace it with a new one to the same peer.
    fn redial(&mut self, link: LinkId) {
        self.close(link);
    }

    /// Connects to a node through [signals](LinkEvent::Signal) that other members forward. Called again while the node
    /// is still missing.
    fn seek(&mut self, plane: Plane, node: NodeId) {
        let _ = (plane, node);
    }

    /// Stops connecting to a node through other members.
    fn stop_seeking(&mut self, plane: Plane, node: NodeId) {
        let _ = (plane, node);
    }

    /// Receives a signal from `from`, forwarded by another member.
    fn receive_signal(&mut self, plane: Plane, from: NodeId, sealed: String) {
        let _ = (plane, from, sealed);
    }

    /// Returns how an open connection reaches its peer. A link that wraps another has to pass on this call and the next
    /// four.
    fn route(&self, link: LinkId) -> Route {
        let _ = link;
        Route::Direct
    }

    /// Learns that pings on a connection go unanswered, or are answered again. This node's address may have changed.
    fn set_stalled(&mut self, link: LinkId, is_stalled: bool) {
        let _ = (link, is_stalled);
    }

    /// Asks for a further connection to the same peer, because losses hold this one up.
    fn add_connection(&mut self, link: LinkId) {
        let _ = link;
    }

    /// Replaces the addresses at which the link looks for peers, which are those of an invitation.
    fn set_rendezvous(&mut self, addresses: &[String]) {
        let _ = addresses;
    }

    /// Returns what the link knows about its servers and its network, if it has any.
    fn report(&self) -> Option<Arc<NetworkReport>> {
        None
    }

    /// Sets the waker to call when [`poll`](Self::poll) has an event.
    fn wake(&mut self, waker: Waker);
}
