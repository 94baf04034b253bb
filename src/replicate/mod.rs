//! Rooms as a game sees them: entering and leaving, proposing commands, and learning what has happened.
//!
//! A *room* is a group of players with one shared state, which consists of entities and resources. Every app in the
//! room has *replicas* of them, which are ordinary Bevy entities and resources. Add [`QuorumPlugins`] to the app. Spawn
//! a [`Room`] to enter a room, and despawn that entity to leave.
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
//! # How a command changes the state
//!
//! 1. The game registers its shared types, and a *handler* for each type of command, with the methods of
//!    [`QuorumAppExt`].
//! 2. A system calls [`Room::propose`] with a command.
//! 3. The room's *leader*, which is one of the players' apps, adds the command to the room's *log*. The command is
//!    *committed* once a majority of the voting members have stored it.
//! 4. Every app runs the command's handler, in the order of the log, and updates its replicas. If the handler accepts
//!    the command, every app gets a [`Committed`] event.
//! 5. The app that proposed the command gets a [`Settled`] event with the [`Outcome`].
//!
//! The module [`state`](crate::state) has the types that handlers work with. A game can also share what its ordinary
//! systems change, without any handlers; see [`sync`](crate::sync).
//!
//! # Finding what you need
//!
//! The events in this module are triggered on the room's entity. Receive them with observers, as in the example above.
//!
//! | To … | use … |
//! |---|---|
//! | show whether the room works | the components [`RoomState`] and [`Connection`] on the room's entity |
//! | run systems only inside a room | the state [`RoomPhase`], or the event [`CaughtUp`] |
//! | find the entity for a shared id | [`SharedEntities`] |
//! | list the other players | entities with [`Peer`] |
//! | send something that isn't shared state | [`Room::whisper`] and [`Whispered`], or [`Room::send_to`] and [`Received`] |
//! | share files | [`Room::add_blob`] and [`BlobLoaded`] |
//! | keep playing without a majority | [`GoOn`], and the events [`Rejoined`], [`Carried`] and [`CopyKept`] |
//! | save and load a world | [`Room::save`], [`Room::load`], and the events [`Saved`] and [`SaveLoaded`] |
//! | notice a handler that isn't deterministic | the event [`Diverged`] |
//!
//! [Choosing a room](crate::guide::choosing) compares the kinds of room.

// The page of `Room` lists its `impl` blocks in the order of these modules, so the common methods come first. The blank
// lines keep rustfmt from sorting them.
mod ways_in;

mod room;

pub(crate) mod persistence;

mod membership;

mod side_channels;

#[cfg(feature = "webrtc")]
mod lobby;

pub(crate) mod commands;

mod app_ext;
pub(crate) mod app_state;
mod app_waker;
mod apply;
mod entering;
#[cfg(target_arch = "wasm32")]
mod failed_exit;
#[cfg(feature = "playtest")]
#[doc(hidden)]
pub mod fuzzing;
pub(crate) mod inspect;
mod log_problems;
mod machine;
mod peers;
mod plugin;
#[cfg(feature = "playtest")]
mod provocation;
pub(crate) mod recording;
mod reflect_core_types;
mod room_handle;
mod room_internals;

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
pub use peers::{Leader, LeaderChanged, Learner, Peer, PeerOf, Peers, Permitted, Voter};
pub use persistence::archive::{Archive, ArchivedCommand};
pub use persistence::game_state::Parent;
pub use persistence::going_on::{Carried, CopyKept, GoOn, NewIdentity};
pub use persistence::saving::{SaveLoaded, Saved};
#[doc(hidden)]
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

#[doc(no_inline)]
pub use crate::link::LinkStats;
pub use crate::migrate::upgrade::{Upgrade, Upgraded};
pub use crate::room::{Connection, RoomCopy, RoomSave, SaveError};
