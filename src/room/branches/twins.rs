//! Turns a node whose store was copied or restored into a new member, in every kind of room.

use super::{BranchingItem, Replacement, id_of};
use crate::{
    raft::{Ballot, Decision, Durable, Kept, Message, MessageBody, Moment, Node, NodeId, Payload, Permission, Role},
    room::{LogUpdate, RoomError, systems::expiry::can_expire},
    wire::{ClusterId, Expiring, Notice, Rules, random_bytes},
};
use ed25519_dalek::{Signature, Signer, SigningKey, VerifyingKey};
use std::{collections::BTreeMap, time::Duration};

/// The number of former keys that a node keeps.
const KEYS_MAX: usize = 16;
const CLAIM_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Default)]
pub struct Twins {
    /// A leader whose entries contradict committed ones.
    impostor: Option<NodeId>,
    next_claim: Moment,
}

impl Twins {
    /// Looks for signs of twins in an editor's message. Returns whether the node may see it.
    pub fn admit(&mut self, node: &mut Node, from: NodeId, message: &Message) -> bool {
        let (MessageBody::Append { entries, .. } | MessageBody::CatchUpReply { entries, .. }) = &message.body else {
            return true;
        };
        if message.term >= node.term() && message.body.is_from_leader() && node.contradicts(entries) {
            self.impostor = Some(from);
            return false;
        }
        !(node.shows_twin(entries, |body| can_expire(body) || Rules::are_in(body)) && node.find_twin())
    }
}

impl BranchingItem<'_, '_> {
    /// Gives the node another key if it has a twin. Returns whether it has.
    pub(super) fn part_from_twin(&mut self, now: Moment) -> bool {
        let is_contradicted = self.exchange_twin_notices(now);
        if is_contradicted || self.sessions.lock().has_older_twin() {
            self.node.0.find_twin();
        }
        let (node, has_rule) = (&self.node.0, self.branches.has_rule(&self.node.0));
        if !node.has_twin() {
            return false;
        }
        // Its log may have commits of its own, and only a room with the rule can bring two logs together.
        if !has_rule && (is_contradicted || (node.is_sole_voter() && node.role() == Role::Leader)) {
            self.shutdown.failure.get_or_insert(RoomError::Copied);
        } else if self.bridge.0.shared.is_log_drained() {
            self.replace_key(now, has_rule);
        }
        true
    }

    fn replace_key(&mut self, now: Moment, has_rule: bool) {
        let (key, doubtful) = (SigningKey::from_bytes(&random_bytes()), self.node.0.last_sent());
        let durable = if has_rule {
            let rule = self.branches.rule().unwrap_or_default();
            let Some(last_serial) = self.give_up_log(now, rule) else { return };
            Durable { last_serial, ..Durable::default() }
        } else {
            let ballot = Ballot { term: self.node.0.term(), vote: None };
            Durable { ballot, session: None, ..self.node.0.contents() }
        };
        let branches = &mut *self.branches;
        let former = std::mem::replace(&mut branches.key, key.clone());
        tracing::warn!("this store is a copy or a backup of member {}'s; going on as {}", id_of(&former), id_of(&key));
        branches.shelf.update(|record| {
            record.keys.insert(0, former.to_bytes());
            record.keys.truncate(KEYS_MAX);
            (record.doubtful, record.predecessor) = (doubtful, branches.carrier.last);
        });
        branches.carrier.change_author(id_of(&key));
        branches.replacement = Some(Replacement { durable, key: Some(key), rejoin: None });
    }

    /// Lets an owner's twin become an owner too. Returns whether a follower has contradicted this node.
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
        if let Some(leader) = node.leader().filter(|_| now >= branches.twins.next_claim) {
            branches.twins.next_claim = now + CLAIM_INTERVAL;
            let is_owner = |member| node.membership().is_owner(member);
            let owner = branches.former_keys().take_while(|_| !is_owner(node.id())).find(|key| is_owner(id_of(key)));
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
        let former = self.branches.former_keys().next().map(|key| id_of(&key));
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
