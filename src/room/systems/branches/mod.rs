//! Lets a room go on without a majority, and brings its branches together again. `docs/design/branches.md` explains how.

mod arrival;
mod carrier;
mod former;
mod journal;
mod meeting;
mod moves;
mod neighbours;
mod pair;
mod shelf;
mod twins;

pub(super) use arrival::carry;
pub use former::RoomCopy;
pub(super) use moves::meet;

use super::{
    blobs::Blobs, components::*, history::History, members::Members, report::Reporter, rules::RoomRules, seats::Seats,
};
use crate::{
    raft::{
        Dice, Durable, MEMBERS_MAX, MemberChange, Membership, Message, Moment, Node, NodeId, NotAccepted, Permission,
        Rule, Serial, Term,
    },
    room::{ReferenceReader, Rejoin},
    storage::{Identity, Storage},
    wire::{Invitation, is_kept, node_id_of},
};
use bevy_ecs::{prelude::*, query::QueryData};
use bytes::Bytes;
use carrier::Carrier;
use ed25519_dalek::SigningKey;
use former::Formers;
use journal::Journal;
use meeting::Meeting;
use shelf::{Item, Shelf};

/// The rule that the app has asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WantedRule {
    pub rule: Rule,
    /// Whether a room without it waits until every member's build is known to support it.
    pub spares_older_builds: bool,
}

/// What replaces a node's store. The consensus world takes it after the step.
pub struct Replacement {
    pub durable: Durable,
    pub key: Option<SigningKey>,
    /// What the app learns at once. Otherwise, it learns that when the other branch has arrived.
    pub rejoin: Option<Rejoin>,
}

/// What this node knows about its own branch and others.
#[derive(Component)]
pub struct Branches {
    pub wanted: Option<WantedRule>,
    pub replacement: Option<Replacement>,
    key: SigningKey,
    dice: Dice,
    reader: Option<ReferenceReader>,
    shelf: Shelf,
    carrier: Carrier,
    formers: Formers,
    meeting: Meeting,
    arrival: arrival::Arrival,
    pair: pair::Pair,
    twins: twins::Twins,
    /// The epoch and the permission of the invitation that the carrier knows.
    invitation: Option<(u32, Permission)>,
    disputed_since: Option<Moment>,
    /// When to compare branches next, and whether the driver has to wake up for that.
    review: (Moment, bool),
}

/// Everything that branches concern.
#[derive(QueryData)]
#[query_data(mutable)]
pub struct Branching {
    node: &'static mut ConsensusNode,
    branches: &'static mut Branches,
    effects: &'static mut Effects,
    members: &'static mut Members,
    shutdown: &'static mut Shutdown,
    rules: &'static RoomRules,
    history: &'static History,
    reporter: &'static Reporter,
    seats: &'static Seats,
    notices: &'static Notices,
    sessions: &'static Sessions,
    blobs: &'static Blobs,
    bridge: &'static Bridge,
}

impl Branches {
    /// Reads the store's shelf. Returns `None` if it can't be decoded.
    pub fn open(
        storage: &mut dyn Storage,
        identity: &Identity,
        reader: Option<ReferenceReader>,
        seed: u64,
    ) -> Option<Self> {
        let (shelf, items) = Shelf::open(storage.take_shelf())?;
        let (mut journal, mut formers) = (Journal::default(), Formers::default());
        for (number, item) in items {
            match item {
                Item::Page(page) => journal.load(number, &page)?,
                Item::Former(former) => formers.load(number, former),
                Item::Record(_) => {}
            }
        }
        let keys = shelf.record().keys.iter().map(SigningKey::from_bytes);
        let selves = keys.map(|key| id_of(&key)).chain([identity.node()]).collect();
        let mut dice = Dice::new(seed);
        let (carrier, key) =
            (Carrier::new(journal, selves, shelf.record().predecessor, dice.roll()), identity.key.clone());
        let (wanted, replacement, meeting, arrival, pair, twins, invitation, disputed_since, review) =
            Default::default();
        let mut branches = Self {
            wanted,
            replacement,
            key,
            dice,
            reader,
            shelf,
            carrier,
            formers,
            meeting,
            arrival,
            pair,
            twins,
            invitation,
            disputed_since,
            review,
        };
        branches.follow_invitation(&identity.invitation);
        Some(branches)
    }

