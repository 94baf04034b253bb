//! Lets a room go on without a majority, and brings its branches together again. `docs/design/branches.md` explains how.

mod arrival;
mod backfill;
pub(super) mod carrier;
mod copy;
pub(super) mod former;
pub(super) mod journal;
mod meeting;
mod moves;
mod neighbours;
mod own_past;
mod privacy;
mod reserved;
mod rulings;
mod shelf;
mod spare;
mod twins;
pub(super) mod worlds;

pub(super) use arrival::carry;
pub use copy::RoomCopy;
pub(super) use moves::meet;

use super::systems::{
    background::Background,
    blobs::Blobs,
    components::*,
    history::History,
    members::Members,
    patches::{Patch, Patches},
    report::Reporter,
    seats::Seats,
};
use crate::{
    blobs::{BlobKey, Transfers},
    raft::{
        Dice, Durable, KeptIds, Ledger, Message, Moment, Node, NodeId, NotAccepted, Permission, Rule, Serial, Term,
    },
    room::{ReferenceReader, RoomSave, Update},
    storage::{Identity, Storage},
    wire::{Expiring, Invitation, Worth, is_kept, node_id_of},
};
use bevy_ecs::{prelude::*, query::QueryData};
use bytes::Bytes;
use carrier::Carrier;
use ed25519_dalek::SigningKey;
use journal::Journal;
use meeting::Meeting;
use own_past::OwnPast;
pub(super) use shelf::{Item, Shelf};
use spare::Spare;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use worlds::{FormerWorld, Missing, Worlds};

/// What replaces a node's store. The consensus world takes it after the step.
pub struct Replacement {
    pub durable: Durable,
    pub key: Option<SigningKey>,
}

/// What this node knows about its own branch and others.
#[derive(Component)]
pub struct Branches {
    /// The rule that the app has asked for.
    pub wanted: Option<Rule>,
    /// The rule that takes the place of one that the room was [stored with](crate::migrate::pairs).
    pub inherited: Option<Rule>,
    pub replacement: Option<Replacement>,
    /// Whether the host may have a better world to go on from than this node's.
    pub(super) waits_for_host: bool,
    /// Whether this viewer has no leader, and shows the world that is saved at the host.
    pub is_reading: bool,
    /// The node's key. It is the player's own unless the node uses its [spare](spare) one.
    pub(super) key: SigningKey,
    own_key: SigningKey,
    pub(super) dice: Dice,
    pub(super) reader: Option<ReferenceReader>,
    pub shelf: Shelf,
    backfill: backfill::Backfill,
    pub(super) carrier: Carrier,
    pub(super) formers: Worlds,
    pub(super) own_past: OwnPast,
    pub(super) meeting: Meeting,
    pub(super) arrival: arrival::Arrival,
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
    pub(super) node: &'static mut ConsensusNode,
    pub(super) branches: &'static mut Branches,
    effects: &'static mut Effects,
    members: &'static mut Members,
    pub(super) shutdown: &'static mut Shutdown,
    pub(super) patches: &'static mut Patches,
    pub(super) background: &'static Background,
    history: &'static History,
    pub(super) reporter: &'static Reporter,
    pub(super) seats: &'static Seats,
    #[cfg(feature = "webrtc")]
    pub(super) newcomers: &'static mut super::systems::Newcomers,
    pub(super) notices: &'static Notices,
    pub(super) sessions: &'static Sessions,
    pub(super) store: &'static Store,
    pub(super) blobs: &'static Blobs,
    pub(super) bridge: &'static Bridge,
}

impl Branches {
    /// Reads the store's shelf, and also returns the patches on it. Returns `None` if it can't be decoded.
    pub fn open(
        storage: &mut dyn Storage,
        identity: &Identity,
        reader: Option<ReferenceReader>,
        seed: u64,
    ) -> Option<(Self, BTreeMap<u32, Patch>)> {
        let (shelf, items) = Shelf::open(storage.take_shelf())?;
        let (mut journal, mut formers) = (Journal::default(), Worlds::default());
        let (mut patches, mut own_past) = (BTreeMap::new(), OwnPast::default());
        for (number, item) in items {
            match item {
                Item::Page(page) => journal.load(number, &page)?,
                Item::Former(former) => formers.load(number, Arc::new(FormerWorld::of_log(former))),
                Item::World(world) => formers.load(number, world),
                Item::Patch(patch) => _ = patches.insert(number, patch),
                Item::Withheld(part) => own_past.load(number, part),
                Item::Record(_)
                | Item::Notes(_)
                | Item::Saving(_)
                | Item::Bans(_)
                | Item::ReservedIds(_)
                | Item::Spare(_)
                | Item::Privacy(_) => {}
            }
        }
        formers.new_copies.extend(&shelf.notes().unreported);
        let keys = shelf.record().keys.iter().map(SigningKey::from_bytes).chain(shelf.spare().map(Spare::key));
        let selves = keys.map(|key| id_of(&key)).chain([identity.node()]).collect();
        let mut dice = Dice::new(seed);
        let (carrier, key) =
            (Carrier::new(journal, selves, shelf.record().predecessor, dice.roll()), identity.key.clone());
        let (wanted, replacement, meeting, arrival, twins, invitation, disputed_since, review) = Default::default();
        let mut branches = Self {
            wanted,
            inherited: None,
            replacement,
            waits_for_host: false,
            is_reading: false,
            key,
            own_key: identity.key.clone(),
            dice,
            reader,
            shelf,
            backfill: backfill::Backfill::default(),
            carrier,
            formers,
            own_past,
            meeting,
            arrival,
            twins,
            invitation,
            disputed_since,
            review,
        };
        branches.follow_invitation(&identity.invitation);
        Some((branches, patches))
    }

