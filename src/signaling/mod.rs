//! The signaling server, where the peers of a room meet before they connect to each other directly.
//!
//! Peers learn here who else is in their room, and exchange the signals that WebRTC needs to make a connection. The
//! protocol is matchbox's, so matchbox's own client can use this server too. The peers of this crate encrypt their
//! signals and derive a room's name from its secret: the server sees network addresses and who meets whom, never what
//! happens in a room. Only a room that lists itself gives the server its invitation.
//!
//! - [`Room::open_here`](crate::replicate::Room::open_here) opens a room together with a server in the same process.
//! - [`SignalingServer`] is a standalone server.
//! - [`Signaling`] adds signaling to an existing HTTP server; `crates/host` does this.
//! - [`Signaling::relay`] and [`StunServer`] connect peers on different networks.
//!
//! Strangers can connect, so every resource that a client uses has a limit: see [`Limits`]. Websites
//! can connect too, through the browser of anyone who can reach the server: see [`Signaling::origins`].
//!
//! ```
//! use bevy_quorum::{prelude::*, signaling::SignalingServer};
//!
//! let server = SignalingServer::start(([127, 0, 0, 1], 0))?;
//! let room = Room::open(server.url());
//! # Ok::<(), std::io::Error>(())
//! ```

mod client_address;
mod connection;
mod connection_limit;
mod limits;
mod list;
#[cfg(feature = "webrtc")]
mod local;
mod offer;
mod origin;
mod queue;
mod refusal;
mod relay;
mod rooms;
mod server;
mod service;
mod stun;
mod websocket;

#[cfg_attr(not(with_internals), doc(hidden))]
pub use client_address::{client_address, client_address_behind};
#[cfg_attr(not(with_internals), doc(hidden))]
pub use connection_limit::{ConnectionLimit, ConnectionPermit};
pub use limits::Limits;
#[cfg(feature = "webrtc")]
pub(crate) use local::{LocalDiscovery, LocalSearch};
#[cfg_attr(not(with_internals), doc(hidden))]
pub use refusal::Refusal;
pub use relay::RelayLimits;
pub use server::SignalingServer;
#[cfg_attr(not(with_internals), doc(hidden))]
pub use server::reachable_ip;
#[cfg_attr(not(with_internals), doc(hidden))]
pub use service::{PAGE, Signaling, Statistics, is_websocket};
#[cfg_attr(not(with_internals), doc(hidden))]
pub use stun::StunServer;
