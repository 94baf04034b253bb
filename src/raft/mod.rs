//! The ids, permissions and settings of a room's members.
//!
//! # Internals
//!
//! Games need nothing of what follows.
//!
//! Raft as a pure state machine: inputs in, effects out.
//!
//! This module knows nothing about Bevy, the network, the disk or the clock. Time is an argument and randomness comes
//! from a seed, so the same inputs give the same effects on every machine.
//!
//! Section numbers such as §3.4 refer to Diego Ongaro's dissertation, *Consensus: Bridging Theory and Practice*.
#![deny(clippy::disallowed_methods, clippy::disallowed_types)]

mod branching;
mod clients;
mod config;
mod dice;
mod ids;
mod input_and_effect;
mod leadership;
mod log_replication;
mod members;
mod message;
mod mistakes;
mod moment;
mod mutant;
mod node;
mod persistence;
mod snapshots;
mod step;

mod receive;
mod role;
mod status;
mod trace;

pub(crate) use branching::kept::{Kept, KeptId};
pub(crate) use branching::kept_ids::{IdRange, KeptIds};
pub(crate) use branching::ledger::{Founding, Ledger, Rule, Ruling};
pub(crate) use branching::past::{Past, Verdict};
#[doc(hidden)]
pub use clients::backpressure::Queue;
pub use clients::blocked::Blocked;
#[doc(hidden)]
pub use clients::sessions::{ClientSessions, Decision, RECENT_MAX, Rejection};
pub use config::Config;
pub(crate) use dice::Dice;
pub use ids::{LogIndex, LogTime, NodeId, Serial, Term};
#[doc(hidden)]
pub use ids::{LogPosition, ReadId, WriteId};
pub use input_and_effect::NotAccepted;
#[doc(hidden)]
pub use input_and_effect::{Applied, Batch, Effect, Input, Joiner};
#[doc(hidden)]
pub use leadership::priority::PRIORITY_DEFAULT;
#[cfg(feature = "webrtc")]
pub(crate) use log_replication::replica::Replica;
pub(crate) use log_replication::replica::Stretch;
#[doc(hidden)]
pub use members::membership::MEMBERS_MAX;
pub use members::membership::Permission;
#[doc(hidden)]
pub use members::membership::{InvitationKeys, Member, Membership, Standing};
#[doc(hidden)]
pub use members::membership_change::ChangeRefused;
pub use members::membership_request::ChangeForbidden;
#[doc(hidden)]
pub use members::membership_request::{MemberChange, MembershipRequest};
#[doc(hidden)]
pub use message::{Marked, Message, MessageBody};
#[doc(hidden)]
pub use moment::Moment;
#[cfg(feature = "playtest")]
#[doc(hidden)]
pub use mutant::{BranchMutant, Mutant};
#[doc(hidden)]
pub use node::Node;
#[doc(hidden)]
pub use persistence::entries::Entries;
pub use persistence::entry::COMMAND_BYTES_MAX;
#[doc(hidden)]
pub use persistence::entry::{Command, Entry, Payload};
#[doc(hidden)]
pub use persistence::persistent_state::{Ballot, Durable, Write};
pub(crate) use snapshots::cutoff::CutoffNote;
pub(crate) use snapshots::snapshot::SnapshotImage;
#[doc(hidden)]
pub use snapshots::snapshot::{Digest, SNAPSHOT_BYTES_MAX, Snapshot};
#[doc(hidden)]
pub use snapshots::snapshot_fetch::WantedSnapshot;
#[doc(hidden)]
pub use status::{Follower, Status};
pub use status::{Role, Trouble};
#[doc(hidden)]
pub use trace::{Action, Reason, Step};

#[cfg(not(feature = "playtest"))]
pub(crate) use mutant::{BranchMutant, Mutant};
