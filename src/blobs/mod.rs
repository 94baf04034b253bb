//! The progress of a blob's download.
//!
//! # Internals
//!
//! Games need nothing of what follows.
//!
//! Blobs: large data that travels beside the log.
//!
//! The log contains only the [id](BlobId) of a blob, which is a hash of its bytes. The bytes come from everybody who
//! has them, over the bulk connections, and no commit waits for them.
//!
//! [`Transfers`] is a pure state machine, like the core of consensus: messages go in, and effects come out. A receiver
//! asks its peers which parts they have, and requests small pieces from all of them at once. It checks each chunk when
//! it is complete, and requests what was lost again. From then on, it gives that part to others, too.
//!
//! ```
//! use bevy_quorum::{blobs::{BlobEffect, Content, Priority, Transfers}, raft::{Moment, NodeId}};
//!
//! let (ada, bob, now) = (NodeId(1), NodeId(2), Moment::ZERO);
//! let mut nodes = [Transfers::new(1, 1_000_000), Transfers::new(2, 1_000_000)];
//! nodes[0].set_peers(now, &[bob].into());
//! nodes[1].set_peers(now, &[ada].into());
//!
//! let picture = Content::new("a picture".into()).expect("it is small");
//! nodes[0].add(now, &picture);
//! nodes[1].want(now, picture.key(), Priority::Normal);
//! while nodes[1].content(picture.key()).is_none() {
//!     for (from, to) in [(0, 1), (1, 0)] {
//!         nodes[from].tick(now);
//!         for effect in nodes[from].take_effects() {
//!             if let BlobEffect::Send { message, .. } = effect {
//!                 nodes[to].receive(now, [ada, bob][from], message);
//!             }
//!         }
//!     }
//! }
//! assert_eq!(nodes[1].content(picture.key()).as_ref(), Some(picture.bytes()));
//! ```

mod blob_state;
mod content;
mod effect;
mod hashes_request;
mod layout;
mod lending;
mod line;
mod partial_group;
mod peer;
mod routes;
mod store;
mod transfers;
mod tree;
mod uploads;
mod window;

#[doc(hidden)]
pub use crate::wire::{BLOB_BYTES_MAX, BlobId, BlobKey, BlobMessage};
#[doc(hidden)]
pub use content::Content;
#[doc(hidden)]
pub use effect::{BlobEffect, Priority};
pub use effect::{BlobProblem, BlobProgress};
pub(crate) use store::{BlobStore, StoredPart};
#[doc(hidden)]
pub use transfers::Transfers;
