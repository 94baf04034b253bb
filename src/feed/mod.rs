//! Broadcasts, which let any number of people watch a room over HTTP. Needs the default feature `webrtc`.
//!
//! The room publishes a signed and encrypted *feed* at a host that runs with `--feeds`. Watchers aren't members of the
//! room. They see the same shared entities, blobs and whispers, but can't send anything, and the room knows only how
//! many they are. HTTP caches in front of the host can serve a large audience, and neither the caches nor the host have
//! to be trusted. See the guide [Broadcasts](crate::guide::broadcasts).
//!
//! ```
//! use bevy_ecs::prelude::*;
//! use bevy_quorum::{feed::Audience, prelude::*};
//!
//! fn go_live(_: On<CaughtUp>, room: Single<&Room>) -> Result {
//!     Ok(room.start_broadcast("wss://game.example")?)
//! }
//!
//! fn show(audience: Single<&Audience, Changed<Audience>>) {
//!     println!("{} people are watching at {}", audience.watchers, audience.link);
//! }
//! ```
//!
//! A watcher passes the [audience's link](Audience::link) to [`Room::join`](crate::replicate::Room::join). A program
//! without an `App` can follow a broadcast with a [`Reader`].

mod census;
mod error;
mod head;
pub(crate) mod http;
mod link;
mod part;
mod publisher;
mod reader;
pub(crate) mod record;
mod store;
#[cfg(test)]
mod tests;
mod uploader;

pub use error::FeedError;
pub(crate) use head::{Ending, FeedWhisper};
pub use link::WatchLink;
pub(crate) use publisher::{Farewell, Publisher};
#[doc(hidden)]
pub use reader::Event;
pub(crate) use reader::Parts;
pub use reader::{News, Reader};
#[doc(hidden)]
pub use record::{FeedName, UPLOAD_BYTES_MAX, Upload};
#[doc(hidden)]
pub use store::{Store, StoreError};

use bevy_ecs::component::Component;

/// The link and the number of watchers of a room's broadcast. Needs the feature `webrtc`.
///
/// This component is on the room's entity. An editor's app has it while the room broadcasts, and a watcher's app always
/// has it.
#[derive(Component, Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Audience {
    /// The link for watchers. It changes when the room's invitations are renewed.
    pub link: WatchLink,
    /// The number of watchers in the last minute or so. Above 64, it is an estimate from a sample.
    pub watchers: u32,
    /// Why the feed can't be published, or why it doesn't reach this watcher. The room keeps trying.
    pub problem: Option<FeedError>,
}
