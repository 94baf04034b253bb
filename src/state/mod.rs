//! A room's shared state: a world of its own, which only command handlers change.
//!
//! Handlers run in this world in log order, so every peer computes the same state. It contains only the types that the
//! game has registered: no clock, no input, no assets. The app's world receives the results.
//!
//! Each shared value is stored twice: typed, for handlers, and in canonical bytes, for everything else. The bytes
//! decide: after each command, the typed values are decoded from them, so a peer that has seen every command has the
//! same state as one that has just received a snapshot. A rejected command is undone with the bytes from before.

mod arrival;
mod blob;
mod build;
mod carried;
mod carry_out;
mod change;
mod checkpoint;
mod child_of;
mod decided;
mod delta;
#[doc(hidden)]
pub mod derive_support;
mod entity_fields;
mod fingerprint;
mod for_app;
mod generic_names;
mod handler;
mod handler_param;
mod hidden;
mod id;
mod id_map;
mod inputs;
pub(crate) mod joint_roll;
mod large;
mod lasting_ids;
mod layout;
mod load;
mod lookup;
mod owner;
mod owner_command;
#[cfg_attr(target_arch = "wasm32", path = "panics_in_browser.rs")]
mod panics;
mod pause;
mod portable;
mod predicting;
mod presence;
mod preview;
mod provisional;
mod random;
mod record;
mod recorded_changes;
mod recorder;
mod records;
mod registry;
mod reject;
mod requirements;
mod room_commands;
mod shared;
mod shared_map;
pub(crate) mod shared_types;
mod state_world;
mod store;
mod store_bytes;
mod streamed_types;
pub(crate) mod synced_types;
mod typed_values;
mod value_type;
mod work;

pub(crate) use arrival::Arrival;
pub use bevy_quorum_macros::Portable;
pub use blob::Blob;
pub(crate) use blob::{announce, announced};
pub(crate) use build::{Build, Conflict, ForgetBuilds, is_games_command};
pub(crate) use carry_out::{Accepted, CommandInfo};
pub(crate) use change::{Change, Value, ValueRef};
pub(crate) use checkpoint::{Cause, Decode, StreamCommand, Streamed};
pub use child_of::SharedChildOf;
pub use decided::Decided;
pub(crate) use delta::{
    DIRECTOR, Delta, DeltaBody, DeltaHead, DeltaOutcome, EncodedEvent, POST, RunDelta, Stamp, overtaken,
};
pub(crate) use entity_fields::{FindByToken, is_dangling};
pub(crate) use fingerprint::{fingerprint, mix_bytes};
pub(crate) use for_app::Requirements;
pub(crate) use generic_names::intern;
pub use handler::CommandHandler;
pub(crate) use handler::CommandValue;
pub use handler_param::{HandlerParam, SharedData, SharedFilter};
pub use hidden::{Hidden, HiddenKey};
pub use id::SharedId;
pub(crate) use id_map::IdMap;
pub use inputs::{Archived, Joined, Left, Tick};
pub(crate) use inputs::{Presence, Seats, UPGRADE, presence};
pub use joint_roll::{JointRoll, RollStep, Rolled};
pub(crate) use large::{LARGE_COUNT, free_if_large};
pub(crate) use lasting_ids::Age;
pub(crate) use layout::Layout;
pub(crate) use load::Load;
pub use lookup::Lookup;
pub use owner::{Held, Mine, Owner};
pub(crate) use owner_command::{OwnerCommand, Parked};
pub(crate) use panics::catch_decoding;
pub use pause::SharedPause;
pub(crate) use portable::{Envelope, kind, seal};
pub use portable::{NAME_BYTES_MAX, Portable};
pub(crate) use predicting::PredictedState;
pub(crate) use presence::COUCH;
pub(crate) use provisional::{RealIds, Reseal, reseal, seal_provisionally};
pub use random::Random;
pub(crate) use recorder::Trigger;
pub(crate) use registry::StateRegistry;
pub(crate) use registry::TypeUse;
pub use reject::{OrReject, REASON_BYTES_MAX, Reject};
pub use room_commands::RoomCommands;
pub use shared::{Combinations, NotShared, NotSingle, Shared};
pub use shared_map::SharedMap;
pub(crate) use state_world::StateWorld;
pub(crate) use store::{Store, StoreHead};
pub(crate) use store_bytes::StorePatch;
pub(crate) use synced_types::{HASHED_VERSIONS, Synced};
pub(crate) use value_type::{Access, ValueType, required_by};
pub use value_type::{ReplaceComponent, SharedValue};
