//! Follows the rules that the room's owner has set. Consensus enforces them, so it reads them from the log itself.

use super::components::*;
use crate::{
    raft::{Kept, LogIndex, MemberChange, Membership, Moment, Node, NodeId, Past},
    wire::{Expiring, Rules, Worth, is_load},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;

/// The room's rules.
#[derive(Component)]
pub struct RoomRules {
    pub current: Rules,
    /// The rules that the app has asked for, and the same until they are proposed on this branch.
    chosen: Option<Rules>,
    wanted: Option<Rules>,
    /// Reads the rules in a snapshot's state.
    in_state: fn(&[u8]) -> Option<Rules>,
    /// Everything up to here has been read.
    read: LogIndex,
}

impl RoomRules {
    pub fn new(wanted: Rules, in_state: fn(&[u8]) -> Option<Rules>) -> Self {
        let wanted = Some(wanted).filter(|wanted| *wanted != Rules::default());
        Self { current: Rules::default(), chosen: wanted, wanted, in_state, read: LogIndex(0) }
    }

    /// Sets the app's rules if this node owns the room. They hold at once, so that nobody gets in before them.
    pub fn propose(&mut self, now: Moment, node: &mut Node) {
        let Some(wanted) = self.wanted else { return };
        if wanted == self.current || !node.committed_membership().1.is_owner(node.id()) {
            self.wanted = None;
        } else if node.propose(now, wanted.seal()).is_ok() {
            (self.current, self.wanted) = (wanted, None);
        }
    }

    /// Reads the log from its start again.
    pub fn start_over(&mut self) {
        (self.read, self.wanted) = (LogIndex(0), self.chosen);
    }

    /// Returns whether the rules let `author` make a change that its permission allows.
    pub fn allow(&self, node: &Node, author: NodeId, change: MemberChange) -> bool {
        // Renewed invitations outrank every other branch, so a removed editor could answer from an old store.
        let needs_owner =
            node.term().is_branching() || (self.current.only_owners_remove && change.concerns_others(author));
        !needs_owner || node.membership().is_owner(author)
    }
}

/// Replaces a command that would set the rules or load a save, unless `author` owns the room. This has to happen before the command is
/// appended, because every build obeys the rules that it finds in its log.
pub fn void_unless_allowed(membership: &Membership, author: NodeId, command: &mut Bytes) {
    // The room's own commands are never carried, so nobody can give one in another member's name.
    let is_forbidden = match Kept::open(command) {
        Some(kept) if is_load(&kept.body) && !membership.is_owner(kept.author) => {
            // Its run has to go on.
            return *command = Kept { body: Expiring::expired(), ..kept }.seal();
        }
        Some(kept) => Worth::of(&kept.body) == Worth::Local,
        None if Past::split(command).0.is_some() => true,
        None => (Rules::are_in(command) || is_load(command)) && !membership.is_owner(author),
    };
    if is_forbidden {
        tracing::debug!(%author, "refused rules from a member that doesn't own the room");
        *command = Rules::refused();
    }
}

pub fn follow(mut nodes: Query<(&ConsensusNode, &mut RoomRules)>) {
    for (ConsensusNode(node), mut rules) in nodes.iter_mut().filter(|(node, rules)| node.0.commit() > rules.read) {
        if let Some(snapshot) = node.snapshot().filter(|snapshot| snapshot.position.index > rules.read) {
            (rules.current, rules.read) =
                ((rules.in_state)(&snapshot.state).unwrap_or_default(), snapshot.position.index);
        }
        let set = node.committed_commands_after(rules.read).filter_map(Rules::open);
        (rules.current, rules.read) = (set.last().unwrap_or(rules.current), node.commit());
    }
}
