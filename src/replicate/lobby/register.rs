//! A value that a room's editors share outside of the log, which viewers read.
//!
//! One editor, the *keeper*, acts on the value and sends it to the others. When the keeper is gone, each of them takes
//! over, and the highest claim wins.

use crate::raft::{LogIndex, Moment, NodeId};
use serde::{Deserialize, Serialize};
use std::{cmp::Reverse, time::Duration};

/// How often the value is sent again, for editors that have restarted unnoticed.
const REPEAT_INTERVAL: Duration = Duration::from_secs(5);

/// A change outranks any takeover, so that an editor who was cut off can't undo it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Claim {
    /// That of the invitation. A renewal ends the value.
    pub epoch: u32,
    changes: u32,
    /// The commit index at the last change. A newcomer that hasn't heard of the value yet doesn't replace it.
    since: Reverse<LogIndex>,
    pub takeovers: u32,
    /// Whether the keeper can be found on the local network, which a page can't.
    is_announced: bool,
    pub keeper: NodeId,
}

pub struct Register<T> {
    pub held: Option<(Claim, T)>,
    /// The editors that were linked at the last review.
    linked: Vec<NodeId>,
    repeat_at: Moment,
}

impl<T> Default for Register<T> {
    fn default() -> Self {
        Self { held: None, linked: Vec::new(), repeat_at: Moment::ZERO }
    }
}

impl<T> Register<T> {
    pub fn get(&self, epoch: u32) -> Option<&T> {
        self.held.as_ref().filter(|(claim, _)| claim.epoch == epoch).map(|(_, value)| value)
    }

    /// Changes the value, which makes `me` its keeper.
    pub fn set(&mut self, me: NodeId, epoch: u32, commit: LogIndex, value: T) {
        let changes = self.held.as_ref().map_or(0, |(claim, _)| claim.changes.saturating_add(1));
        (self.held, self.repeat_at) = (
            Some((
                Claim { epoch, changes, since: Reverse(commit), takeovers: 0, is_announced: false, keeper: me },
                value,
            )),
            Moment::ZERO,
        );
    }

    pub fn receive(&mut self, now: Moment, claim: Claim, value: T) {
        if self.held.as_ref().is_none_or(|(own, _)| claim > *own) {
            (self.held, self.repeat_at) = (Some((claim, value)), now + REPEAT_INTERVAL);
        }
    }

    /// Takes over if the keeper isn't among the `linked` editors, or is harder to find. Returns those to send the value to.
    pub fn review(
        &mut self,
        now: Moment,
        (me, is_announced): (NodeId, bool),
        epoch: u32,
        linked: &[NodeId],
    ) -> Vec<NodeId> {
        self.held.take_if(|(claim, _)| claim.epoch < epoch);
        let Some((claim, _)) = &mut self.held else { return Vec::new() };
        let (before, mut is_due) = (std::mem::replace(&mut self.linked, linked.into()), now >= self.repeat_at);
        let is_gone = !linked.contains(&claim.keeper) && (is_due || before.contains(&claim.keeper));
        if claim.keeper != me && (is_gone || (is_announced && !claim.is_announced)) {
            (claim.keeper, claim.takeovers, is_due) = (me, claim.takeovers.saturating_add(1), true);
        }
        if claim.keeper == me {
            claim.is_announced = is_announced;
        }
        if is_due {
            self.repeat_at = now + REPEAT_INTERVAL;
        }
        let needs_it = |other: &NodeId| [me, *other].contains(&claim.keeper) && (is_due || !before.contains(other));
        linked.iter().copied().filter(needs_it).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lets each group talk for a while, and returns everybody's keeper and value.
    fn settle(all: &mut [Register<char>; 3], now: &mut Moment, groups: &[&[u64]]) -> [(u64, char); 3] {
        for (group, me) in groups.repeat(3).iter().flat_map(|group| group.iter().map(move |me| (group, *me))) {
            *now = *now + REPEAT_INTERVAL;
            let linked = Vec::from_iter(group.iter().copied().filter(|other| *other != me).map(NodeId));
            for to in all[me as usize].review(*now, (NodeId(me), me < 2), 0, &linked) {
                let (claim, value) = all[me as usize].held.expect("it has something to send");
                all[to.0 as usize].receive(*now, claim, value);
            }
        }
        all.each_ref().map(|it| it.held.map_or((9, ' '), |(claim, value)| (claim.keeper.0, value)))
    }

    #[test]
    fn a_value_outlives_its_keeper_and_an_editor_who_was_cut_off_undoes_nothing() {
        let (all, mut now): (&mut [Register<char>; 3], _) = (&mut Default::default(), Moment::ZERO);
        all[0].set(NodeId(0), 0, LogIndex(1), 'a');
        all[1].set(NodeId(1), 0, LogIndex(2), 'x');
        assert_eq!(settle(all, &mut now, &[&[0, 1, 2]]), [(0, 'a'); 3]);
        all[0] = Register::default();
        assert_eq!(settle(all, &mut now, &[&[0, 1, 2]]), [(0, 'a'); 3], "the keeper has restarted");
        all[0].set(NodeId(0), 0, LogIndex(1), 'b');
        assert_eq!(settle(all, &mut now, &[&[0], &[1, 2]]), [(0, 'b'), (1, 'a'), (1, 'a')]);
        assert_eq!(settle(all, &mut now, &[&[0, 1, 2]]), [(0, 'b'); 3]);
        all[2].set(NodeId(2), 0, LogIndex(1), 'c');
        assert_eq!(settle(all, &mut now, &[&[0, 1, 2]]), [(0, 'c'); 3], "the third editor is a page");
        assert_eq!(all[0].get(1), None);
    }
}
