//! Changes to the membership that people ask for: removing a member, changing its permission, renewing invitations.
//!
//! Any member can ask the leader for a change. It repeats its request until a committed configuration contains the
//! change, so a lost message or a new leader doesn't matter. The leader carries out requests one after another.

use crate::raft::{
    InvitationKeys, LogIndex, Membership, MessageBody, Moment, Node, NodeId, Permission, Standing, role::RoleState,
};
use serde::{Deserialize, Serialize};

/// A change to the membership that somebody asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum MemberChange {
    /// Removes a member. It needs a new invitation to come back.
    Remove(NodeId),
    /// Changes what a member may do.
    Permit(NodeId, Permission),
    /// Only replaces the invitations. The members stay.
    RenewInvitations,
}

/// A request for a change. It includes new keys for invitations, because those that a removed member knows are no
/// longer valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct MembershipRequest {
    /// The change.
    pub change: MemberChange,
    /// The keys of the next epoch. They are used only if the change needs new invitations.
    pub invitations: InvitationKeys,
}

/// Why this player may not change the room, for example by removing a member or by changing a member's permission.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum ChangeForbidden {
    /// The target isn't a member of the room, for example because somebody else has just removed it.
    #[error("this person is not a member of the room any more")]
    Unknown,
    /// This player is a viewer, and has to ask an editor or an owner.
    #[error("you can only view this room; ask somebody who can edit it")]
    ViewOnly,
    /// Only an owner may do this, so the player has to ask one. Changing an owner or making a new one always needs an
    /// owner. So does changing other members in a room with `Room::only_owners_remove`, or in one that goes on without
    /// a majority.
    #[error("only an owner of the room can do this")]
    NotOwner,
}

impl MemberChange {
    /// Returns the member that this removes or changes.
    pub(crate) fn member(self) -> Option<NodeId> {
        match self {
            Self::Remove(node) | Self::Permit(node, _) => Some(node),
            Self::RenewInvitations => None,
        }
    }

    /// Returns whether this removes somebody other than `author`, or changes what they may do.
    pub(crate) fn concerns_others(self, author: NodeId) -> bool {
        self.member().is_some_and(|member| member != author)
    }

    /// Checks that somebody with the permission of `author` may make this change. `permission_of` returns the
    /// permission of the member to change.
    ///
    /// # Errors
    /// Returns an error if the author lacks the permission, or if there is no such member.
    pub(crate) fn check(
        self,
        author: Option<Permission>,
        permission_of: impl Fn(NodeId) -> Option<Permission>,
    ) -> Result<(), ChangeForbidden> {
        let author = author.filter(|author| author.may_edit()).ok_or(ChangeForbidden::ViewOnly)?;
        let needed = match self {
            Self::Remove(node) => permission_of(node).ok_or(ChangeForbidden::Unknown)?,
            Self::Permit(node, new) => permission_of(node).ok_or(ChangeForbidden::Unknown)?.max(new),
            Self::RenewInvitations => Permission::Editor,
        };
        if needed > author { Err(ChangeForbidden::NotOwner) } else { Ok(()) }
    }
}

impl Membership {
    /// Checks that `author` may make a change.
    ///
    /// # Errors
    /// Returns an error if the author lacks the permission, or if there is no such member.
    pub fn check_request(&self, author: NodeId, change: MemberChange) -> Result<(), ChangeForbidden> {
        let permission_of = |node| self.members.get(&node).map(|member| member.permission);
        change.check(permission_of(author), permission_of)
    }

    /// Returns whether a change is in effect. New invitations are, if `invitations` or later ones are valid.
    pub fn includes(&self, request: &MembershipRequest) -> bool {
        match request.change {
            MemberChange::Remove(node) => !self.members.contains_key(&node),
            MemberChange::Permit(node, permission) => {
                self.members.get(&node).is_none_or(|member| member.permission == permission)
            }
            MemberChange::RenewInvitations => self.invitations == request.invitations,
        }
    }

    /// Returns whether a change makes the current invitations invalid, because somebody who knows them may no longer
    /// use them.
    fn needs_new_invitations(&self, change: MemberChange) -> bool {
        match change {
            MemberChange::Remove(_) | MemberChange::RenewInvitations => true,
            MemberChange::Permit(node, permission) => self.may_edit(node) && !permission.may_edit(),
        }
    }

    /// Returns the configuration after a request, or `None` if it would change nothing or its keys are outdated.
    fn after(&self, request: &MembershipRequest) -> Option<Self> {
        let mut after = self.clone();
        if self.needs_new_invitations(request.change) {
            let is_next = self.invitations.epoch.checked_add(1) == Some(request.invitations.epoch);
            after.invitations = is_next.then_some(request.invitations)?;
        }
        match request.change {
            MemberChange::Remove(node) => drop(after.members.remove(&node)?),
            MemberChange::Permit(node, permission) => {
                let member = after.members.get_mut(&node)?;
                member.permission = permission;
                if !permission.may_edit() {
                    member.standing = Standing::Learner;
                }
            }
            MemberChange::RenewInvitations => {}
        }
        Some(after).filter(|after| after != self)
    }
}

impl Node {
    /// Asks the leader for a change, or makes it if this node leads. The request may get lost, so repeat it until
    /// [`Membership::includes`] returns `true` for the [committed configuration](Self::committed_membership).
    pub fn request_change(&mut self, now: Moment, request: MembershipRequest) {
        self.advance_clock(now);
        self.dirty = true;
        match self.leader() {
            Some(leader) if leader == self.id => self.handle_membership_request(leader, request),
            Some(leader) => self.send(leader, MessageBody::ChangeMembership(request)),
            None => {}
        }
    }

    /// Returns the last configuration that this node knows to be committed, and its index, which is zero for a node
    /// without a log.
    pub fn committed_membership(&self) -> (LogIndex, &Membership) {
        (self.log.membership_index_at(self.commit), self.log.membership_at(self.commit))
    }

    /// Queues a member's request. Each member has one at a time.
    pub(in crate::raft) fn handle_membership_request(&mut self, author: NodeId, request: MembershipRequest) {
        if self.membership().check_request(author, request.change).is_err() {
            return self.ignore();
        }
        if let RoleState::Leader(leadership) = &mut self.role {
            leadership.requests.insert(author, request);
            leadership.review_due = true;
        }
    }

    /// Carries out the next request. Returns whether the configuration changed.
    pub(in crate::raft) fn carry_out_request(&mut self) -> bool {
        while let Some((author, request)) = self.next_request() {
            let allowed = self.membership().check_request(author, request.change).is_ok();
            let Some(after) = self.membership().after(&request).filter(|_| allowed) else { continue };
            if !self.has_proven_majority(after.voters()) {
                // Silent voters are demoted first, and the author repeats the request.
                continue;
            }
            if !after.may_edit(self.id) && self.best_voter().is_some() {
                // The next leader receives the request again. Otherwise the others would stop listening to this node
                // before it has handed over.
                self.transfer(None);
                return true;
            }
            if self.change(after).is_ok() {
                return true;
            }
        }
        false
    }

    fn next_request(&mut self) -> Option<(NodeId, MembershipRequest)> {
        self.role.leadership_mut()?.requests.pop_first()
    }
}