    /// Prepares a node that has just been read from its store. Returns its own unsettled commands.
    pub fn start(&mut self, now: Moment, node: &mut Node, wanted: Option<WantedRule>) -> Vec<(Serial, Bytes)> {
        self.wanted = wanted;
        self.meeting.begin(now, self.dice.roll(), false);
        node.watch_for_twins();
        if node.term().is_branching() {
            self.carrier.resume(node);
        } else if node.term() > Term(0) && self.rule().is_some() {
            // The process has ended before the first write on a branch with the rule.
            self.shelf.update(|record| (record.rule, record.fallback) = (None, None));
        }
        // Otherwise, two copies of a sole voter's store would lead the same branch.
        let is_sole = node.is_sole_voter() && node.may_campaign() && node.can_found();
        if let Some(rule) = self.rule().or_else(|| self.rule_to_introduce(node)).filter(|_| is_sole) {
            self.found(now, node, rule, false);
        }
        // If the others need its vote, they found a branch instead.
        node.abstain(self.rule().is_some_and(|rule| rule.even_offline));
        if self.has_rule(node) {
            return self.carrier.own_outbox();
        }
        node.waiting_commands().1.map(|(serial, body)| (serial, body.clone())).collect()
    }

    fn rule(&self) -> Option<Rule> {
        self.shelf.record().rule
    }

    /// Returns whether any group of the room goes on without the others.
    pub fn has_rule(&self, node: &Node) -> bool {
        node.term().is_branching() || self.rule().is_some()
    }

    /// Returns the app's rule if this node may give it to a room without one.
    fn rule_to_introduce(&self, node: &Node) -> Option<Rule> {
        let is_free = node.membership().is_owner(node.id()) && !self.has_rule(node) && self.spared(node).is_empty();
        self.wanted.filter(|_| is_free).map(|wanted| wanted.rule)
    }

    /// Returns the members for whose sake this owner doesn't introduce the rule.
    pub fn spared(&self, node: &Node) -> Vec<NodeId> {
        let waits = self.wanted.is_some_and(|it| it.spares_older_builds) && !self.has_rule(node);
        let waits = waits && node.membership().is_owner(node.id());
        if waits { self.meeting.neighbours.unknown(node).collect() } else { Vec::new() }
    }

    /// Founds a branch from the node's own log.
    fn found(&mut self, now: Moment, node: &mut Node, rule: Rule, takes_over: bool) {
        let Some(term) = node.term().branch_off(self.dice.roll()) else { return };
        self.adopt_rule(node, Some(rule));
        node.found(now, term, node.membership().clone(), rule, takes_over);
        self.meeting.begin(now, self.dice.roll(), false);
        tracing::debug!(branch = term.branch(), takes_over, "founded a branch");
    }

    /// Call this before the node enters a branching term. From then on, older builds don't open its store.
    fn adopt_rule(&mut self, node: &mut Node, rule: Option<Rule>) {
        if !self.has_rule(node) {
            self.carrier.resume(node);
        }
        self.shelf.update(|record| record.rule = rule.or(record.rule));
    }

    /// Returns whether the node looks after the commands in its log. A newcomer's log may not list it yet.
    fn is_keeper(&self, node: &Node) -> bool {
        let listed = node.membership().members.get(&node.id()).map(|member| member.permission);
        listed.or(self.invitation.map(|(_, permission)| permission)).is_some_and(Permission::may_edit)
    }

    fn follow_invitation(&mut self, invitation: &Invitation) {
        let known = (invitation.epoch, invitation.permission());
        if self.invitation.replace(known) != Some(known) && invitation.permission().may_edit() {
            self.carrier.invitations = invitation.keys().fingerprint();
        }
    }

