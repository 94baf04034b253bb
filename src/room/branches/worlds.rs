//! The worlds that this node has left. Each stays in the store until all of its work has taken effect in the room. If that
//! doesn't happen soon, the app gets it as a copy.

use super::{
    copy::RoomCopy,
    former::Former,
    journal::Journal,
    shelf::{Item, Shelf},
};
use crate::{
    blobs::BlobKey,
    raft::{Kept, KeptIds, Ledger, Membership, NodeId, Serial},
    room::{RoomSave, Summary},
    wire::Tally,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The number under which the shelf notes what the deleted copies had. No world has it.
const DELETED: u32 = 0;
/// The maximum number of ranges in that note.
const DELETED_RANGES_MAX: usize = 4_096;
/// The least that a copy is taken to be worth if its work can't all be counted.
const UNCOUNTED_WEIGHT: u64 = 100 * Serial::COMMAND_WEIGHT;

/// Invariant: it has a log, a save, or both.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct FormerWorld {
    /// Dropped once it is a copy with a save.
    pub log: Option<Arc<Former>>,
    /// `None` for a witness, for a game without shared state, and from release 4.
    pub save: Option<RoomSave>,
    pub blobs: BTreeSet<BlobKey>,
    pub decided: KeptIds,
    pub rejected: KeptIds,
    /// Whether a load or an update has replaced it. Its commands then don't tell whether it is still needed.
    pub is_replaced: bool,
}

/// The work of a former world that another one doesn't have.
pub struct Missing {
    /// What hasn't arrived there.
    pub lacking: KeptIds,
    /// What has arrived, but has no effect.
    pub lost: KeptIds,
    /// Whether there may be more.
    pub is_uncertain: bool,
}

impl Missing {
    pub fn may_arrive(&self) -> bool {
        !self.lacking.is_empty() || self.is_uncertain
    }

    pub fn is_empty(&self) -> bool {
        self.lost.is_empty() && !self.may_arrive()
    }

    pub fn all(&self) -> KeptIds {
        self.lacking.ranges().chain(self.lost.ranges()).collect()
    }
}

impl FormerWorld {
    pub fn of_log(log: Arc<Former>) -> Self {
        Self { decided: log.decided(), blobs: log.blobs.clone(), log: Some(log), ..Self::default() }
    }

    pub fn accepted(&self) -> KeptIds {
        self.decided.without(&self.rejected)
    }

    /// Returns whether a room with these members is known to refuse an author's commands from this world.
    fn is_shut_out(&self, author: NodeId, membership: &Membership) -> bool {
        let has_old_links = self.log.as_ref().is_some_and(|log| log.invitations.epoch < membership.invitations.epoch);
        has_old_links && !membership.may_edit(author)
    }

    /// Compares this world with one that has this ledger, and these verdicts on all commands in it.
    pub fn missing_in(&self, ledger: &Ledger, tally: &Tally) -> Missing {
        let accepted = self.accepted();
        let has_more = self.log.as_ref().is_some_and(|log| log.has_more_of_run_zero(ledger));
        Missing {
            lacking: accepted.lasting().without(&ledger.ids()).without(&tally.decided),
            lost: accepted.intersection(&tally.rejected()),
            is_uncertain: has_more || self.is_replaced || (tally.is_incomplete && !accepted.is_empty()),
        }
    }
}

/// All of them, by their numbers on the shelf.
#[derive(Default)]
pub struct Worlds {
    all: BTreeMap<u32, Arc<FormerWorld>>,
    /// Whether the app and the blobs have to learn of a change, and which copies are new.
    pub has_news: bool,
    pub new_copies: Vec<u32>,
}