    /// Prepares a node that has just been read from its store. Returns its own unsettled commands.
    pub fn start(&mut self, now: Moment, node: &mut Node, wanted: Option<Rule>) -> Vec<(Serial, Bytes)> {
        self.wanted = wanted;
        self.meeting.begin(now, self.dice.roll(), false);
        node.watch_for_twins();
        node.seclude(self.shelf.privacy().is_secluded());
        self.leave_spare_branch(node);
        if self.has_rule(node) && !self.shelf.notes().has_pasts {
            self.migrate(node);
        }
        self.resume_reserved_ids(node);
        if is_before_rule(node) && self.rule().is_some() {
            // The process has ended before the first write on a branch with the rule.
            self.shelf.update(|record| (record.rule, record.fallback) = (None, None));
        }
        if self.has_rule(node) {
            self.carrier.resume(node, &self.shelf.reserved_ids);
        }
        if !self.waits_for_host {
            self.found_if_sole_voter(now, node);
        }
        // If the others need its vote, they found a branch instead.
        node.abstain(self.rule().is_some_and(|rule| rule.even_offline));
        if self.has_rule(node) {
            return self.carrier.own_outbox();
        }
        node.waiting_commands().1.map(|(serial, body)| (serial, body.clone())).collect()
    }

    /// Otherwise, two copies of a sole voter's store would lead the same branch.
    pub(super) fn found_if_sole_voter(&mut self, now: Moment, node: &mut Node) {
        let follows_spare = self.was_spare_sole_voter(node);
        if !node.is_sole_voter() && !follows_spare {
            return;
        }
        node.abstain(false);
        let may_found = (node.may_campaign() || follows_spare) && node.can_found();
        if let Some(rule) = self.rule().or_else(|| self.rule_to_introduce(node)).filter(|_| may_found) {
            self.found(now, node, rule, false);
        }
    }

    /// Takes over what release 4 has left on the shelf.
    fn migrate(&mut self, node: &Node) {
        if self.rule().is_some_and(|rule| !rule.drops_commands) {
            self.carrier.journal.adopt(&mut self.shelf);
        }
        self.shelf.record().changes.clone().into_iter().rev().for_each(|change| self.add_ruling(change));
        self.shelf.update(|record| record.changes.clear());
        let journaled = node.snapshot().and_then(|snapshot| snapshot.ledger()).map(Ledger::ids).unwrap_or_default();
        self.shelf.note(|notes| {
            notes.journaled = journaled;
            notes.has_pasts = true;
        });
    }

    fn rule(&self) -> Option<Rule> {
        self.shelf.record().rule
    }

    /// Returns whether any group of the room goes on without the others.
    pub fn has_rule(&self, node: &Node) -> bool {
        node.term().is_branching() || self.rule().is_some()
    }

    /// Returns the rule that this node may give to a room without one.
    fn rule_to_introduce(&self, node: &Node) -> Option<Rule> {
        if self.has_rule(node) {
            None
        } else if node.membership().is_owner(node.id()) {
            self.wanted.or(self.inherited)
        } else {
            // An owner has chosen this one, so any editor may introduce it.
            self.inherited
        }
    }

    /// Returns whether the room has the rule, or is expected to get it.
    fn expects_rule(&self, node: &Node) -> bool {
        self.has_rule(node) || self.wanted.is_some() || self.inherited.is_some()
    }

    /// Founds a branch from the node's own log.
    fn found(&mut self, now: Moment, node: &mut Node, rule: Rule, takes_over: bool) {
        let Some(term) = node.term().branch_off(self.dice.roll()) else { return };
        self.adopt_rule(node, Some(rule));
        node.found(now, term, node.membership().clone(), rule, takes_over);
        self.meeting.begin(now, self.dice.roll(), false);
        tracing::debug!(branch = term.branch(), takes_over, "founded a branch");
    }

