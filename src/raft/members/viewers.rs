//! Viewers: what a node accepts from a peer that may only view the room, and how such a peer follows its leader.
//!
//! A viewer has no vote and writes nothing, so nobody needs its term, its votes or its opinion about others. From a
//! viewer, a node accepts only answers about the viewer's own copy of the log, and questions for reads.
//!
//! A member that becomes a viewer while it campaigns doesn't know about it yet, and its term is ahead of the room's.
//! Nobody adopts that term. Instead, the others tell it that it is a viewer now, and from then on it follows leaders of
//! earlier terms than its own. That is safe: no majority counts its vote or its log any more.

use crate::raft::{Effect, LogIndex, MessageBody, Moment, Node, NodeId, Permission, Reason, Term, role::RoleState};

/// The maximum number of messages that a linked viewer may send against the rules before its link is closed. It may
/// need some time to learn that it is a viewer.
pub(in crate::raft) const VIOLATIONS_MAX: u32 = 64;

impl MessageBody {
    /// Returns whether viewers may send this.
    fn is_open_to_viewers(&self) -> bool {
        matches!(
            self,
            Self::Appended { .. }
                | Self::Mismatch { .. }
                | Self::HeartbeatReply { .. }
                | Self::SnapshotReceived { .. }
                | Self::ReadIndex { .. }
        )
    }

    /// Returns whether only a leader sends this.
    pub(crate) fn is_from_leader(&self) -> bool {
        matches!(
            self,
            Self::Append { .. }
                | Self::CommitUpdate { .. }
                | Self::Heartbeat { .. }
                | Self::Snapshot { .. }
                | Self::ReadIndexReply { .. }
        )
    }
}

// Messages from viewers.
impl Node {
    /// Handles a message from a peer that may only view the room. Its term is never adopted.
    pub(in crate::raft) fn receive_from_viewer(&mut self, from: NodeId, term: Term, body: MessageBody) {
        if !body.is_open_to_viewers() || term > self.term() {
            self.refuse_viewer(from);
        } else if term == self.term() {
            self.handle_body(from, body);
        }
    }

    /// Tells a peer that it is a viewer. If it goes on breaking the rules, its link is closed.
    fn refuse_viewer(&mut self, from: NodeId) {
        self.ignore();
        if self.links.count_violation(from) > VIOLATIONS_MAX {
            self.effects.push_back(Effect::Unlink(from));
        } else {
            let since = self.log.membership_index_at(self.commit);
            self.send(from, MessageBody::ViewOnly { since });
        }
    }
}

// This node as a viewer.
impl Node {
    /// Returns whether this node may only view the room, as far as it knows.
    pub(in crate::raft) fn is_viewer(&self) -> bool {
        self.view_only_until > self.commit || self.permission_at(self.commit) == Some(Permission::Viewer)
    }

    /// Returns what this node may do by the configuration at `index`, or `None` if it isn't a member.
    pub(in crate::raft) fn permission_at(&self, index: LogIndex) -> Option<Permission> {
        self.membership_at(index).members.get(&self.id).map(|member| member.permission)
    }

    /// Learns from an editor that the configuration at `since` allows this node only to view the room. Once this node
    /// has that configuration, it relies on its own log again.
    pub(in crate::raft) fn handle_view_only(&mut self, since: LogIndex) {
        if since <= self.commit.max(self.view_only_until) || since > LogIndex::MAX {
            return;
        }
        self.view_only_until = since;
        self.become_follower(self.term(), None, Reason::NoVote);
        if let RoleState::Follower(following) = &mut self.role {
            following.term = Term(0);
        }
        self.election_at = Moment::NEVER;
    }

    /// Returns whether this node accepts a message whose term isn't later than its own. Usually it must be from the
    /// same term. But a viewer accepts messages from the leader of the latest term that it has heard from, even if its
    /// own term is later.
    pub(in crate::raft) fn accepts_term(&mut self, term: Term, body: &MessageBody) -> bool {
        let followed = self.followed_term();
        let is_own = term == self.term();
        if !body.is_from_leader() || (is_own && term == followed) {
            return is_own;
        }
        if term < followed || !(is_own || self.is_viewer()) {
            return false;
        }
        if term > followed {
            self.become_follower(self.term(), None, Reason::LaterTerm);
            if let RoleState::Follower(following) = &mut self.role {
                following.term = term;
            }
        }
        true
    }
}
