//! The members of a room and their votes.

use crate::raft::{LogIndex, NodeId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The maximum number of members a room remembers, voters and learners together.
pub const MEMBERS_MAX: usize = 256;

/// A configuration of the cluster: its members and their rights.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Membership {
    /// All members, voters and learners.
    pub members: BTreeMap<NodeId, Member>,
    /// The keys that newcomers prove their invitations with.
    pub invitations: InvitationKeys,
}

/// The public keys of a room's current invitations. The secret keys are in the invitations themselves and never enter
/// the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct InvitationKeys {
    /// How often the invitations were renewed. Invitations of earlier epochs are no longer valid.
    pub epoch: u32,
    /// The key of invitations for editing.
    pub editor: [u8; 32],
    /// The key of invitations for viewing.
    pub viewer: [u8; 32],
}

/// One member of a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Member {
    /// Whether the member votes.
    pub standing: Standing,
    /// What the member may do to the room's state.
    pub permission: Permission,
    /// The Ed25519 public key that its [`NodeId`] is derived from.
    pub key: [u8; 32],
    /// The index of the entry that admitted the member, or that last allowed or forbade it to edit. It identifies the
    /// member's session and is set by the leader.
    pub session: LogIndex,
}

/// Whether a member counts towards a majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Standing {
    /// Votes and counts towards every majority.
    Voter,
    /// Receives the log, but doesn't count towards majorities (§4.2.1).
    Learner,
}

/// What a member of a room may do. Each permission includes those that are listed before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Permission {
    /// A viewer may read the shared state and send whispers. It has no vote, and can't propose commands.
    Viewer,
    /// An editor may propose commands and vote. It may also remove other editors and viewers, and change their
    /// permissions. Only owners may do that in a room with `Room::only_owners_remove`, or in one that goes on without a
    /// majority.
    Editor,
    /// An owner may also make other members owners, change the permissions of owners, and remove them.
    Owner,
}

impl Permission {
    /// Returns whether this permission allows proposing commands, which is true for editors and owners.
    pub fn may_edit(self) -> bool {
        self >= Self::Editor
    }
}

impl Membership {
    /// Returns the voters, ordered by id.
    pub fn voters(&self) -> impl Iterator<Item = NodeId> + Clone + '_ {
        self.with(Standing::Voter)
    }

    /// Returns the learners, ordered by id.
    pub fn learners(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.with(Standing::Learner)
    }

    /// Returns whether `node` is a member that may edit.
    pub fn may_edit(&self, node: NodeId) -> bool {
        self.members.get(&node).is_some_and(|member| member.permission.may_edit())
    }

    pub(crate) fn is_owner(&self, node: NodeId) -> bool {
        self.members.get(&node).is_some_and(|member| member.permission == Permission::Owner)
    }

    /// Returns whether `node` votes in this configuration.
    pub fn is_voter(&self, node: NodeId) -> bool {
        self.members.get(&node).is_some_and(|member| member.standing == Standing::Voter)
    }

    fn with(&self, standing: Standing) -> impl Iterator<Item = NodeId> + Clone + '_ {
        self.members.iter().filter(move |(_, member)| member.standing == standing).map(|(node, _)| *node)
    }
}
