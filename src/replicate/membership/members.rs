//! How people decide who may be in a room, and what each of them may do.

use crate::{
    raft::{ChangeForbidden, MemberChange, NodeId, Permission},
    replicate::Room,
    room::{MemberError, Request},
};

/// Methods for managing members.
///
/// Editors can change and remove viewers and other editors, unless the room [forbids that](Self::only_owners_remove) or
/// [goes on](Self::go_on) without a majority. Only owners can do the same with owners; the player who
/// opened the room is its first one. Changes are made one after another, as soon as the room has a majority. A request
/// is lost if this app closes before then.
impl Room {
    /// Removes a member. Its links end, and it can return only with a new invitation.
    ///
    /// All existing invitations become invalid, because the member knows them. The other members get the
    /// [new one](Self::invitation) automatically, even if they are away at the moment.
    ///
    /// A listed room keeps its invitation and its listing instead, and bans the member's key, as after a
    /// [vote](Self::vote_out).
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
    /// Returns an error if this node may not do that, or if the room isn't ready yet or is closed.
    pub fn remove(&self, member: NodeId) -> Result<(), MemberError> {
        self.change_member(MemberChange::Remove(member))
    }

    /// Changes what a member may do.
    ///
    /// If it may no longer edit, all existing invitations become invalid, as in [`remove`](Self::remove), and its
    /// unsettled commands are rejected.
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
