//! Where nodes find each other, and the signals that they exchange there.

mod candidate;
mod description;
mod ice_choice;
mod ice_text;
pub mod nostr;
#[cfg(test)]
pub mod samples;
pub mod seal;
mod server;
mod servers;
mod signal;

#[cfg(test)]
pub use description::DtlsRole;
pub use description::{CANDIDATES_MAX, Fingerprint};
pub use ice_choice::IceChoice;
pub use server::Server;
pub use servers::Servers;
pub use signal::{Event, Request, Signal, SignalBody, Step};

use super::Route;
use crate::raft::NodeId;
use matchbox_socket::PeerId;
use std::fmt;

/// Identifies one plane's use of a server. A link never uses an id twice.
pub type ServerId = usize;

/// Where a node can be reached without WebRTC. Better addresses sort first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Address {
    /// On the game's own transport.
    Transport(u64),
    /// At a signaling server, under the id that it has assigned.
    Server(ServerId, PeerId),
    /// At all Nostr relays.
    Nostr(PeerId),
    /// Through members that are linked to both nodes.
    Members(NodeId),
}

impl Address {
    /// Returns whether this node learns when the other one leaves the address.
    pub fn reports_leaving(self) -> bool {
        matches!(self, Self::Transport(_) | Self::Server(..))
    }

    pub fn is_at(self, server: ServerId) -> bool {
        matches!(self, Self::Server(at, _) if at == server)
    }

    /// Returns whether a node at this address can no longer be at the other one.
    pub fn replaces(self, other: Self) -> bool {
        match self {
            Self::Server(server, _) => other.is_at(server),
            Self::Nostr(_) => matches!(other, Self::Nostr(_)),
            Self::Transport(_) | Self::Members(_) => false,
        }
    }

    /// Returns the route of a tunnel to this address.
    pub fn route(self) -> Route {
        match self {
            Self::Transport(_) => Route::Transport,
            Self::Server(..) | Self::Nostr(_) => Route::Relay,
            Self::Members(_) => Route::Forwarded,
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Transport(peer) => write!(f, "transport peer {peer}"),
            Self::Server(server, _) => write!(f, "server {server}"),
            Self::Nostr(_) => f.write_str("Nostr"),
            Self::Members(_) => f.write_str("members"),
        }
    }
}
