//! Saved rooms: a room keeps its world at its host, so that its link works while nobody is there.
//!
//! The files are encrypted and signed. The host has to run with `--saves`, and can neither read nor change them. Players
//! keep their own stores, play without the host, and upload again what it has lost.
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
//! This module needs the default feature `webrtc`.

mod client;
mod connection;
mod forward;
mod head;
#[cfg_attr(not(with_internals), doc(hidden))]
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
