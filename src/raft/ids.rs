//! Raft's numbers, as types that can't be confused with one another.

use serde::{Deserialize, Serialize};
use std::fmt;

macro_rules! number {
    ($(#[$doc:meta])* $name:ident $(, shown by $special:ident)?) => {
        $(#[$doc])*
        #[derive(
            Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
        )]
        pub struct $name(pub u64);

        impl $name {
            /// Returns the number after this one.
            #[must_use]
            pub fn next(self) -> Self {
                Self(self.0 + 1)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                $(if let Some(text) = self.$special() {
                    return f.pad(&text);
                })?
                self.0.fmt(f)
            }
        }
    };
}

number! {
    /// The number of a period in which a room has at most one leader. Each election begins a new term, and the term
    /// before the first election is zero.
    ///
    /// In a room that goes on without a majority, a term displays with the last digits of its [branch](Self::branch),
    /// for example as `2@9f3a`.
    Term, shown by with_branch
}
number! {
    /// A position in a room's log, which is the ordered list of the room's commands and other entries. The first entry
    /// has the index 1.
    LogIndex
}
number! {
    /// The number of a command among its author's commands: 1, 2, 3 and so on, without gaps.
    Serial
}
number! {
    /// The number of a write to the store. Writes become durable in this order.
    WriteId
}
number! {
    /// The number that a caller gives to a read.
    ReadId
}
number! {
    /// The room's time in milliseconds, which is the same for a command in every app. It starts at zero when the room
    /// is opened, and passes only while the room has a leader.
    LogTime
}

/// Greater numbers are invalid in messages: no room lives long enough to reach them.
const NUMBER_MAX: u64 = 1 << 62;

impl Term {
    pub(super) const MAX: Self = Self(NUMBER_MAX);

    fn with_branch(self) -> Option<String> {
        self.is_branching().then(|| format!("{}@{:x}", self.in_branch(), self.branch() as u16))
    }
}

impl LogIndex {
    pub(super) const MAX: Self = Self(NUMBER_MAX);
}

impl Serial {
    pub(super) const MAX: Self = Self(NUMBER_MAX);
}

/// The id of a member of a room, which games use to identify a player. This app's own id is `room.status().node`.
///
/// The id is derived from the member's key, and doesn't change while the member's store exists.
///
/// ```
/// # use bevy_quorum::raft::NodeId;
/// assert_eq!(NodeId(0xbeef).to_string(), "000000000000beef");
/// ```
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId(pub u64);

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "NodeId({self})")
    }
}

/// The term and index of an entry.
///
/// Positions are ordered by the vote rule (§3.6.1): the later term wins, then the greater index. So the newer of two
/// logs is the one whose last position is greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct LogPosition {
    /// The term of the entry.
    pub term: Term,
    /// Its index.
    pub index: LogIndex,
}
