//! A room's shared state: a world of its own, which only command handlers change.
//!
//! Handlers run in this world in log order, so every peer computes the same state. It contains only the types that the
//! game has registered: no clock, no input, no assets. The app's world receives the results.
//!
//! Each shared value is stored twice: typed, for handlers, and in canonical bytes, for everything else. The bytes
//! decide: after each command, the typed values are decoded from them, so a peer that has seen every command has the
//! same state as one that has just received a snapshot. A rejected command is undone with the bytes from before.

mod arrival;
mod change;
mod delta;
#[doc(hidden)]
pub mod derive_support;
mod execution;
mod for_app;
mod handlers;
mod id;
mod id_map;
mod large;
mod layout;
mod ownership;
#[cfg_attr(target_arch = "wasm32", path = "panics_in_browser.rs")]
mod panics;
mod portable;
mod prediction;
pub(crate) mod schema;
mod state_world;
mod stored;
pub(crate) mod types;
pub(crate) mod values;

pub(crate) use arrival::Arrival;
pub use bevy_quorum_macros::Portable;
pub(crate) use change::{Change, Value, ValueRef};
pub(crate) use delta::{
    Column, DIRECTOR, Delivered, Delta, DeltaBody, DeltaHead, DeltaOutcome, DeltaTiming, EncodedEvent, Guard,
    Happening, POST, RunDelta, Stamp, Step, UNREAD, overtaken,
};
pub(crate) use execution::carry_out::{Accepted, CommandInfo};
pub(crate) use execution::fingerprint::{fingerprint, mix_bytes};
pub use execution::inputs::{Archived, Joined, Left, Tick};
pub(crate) use execution::inputs::{Presence, Seats, UPGRADE, presence};
pub(crate) use execution::lasting_ids::Age;
pub(crate) use execution::load::Load;
pub(crate) use execution::presence::COUCH;
pub(crate) use for_app::Requirements;
pub use handlers::decided::Decided;
#[cfg_attr(not(with_internals), doc(hidden))]
pub use handlers::handler::CommandHandler;
pub(crate) use handlers::handler::CommandValue;
#[cfg_attr(not(with_internals), doc(hidden))]
pub use handlers::handler_param::{HandlerParam, SharedData, SharedFilter};
pub use handlers::lookup::Lookup;
pub use handlers::random::Random;
pub(crate) use handlers::recorder::Trigger;
#[cfg_attr(not(with_internals), doc(hidden))]
pub use handlers::reject::REASON_BYTES_MAX;
pub use handlers::reject::{OrReject, Reject};
pub use handlers::room_commands::RoomCommands;
#[cfg_attr(not(with_internals), doc(hidden))]
pub use handlers::shared::Combinations;
pub use handlers::shared::{NotShared, NotSingle, Shared};
pub use id::SharedId;
pub(crate) use id_map::IdMap;
pub(crate) use large::{LARGE_COUNT, free_if_large};
pub(crate) use layout::Layout;
pub use ownership::owner::{Held, Mine, Owner};
pub(crate) use ownership::owner_command::{OwnerCommand, Parked};
pub(crate) use ownership::{
    checkpoint::{Cause, Decode, StreamCommand, Streamed},
    stride::Stride,
};
pub(crate) use panics::catch_decoding;
#[cfg_attr(not(with_internals), doc(hidden))]
pub use portable::NAME_BYTES_MAX;
pub use portable::Portable;
pub(crate) use portable::{Envelope, is_later, kind, seal};
pub(crate) use prediction::predicting::PredictedState;
pub(crate) use prediction::provisional::{RealIds, Reseal, reseal, seal_provisionally};
pub(crate) use schema::descriptions::{DESCRIPTIONS_BYTES_MAX, Describe, Description, Descriptions};
pub(crate) use state_world::StateWorld;
pub(crate) use stored::store::{Store, StoreHead};
pub(crate) use stored::store_bytes::StorePatch;
pub(crate) use types::build::{Build, Conflict, ForgetBuilds, RetireBuilds, is_games_command};
pub(crate) use types::entity_fields::{FindByToken, is_dangling};
pub(crate) use types::generic_names::intern;
pub(crate) use types::registry::StateRegistry;
pub(crate) use types::registry::TypeUse;
pub(crate) use types::synced_types::{HASHED_VERSIONS, Synced};
#[cfg_attr(not(with_internals), doc(hidden))]
pub use types::value_type::ReplaceComponent;
pub use types::value_type::SharedValue;
pub(crate) use types::value_type::{Access, ValueType, required_by};
pub use values::blob::Blob;
pub(crate) use values::blob::{announce, announced};
pub use values::child_of::SharedChildOf;
pub(crate) use values::child_of::SiblingRank;
pub use values::hidden::{Hidden, HiddenKey};
pub use values::joint_roll::{JointRoll, RollStep, Rolled};
pub use values::pause::SharedPause;
pub use values::shared_map::SharedMap;
