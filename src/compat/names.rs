//! The names of the first release. Each module exports those that it had.
//!
//! A variant with a value can't have a second name. Its old name is a function instead: that still creates the variant,
//! and in a pattern, the compiler's warning says what to write.
#![allow(missing_docs, non_snake_case, non_upper_case_globals)]

use crate::{
    link,
    raft::{self, Action, Batch, Blocked, LogIndex, Node, NodeId, NotAccepted, Queue, Rejection, Role, Trouble},
    replicate::{AppWaker, Outcome},
    room::{self, ConsensusWorld, ProposeError, ReadError, RoomStatus},
};
use std::{ops::Deref, time::Duration};

#[deprecated = "write `AppWaker`"]
pub type AppBell = AppWaker;
#[deprecated = "write `raft::Action`"]
pub type Deed = Action;
#[deprecated = "write `raft::Blocked`"]
pub type Holdup = Blocked;
#[deprecated = "write `raft::Queue`"]
pub type Load = Queue;
#[deprecated = "write `raft::Rejection`"]
pub type Refusal = Rejection;
#[deprecated = "write `raft::NotAccepted`"]
pub type Rejected = NotAccepted;
#[deprecated = "write `raft::Role`"]
pub type RoleKind = Role;
#[deprecated = "write `raft::Reason`"]
pub type Why = raft::Reason;
#[deprecated = "write `raft::ClientSessions`"]
pub type RaftSessions = raft::ClientSessions;
#[deprecated = "write `link::PeerSessions`"]
pub type LinkSessions = link::PeerSessions;
#[deprecated = "write `link::LinkStats`"]
pub type SessionStats = link::LinkStats;
#[deprecated = "write `link::MISSING_GRACE`"]
pub const MISSING_PATIENCE: Duration = link::MISSING_GRACE;
#[deprecated = "write `link::ANNOUNCE_INTERVAL`"]
pub const RETELL_INTERVAL: Duration = link::ANNOUNCE_INTERVAL;
#[deprecated = "write `room::LEAVE_TIMEOUT`"]
pub const LEAVE_PATIENCE: Duration = room::LEAVE_TIMEOUT;

/// Declares deprecated names for variants.
macro_rules! variants {
    ($($owner:ident::$old:ident $(($value:ty))? => $new:ident, $note:literal;)*) => {
        $(#[doc(hidden)] impl $owner { variants!(@one $old $new $note $($value)?); })*
    };
    (@one $old:ident $new:ident $note:literal) => {
        #[deprecated = $note]
        pub const $old: Self = Self::$new;
    };
    (@one $old:ident $new:ident $note:literal $value:ty) => {
        #[deprecated = $note]
        pub fn $old(value: $value) -> Self {
            Self::$new(value)
        }
    };
}

variants! {
    Outcome::NotTaken(NotAccepted) => NotAccepted, "write `Outcome::NotAccepted`";
    ProposeError::Rejected(NotAccepted) => NotAccepted, "write `ProposeError::NotAccepted`";
    ReadError::Rejected(NotAccepted) => NotAccepted, "write `ReadError::NotAccepted`";
    ReadError::HeldUp(Blocked) => Blocked, "write `ReadError::Blocked`";
    Trouble::Unmade => SnapshotMissing, "write `Trouble::SnapshotMissing`";
    Action::Awake => WakeUp, "write `Action::WakeUp`";
    Action::Sound => PreVote, "write `Action::PreVote`";
    Action::Borrow(NodeId) => CatchUp, "write `Action::CatchUp`";
    Action::Take(LogIndex) => Receive, "write `Action::Receive`";
    Action::Drop(LogIndex) => Truncate, "write `Action::Truncate`";
    Action::HandOver(NodeId) => Transfer, "write `Action::Transfer`";
    Action::TellToCampaign(NodeId) => TimeoutNow, "write `Action::TimeoutNow`";
}

/// Declares deprecated names for methods without arguments.
macro_rules! methods {
    ($($owner:ident::$old:ident -> $result:ty => $new:ident, $note:literal;)*) => {$(
        #[doc(hidden)]
        impl $owner {
            #[deprecated = $note]
            pub fn $old(&self) -> $result {
                self.$new()
            }
        }
    )*};
}

methods! {
    AppWaker::ring -> () => wake, "write `wake`";
    Batch::refusal -> Option<Rejection> => rejection, "write `rejection`";
    ConsensusWorld::participant -> &Node => node, "write `node`";
    Node::holdup -> Option<Blocked> => blocked, "write `blocked`";
    Node::load -> impl Iterator<Item = Queue> => queues, "write `queues`";
    Node::patience -> Duration => election_timeout, "write `election_timeout`";
    Node::role_kind -> Role => role, "write `role`";
}

#[cfg(feature = "playtest")]
#[doc(hidden)]
impl crate::playtest::Simulation {
    #[deprecated = "write `traced`"]
    #[must_use]
    pub fn told(self) -> Self {
        self.traced()
    }
}

#[cfg(feature = "playtest")]
#[doc(hidden)]
impl crate::playtest::Cluster {
    #[deprecated = "this is only for the simulator's own faults"]
    pub fn bears_loss_of(&self, node: u64) -> bool {
        self.can_lose_store(node)
    }
}

/// The renamed field of a status. Programs create statuses, so these can't have it as a field of their own.
#[doc(hidden)]
#[non_exhaustive]
pub struct StatusFields {
    #[deprecated = "write `blocked`"]
    pub holdup: Option<Blocked>,
}

impl StatusFields {
    #[allow(deprecated)]
    fn of(blocked: Option<Blocked>) -> &'static Self {
        macro_rules! constants {
            ($($variant:ident)*) => {
                match blocked {
                    None => &Self { holdup: None },
                    $(Some(Blocked::$variant) => &Self { holdup: Some(Blocked::$variant) },)*
                }
            };
        }
        constants!(NoLeader NoEditor NotMember Forgotten NoAnswer NoMajority Full SnapshotMissing Transferring Behind)
    }
}

#[doc(hidden)]
impl Deref for RoomStatus {
    type Target = StatusFields;

    fn deref(&self) -> &StatusFields {
        StatusFields::of(self.blocked)
    }
}

#[doc(hidden)]
impl Deref for raft::Status {
    type Target = StatusFields;

    fn deref(&self) -> &StatusFields {
        StatusFields::of(self.blocked)
    }
}