    /// Proposes a command, and returns the serial under which the state machine will see it.
    pub fn propose(&mut self, now: Moment, node: &mut Node, body: Bytes) -> Result<Serial, NotAccepted> {
        if self.has_rule(node) && is_kept(&body) {
            return self.carrier.propose(now, node, body, &mut self.shelf);
        }
        node.propose(now, body)
    }

    /// Returns whether the node may see a message.
    pub fn admit(
        &mut self,
        now: Moment,
        node: &mut Node,
        rules: &RoomRules,
        from: (NodeId, Permission),
        message: &Message,
    ) -> bool {
        let term = message.term;
        // A newcomer has never voted, so it needs no welcome.
        if term.is_branching() && node.term() == Term(0) && from.1.may_edit() && message.body.is_from_leader() {
            self.adopt_rule(node, None);
            node.enter_branch(now, term);
        }
        let is_on_branch = match term.is_branching() || self.has_rule(node) {
            true => term.is_branching() && term.branch() == node.term().branch(),
            false => self.pair.admit(node, rules, from.0, from.1, term),
        };
        is_on_branch && (!from.1.may_edit() || self.twins.admit(node, from.0, message))
    }

    /// Returns whether a leader's refusal for lack of a seat concerns this node.
    pub fn is_turned_away_by(&self, node: &Node, leader: NodeId, branch: u64) -> bool {
        let own = node.term().branch();
        if node.term().is_branching() && branch != own {
            return self.meeting.asked.is_some_and(|(asked, _)| asked == leader);
        }
        // A leader that was cut off hears only this from the survivor that has given its seat away.
        node.leader().is_none_or(|it| it == leader) || branch > own
    }

    /// Remembers an owner's change, to repeat it on a branch that lacks it.
    pub fn remember(&mut self, node: &Node, change: MemberChange) {
        if let Some(member) = change.member().filter(|_| self.has_rule(node)) {
            let was_viewer = node.membership().members.get(&member).is_some_and(|it| !it.permission.may_edit());
            let revokes = !matches!(change, MemberChange::Permit(_, permission) if was_viewer || permission.may_edit());
            let revoked_epoch = self.invitation.filter(|_| revokes).map(|(epoch, _)| epoch);
            self.shelf.update(|record| {
                record.revoked_epoch = record.revoked_epoch.max(revoked_epoch);
                record.changes.retain(|earlier| earlier.member() != Some(member));
                record.changes.insert(0, change);
                record.changes.truncate(MEMBERS_MAX);
            });
        }
    }

    /// Returns what to request for a change now. A branch that lacks a removed member would still admit it, so its
    /// invitations are renewed first.
    pub fn next_step_of(&self, change: MemberChange, membership: &Membership) -> MemberChange {
        let is_absent = change.member().is_some_and(|member| !membership.members.contains_key(&member));
        let can_enter = Some(membership.invitations.epoch) <= self.shelf.record().revoked_epoch;
        if is_absent && can_enter { MemberChange::RenewInvitations } else { change }
    }

    pub fn delete_copy(&mut self, number: u32) {
        if self.shelf.record().copies.contains(&number) {
            self.formers.remove(number, &mut self.shelf);
        }
    }

    /// Returns the keys that this node had before.
    pub fn former_keys(&self) -> impl Iterator<Item = SigningKey> {
        self.shelf.record().keys.iter().map(SigningKey::from_bytes)
    }

    /// Passes changes to the store. They have to precede the node's next write.
    pub fn submit(&mut self, storage: &mut dyn Storage) {
        self.shelf.submit(storage);
    }

    pub fn deadline(&self) -> Moment {
        if self.review.1 { self.review.0 } else { Moment::NEVER }
    }
}

fn id_of(key: &SigningKey) -> NodeId {
    node_id_of(key.verifying_key().as_bytes())
}
