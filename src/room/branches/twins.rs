//! What a node does once it finds that another node has used its key, because a store was copied or restored.
//!
//! In a room with the rule, it enters again through a welcome, with a [spare key](super::spare) if its twin is running. In
//! any other room, it becomes a new member.

use super::{BranchingItem, Replacement, id_of};
use crate::{
    raft::{
        Ballot, Decision, Durable, Kept, LogIndex, Message, MessageBody, Moment, Node, NodeId, Payload, Permission,
        Role,
    },
    room::{LogUpdate, RoomError, systems::expiry::can_expire},
    wire::{ClusterId, Expiring, Notice, Rules, random_bytes},
};
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use std::{collections::BTreeMap, time::Duration};

const CLAIM_INTERVAL: Duration = Duration::from_millis(500);
/// How long after a node has asked for a welcome that welcome may still appear in its log.
const WELCOME_DELAY_MAX: Duration = Duration::from_secs(5);
/// A node that finds a twin twice in this time concludes that both are running, although they can't reach each other.
const SUSPICION: Duration = Duration::from_secs(60);

#[derive(Default)]
pub struct Twins {
    /// A leader whose entries contradict committed ones.
    impostor: Option<NodeId>,
    next_claim: Moment,
    /// Until then, a welcome in the log may be one that this process has asked for.
    expects_welcome_until: Moment,
    /// Until then, another sign of a twin means that the twin is running.
    suspects_until: Moment,
    /// Whether a twin is known to be running, and keeps the key.
    is_other_running: bool,
}

impl Twins {
    /// Follows whether the node asks for a welcome. It may take a while to get that far in the log.
    pub fn note_asking(&mut self, now: Moment, node: &Node, is_asking: bool) {
        if is_asking || (now < self.expects_welcome_until && node.holds_commands()) {
            self.expects_welcome_until = now + WELCOME_DELAY_MAX;
        }
    }

    /// Looks for signs of twins in an editor's message. Returns whether the node may see it.
    pub fn admit(&mut self, now: Moment, node: &mut Node, from: NodeId, message: &Message) -> bool {
        let (MessageBody::Append { previous, entries, .. } | MessageBody::CatchUpReply { previous, entries, .. }) =
            &message.body
        else {
            return true;
        };
        if message.term >= node.term() && message.body.is_from_leader() && node.contradicts(entries) {
            self.impostor = Some(from);
            return false;
        }
        // The node must not acknowledge anything in a twin's session.
        let has_welcome = now >= self.expects_welcome_until && node.finds_welcome(*previous, entries);
        let has_command = node.shows_twin(entries, |body| can_expire(body) || Rules::are_in(body));
        !((has_welcome || has_command) && node.find_twin())
    }
}

impl BranchingItem<'_, '_> {
    /// Replaces the node's store if it has a twin. Returns whether it has one.
    pub(super) fn part_from_twin(&mut self, now: Moment) -> bool {
        let is_contradicted = self.exchange_twin_notices(now);
        let branches = &mut *self.branches;
        branches.twins.note_asking(now, &self.node.0, branches.meeting.asked.is_some());
        branches.twins.is_other_running |= self.sessions.lock().has_older_twin();
        if is_contradicted || branches.twins.is_other_running {
            self.node.0.find_twin();
        }
        let node = &self.node.0;
        if !node.has_twin() {
            branches.finish_return_to_own_key(node);
            return false;
        }
        if branches.has_rule(node) {
            self.start_over(now);
        } else if is_contradicted || (node.is_sole_voter() && node.role() == Role::Leader) {
            // Its log may have commits of its own, and only a room with the rule can bring two logs together.
            self.shutdown.failure.get_or_insert(RoomError::Copied);
        } else if self.bridge.0.shared.is_log_drained() {
            self.become_new_member();
        }
        true
    }

    /// Sets the node's world aside, and moves to a branch that nobody leads. From there, the node needs a welcome to enter any
    /// other, so its forgotten votes do no harm. It keeps its key unless the twin is running.
    fn start_over(&mut self, now: Moment) {
        let Some(term) = self.node.0.term().branch_off(self.branches.dice.roll()) else {
            tracing::error!("this room has split too often to take a duplicate of a store back");
            self.shutdown.failure.get_or_insert(RoomError::Copied);
            return;
        };
        let rule = self.branches.rule().unwrap_or_default();
        let Some(last_serial) = self.give_up_log(now, rule) else { return };
        let branches = &mut *self.branches;
        // This hasn't been a move, so the next one needn't wait.
        branches.meeting.begin(now, branches.dice.roll(), false);
        let key = if branches.twins.is_other_running || now < branches.twins.suspects_until {
            branches.twins = Twins::default();
            Some(branches.take_spare_key())
        } else {
            tracing::info!("this player has been in the room with another copy of this store; entering again");
            branches.twins = Twins { suspects_until: now + SUSPICION, ..Twins::default() };
            None
        };
        let ballot = Ballot { term, vote: None };
        let durable = Durable { ballot, session: Some(LogIndex(1)), last_serial, ..Durable::default() };
        branches.replacement = Some(Replacement { durable, key });
    }