    /// Call this before the node enters a branching term.
    fn adopt_rule(&mut self, node: &mut Node, rule: Option<Rule>) {
        if !self.has_rule(node) {
            self.confirm_reserved_ids(node);
            self.carrier.resume(node, &self.shelf.reserved_ids);
            self.shelf.note(|notes| notes.has_pasts = true);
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
        if self.is_reading {
            return Err(NotAccepted::ViewOnly);
        }
        let carries = self.rule().is_some_and(|rule| !rule.drops_commands);
        if self.has_rule(node) && Worth::of(&body) != Worth::Local && (carries || is_kept(&body)) {
            return self.carrier.propose(now, node, body, &mut self.shelf);
        }
        if !self.has_rule(node) && node.holds_commands() && is_kept(&body) {
            return self.propose_with_reserved_id(now, node, body);
        }
        node.propose(now, body)
    }

    /// Returns whether the node may see a message.
    pub fn admit(&mut self, now: Moment, node: &mut Node, from: (NodeId, Permission), message: &Message) -> bool {
        let term = message.term;
        // A newcomer has never voted, so it needs no welcome.
        if term.is_branching() && node.term() == Term(0) && from.1.may_edit() && message.body.is_from_leader() {
            self.adopt_rule(node, None);
            node.enter_branch(now, term);
        }
        let is_on_branch = term.is_branching() == self.has_rule(node) && term.branch() == node.term().branch();
        self.twins.note_asking(now, node, self.meeting.asked.is_some());
        is_on_branch && (!from.1.may_edit() || self.twins.admit(now, node, from.0, message))
    }

    /// Returns whether a leader's refusal for lack of a seat concerns this node.
    pub fn is_turned_away_by(&self, node: &Node, leader: NodeId, branch: u64) -> bool {
        let own = node.term().branch();
        if node.term().is_branching() && branch != own {
            return self.meeting.asked.is_some_and(|(asked, _)| asked == leader);
        }
        // A leader of a room that has yet to get the rule hears only this from the branch that has given its seat away.
        node.leader().is_none_or(|it| it == leader) || branch > own
    }

    /// Returns the leader of the branch to which this node wants to move.
    pub fn asked_leader(&self) -> Option<NodeId> {
        self.meeting.asked.map(|(leader, _)| leader)
    }

    /// Returns whether this node's commands wait outside of its outbox.
    pub fn holds_commands(&self) -> bool {
        self.carrier.is_carrying()
    }

    /// Withdraws a command whose time is up. `serial` is what [`propose`](Self::propose) has returned.
    pub fn expire(&mut self, node: &mut Node, serial: Serial) {
        match serial.run() {
            0 => node.withdraw(serial, Expiring::expired()),
            _ => self.carrier.expire(node, serial),
        }
    }

    /// Returns whether the work of the world that this node has just left is being added to the present one.
    pub fn is_merging(&self) -> bool {
        self.arrival.is_merging
    }

    /// Keeps a world that a load or an update replaces.
    pub fn keep_copy(&mut self, save: RoomSave, lost: KeptIds) {
        let blobs = self.blobs_in(&save);
        let world =
            FormerWorld { save: Some(save), blobs, decided: lost.clone(), is_replaced: true, ..FormerWorld::default() };
        let number = self.formers.add(world, &mut self.shelf);
        self.formers.keep(number, &Missing { lacking: KeptIds::default(), lost, is_uncertain: true }, &mut self.shelf);
    }

    /// Completes a save with the blobs that this node has.
    pub fn add_blobs(&self, mut save: RoomSave, transfers: &mut Transfers) -> Update {
        let wanted = self.blobs_in(&save);
        save.blobs = wanted.iter().filter_map(|blob| transfers.content(*blob)).collect();
        Update::Saved { missing_blobs: wanted.len() - save.blobs.len(), save }
    }

    pub(super) fn blobs_in(&self, save: &RoomSave) -> BTreeSet<BlobKey> {
        self.reader.and_then(|reader| (reader.in_state)(&save.state, RoomSave::BLOBS_MAX)).unwrap_or_default()
    }

    pub fn delete_copy(&mut self, number: u32) {
        if self.shelf.record().copies.contains(&number) {
            self.formers.remove(number, &mut self.shelf);
        }
    }

    /// Passes changes to the store. They have to precede the node's next write.
    pub fn submit(&mut self, storage: &mut dyn Storage) {
        self.shelf.submit(storage);
    }

    pub fn deadline(&self) -> Moment {
        if self.review.1 { self.review.0 } else { Moment::NEVER }
    }
}

/// Returns whether the node knows its room, but only from a time without the rule.
fn is_before_rule(node: &Node) -> bool {
    node.term() > Term(0) && !node.term().is_branching()
}

fn id_of(key: &SigningKey) -> NodeId {
    node_id_of(key.verifying_key().as_bytes())
}
