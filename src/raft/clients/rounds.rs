//! Rounds of heartbeats, with which a leader confirms that it still led when a read was requested (§6.4).
//!
//! A round is one heartbeat to every voter. Its number comes back in the replies. If a majority answers a round or a
//! later one, no other leader had been elected when that round began. Earlier messages never count, even if they were
//! delayed or duplicated.

use crate::raft::{LogIndex, NodeId};
use std::collections::{BTreeMap, VecDeque};

/// The maximum number of rounds in progress. Questions that arrive in the meantime share the next round.
pub(in crate::raft) const ROUNDS_MAX: usize = 4;

/// A leader's rounds and the questions they answer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Rounds {
    last: u64,
    /// Each member's last question, for the next round. One answer covers all of the member's earlier questions.
    asked: BTreeMap<NodeId, u64>,
    in_progress: VecDeque<Round>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Round {
    number: u64,
    /// The read index that answers its questions.
    pub index: LogIndex,
    /// Each member's last question.
    pub asked: BTreeMap<NodeId, u64>,
}

impl Rounds {
    /// Returns the number of the last round.
    pub fn last(&self) -> u64 {
        self.last
    }

    /// Returns whether questions are waiting for the next round.
    pub fn has_questions(&self) -> bool {
        !self.asked.is_empty()
    }

    pub fn in_progress(&self) -> usize {
        self.in_progress.len()
    }

    pub fn ask(&mut self, member: NodeId, question: u64) {
        let last = self.asked.entry(member).or_default();
        *last = question.max(*last);
    }

    /// Begins a round for all open questions. Returns false if there are none, or if too many rounds are in progress.
    pub fn begin(&mut self, index: LogIndex) -> bool {
        if self.asked.is_empty() || self.in_progress.len() >= ROUNDS_MAX {
            return false;
        }
        self.last += 1;
        let asked = std::mem::take(&mut self.asked);
        self.in_progress.push_back(Round { number: self.last, index, asked });
        true
    }

    /// Removes a completed round, given the last round that a majority has answered.
    pub fn finish(&mut self, answered: u64) -> Option<Round> {
        self.in_progress.pop_front_if(|round| round.number <= answered)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ME: NodeId = NodeId(1);

    #[test]
    fn each_round_answers_a_member_once() {
        let mut rounds = Rounds::default();
        [3, 7, 5].into_iter().for_each(|question| rounds.ask(ME, question));
        assert!(rounds.begin(LogIndex(1)));
        assert!(!rounds.begin(LogIndex(1)), "there are no further questions");
        assert_eq!(rounds.finish(1).map(|round| round.asked), Some(BTreeMap::from([(ME, 7)])));
    }

    #[test]
    fn questions_share_a_round_while_too_many_are_in_progress() {
        let mut rounds = Rounds::default();
        let began = (0..100).filter(|question| {
            rounds.ask(ME, *question);
            rounds.begin(LogIndex(1))
        });
        assert_eq!(began.count(), ROUNDS_MAX);
        assert!(rounds.finish(1).is_some() && rounds.begin(LogIndex(1)));
    }
}
