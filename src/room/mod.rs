//! The status and the errors of a [`Room`](crate::replicate::Room), and its copies and saves.
//!
//! # Internals
//!
//! Games need nothing of what follows.
//!
//! The consensus world: ECS systems that run one node, and the driver that steps them.
//!
//! Consensus lives in its own [`World`](bevy_ecs::world::World) and schedule, outside the game's frame loop. A stalled
//! frame or a sleeping `App` doesn't delay it. The node is an entity, and so is each of its peers. The systems of
//! [`RoomSystems`] move data between their components and [`raft::Node`](crate::raft::Node), which makes all decisions
//! about consensus.
//!
//! A driver calls [`ConsensusWorld::step`] whenever something has happened. The driver is a dedicated thread natively,
//! a task in a browser, and the test itself in tests, where it also controls the clock.

mod app_updates;
mod branches;
mod bridge;
mod connection;
mod consensus_world;
mod driver;
mod error;
mod fingerprints;
mod lobby_error;
mod options;
mod packets;
mod replay_error;
mod request;
mod save;
#[cfg(feature = "webrtc")]
mod saving;
#[cfg(all(feature = "webrtc", target_arch = "wasm32"))]
mod site;
mod status;
mod store;
mod systems;
mod tail;
mod time;
mod transport;
#[cfg(feature = "webrtc")]
pub(crate) mod watcher;
mod withheld;

pub(crate) use app_updates::{Horizon, LogUpdate, Rejoin, Renumbering, Ticket, Update};
pub use branches::RoomCopy;
pub(crate) use bridge::*;
pub use connection::Connection;
#[doc(hidden)]
pub use consensus_world::ConsensusWorld;
pub(crate) use driver::*;
pub use error::{MemberError, ProposeError, ReadError, RoomError, StateError};
pub(crate) use fingerprints::{Difference, Fingerprints};
pub use lobby_error::LobbyError;
pub(crate) use options::*;
pub(crate) use packets::{PacketQueue, ReceivedPacket};
pub use replay_error::ReplayError;
pub(crate) use request::Request;
pub use save::{RoomSave, SaveError};
#[cfg(feature = "webrtc")]
pub(crate) use saving::{SavingOptions, SavingRequest};
#[cfg(all(feature = "webrtc", target_arch = "wasm32"))]
pub use site::{Site, SiteError};
#[doc(hidden)]
pub use status::PeerStatus;
pub(crate) use status::RoomView;
pub use status::{RendezvousState, RoomStatus};
pub(crate) use store::*;
pub use systems::OpenVote;
pub(crate) use systems::{
    ABSENCE_MIN, AppRole, BlobReply, BlobRequest, Capture, LONG_FRAME_MAX, MISSED_MAX, OutgoingMessage, Patch,
    ReferenceReader, Runner, Summary, WithholdRequest, Withholding,
};
#[doc(hidden)]
pub use systems::{LEAVE_TIMEOUT, RoomSystems};
pub(crate) use tail::{Tail, TailCommand, TailUpdate};
pub(crate) use time::*;
pub(crate) use transport::{NetworkOptions, Transport};
pub use withheld::Withheld;