    /// Gives the node another key for good, in a room without the rule. Such a room has no welcomes.
    fn become_new_member(&mut self) {
        let node = &self.node.0;
        let ballot = Ballot { term: node.term(), vote: None };
        let durable = Durable { ballot, session: None, ..node.contents() };
        let key = SigningKey::from_bytes(&random_bytes());
        let branches = &mut *self.branches;
        tracing::warn!("this store is a copy or a backup of member {}'s; going on as {}", node.id(), id_of(&key));
        branches.retire_key();
        branches.shelf.update(|record| {
            record.doubtful = node.last_sent();
            record.predecessor = branches.carrier.last;
        });
        branches.key = key.clone();
        branches.own_key = key.clone();
        branches.twins = Twins::default();
        branches.carrier.change_author(id_of(&key));
        branches.replacement = Some(Replacement { durable, key: Some(key) });
    }

    /// Tells twins about each other, and lets an owner's twin become an owner too. Returns whether a follower has contradicted this node.
    fn exchange_twin_notices(&mut self, now: Moment) -> bool {
        let (node, branches, mut sessions) = (&mut self.node.0, &mut *self.branches, self.sessions.lock());
        let (room, mut is_contradicted) = (sessions.invitation().cluster, false);
        if let Some(impostor) = branches.twins.impostor.take() {
            let _ = sessions.send(impostor, Notice::Twin { term: node.term() }.payload());
        }
        for (from, _, notice) in self.notices.0.iter().filter(|(_, permission, _)| permission.may_edit()) {
            match *notice {
                Notice::Twin { term } => {
                    is_contradicted |= term.branch() == node.term().branch() && term <= node.term()
                }
                Notice::TwinIsRunning => branches.twins.is_other_running |= branches.has_rule(node),
                Notice::Successor { of, signature: [r, s] } if node.membership().is_owner(of) => {
                    let (statement, signature) = (succession(room, *from), Signature::from_components(r, s));
                    let key = VerifyingKey::from_bytes(&node.membership().members[&of].key);
                    if key.is_ok_and(|key| key.verify_strict(&statement, &signature).is_ok()) {
                        node.permit(*from, Permission::Owner);
                    }
                }
                _ => {}
            }
        }
        if now < branches.twins.next_claim {
            return is_contradicted;
        }
        branches.twins.next_claim = now + CLAIM_INTERVAL;
        if branches.has_rule(node) {
            for (peer, link) in sessions.find_later_twins() {
                let _ = sessions.send_on(peer, link, Notice::TwinIsRunning.payload());
            }
        }
        if let Some(leader) = node.leader() {
            let is_owner = |member| node.membership().is_owner(member);
            let owner =
                branches.keys_with_rights().take_while(|_| !is_owner(node.id())).find(|key| is_owner(id_of(key)));
            match owner {
                Some(_) if leader == node.id() => node.permit(leader, Permission::Owner),
                Some(key) => {
                    let signature = key.sign(&succession(room, node.id()));
                    let signature = [*signature.r_bytes(), *signature.s_bytes()];
                    let _ = sessions.send(leader, Notice::Successor { of: id_of(&key), signature }.payload());
                }
                None => {}
            }
        }
        is_contradicted
    }

    /// Lets the node forward its commands once its log would have shown a twin's. Returns whether it may from now on.
    pub(super) fn release_commands(&mut self) -> bool {
        let node = &self.node.0;
        if !node.holds_commands() || node.has_twin() || !self.history.has_caught_up(node) {
            return false;
        }
        let former = self.branches.retired_keys().next().map(|key| id_of(&key));
        if let Some(former) = former.filter(|former| *former != node.id()) {
            self.withdraw_decided(former);
        }
        self.node.0.release_commands();
        true
    }

    /// Withdraws the commands that were waiting when the store was copied, if the room has decided them under the
    /// former id. If its log no longer shows that, their outcome is unknown.
    fn withdraw_decided(&mut self, author: NodeId) {
        let (node, doubtful) = (&mut self.node.0, self.branches.shelf.record().doubtful);
        let logged = node.entries().filter_map(|entry| match &entry.payload {
            Payload::Command(it) if it.author == author => Some((it.serial, (entry.index, &it.body))),
            _ => None,
        });
        let (logged, last) = (BTreeMap::from_iter(logged), node.session_of(author).and_then(|(_, last)| last));
        let waiting = node.waiting_commands().1.take_while(|(serial, _)| *serial <= doubtful);
        // The ledger lets a command of a random run count only once, whoever sends it.
        let waiting = waiting.filter(|(_, body)| Kept::header(body).is_none_or(|(kept, _)| kept.serial.run() == 0));
        let decided = waiting.filter_map(|(serial, body)| match logged.get(&serial) {
            Some(&(index, other)) => (other == body).then_some((serial, Some(Decision { index, rejection: None }))),
            None => (Some(serial) <= last).then_some((serial, None)),
        });
        for (serial, decision) in decided.collect::<Vec<_>>() {
            node.withdraw(serial, Expiring::expired());
            self.effects.updates.push(LogUpdate::Settled { author, serial, decision });
        }
    }
}

/// Returns what a former key signs for its successor.
fn succession(room: ClusterId, successor: NodeId) -> [u8; 32] {
    blake3::derive_key("bevy_quorum 2026-12 successor of a member", &[&room.0[..], &successor.0.to_le_bytes()].concat())
}
