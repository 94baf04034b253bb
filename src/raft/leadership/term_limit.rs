//! Limits how fast messages can raise a node's term.
//!
//! Terms are finite. A faulty peer could otherwise use them up with a single message, and the room could never elect a
//! leader again. Refusing such messages outright would split the room for good if one honest node had already accepted
//! a high term. Instead, the others follow at a limited speed.

use crate::raft::{Moment, Node, Term};
use std::time::Duration;

/// The maximum number of terms by which messages can raise a node's term within one period. Honest nodes campaign a few
/// times a second at most.
const TERMS_MAX: u64 = 1 << 20;
const PERIOD: Duration = Duration::from_secs(1);

/// The latest term that messages can lead to in the current period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct TermLimit {
    latest: Term,
    until: Moment,
}

impl Node {
    /// Returns the latest term that this node may enter now because of a message.
    pub(in crate::raft) fn reachable_term(&mut self) -> Term {
        if self.now >= self.term_limit.until {
            self.term_limit = TermLimit { latest: Term(self.term().0 + TERMS_MAX), until: self.now + PERIOD };
        }
        self.term_limit.latest
    }
}
