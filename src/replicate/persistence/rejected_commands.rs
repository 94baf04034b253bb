//! The latest commands rejected by their handlers. They are part of the state, because an author whose command is
//! included in a snapshot can learn its outcome only from the snapshot.

use crate::{
    raft::{LogIndex, MEMBERS_MAX, NodeId, RECENT_MAX, Serial},
    replicate::Outcome,
    state::Reject,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The number of authors whose rejections are remembered: as many as can be members at the same time.
const AUTHORS_MAX: usize = MEMBERS_MAX;

/// The rejections among the last [`RECENT_MAX`] commands of each author. Consensus remembers its decisions for just as
/// long.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rejections {
    recent: BTreeMap<NodeId, VecDeque<Rejection>>,
    /// Rejections up to this index may be forgotten.
    forgotten: LogIndex,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Rejection {
    serial: Serial,
    index: LogIndex,
    reason: Reject,
}

impl Rejections {
    /// Records the result of the author's next command.
    pub fn record(&mut self, author: NodeId, serial: Serial, index: LogIndex, result: &Result<(), Reject>) {
        if let Some(recent) = self.recent.get_mut(&author) {
            // The serials of different runs can't be compared.
            let is_old =
                |old: &Rejection| old.serial.run() == serial.run() && old.serial.0 + RECENT_MAX as u64 <= serial.0;
            while recent.front().is_some_and(is_old) || recent.len() >= RECENT_MAX {
                recent.pop_front();
            }
            if recent.is_empty() {
                self.recent.remove(&author);
            }
        }
        if let Err(reason) = result {
            let rejection = Rejection { serial, index, reason: reason.clone() };
            self.recent.entry(author).or_default().push_back(rejection);
            self.forget_oldest_author();
        }
    }

    /// Returns the outcome of the author's command at `index`.
    pub fn outcome(&self, author: NodeId, serial: Serial, index: LogIndex) -> Outcome {
        let rejection = self.recent.get(&author).and_then(|recent| recent.iter().find(|it| it.serial == serial));
        match rejection {
            Some(rejection) => Outcome::of(index, Err(rejection.reason.clone())),
            None if index <= self.forgotten => Outcome::Unknown,
            None => Outcome::Committed(index),
        }
    }

    /// Returns the outcome of a command that is known to be rejected, by `index` at the latest.
    pub fn rejection(&self, author: NodeId, serial: Serial, index: LogIndex) -> Outcome {
        match self.outcome(author, serial, index) {
            Outcome::Committed(_) | Outcome::Unknown => {
                Outcome::of(index, Err(Reject::because("it doesn't fit what the others have done in the meantime")))
            }
            rejected => rejected,
        }
    }

    pub fn ids(&self) -> impl Iterator<Item = (NodeId, Serial)> {
        self.recent.iter().flat_map(|(author, recent)| recent.iter().map(|rejection| (*author, rejection.serial)))
    }

    /// Returns whether [`record`](Self::record) could have produced this value.
    pub fn is_valid(&self) -> bool {
        let valid = |recent: &VecDeque<Rejection>| {
            (1..=RECENT_MAX).contains(&recent.len()) && recent.iter().is_sorted_by(|a, b| a.index < b.index)
        };
        self.recent.len() <= AUTHORS_MAX && self.recent.values().all(valid)
    }

    /// If there are too many authors, forgets the one whose last rejection is the oldest.
    fn forget_oldest_author(&mut self) {
        if self.recent.len() <= AUTHORS_MAX {
            return;
        }
        let last = |recent: &VecDeque<Rejection>| recent.back().map_or(LogIndex(0), |rejection| rejection.index);
        if let Some((index, author)) = self.recent.iter().map(|(author, recent)| (last(recent), *author)).min() {
            self.recent.remove(&author);
            self.forgotten = self.forgotten.max(index);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADA: NodeId = NodeId(1);
    const BOB: NodeId = NodeId(2);

    fn full() -> Result<(), Reject> {
        Err(Reject::because("the board is full"))
    }

    #[test]
    fn a_rejection_is_remembered_for_as_long_as_the_authors_recent_commands() {
        let mut rejections = Rejections::default();
        rejections.record(ADA, Serial(7), LogIndex(70), &full());
        let rejected = Outcome::Rejected { index: LogIndex(70), reason: Reject::because("the board is full") };
        for serial in 8..7 + RECENT_MAX as u64 {
            rejections.record(ADA, Serial(serial), LogIndex(serial * 10), &Ok(()));
            assert_eq!(rejections.outcome(ADA, Serial(7), LogIndex(70)), rejected);
        }
        assert_eq!(rejections.outcome(ADA, Serial(8), LogIndex(80)), Outcome::Committed(LogIndex(80)));
        assert_eq!(rejections.outcome(BOB, Serial(7), LogIndex(81)), Outcome::Committed(LogIndex(81)));
        rejections.record(ADA, Serial(7 + RECENT_MAX as u64), LogIndex(1_000), &Ok(()));
        assert_eq!(rejections, Rejections::default());
    }

    #[test]
    fn a_forgotten_rejection_is_reported_as_unknown() {
        let mut rejections = Rejections::default();
        for author in 0..=AUTHORS_MAX as u64 {
            rejections.record(NodeId(author), Serial(1), LogIndex(author + 1), &full());
        }
        assert!(rejections.is_valid());
        assert_eq!(rejections.outcome(NodeId(0), Serial(1), LogIndex(1)), Outcome::Unknown);
        assert!(matches!(rejections.outcome(NodeId(1), Serial(1), LogIndex(2)), Outcome::Rejected { .. }));
    }
}
