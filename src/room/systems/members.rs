//! Applies committed changes of the membership to the sessions, and requests the changes that the app wants.

use super::{components::*, rules::RoomRules};
use crate::{
    raft::{LogIndex, MemberChange, MembershipRequest, Moment, Node, Role},
    room::{Update, branches::Branches},
    wire::Invitation,
};
use bevy_ecs::prelude::*;
use std::{collections::VecDeque, time::Duration};

/// The interval at which a request is repeated until the change is committed.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// How long a leader waits for the invitations that are valid now. If whoever made them is gone, nobody else has them,
/// and the leader makes new ones.
const INVITATION_PATIENCE: Duration = Duration::from_secs(10);

/// The changes that the app wants, and the invitation for the next one that makes the current invitations invalid.
#[derive(Component, Default)]
pub struct Members {
    /// The index of the last configuration that the sessions know.
    known: LogIndex,
    wanted: VecDeque<MemberChange>,
    next_invitation: Option<Invitation>,
    retry_at: Moment,
    /// When this leader makes new invitations because it lacks the valid ones.
    renew_at: Option<Moment>,
}

impl Members {
    /// Queues a change, unless the same one is already waiting.
    pub fn request(&mut self, change: MemberChange) {
        if !self.wanted.contains(&change) {
            self.wanted.push_back(change);
        }
    }

    /// Follows the configurations from the start of the log again.
    pub fn start_over(&mut self) {
        self.known = LogIndex(0);
    }

    pub fn is_idle(&self) -> bool {
        self.wanted.is_empty()
    }

    pub fn deadline(&self) -> Moment {
        let retry_at = if self.wanted.is_empty() { Moment::NEVER } else { self.retry_at };
        self.renew_at.map_or(retry_at, |renew_at| renew_at.min(retry_at))
    }

    /// Requests new invitations if this node leads and has lacked the valid ones for too long.
    fn replace_missing_invitation(&mut self, now: Moment, is_missing: bool) {
        let renew_at = self.renew_at.unwrap_or(now + INVITATION_PATIENCE);
        self.renew_at = is_missing.then_some(renew_at);
        if is_missing && now >= renew_at {
            self.renew_at = None;
            self.request(MemberChange::RenewInvitations);
        }
    }

    /// Returns an invitation for the epoch after `epoch`. It stays the same until that epoch begins.
    fn invitation_after(&mut self, epoch: u32, current: &Invitation) -> Option<&Invitation> {
        let next = epoch.saturating_add(1);
        if self.next_invitation.as_ref().is_none_or(|invitation| invitation.epoch != next) {
            self.next_invitation = current.renewed(next);
        }
        self.next_invitation.as_ref()
    }
}

pub fn follow(
    clock: Res<Clock>,
    mut nodes: Query<(&mut ConsensusNode, &Sessions, &Store, &Bridge, &RoomRules, &Branches, &mut Members)>,
) {
    for (mut node, sessions, store, bridge, rules, branches, mut members) in &mut nodes {
        apply_membership(&node.0, sessions, store, bridge, &mut members);
        request_changes(clock.now, &mut node.0, sessions, rules, branches, &mut members);
    }
}

/// Asks the leader for the next change, and again until it is committed.
fn request_changes(
    now: Moment,
    node: &mut Node,
    sessions: &Sessions,
    rules: &RoomRules,
    branches: &Branches,
    members: &mut Members,
) {
    let valid = node.committed_membership().1.invitations.epoch;
    let is_missing = node.role() == Role::Leader && sessions.lock().invitation().epoch < valid;
    members.replace_missing_invitation(now, is_missing);
    if node.term().is_branching() && !node.has_arrived() {
        // The log may still show a configuration from long ago.
        members.retry_at = now + RETRY_INTERVAL;
        return;
    }
    while let Some(change) = members.wanted.front().copied() {
        let (_, membership) = node.committed_membership();
        let (epoch, change) = (membership.invitations.epoch, branches.next_step_of(change, membership));
        let invitation = members.invitation_after(epoch, sessions.lock().invitation());
        let request = invitation.map(|it| MembershipRequest { change, invitations: it.keys() });
        let is_possible = membership.check_request(node.id(), change).is_ok() && rules.allow(node, node.id(), change);
        match request.filter(|request| is_possible && !membership.includes(request)) {
            None => drop(members.wanted.pop_front()),
            Some(_) if now < members.retry_at => break,
            Some(request) => {
                node.request_change(now, request);
                members.retry_at = now + RETRY_INTERVAL;
                break;
            }
        }
    }
}

/// Tells the sessions about a newly committed configuration. If its invitations are those that this node has created,
/// they replace the current ones.
fn apply_membership(node: &Node, sessions: &Sessions, store: &Store, bridge: &Bridge, members: &mut Members) {
    let (index, membership) = node.committed_membership();
    if index <= members.known {
        return;
    }
    members.known = index;
    let mut sessions = sessions.lock();
    sessions.set_membership(membership);
    if let Some(next) = members.next_invitation.take_if(|next| next.keys() == membership.invitations) {
        members.wanted.retain(|change| *change != MemberChange::RenewInvitations);
        sessions.set_invitation(&next);
        store.lock().set_invitation(&next);
        bridge.0.shared.notify(Update::Invited(next));
    }
}
