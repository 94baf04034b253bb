//! Broadcasts: a room publishes a signed and encrypted feed, and any number of watchers follow it over HTTP.
//!
//! Watchers aren't members. They see the same shared entities, blobs and whispers, but can't send anything, and the room
//! knows only their number. The feed needs a `host` that runs with `--feeds`. Caches in front of it do the fan-out, and
//! neither they nor the host have to be trusted.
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
//! A watcher passes that link to [`Room::join`](crate::replicate::Room::join). A program without an `App` uses a
//! [`Reader`], and a server keeps each feed in a [`Store`].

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
#[cfg_attr(not(with_internals), doc(hidden))]
pub use reader::Event;
pub(crate) use reader::Parts;
pub use reader::{News, Reader};
#[cfg_attr(not(with_internals), doc(hidden))]
pub use record::{FeedName, UPLOAD_BYTES_MAX, Upload};
#[cfg_attr(not(with_internals), doc(hidden))]
pub use store::{Store, StoreError};

use bevy_ecs::component::Component;

/// A room's broadcast, on the room's entity. Editors have it while the room broadcasts, and watchers always.
#[derive(Component, Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Audience {
    /// The link for watchers. It changes when the room's invitations are renewed.
    pub link: WatchLink,
    /// The number of watchers in the last minute or so. Above 64, it is an estimate from a sample.
    pub watchers: u32,
    /// Why the feed isn't published, or doesn't arrive. The room keeps trying.
    pub problem: Option<FeedError>,
}
