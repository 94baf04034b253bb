//! A signaling server that runs inside your program. Needs the default feature `signaling`, and doesn't exist in
//! browsers.
//!
//! The peers of a room find each other at a signaling server, and exchange the signals that WebRTC needs to connect
//! them directly. Most games don't need this module: [`Room::open_here`](crate::replicate::Room::open_here) starts such
//! a server for the local network, and the [host](crate::guide::hosting) program includes one. Use a
//! [`SignalingServer`] to choose the address yourself:
//!
//! ```
//! use bevy_quorum::{prelude::*, signaling::SignalingServer};
//!
//! let server = SignalingServer::start(([127, 0, 0, 1], 0))?;
//! let room = Room::open(server.url());
//! # Ok::<(), std::io::Error>(())
//! ```
//!
//! The protocol is matchbox's, so matchbox's own client can use this server too. The peers of this crate encrypt their
//! signals, and derive a room's name from its secret. So the server sees network addresses and which peers connect to
//! each other, but never what happens in a room. Only a listed room gives the server its invitation.
//!
//! Strangers can connect, so every resource that a client uses has a [limit](crate::guide::limits).
//!
//! # Internals
//!
//! Games need nothing of what follows.
//!
//! [`Signaling`] adds signaling to an existing HTTP server, with other [`Limits`] if needed. [`Signaling::relay`] and
//! [`StunServer`] connect peers on different networks. Websites can connect too, through the browser of anyone who can
//! reach the server: see [`Signaling::origins`].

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

#[doc(hidden)]
pub use client_address::{client_address, client_address_behind};
#[doc(hidden)]
pub use connection_limit::{ConnectionLimit, ConnectionPermit};
#[doc(hidden)]
pub use limits::Limits;
#[cfg(feature = "webrtc")]
pub(crate) use local::{LocalDiscovery, LocalSearch};
#[doc(hidden)]
pub use refusal::Refusal;
#[doc(hidden)]
pub use relay::RelayLimits;
pub use server::SignalingServer;
#[doc(hidden)]
pub use server::reachable_ip;
#[doc(hidden)]
pub use service::{PAGE, Signaling, Statistics, is_websocket};
#[doc(hidden)]
pub use stun::StunServer;
