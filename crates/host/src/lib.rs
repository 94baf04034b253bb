//! One server for everything that rooms need besides their peers: it serves web pages, runs the signaling server,
//! provides STUN and TURN settings, carries broadcasts, stores saved rooms, and keeps rooms alive while no players are connected.
//!
//! The server can't see what happens in a room. Signals are encrypted, a room's name is derived from its secret, and
//! the contents of a kept room are opaque bytes.

pub mod args;
mod client_limit;
pub mod failure;
#[cfg(feature = "feeds")]
pub mod feeds;
pub mod host;
pub mod ice;
pub mod kept_rooms;
pub mod metrics;
mod page_files;
pub mod pages;
#[cfg(feature = "saves")]
pub mod saves;
mod server;
pub mod settings;
mod tls;
#[cfg(feature = "kept_rooms")]
mod upgraded_rooms;
mod write_timeout;

pub use args::Args;
pub use failure::Failure;
pub use host::Host;
pub use settings::Settings;
