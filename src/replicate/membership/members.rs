//! How people decide who may be in a room, and what each of them may do.

use crate::{
    raft::{ChangeForbidden, MemberChange, NodeId, Permission},
    replicate::Room,
    room::{MemberError, Request},
};

/// # Managing members
///
/// Each member is an owner, an editor or a viewer; see [`Permission`]. The player who opens the room is its first
/// owner. Only owners can remove an owner or change an owner's permission. Editors can remove and change viewers and
/// other editors, unless the room has the rule [`only_owners_remove`](Self::only_owners_remove) or
/// [`go_on`](Self::go_on).
///
/// The room makes these changes one after another, as soon as it has a majority. A request is lost if this app closes
/// before then.
impl Room {
    /// Removes a member from the room. The member is disconnected, and can return only with a new invitation.
    ///
    /// All existing invitations become invalid, because the removed member knows them. The other members get the new
    /// [`invitation`](Self::invitation) automatically, even if they are away at the moment.
    ///
    /// A room that is listed publicly keeps its invitation and its listing, and bans the member's key instead, as it
    /// does after [`vote_out`](Self::vote_out).
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn kick(room: Single<&Room>, peers: Query<&Peer>) -> Result {
    ///     for peer in &peers {
    ///         room.remove(peer.node)?;
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if this player isn't allowed to make the change, or if the room isn't ready yet or is closed.
    pub fn remove(&self, member: NodeId) -> Result<(), MemberError> {
        self.change_member(MemberChange::Remove(member))
    }

    /// Makes a member an owner, an editor or a viewer.
    ///
    /// If the member may no longer edit, their unsettled commands are rejected, and all existing invitations become
    /// invalid, as they do after [`remove`](Self::remove).
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn let_watch(room: Single<&Room>, peer: Single<&Peer>) -> Result {
    ///     room.set_permission(peer.node, Permission::Viewer)?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns the same errors as [`remove`](Self::remove).
    pub fn set_permission(&self, member: NodeId, permission: Permission) -> Result<(), MemberError> {
        self.change_member(MemberChange::Permit(member, permission))
    }

    /// Makes all existing invitations invalid and creates a [new one](Self::invitation). Everybody who is a member
    /// stays.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn close_the_door(room: Single<&Room>) -> Result {
    ///     room.renew_invitation()?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns the same errors as [`remove`](Self::remove).
    pub fn renew_invitation(&self) -> Result<(), MemberError> {
        self.change_member(MemberChange::RenewInvitations)
    }

    fn change_member(&self, change: MemberChange) -> Result<(), MemberError> {
        let shared = self.shared().ok_or(self.unavailable(MemberError::NotReady, MemberError::Closed))?;
        let own = shared.status().permission.ok_or(MemberError::NotReady)?;
        change.check(Some(own), |node| shared.permission_of(node))?;
        let concerns_others = self.status().node.is_none_or(|node| change.concerns_others(node));
        if own < Permission::Owner && shared.view(|view| view.goes_on || (concerns_others && view.only_owners_remove)) {
            return Err(ChangeForbidden::NotOwner.into());
        }
        if self.request(Request::ChangeMember(change)) { Ok(()) } else { Err(MemberError::Closed) }
    }
}
