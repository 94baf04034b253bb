//! *Internals.* Raft as a pure state machine: inputs in, effects out.
//!
//! This module knows nothing about Bevy, the network, the disk or the clock. Time is an argument and randomness comes
//! from a seed, so the same inputs give the same effects on every machine.
//!
//! Section numbers such as §3.4 refer to Diego Ongaro's dissertation, *Consensus: Bridging Theory and Practice*.
#![deny(clippy::disallowed_methods, clippy::disallowed_types)]

mod apply;
mod autopilot;
mod backpressure;
mod blocked;
mod branches;
mod candidate_catch_up;
mod compaction;
mod config;
mod dice;
mod early_commit;
mod election;
mod entries;
mod entry;
mod follower;
mod forwarding;
mod ids;
mod inflight;
mod input_and_effect;
mod kept;
mod kept_ids;
mod leave;
mod ledger;
mod log;
mod membership;
mod membership_change;
mod membership_request;
mod message;
mod mistakes;
mod moment;
mod mutant;
mod node;
mod outbox;
mod past;
mod pending_writes;
mod persistent_state;
mod priority;
mod progress;
mod snapshot_transfer;
mod step;

mod adaptive_timeouts;
mod quorum;
mod reads;
mod receive;
mod replica;
mod replication;
mod role;
mod rounds;
mod sessions;
mod shipment;
mod snapshot;
mod snapshot_fetch;
mod status;
mod term_limit;
mod trace;
mod transfer;
mod twins;
mod viewers;
mod welcome;
mod window;

pub use backpressure::Queue;
pub use blocked::Blocked;
pub use config::Config;
pub(crate) use dice::Dice;
pub use entries::Entries;
pub use entry::{COMMAND_BYTES_MAX, Command, Entry, Payload};
pub use ids::{LogIndex, LogPosition, LogTime, NodeId, ReadId, Serial, Term, WriteId};
pub use input_and_effect::{Applied, Batch, Effect, Input, Joiner, NotAccepted};
pub(crate) use kept::{Kept, KeptId};
pub(crate) use kept_ids::{IdRange, KeptIds};
pub(crate) use ledger::{Founding, Ledger, Rule, Ruling};
pub use membership::{InvitationKeys, MEMBERS_MAX, Member, Membership, Permission, Standing};
pub use membership_change::ChangeRefused;
pub use membership_request::{ChangeForbidden, MemberChange, MembershipRequest};
pub use message::{Marked, Message, MessageBody};
pub use moment::Moment;
#[cfg(feature = "playtest")]
pub use mutant::{BranchMutant, Mutant};
pub use node::Node;
pub(crate) use past::{Past, Verdict};
pub use persistent_state::{Ballot, Durable, Write};
pub use priority::PRIORITY_DEFAULT;
#[cfg(feature = "webrtc")]
pub(crate) use replica::Replica;
pub(crate) use replica::Stretch;
pub use sessions::{ClientSessions, Decision, RECENT_MAX, Rejection};
pub(crate) use snapshot::SnapshotImage;
pub use snapshot::{Digest, SNAPSHOT_BYTES_MAX, Snapshot};
pub use snapshot_fetch::WantedSnapshot;
pub use status::{Follower, Role, Status, Trouble};
pub use trace::{Action, Reason, Step};

#[doc(hidden)]
#[allow(deprecated)]
pub use crate::compat::names::{Deed, Holdup, Load, RaftSessions as Sessions, Refusal, Rejected, RoleKind, Why};

#[cfg(not(feature = "playtest"))]
pub(crate) use mutant::{BranchMutant, Mutant};
