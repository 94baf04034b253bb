//! What each node may do, as far as this node knows.
//!
//! Members prove themselves with their own key: the committed configuration says what each of them may do. Newcomers
//! prove an invitation. Renewing the room's secret therefore locks out everybody who isn't a member, and nobody else.

use crate::raft::{InvitationKeys, Membership, NodeId, Permission};
use std::collections::{BTreeMap, BTreeSet};

/// An invitation that a peer has proven.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Grant {
    pub epoch: u32,
    pub permission: Permission,
}

/// The valid invitations, and the members' permissions.
pub(super) struct Authority {
    keys: InvitationKeys,
    members: BTreeMap<NodeId, Permission>,
    /// The epoch of the committed configuration, once this node has one.
    committed_epoch: Option<u32>,
    /// Whether that configuration has other keys for the same epoch, because this node got its own on another branch.
    is_disputed: bool,
    /// Whether any group of the room may go on without the others.
    pub has_branches: bool,
    /// These may do nothing, whatever they prove.
    pub banned: BTreeSet<NodeId>,
}

impl Authority {
    pub fn new(keys: InvitationKeys) -> Self {
        Self {
            keys,
            members: BTreeMap::new(),
            committed_epoch: None,
            is_disputed: false,
            has_branches: false,
            banned: BTreeSet::new(),
        }
    }

    pub fn keys(&self) -> &InvitationKeys {
        &self.keys
    }

    /// Adopts the keys of a later epoch. Returns `false` if these aren't later.
    pub fn adopt_keys(&mut self, keys: InvitationKeys) -> bool {
        let is_later = keys.epoch > self.keys.epoch;
        if is_later {
            self.keys = keys;
        }
        is_later
    }

    /// Adopts a committed configuration. Returns whether its invitations are newer than those known so far.
    pub fn adopt_membership(&mut self, membership: &Membership) -> bool {
        self.members = membership.members.iter().map(|(node, member)| (*node, member.permission)).collect();
        self.committed_epoch = Some(membership.invitations.epoch);
        let is_later = self.adopt_keys(membership.invitations);
        self.is_disputed = self.has_branches && self.keys != membership.invitations;
        is_later
    }

    /// Returns whether this node has a committed configuration.
    pub fn has_membership(&self) -> bool {
        self.committed_epoch.is_some()
    }

    /// Returns whether the log says that invitations of this epoch are the current ones. Only then is it safe to pass
    /// them on: the configuration that made them necessary may have removed somebody.
    pub fn confirms(&self, epoch: u32) -> bool {
        self.committed_epoch == Some(epoch) && !self.is_disputed
    }

    /// Returns whether a node is certainly neither a member nor invited. While this node's log is behind, it can't tell
    /// whether somebody joined or left in the meantime.
    pub fn excludes(&self, node: NodeId, grant: Option<Grant>) -> bool {
        self.banned.contains(&node) || (self.confirms(self.keys.epoch) && self.permission(node, grant).is_none())
    }

    /// Returns what a node may do, or `None` if this node knows neither a membership nor a valid invitation.
    pub fn permission(&self, node: NodeId, grant: Option<Grant>) -> Option<Permission> {
        let granted = grant.filter(|grant| grant.epoch == self.keys.epoch).map(|grant| grant.permission);
        granted.max(self.members.get(&node).copied()).filter(|_| !self.banned.contains(&node))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::{LogIndex, Member, Standing};

    const NODE: NodeId = NodeId(7);

    fn keys(epoch: u32) -> InvitationKeys {
        InvitationKeys { epoch, ..InvitationKeys::default() }
    }

    fn membership(permission: Option<Permission>, epoch: u32) -> Membership {
        let member =
            |permission| Member { standing: Standing::Learner, permission, key: [0; 32], session: LogIndex(1) };
        let members = permission.map(|permission| (NODE, member(permission))).into_iter().collect();
        Membership { members, invitations: keys(epoch) }
    }

    fn grant(epoch: u32) -> Option<Grant> {
        Some(Grant { epoch, permission: Permission::Editor })
    }

    #[test]
    fn an_old_invitation_is_worthless_but_members_need_none() {
        let mut authority = Authority::new(keys(0));
        assert_eq!(authority.permission(NODE, grant(0)), Some(Permission::Editor));
        authority.adopt_membership(&membership(None, 1));
        assert_eq!(authority.permission(NODE, grant(0)), None);
        assert_eq!(authority.permission(NODE, grant(1)), Some(Permission::Editor));
        authority.adopt_membership(&membership(Some(Permission::Viewer), 1));
        assert_eq!(authority.permission(NODE, grant(0)), Some(Permission::Viewer));
        assert_eq!(authority.permission(NODE, None), Some(Permission::Viewer));
    }

    #[test]
    fn keys_never_go_back() {
        let mut authority = Authority::new(keys(3));
        assert!(!authority.adopt_membership(&membership(None, 2)) && !authority.confirms(3));
        assert!(authority.adopt_keys(keys(4)) && !authority.confirms(4));
        assert!(!authority.excludes(NODE, grant(3)), "this node doesn't know who has joined since");
        authority.adopt_membership(&membership(None, 4));
        assert!(authority.excludes(NODE, grant(3)) && !authority.excludes(NODE, grant(4)));
        assert_eq!(authority.keys().epoch, 4);
    }
}
