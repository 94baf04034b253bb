//! Keeps the commands that a node has had before it met a member from that member.
//!
//! Carrying them would put them into everybody's log. So the node carries them in *seclusion*: on a branch of its own that
//! nobody may enter until the game has withheld its past. That cutoff raises the branch's rank, and the others then follow.

use super::{Branches, BranchingItem};
use crate::raft::{Kept, KeptIds, Ledger, LogPosition, MEMBERS_MAX, Moment, Node, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// A node that has met more members than this forgets the former ones.
const KNOWN_MAX: usize = 4 * MEMBERS_MAX;

/// What a node notes in a room that withholds its past.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Privacy {
    /// The members that it has met, and the commands that it had when it met the latest of them.
    known: BTreeSet<NodeId>,
    private: KeptIds,
    /// While it is secluded: the commands that its branch had before.
    secluded_after: Option<KeptIds>,
    /// The work before the cutoffs that it has passed.
    pub withheld: KeptIds,
    /// How far a leader has cleared the log, if this node is a witness.
    pub cleared: Option<LogPosition>,
}

impl Privacy {
    pub fn is_secluded(&self) -> bool {
        self.secluded_after.is_some()
    }

    /// Returns whether a command may be carried on the present branch.
    pub(super) fn may_carry(&self, kept: &Kept) -> bool {
        self.is_secluded() || kept.past.is_none() || !self.private.contains(kept.id())
    }

    /// Returns whether a command in the journal is neither lent nor saved. A chore can name the blob of an erased picture.
    pub fn withholds(&self, kept: &Kept) -> bool {
        !self.withheld.is_empty() && (self.withheld.contains(kept.id()) || !kept.serial.is_lasting())
    }
}

impl Branches {
    /// Returns whether the next command to carry is private.
    pub(super) fn needs_seclusion(&self) -> bool {
        self.carrier.next_to_carry().is_some_and(|kept| !self.shelf.privacy().may_carry(kept))
    }

    /// Returns whether commands are still to come that may need what a cutoff would remove.
    pub fn is_amid_merge(&self, now: Moment, node: &Node) -> bool {
        self.carrier.is_carrying()
            || (self.shelf.privacy().is_secluded() && !(self.arrival.has_arrived && self.carrier.is_idle()))
            || self.meeting.neighbours.fellows(now, node).any(|(_, it)| it.is_carrying)
    }

    /// Call this once the game has withheld all that was carried, or has found it `is_harmless`.
    pub fn end_seclusion(&mut self, node: &Node, is_harmless: bool) {
        self.shelf.change_privacy(|privacy| {
            // Without a cutoff, the other branch may win again.
            if let Some(before) = privacy.secluded_after.take().filter(|_| is_harmless) {
                privacy.private = privacy.private.without(&decided(node).without(&before));
            }
        });
    }
}

impl BranchingItem<'_, '_> {
    pub(super) fn note_new_members(&mut self) {
        let (node, branches) = (&self.node.0, &mut *self.branches);
        let others = || node.committed_membership().1.members.keys().filter(|member| **member != node.id());
        if !node.config().holds_newcomers || others().all(|member| branches.shelf.privacy().known.contains(member)) {
            return;
        }
        let journaled = branches.carrier.journal.commands().filter(|kept| kept.past.is_some()).map(Kept::id).collect();
        branches.shelf.change_privacy(|privacy| {
            if privacy.known.len() > KNOWN_MAX {
                privacy.known.clear();
            }
            privacy.known.extend(others());
            privacy.private.add(&journaled);
            privacy.private.add(&decided(node));
        });
    }

    /// Founds a branch if it is this node's turn to carry private commands. Returns whether it has.
    pub(super) fn seclude(&mut self, now: Moment) -> bool {
        let (node, meeting) = (&self.node.0, &self.branches.meeting);
        // Another member of this node's group may be carrying the same commands.
        let may_be_needless =
            || meeting.asked.is_some() || meeting.neighbours.rivals(now, node).any(|it| it.1.is_carrying);
        let is_due = self.branches.needs_seclusion() && self.has_turn(now) && !may_be_needless();
        let Some(rule) = self.branches.rule().filter(|_| is_due) else { return false };
        let node = &mut self.node.0;
        self.branches.shelf.change_privacy(|privacy| privacy.secluded_after = Some(decided(node)));
        node.seclude(true);
        self.branches.found(now, node, rule, false);
        true
    }
}

fn decided(node: &Node) -> KeptIds {
    node.ledger().map(Ledger::ids).unwrap_or_default()
}
