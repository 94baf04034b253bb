//! The branches that this node has left. Each stays in its store until the room has all of its kept commands. If that
//! doesn't happen, it becomes a copy.

use super::{
    journal::kept_in,
    shelf::{Item, Shelf},
};
use crate::{
    blobs::BlobKey,
    raft::{
        Ballot, Config, Durable, Entry, InvitationKeys, Kept, Ledger, LogIndex, LogPosition, Member, Membership,
        Moment, Node, NodeId, Payload, Permission, Rule, Serial, Snapshot, Standing, Term,
    },
    room::ReferenceReader,
    storage::Identity,
    wire::{Expiring, random_bytes},
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::Arc,
};

/// The maximum number of blobs in a former branch's snapshot that are kept.
const BLOBS_MAX: usize = 4_096;

/// A node's log and snapshot at the moment when it left their branch.
#[derive(Serialize, Deserialize)]
pub struct Former {
    pub term: Term,
    /// The room's part and the game's state.
    snapshot: Option<(Bytes, Bytes)>,
    base: LogPosition,
    log: Vec<Entry>,
    commit: LogIndex,
    ledger: Option<Ledger>,
    pub invitations: InvitationKeys,
    pub permission: Permission,
    /// Whether the node has to keep what the winner lacks.
    is_kept: bool,
    blobs: BTreeSet<BlobKey>,
}

impl Former {
    pub fn of(node: &Node, is_kept: bool, reader: Option<ReferenceReader>) -> Self {
        let mut former = Self {
            term: node.term(),
            snapshot: node.snapshot().map(|snapshot| (snapshot.room(), snapshot.state.clone())),
            base: node.base(),
            log: node.entries().cloned().collect(),
            commit: node.commit(),
            ledger: node.ledger().cloned(),
            invitations: node.committed_membership().1.invitations,
            permission: node.membership().members.get(&node.id()).map_or(Permission::Viewer, |it| it.permission),
            is_kept,
            blobs: BTreeSet::new(),
        };
        if let Some(ReferenceReader { in_state, in_command }) = reader {
            former.blobs = former.commands().iter().filter_map(|kept| in_command(&kept.body)).collect();
            former.blobs.extend(node.snapshot().and_then(|it| in_state(&it.state, BLOBS_MAX)).into_iter().flatten());
        }
        former
    }

    pub fn commands(&self) -> Vec<Kept> {
        kept_in(&self.log, self.commit, self.invitations.fingerprint())
    }

    /// Returns how many of a node's commands with a time limit only this branch has committed.
    pub fn count_expired(&self, node: &Node) -> usize {
        let is_lost = |entry: &&Entry| entry.index > node.base().index && !node.continues(entry.position());
        let is_own = |entry: &&Entry| {
            matches!(&entry.payload, Payload::Command(command) if command.author == node.id()
                && Expiring::open(&command.body).is_some_and(|it| !it.command.is_empty()))
        };
        self.log.iter().take_while(|entry| entry.index <= self.commit).filter(is_lost).filter(is_own).count()
    }

    /// Returns whether a branch with this ledger lacks commands that the node has to keep.
    pub fn is_needed_beside(&self, ledger: &Ledger) -> bool {
        let has_runs = || ledger.includes(self.ledger.as_ref(), self.base.index);
        self.is_kept && !(has_runs() && self.commands().iter().all(|it| ledger.covers(it)))
    }

    /// Returns the store of a node that founds a branch from this one. It never resumes this one, because it has
    /// forgotten its votes. With `invitations`, the node becomes the only member and owner of another room.
    pub fn founded_by(
        &self,
        (id, key): (NodeId, [u8; 32]),
        (term, rule): (Term, Rule),
        last_serial: Serial,
        invitations: Option<InvitationKeys>,
    ) -> Durable {
        let snapshot = self.snapshot.clone().and_then(|(room, state)| Snapshot::from_parts(&room, state)).map(Arc::new);
        let (ballot, log) = (Ballot { term: self.term, vote: None }, self.log.clone());
        let (base, commit) = (self.base, self.commit);
        // A session beyond the log makes the founder begin a new one.
        let session = Some(LogIndex(u64::MAX));
        let durable = Durable { ballot, snapshot, base, log, commit, session, last_serial, ..Durable::default() };
        let mut node = Node::new(id, Config::default(), 0, durable, Moment::ZERO);
        let (mut membership, permission) = match invitations {
            Some(invitations) => (Membership { invitations, ..Membership::default() }, Permission::Owner),
            None => (node.membership().clone(), self.permission),
        };
        membership.members.insert(id, Member { standing: Standing::Voter, permission, key, session: LogIndex(0) });
        node.found(Moment::ZERO, term, membership, rule, true);
        Durable { commit: node.last(), ..node.contents() }
    }
}

