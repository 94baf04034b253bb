//! Saved rooms, which keep their world at a server, so that a player can join while nobody else is online. Needs the
//! default feature `webrtc`.
//!
//! The server is the *host* program, and has to run with `--saves`. The files are encrypted and signed, so the host can
//! neither read nor change them. Players also keep their own stores. They can play while the host is unreachable, and
//! upload again whatever the host has lost.
//!
//! ```
//! use bevy_ecs::prelude::*;
//! use bevy_quorum::game::*;
//!
//! fn open(mut commands: Commands) {
//!     commands.spawn(Room::open("wss://game.example").or_resume("my-world").saved());
//! }
//!
//! fn show(status: Single<&SaveStatus, Changed<SaveStatus>>) {
//!     println!("{}", *status);
//! }
//! ```
//!
//! [Lasting worlds](crate::guide::lasting_worlds) shows how a game uses this, and [Hosting](crate::guide::hosting) how to run the host.

mod client;
mod connection;
mod forward;
mod head;
#[doc(hidden)]
pub mod hosting;
mod keys;
mod listing;
mod parts;
mod protocol;
mod status;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod worker;

pub(crate) use client::{Answer, Client, Job, Launcher, Save, Task};
#[cfg(feature = "playtest")]
pub(crate) use connection::Connection;
pub(crate) use forward::Forward;
pub(crate) use head::{Contents, Head, Label, Rank, Section, Switch, WorkId, WorldLabel};
pub(crate) use keys::{FileId, Keys, Pass};
pub(crate) use listing::Listing;
pub(crate) use protocol::Summary;
pub use status::{SaveProgress, SaveStatus, SavingError};
#[cfg(feature = "playtest")]
pub(crate) use worker::Worker;
