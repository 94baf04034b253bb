//! Commands and their handlers: a way to change a room's shared state in which every app computes the same result.
//!
//! A player [proposes](crate::replicate::Room::propose) a *command*, which is a value of one of your types. The room
//! puts all commands into one ordered *log*. Every app then runs each command's *handler*, a system that you register
//! with [`add_command`](crate::replicate::QuorumAppExt::add_command). If you would rather keep your ordinary systems,
//! see [`sync`](crate::sync).
//!
//! ```
//! use bevy::prelude::*;
//! use bevy_quorum::game::*;
//! use serde::{Deserialize, Serialize};
//!
//! #[derive(Component, Serialize, Deserialize, Portable)]
//! struct Coin;
//!
//! #[derive(Serialize, Deserialize, Portable)]
//! struct TakeCoin { coin: SharedId }
//!
//! /// The handler. If two players take the same coin, the second command is rejected.
//! fn take_coin(take: In<Decided<TakeCoin>>, coins: Shared<&Coin>, mut room: RoomCommands) -> Result<(), Reject> {
//!     coins.get(take.coin).or_reject("somebody was faster")?;
//!     room.despawn(take.coin);
//!     Ok(())
//! }
//!
//! App::new().add_plugins(QuorumPlugins).replicate::<Coin>().add_command(take_coin);
//! ```
//!
//! | To … | use … |
//! |---|---|
//! | define a command, or a shared component or resource | [`Portable`](trait@Portable) |
//! | receive the command in its handler | [`Decided`] |
//! | read and change shared entities | [`Shared`], [`Lookup`] |
//! | spawn and despawn shared entities, or trigger events | [`RoomCommands`] |
//! | reject the command | [`Reject`], [`OrReject`] |
//! | refer to a shared entity | [`SharedId`], [`SharedChildOf`], [`SharedMap`] |
//! | react to players who come and go, or to the passing of time | [`Joined`], [`Left`], [`Tick`] |
//! | share a picture or a file | [`Blob`] |
//! | keep a value secret, or roll dice among players who may cheat | [`Hidden`], [`JointRoll`] |
//!
//! Handlers run in a separate Bevy world, which contains only the types that the game has registered. That world has no
//! clock, no input and no assets. The app's own world receives the results as ordinary entities and resources, which
//! are called *replicas*. A handler has to compute the same result in every app, and [Writing
//! handlers](crate#writing-handlers) lists what to avoid.
//!
//! A shared value keeps only what it serializes. After each command, the changed values are encoded and decoded again.
//! So an app that has run every command has exactly the same state as an app that has just joined and received the
//! state as bytes. A rejected command changes nothing.

mod arrival;
mod change;
pub(crate) mod delta;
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
pub use execution::inputs::{Archived, Joined, Left, Tick, Withhold};
pub(crate) use execution::inputs::{Presence, Seats, UPGRADE, presence};
pub(crate) use execution::lasting_ids::Age;
pub(crate) use execution::load::Load;
pub(crate) use execution::presence::COUCH;
pub(crate) use for_app::Requirements;
pub use handlers::decided::Decided;
#[doc(hidden)]
pub use handlers::handler::CommandHandler;
pub(crate) use handlers::handler::CommandValue;
#[doc(hidden)]
pub use handlers::handler_param::{HandlerParam, SharedData, SharedFilter};
pub use handlers::lookup::Lookup;
pub use handlers::random::Random;
pub(crate) use handlers::recorder::Trigger;
#[doc(hidden)]
pub use handlers::reject::REASON_BYTES_MAX;
pub use handlers::reject::{OrReject, Reject};
pub use handlers::room_commands::RoomCommands;
#[doc(hidden)]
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
#[doc(hidden)]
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
#[doc(hidden)]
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
