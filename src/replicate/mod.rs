//! What a game uses: rooms, peers, commands, replicated state, and whispers.

mod app_ext;
mod app_waker;
mod apply;
mod archive;
mod background_task;
#[cfg(feature = "assets")]
mod blob_assets;
mod blobs;
mod builder;
mod command_handlers;
mod continue_as_new;
#[cfg(feature = "playtest")]
#[doc(hidden)]
pub mod fuzzing;
mod game_state;
#[cfg(debug_assertions)]
mod local_changes;
mod log_problems;
mod members;
mod peers;
mod pending;
mod phase;
mod plugin;
mod progress;
mod proposal;
#[cfg(feature = "playtest")]
mod provocation;
mod read;
mod reflect_core_types;
mod rejected_commands;
mod room;
mod room_handle;
pub(crate) mod shared_state;
mod snapshots;
mod start;
mod start_options;
mod upgrade;
mod whisper;

pub use app_ext::QuorumAppExt;
pub use app_waker::AppWaker;
pub use apply::ApplyBudget;
pub use archive::{Archive, ArchivedCommand};
#[cfg(feature = "assets")]
pub use blob_assets::BlobAssetPlugin;
pub use blobs::{BlobError, BlobLoaded, BlobUnavailable};
#[cfg(feature = "playtest")]
pub(crate) use command_handlers::CommandContext;
pub use command_handlers::Committed;
pub use game_state::Parent;
pub use peers::{Leader, LeaderChanged, Learner, LinkStats, Peer, PeerOf, Peers, Permitted, Voter};
pub use phase::RoomPhase;
pub use plugin::{QuorumPlugin, QuorumPlugins, QuorumSystems};
pub use progress::CaughtUp;
pub use proposal::{Outcome, Proposal, Restored, Settled};
#[cfg(feature = "playtest")]
pub(crate) use provocation::{Provocation, RecentCommands};
pub use read::{Read, ReadDone};
pub use room::{Room, RoomState, WhisperError};
pub use room_handle::RoomHandle;
pub use shared_state::{SharedEntities, SharedIn};
pub use snapshots::StateRestored;
#[cfg(feature = "playtest")]
pub(crate) use start::DrivenByHand;
pub use upgrade::{Upgrade, Upgraded};
pub use whisper::Whispered;
#[cfg(feature = "playtest")]
pub(crate) use whisper::Whispers;

pub use crate::compat::{HasStart, IntoHandler};
// Where the first release had it. A hidden path would make `cargo-semver-checks` take the trait for sealed.
#[doc(no_inline)]
pub use crate::state::Portable;
#[doc(hidden)]
#[allow(deprecated)]
pub use crate::{
    compat::{InFrame, names::AppBell},
    state::{NAME_BYTES_MAX, REASON_BYTES_MAX, Reject},
};
