//! Rooms as a game sees them: entering and leaving, proposing commands, and learning what has happened.
//!
//! Add [`QuorumPlugins`] to the app. Spawn a [`Room`] to enter a room, and despawn that entity to leave.
//!
//! ```
//! use bevy::prelude::*;
//! use bevy_quorum::game::*;
//!
//! fn enter(mut commands: Commands) {
//!     commands.spawn(Room::solo().or_resume("my-world").lasting());
//! }
//!
//! /// The app now has the room's present state, so the loading screen can go.
//! fn greet(_: On<CaughtUp>) {
//!     info!("welcome");
//! }
//!
//! App::new().add_plugins(QuorumPlugins).add_systems(Startup, enter).add_observer(greet);
//! ```
//!
//! | To … | use … |
//! |---|---|
//! | register commands and the types that their handlers change | [`QuorumAppExt`] |
//! | show whether the room works | the components [`RoomState`] and [`Connection`] on the room's entity |
//! | run systems only inside a room | the state [`RoomPhase`] |
//! | follow a command | the component [`Proposal`], and the events [`Committed`] and [`Settled`] |
//! | list the other players | entities with [`Peer`] |
//! | keep playing without a majority | [`GoOn`], and the events [`Rejoined`], [`Carried`] and [`CopyKept`] |
//! | save and load a world | [`Room::save`], [`Room::load`], and the events [`Saved`] and [`SaveLoaded`] |
//!
//! [Choosing a room](crate::guide::choosing) compares the kinds of room.

mod app_ext;
pub(crate) mod app_state;
mod app_waker;
mod apply;
pub(crate) mod commands;
mod entering;
#[cfg(target_arch = "wasm32")]
mod failed_exit;
#[cfg(feature = "playtest")]
#[doc(hidden)]
pub mod fuzzing;
pub(crate) mod inspect;
#[cfg(feature = "webrtc")]
mod lobby;
mod log_problems;
mod machine;
mod membership;
mod peers;
pub(crate) mod persistence;
mod plugin;
#[cfg(feature = "playtest")]
mod provocation;
pub(crate) mod recording;
mod reflect_core_types;
mod room;
mod room_handle;
mod room_internals;
mod side_channels;

pub(crate) use crate::state::SharedPause;
pub use app_ext::QuorumAppExt;
pub(crate) use app_state::direction::DirectionHooks;
pub use app_state::replicas::{SharedEntities, SharedIn};
#[cfg(feature = "playtest")]
pub(crate) use app_state::reports::show_executed;
pub use app_state::state_events::{Diverged, Rejoined, StateRestored};
pub use app_waker::AppWaker;
pub use apply::{ApplyBudget, Behind};
pub(crate) use apply::{fail, queue_updates};
pub use commands::command_handlers::Committed;
pub(crate) use commands::command_handlers::add_event;
pub use commands::proposal::{Outcome, Proposal, Restored, Settled};
pub use commands::read::{Read, ReadDone};
pub use commands::roller::Roller;
pub(crate) use entering::phase;
pub use entering::phase::RoomPhase;
pub use entering::player_key::PlayerKey;
pub use entering::progress::CaughtUp;
pub(crate) use entering::progress::is_settled;
#[cfg(feature = "playtest")]
pub(crate) use entering::start::DrivenByHand;
#[cfg(feature = "webrtc")]
pub use lobby::{ListedRoom, RoomList};
pub use membership::voting::VoteOpened;
pub use peers::{Leader, LeaderChanged, Learner, LinkStats, Peer, PeerOf, Peers, Permitted, Voter};
pub use persistence::archive::{Archive, ArchivedCommand};
pub use persistence::game_state::Parent;
pub use persistence::going_on::{Carried, CopyKept, GoOn, NewIdentity};
pub use persistence::saving::{SaveLoaded, Saved};
#[cfg_attr(not(with_internals), doc(hidden))]
pub use persistence::upgrade::{Upgrade, Upgraded};
#[cfg_attr(not(with_internals), doc(hidden))]
pub use plugin::QuorumPlugin;
pub(crate) use plugin::{BeforeExit, leave_at_exit};
pub use plugin::{QuorumPlugins, QuorumSystems};
#[cfg(feature = "playtest")]
pub(crate) use provocation::{Provocation, RecentCommands};
pub use room::{Room, RoomState, WhisperError};
pub use room_handle::RoomHandle;
#[cfg(feature = "assets")]
pub use side_channels::blob_assets::BlobAssetPlugin;
pub use side_channels::blobs::{BlobError, BlobLoaded, BlobUnavailable};
pub use side_channels::private::{MessageError, Received, Undelivered};
pub use side_channels::whisper::Whispered;
#[cfg(feature = "playtest")]
pub(crate) use side_channels::whisper::Whispers;

#[cfg_attr(not(with_internals), doc(hidden))]
pub use crate::compat::{HasStart, IntoHandler};
pub use crate::room::{Connection, RoomCopy, RoomSave, SaveError};
// Where the first release had it. A hidden path would make `cargo-semver-checks` take the trait for sealed.
#[doc(no_inline)]
pub use crate::state::Portable;
#[doc(hidden)]
#[allow(deprecated)]
pub use crate::{
    compat::{InFrame, names::AppBell},
    state::{NAME_BYTES_MAX, REASON_BYTES_MAX, Reject},
};