/// A room as this player last had it before a meeting, with work that couldn't be brought along.
///
/// [`Room::copies`](crate::replicate::Room::copies) lists them, and
/// [`Room::open_copy`](crate::replicate::Room::open_copy) opens one as a new room.
#[derive(Clone)]
pub struct RoomCopy {
    pub(crate) number: u32,
    former: Arc<Former>,
    rule: Rule,
}

impl RoomCopy {
    /// The maximum number of copies in a store. A player with that many stays on its branch until it deletes one.
    pub const COUNT_MAX: usize = 16;

    /// Returns a number that no other copy in the store has.
    #[must_use]
    pub fn number(&self) -> u32 {
        self.number
    }

    /// Returns the last entry of the log that the copy includes.
    #[must_use]
    pub fn index(&self) -> LogIndex {
        self.former.log.last().map_or(self.former.base.index, |entry| entry.index)
    }

    pub(crate) fn blobs(&self) -> &BTreeSet<BlobKey> {
        &self.former.blobs
    }

    /// Returns the store of a new room with this copy's log. Its invitations have to outrank those in that log.
    pub(crate) fn open(&self, mut identity: Identity) -> Option<(Identity, Durable)> {
        // The log may end with a renewal that wasn't committed.
        identity.invitation = identity.invitation.renewed(self.former.invitations.epoch.checked_add(2)?)?;
        let term = self.former.term.branch_off(u64::from_le_bytes(random_bytes()))?;
        let (owner, invitations) = ((identity.node(), identity.public_key()), identity.invitation.keys());
        Some((identity, self.former.founded_by(owner, (term, self.rule), Serial(0), Some(invitations))))
    }
}

impl fmt::Debug for RoomCopy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RoomCopy").field("index", &self.index()).finish_non_exhaustive()
    }
}

/// All of them, by their numbers on the shelf.
#[derive(Default)]
pub struct Formers {
    all: BTreeMap<u32, Arc<Former>>,
    /// Whether the app and the blobs have to learn of a change.
    pub has_news: bool,
}

impl Formers {
    pub fn load(&mut self, number: u32, former: Arc<Former>) {
        self.all.insert(number, former);
        self.has_news = true;
    }

    pub fn is_full(&self) -> bool {
        self.all.len() >= RoomCopy::COUNT_MAX
    }

    /// Adds a branch. If the node has a fallback already, only a part of this branch has arrived, but the app may have
    /// shown that part.
    pub fn add(&mut self, former: Former, shelf: &mut Shelf) {
        let (former, earlier) = (Arc::new(former), self.undecided(shelf));
        let number = shelf.add(&Item::Former(former.clone()));
        shelf.update(|record| record.fallback = record.fallback.or(Some(number)));
        // Otherwise, a connection that keeps breaking would fill the store with parts of one branch.
        for (number, earlier) in earlier {
            let ledger = former.ledger.as_ref().filter(|_| former.is_kept);
            let is_needed = ledger.map_or(earlier.is_kept, |ledger| earlier.is_needed_beside(ledger));
            if !is_needed && shelf.record().fallback != Some(number) {
                self.remove(number, shelf);
            }
        }
        self.load(number, former);
    }

    pub fn fallback(&self, shelf: &Shelf) -> Option<&Arc<Former>> {
        self.all.get(&shelf.record().fallback?)
    }

    /// Returns those that aren't copies yet.
    pub fn undecided(&self, shelf: &Shelf) -> Vec<(u32, Arc<Former>)> {
        let undecided = self.all.iter().filter(|(number, _)| !shelf.record().copies.contains(number));
        undecided.map(|(number, former)| (*number, former.clone())).collect()
    }

    pub fn keep(&mut self, number: u32, shelf: &mut Shelf) {
        shelf.update(|record| _ = record.copies.insert(number));
        tracing::warn!("some of what was done apart from the others can't be brought along; it is kept as a copy");
        if self.is_full() {
            tracing::warn!("this store has no space for more copies; delete one, or this player can't rejoin others");
        }
        self.has_news = true;
    }

    pub fn remove(&mut self, number: u32, shelf: &mut Shelf) {
        shelf.update(|record| {
            record.copies.remove(&number);
            record.fallback.take_if(|fallback| *fallback == number);
        });
        shelf.remove(number);
        self.all.remove(&number);
        self.has_news = true;
    }

    pub fn copies(&self, shelf: &Shelf) -> Vec<RoomCopy> {
        let rule = shelf.record().rule.unwrap_or_default();
        let copy = |&number: &u32| Some(RoomCopy { number, former: self.all.get(&number)?.clone(), rule });
        shelf.record().copies.iter().filter_map(copy).collect()
    }

    pub fn blobs(&self) -> BTreeSet<BlobKey> {
        self.all.values().flat_map(|former| &former.blobs).copied().collect()
    }
}
