//! How the players of a public room remove somebody together.

use crate::{
    raft::{ChangeForbidden, NodeId, Permission},
    replicate::Room,
    room::{MemberError, OpenVote, Request},
};
use bevy_ecs::prelude::*;

/// Triggered on the room's entity when a player gets the first [vote](Room::vote_out) against it.
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct VoteOpened {
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The player, which can be this one.
    pub target: NodeId,
}

/// Votes in public rooms.
impl Room {
    /// Returns whether players can vote each other out. They can from when the room is listed until all of them have left.
    pub fn is_public(&self) -> bool {
        self.shared().is_some_and(|shared| shared.view(|view| view.is_public))
    }

    /// Votes for one minute to remove a player, who may also be the leader or an owner.
    ///
    /// That takes more than half of the other players, and at least two. A player's vote counts after 30 seconds in the room.
    /// The removed player's room fails with [`Uninvited`](crate::room::RoomError::Uninvited), and its key is banned. Give
    /// players a [profile](Self::profile), or they get a new key whenever they join. The room stays listed.
    ///
    /// ```
    /// # use bevy_quorum::{prelude::*, replicate::VoteOpened};
    /// # use bevy_ecs::prelude::*;
    /// # fn agrees(_: NodeId) -> bool { false }
    /// fn join_in(vote: On<VoteOpened>, room: Single<&Room>) -> Result {
    ///     if agrees(vote.target) {
    ///         room.vote_out(vote.target)?;
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error unless the room is open and [public](Self::is_public), and this app and the target are two of its
    /// players.
    pub fn vote_out(&self, target: NodeId) -> Result<(), MemberError> {
        let shared = self.shared().ok_or(self.unavailable(MemberError::NotReady, MemberError::Closed))?;
        if !shared.status().permission.ok_or(MemberError::NotReady)?.may_edit() {
            return Err(ChangeForbidden::ViewOnly.into());
        }
        if !self.is_public() {
            return Err(MemberError::NotPublic);
        }
        let is_editor = shared.permission_of(target).is_some_and(Permission::may_edit);
        let is_witness = shared.view(|view| view.witnesses.contains(&target));
        if self.status().node == Some(target) || !is_editor || is_witness {
            return Err(MemberError::NotAnotherPlayer);
        }
        self.request(Request::Vote { target, is_cast: true }).then_some(()).ok_or(MemberError::Closed)
    }

    /// Takes back this player's vote, if there is one.
    pub fn withdraw_vote(&self, target: NodeId) {
        self.request(Request::Vote { target, is_cast: false });
    }

    /// Returns the votes against a player, if there are any.
    pub fn vote_against(&self, target: NodeId) -> Option<OpenVote> {
        self.shared()?.view(|view| view.votes.get(&target).cloned())
    }
}
