//! What a game uses: rooms, peers, commands, replicated state, and whispers.

mod app_ext;
mod app_waker;
mod apply;
mod archive;
#[cfg(feature = "assets")]
mod blob_assets;
mod blobs;
#[cfg(feature = "webrtc")]
mod broadcast;
mod builder;
mod command_handlers;
mod continue_as_new;
pub(crate) mod copies;
mod direction;
#[cfg(target_arch = "wasm32")]
mod failed_exit;
#[cfg(feature = "playtest")]
#[doc(hidden)]
pub mod fuzzing;
mod game_state;
mod going_on;
pub(crate) mod inspect;
mod leaving;
mod leftovers;
#[cfg(feature = "webrtc")]
mod lobby;
#[cfg(debug_assertions)]
mod local_changes;
mod log_problems;
mod machine;
mod members;
pub(crate) mod moments;
mod old_store;
mod online;
#[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
mod open_here;
mod outcomes;
mod pause;
mod peers;
mod pending;
mod phase;
pub(crate) mod placing;
mod plugin;
mod policies;
pub(crate) mod prediction;
mod private;
mod progress;
mod proposal;
#[cfg(feature = "playtest")]
mod provocation;
mod read;
pub(crate) mod recording;
mod reflect_core_types;
mod rejected_commands;
mod reports;
pub(crate) mod rerun;
pub(crate) mod revival;
mod roller;
mod room;
mod room_handle;
mod room_internals;
#[cfg(feature = "webrtc")]
mod saved_rooms;
mod saving;
mod second_world;
pub(crate) mod shared_state;
#[cfg(feature = "webrtc")]
mod solo;
mod start;
mod start_options;
mod state_events;
mod states;
mod upgrade;
mod voting;
mod whisper;
mod withheld;

pub(crate) use crate::state::SharedPause;
pub use app_ext::QuorumAppExt;
pub use app_waker::AppWaker;
pub use apply::ApplyBudget;
pub(crate) use apply::queue_updates;
pub use archive::{Archive, ArchivedCommand};
#[cfg(feature = "assets")]
pub use blob_assets::BlobAssetPlugin;
pub use blobs::{BlobError, BlobLoaded, BlobUnavailable};
pub use command_handlers::Committed;
pub(crate) use command_handlers::add_event;
pub use copies::{SharedEntities, SharedIn};
pub(crate) use direction::DirectionHooks;
pub use game_state::Parent;
pub use going_on::{Carried, CopyKept, GoOn, NewIdentity};
#[cfg(feature = "webrtc")]
pub use lobby::{ListedRoom, RoomList};
pub use peers::{Leader, LeaderChanged, Learner, LinkStats, Peer, PeerOf, Peers, Permitted, Voter};
pub use phase::RoomPhase;
pub(crate) use plugin::{BeforeExit, leave_at_exit};
pub use plugin::{QuorumPlugin, QuorumPlugins, QuorumSystems};
pub use private::{MessageError, Received, Undelivered};
pub use progress::CaughtUp;
pub(crate) use progress::is_settled;
pub use proposal::{Outcome, Proposal, Restored, Settled};
#[cfg(feature = "playtest")]
pub(crate) use provocation::{Provocation, RecentCommands};
pub use read::{Read, ReadDone};
#[cfg(feature = "playtest")]
pub(crate) use reports::show_executed;
pub use roller::Roller;
pub use room::{Room, RoomState, WhisperError};
pub use room_handle::RoomHandle;
pub use saving::{SaveLoaded, Saved};
#[cfg(feature = "playtest")]
pub(crate) use start::DrivenByHand;
pub use state_events::{Diverged, Rejoined, StateRestored};
pub use upgrade::{Upgrade, Upgraded};
pub use voting::VoteOpened;
pub use whisper::Whispered;
#[cfg(feature = "playtest")]
pub(crate) use whisper::Whispers;

pub use crate::{
    compat::{HasStart, IntoHandler},
    room::{Connection, RoomCopy, RoomSave, SaveError},
};
// Where the first release had it. A hidden path would make `cargo-semver-checks` take the trait for sealed.
#[doc(no_inline)]
pub use crate::state::Portable;
#[doc(hidden)]
#[allow(deprecated)]
pub use crate::{
    compat::{InFrame, names::AppBell},
    state::{NAME_BYTES_MAX, REASON_BYTES_MAX, Reject},
};
