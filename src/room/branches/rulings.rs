//! Repeats an owner's decisions about members on the branches that haven't had them.

use super::{Branches, BranchingItem};
use crate::raft::{MEMBERS_MAX, MemberChange, Membership, Moment, Node, Ruling};
use serde::{Deserialize, Serialize};

/// What this node has last decided about one member.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct OwnRuling {
    id: Ruling,
    change: MemberChange,
    /// The fingerprint of the invitations at that time.
    invitations: u32,
}

impl OwnRuling {
    /// Returns whether this would give somebody a right that another owner may have taken away since, which renews the
    /// invitations.
    fn may_be_overruled(&self, membership: &Membership) -> bool {
        let MemberChange::Permit(member, permission) = self.change else { return false };
        let is_promotion = membership.members.get(&member).is_some_and(|it| it.permission < permission);
        is_promotion && membership.invitations.fingerprint() != self.invitations
    }
}

impl Branches {
    /// Remembers an owner's change, to repeat it on a branch that lacks it.
    pub fn remember(&mut self, node: &Node, change: MemberChange) {
        let Some(member) = change.member().filter(|_| self.has_rule(node)) else { return };
        let was_viewer = node.membership().members.get(&member).is_some_and(|it| !it.permission.may_edit());
        let revokes = !matches!(change, MemberChange::Permit(_, permission) if was_viewer || permission.may_edit());
        let revoked_epoch = self.invitation.filter(|_| revokes).map(|(epoch, _)| epoch);
        self.shelf.update(|record| record.revoked_epoch = record.revoked_epoch.max(revoked_epoch));
        self.add_ruling(change);
    }

    pub(super) fn add_ruling(&mut self, change: MemberChange) {
        let ruling = OwnRuling { id: Ruling(self.dice.roll()), change, invitations: self.carrier.invitations };
        self.shelf.note(|notes| {
            notes.rulings.retain(|earlier| earlier.change.member() != change.member());
            notes.rulings.insert(0, ruling);
            notes.rulings.truncate(MEMBERS_MAX);
        });
        self.arrival.has_recorded_rulings = false;
    }

    /// Returns the rulings that the node's branch hasn't had, the oldest first.
    fn lacking_rulings(&self, node: &Node) -> Vec<OwnRuling> {
        let chronicle = node.ledger().and_then(|ledger| ledger.chronicle.as_ref());
        let is_lacking = |ruling: &OwnRuling| chronicle.is_none_or(|it| !it.rulings.contains(&ruling.id));
        self.shelf.notes().rulings.iter().rev().copied().filter(is_lacking).collect()
    }

    /// Returns what to request for a change now. A branch that lacks a removed member would still admit it, so its
    /// invitations are renewed first.
    pub fn next_step_of(&self, change: MemberChange, membership: &Membership) -> MemberChange {
        let is_absent = change.member().is_some_and(|member| !membership.members.contains_key(&member));
        let can_enter = Some(membership.invitations.epoch) <= self.shelf.record().revoked_epoch;
        if is_absent && can_enter { MemberChange::RenewInvitations } else { change }
    }
}

impl BranchingItem<'_, '_> {
    pub(super) fn repeat_rulings(&mut self) {
        let (_, membership) = self.node.0.committed_membership();
        for ruling in self.branches.lacking_rulings(&self.node.0) {
            if !ruling.may_be_overruled(membership) {
                self.members.request(ruling.change);
            }
        }
    }

    /// Tells the branch which rulings it has had, once their changes are committed.
    pub(super) fn record_rulings(&mut self, now: Moment) {
        if self.members.is_idle() && !std::mem::replace(&mut self.branches.arrival.has_recorded_rulings, true) {
            for ruling in self.branches.lacking_rulings(&self.node.0) {
                self.node.0.enqueue_at(now, ruling.id.seal());
            }
        }
    }
}