impl Worlds {
    pub fn load(&mut self, number: u32, world: Arc<FormerWorld>) {
        self.all.insert(number, world);
        self.has_news = true;
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub fn have_work(&self) -> bool {
        self.all.values().any(|world| !world.decided.is_empty())
    }

    pub fn all(&self) -> Vec<(u32, Arc<FormerWorld>)> {
        self.all.iter().map(|(number, world)| (*number, world.clone())).collect()
    }

    pub fn add(&mut self, world: FormerWorld, shelf: &mut Shelf) -> u32 {
        let world = Arc::new(world);
        let number = shelf.add(&Item::World(world.clone()));
        self.load(number, world);
        number
    }

    /// Adds the world of a branch that the node leaves. If the node has a fallback already, only a part of this branch has
    /// arrived, but the app may have shown that part.
    pub fn add_branch(&mut self, world: FormerWorld, tally: &Tally, shelf: &mut Shelf) {
        let ledger = world.log.as_ref().filter(|_| !world.decided.is_empty()).and_then(|log| log.ledger.clone());
        let ledger = ledger.unwrap_or_default();
        let mut earlier = self.all();
        let number = self.add(world, shelf);
        shelf.update(|record| record.fallback = record.fallback.or(Some(number)));
        // Otherwise, a connection that keeps breaking would fill the store with parts of one branch.
        earlier
            .retain(|(number, _)| !shelf.record().copies.contains(number) && shelf.record().fallback != Some(*number));
        for (age, (number, world)) in earlier.into_iter().rev().enumerate() {
            let missing = world.missing_in(&ledger, tally);
            if missing.is_empty() {
                self.discard(number, shelf);
            } else if age >= RoomCopy::COUNT_MAX {
                self.keep(number, &missing, shelf);
            }
        }
    }

    /// Returns the world that the node has left, and its log, until the new branch has arrived.
    pub fn fallback(&self, shelf: &Shelf) -> Option<(&Arc<FormerWorld>, &Arc<Former>)> {
        let world = self.all.get(&shelf.record().fallback?)?;
        Some((world, world.log.as_ref()?))
    }

    /// Returns the commands that have to wait. A world is carried whole or not at all, because any of its commands may
    /// build on one that this node doesn't have, or that somebody's build doesn't know. It doesn't wait for commands that
    /// the room would refuse anyway.
    pub fn waiting(&self, ledger: &Ledger, membership: &Membership, journal: &Journal, summary: &Summary) -> KeptIds {
        if self.is_empty() {
            return KeptIds::default();
        }
        let carriable = journal.commands().filter(|kept| !ledger.covers(kept) && !summary.is_too_new(&kept.body));
        let mut available: KeptIds = carriable.map(Kept::id).collect();
        available.add(&ledger.ids());
        let mut waiting = KeptIds::default();
        let mut ready = KeptIds::default();
        for world in self.all.values() {
            let lacking = world.decided.lasting().without(&world.rejected).without(&available);
            let is_whole = lacking.ranges().all(|range| world.is_shut_out(range.author, membership));
            if is_whole { &mut ready } else { &mut waiting }.add(&world.decided);
        }
        waiting.without(&ready)
    }

    /// Makes a world a copy, or notes what the room lacks of it now.
    pub fn keep(&mut self, number: u32, missing: &Missing, shelf: &mut Shelf) {
        let Some(world) = self.all.get_mut(&number) else { return };
        let ids = missing.all();
        if shelf.notes().missing.get(&number) != Some(&ids) {
            shelf.note(|notes| _ = notes.missing.insert(number, ids));
            self.has_news = true;
        }
        if shelf.record().copies.contains(&number) {
            return;
        }
        if world.save.is_some() && !missing.is_uncertain {
            Arc::make_mut(world).log = None;
            shelf.set(number, &Item::World(world.clone()));
        }
        shelf.update(|record| _ = record.copies.insert(number));
        if shelf.record().copies.len() > RoomCopy::COUNT_MAX
            && let Some(least) = self.least_valuable(number, shelf)
        {
            tracing::warn!("this store has too many copies, so the one with the least work is deleted");
            self.remove(least, shelf);
            if least == number {
                return;
            }
        }
        tracing::warn!("the room lacks work that this player has seen; the world that has it is kept as a copy");
        shelf.note(|notes| _ = notes.unreported.insert(number));
        self.new_copies.push(number);
        self.has_news = true;
    }

    /// Returns the copy of which the room lacks least, and the oldest among equals. A new one with a command or a message is
    /// spared, because its player hasn't seen it yet.
    fn least_valuable(&self, new: u32, shelf: &Shelf) -> Option<u32> {
        let weight = |number: &u32| {
            let counted = shelf.notes().missing.get(number).map_or(0, KeptIds::weight);
            let is_replaced = self.all.get(number).is_some_and(|world| world.is_replaced);
            if is_replaced || counted == 0 { counted.max(UNCOUNTED_WEIGHT) } else { counted }
        };
        let mut missing = shelf.notes().missing.get(&new).into_iter().flat_map(KeptIds::ranges);
        let is_spared = weight(&new) >= UNCOUNTED_WEIGHT || missing.any(|range| !range.first.is_sign_of_play());
        shelf.record().copies.iter().copied().filter(|number| *number != new || !is_spared).min_by_key(weight)
    }

    /// Deletes a copy for good. It doesn't return if the host still has its world.
    pub fn remove(&mut self, number: u32, shelf: &mut Shelf) {
        shelf.note(|notes| {
            let missing = notes.missing.remove(&number).unwrap_or_default();
            let deleted = notes.missing.entry(DELETED).or_default();
            deleted.add(&missing);
            deleted.truncate(DELETED_RANGES_MAX);
        });
        self.discard(number, shelf);
    }

    /// Returns whether one of these worlds has all of this work, apart from what the deleted copies had.
    #[cfg(feature = "webrtc")]
    pub fn have_had(&self, work: &KeptIds, shelf: &Shelf) -> bool {
        let rest = work.without(shelf.notes().missing.get(&DELETED).unwrap_or(&KeptIds::default()));
        rest.is_empty() || self.all.values().any(|world| rest.without(&world.accepted()).is_empty())
    }

    /// Drops a world whose work is elsewhere too.
    pub fn discard(&mut self, number: u32, shelf: &mut Shelf) {
        shelf.update(|record| {
            record.copies.remove(&number);
            record.fallback.take_if(|fallback| *fallback == number);
        });
        shelf.note(|notes| {
            notes.missing.remove(&number);
            notes.unreported.remove(&number);
        });
        shelf.remove(number);
        self.all.remove(&number);
        self.has_news = true;
    }

    /// Removes the other copies whose work is all in this one.
    #[cfg(feature = "webrtc")]
    pub fn remove_copies_within(&mut self, copy: u32, shelf: &mut Shelf) {
        let Some(accepted) = self.all.get(&copy).map(|world| world.accepted()) else { return };
        for (number, world) in self.all() {
            // A copy that still has its log may have work that can't be counted.
            let is_within = world.log.is_none() && !world.is_replaced && world.accepted().without(&accepted).is_empty();
            if is_within && number != copy {
                self.discard(number, shelf);
            }
        }
    }

    pub fn copies(&self, shelf: &Shelf) -> Vec<RoomCopy> {
        let copy = |&number: &u32| {
            let missing = shelf.notes().missing.get(&number).cloned().unwrap_or_default();
            Some(RoomCopy { number, world: self.all.get(&number)?.clone(), missing, rule: shelf.record().rule })
        };
        shelf.record().copies.iter().filter_map(copy).collect()
    }

    pub fn blobs(&self) -> BTreeSet<BlobKey> {
        self.all.values().flat_map(|world| &world.blobs).copied().collect()
    }
}
