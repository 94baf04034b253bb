//! How the players of a public room remove somebody together.

use crate::{
    raft::{ChangeForbidden, NodeId, Permission},
    replicate::Room,
    room::{MemberError, OpenVote, Request},
};
use bevy_ecs::prelude::*;

/// Triggered on the room's entity when the first [vote](Room::vote_out) to remove a player has been cast.
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct VoteOpened {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The player who would be removed. That can be this app's own player.
    pub target: NodeId,
}

/// # Voting a player out of a public room
impl Room {
    /// Returns whether the room is public, so that players can [vote each other out](Self::vote_out). A room is public
    /// from the moment it is listed until all of its players have left.
    pub fn is_public(&self) -> bool {
        self.shared().is_some_and(|shared| shared.view(|view| view.is_public))
    }

    /// Votes to remove a player from a [public](Self::is_public) room. The vote lasts for one minute. Any player can be
    /// voted out, including the leader and the owners.
    ///
    /// The player is removed once more than half of the other players, and at least two, have voted. A player's vote
    /// counts only after that player has been in the room for 30 seconds.
    ///
    /// The removed player's room fails with [`Uninvited`](crate::room::RoomError::Uninvited), and their key is banned.
    /// The room stays listed. Give players a [`profile`](Self::profile), because they otherwise get a new key whenever
    /// they join.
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
    /// Returns an error if the room isn't open or isn't public, if this app is a viewer, or if `target` isn't another
    /// player in the room.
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

    /// Takes back this player's [vote](Self::vote_out) to remove `target`. Does nothing if there is no such vote.
    pub fn withdraw_vote(&self, target: NodeId) {
        self.request(Request::Vote { target, is_cast: false });
    }

    /// Returns the current [votes](Self::vote_out) to remove `target`, or `None` if there are none. This method doesn't
    /// cast a vote.
    pub fn vote_against(&self, target: NodeId) -> Option<OpenVote> {
        self.shared()?.view(|view| view.votes.get(&target).cloned())
    }
}
