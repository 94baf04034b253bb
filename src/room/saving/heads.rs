//! Compares the host's heads with this node's world, and adds the work of worse ones to it.

use super::{
    Saving,
    names::Name,
    world::{SavedJournal, SavedWorld},
};
use crate::{
    raft::{KeptIds, Ledger, LogIndex, Permission},
    room::{
        RoomSave,
        branches::{former::Former, worlds::FormerWorld},
    },
    saved::{Contents, FileId, Head, Job, Keys, Label, Rank, Section, Task},
    wire::Tally,
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// With more heads than this, a leader also replaces those that wait for an owner or for a repair.
pub(super) const WAITING_MAX: usize = 8;

#[derive(Default)]
pub(super) struct Heads {
    /// A head without a fate has yet to be downloaded.
    pub fates: BTreeMap<FileId, Fate>,
    /// The heads whose journals have nothing more to give.
    pub without_news: BTreeSet<FileId>,
    pub loaded: Option<Loaded>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    /// This node's world has had all of its work since this entry.
    Included(LogIndex),
    /// It is the former world with this number, and is being carried.
    Merging(u32),
    /// What fits of it has been here since this entry, and a copy has the rest.
    Copied(LogIndex),
    /// It has work that this viewer's world lacks. Only an editor can merge it.
    Apart,
    Damaged,
}

pub(super) struct Loaded {
    pub head: Arc<Head>,
    pub world: SavedWorld,
    /// Only a merge downloads this.
    journal: Option<SavedJournal>,
    /// Whether the leader [yields](Saving::yields_to) to this world instead of merging it, once that is decided.
    is_yielded_to: Option<bool>,
}

impl Heads {
    /// Forgets what has held for another log or another name.
    pub fn start_over(&mut self) {
        self.fates.clear();
    }
}

impl Saving<'_, '_, '_> {
    pub(super) fn fate(&self, head: &Head) -> Option<Fate> {
        self.saver.heads.fates.get(&head.id).copied()
    }

    /// Returns whether a head's world is an earlier state of this node's.
    pub(super) fn continues(&self, head: &Head) -> bool {
        let node = self.node();
        let committed = node.position_at(node.commit()).unwrap_or_default();
        head.label.world.is_none_or(|world| {
            let is_behind = world.last.term.branch() == committed.term.branch() && world.last.index <= committed.index;
            is_behind || node.continues(world.last)
        })
    }

    /// Returns whether this node's world has all of a head's work in the same order. Only a download tells that about other heads.
    pub(super) fn includes(&self, head: &Head) -> bool {
        self.continues(head) || self.own_labels().any(|own| own.has_same_work_as(&head.label))
    }

    /// Returns the labels of the saved worlds that are earlier states of this node's.
    pub(super) fn own_labels(&self) -> impl Iterator<Item = Label> {
        let continued = self.saver.names.present.listing.heads.iter().filter(|head| self.continues(head));
        self.saver.uploads.saved.into_iter().chain(continued.map(|head| head.label))
    }

    pub(super) fn judge_heads(&mut self) {
        let mut fates = BTreeMap::new();
        let commit = self.node().commit();
        let mut new_copies = Vec::new();
        let branches = &*self.room.branches;
        for head in self.saver.names.all().flat_map(|name| &name.listing.heads) {
            let fate = match self.fate(head) {
                None if self.leads() && self.continues(head) => {
                    Fate::Included(head.label.world.unwrap_or_default().last.index)
                }
                None if self.leads() && self.includes(head) => Fate::Included(self.saved_until().unwrap_or(commit)),
                Some(Fate::Merging(number)) if branches.shelf.record().copies.contains(&number) => {
                    new_copies.push(number);
                    Fate::Copied(commit)
                }
                Some(Fate::Merging(number)) if branches.formers.all().iter().all(|(it, _)| *it != number) => {
                    Fate::Included(commit)
                }
                Some(fate) => fate,
                None => continue,
            };
            fates.insert(head.id, fate);
        }
        self.saver.heads.without_news.retain(|head| fates.contains_key(head));
        self.saver.heads.fates = fates;
        // A group that goes on playing has a new head every few seconds. Their copies would displace all others.
        let branches = &mut *self.room.branches;
        new_copies.into_iter().for_each(|copy| branches.formers.remove_copies_within(copy, &mut branches.shelf));
    }

    /// Returns whether a save up to `end` may replace a head. A copy on a visitor's device isn't enough for that.
    pub(super) fn is_replaceable(&self, head: &Head, end: LogIndex) -> bool {
        let has_to_go = self.saver.names.present.listing.heads.len() > WAITING_MAX || !self.switch().is_on();
        match self.fate(head) {
            Some(Fate::Included(since)) => since <= end,
            Some(Fate::Copied(since)) => {
                let has_blobs = self.load_blob().is_none() && !self.saver.blobs.lacks_space;
                let is_safe = self.is_owner() && self.saver.has_durable_store && has_blobs;
                since <= end && (is_safe || has_to_go)
            }
            Some(Fate::Damaged) => has_to_go,
            Some(Fate::Merging(_) | Fate::Apart) | None => false,
        }
    }

    pub(super) fn load(&self, name: &Name, head: &Arc<Head>, sections: &'static [Section]) -> Option<Job> {
        if self.saver.heads.loaded.is_some() {
            return None;
        }
        let mut own = Contents::from_iter(self.node().snapshot().map(|it| (Section::State, it.state.clone())));
        own.extend(sections.contains(&Section::Journal).then(|| (Section::Journal, self.encode_journal())));
        Some(name.job(Task::Load { head: head.clone(), sections, own }))
    }

    pub(super) fn encode_journal(&self) -> Bytes {
        let branches = &*self.room.branches;
        SavedJournal::encode(
            branches.carrier.journal.commands().filter(|kept| !branches.shelf.privacy().withholds(kept)),
            self.in_snapshot().intersection(&branches.shelf.notes().journaled),
        )
    }

    fn in_snapshot(&self) -> KeptIds {
        self.node().snapshot().and_then(|it| it.ledger()).map(Ledger::ids).unwrap_or_default()
    }

    /// Takes over a head's journal before replacing it, so that this world can still be carried whole.
    pub(super) fn load_journal(&mut self) -> Option<Job> {
        let name = &self.saver.names.present;
        let is_unread = |head: &&Arc<Head>| {
            matches!(self.fate(head), Some(Fate::Included(_))) && !self.saver.heads.without_news.contains(&head.id)
        };
        let head = name.listing.heads.iter().find(is_unread)?;
        if self.in_snapshot().without(&self.room.branches.shelf.notes().journaled).is_empty() {
            self.saver.heads.without_news.insert(head.id);
            return None;
        }
        self.load(name, head, &[Section::Journal])
    }

    pub(super) fn load_worse_head(&self) -> Option<Job> {
        let (name, head) = self.worse_head().filter(|_| self.may_merge() || self.room.branches.is_reading)?;
        self.load(name, head, Section::ALL)
    }

    /// Returns a head whose work this node may lack, and which it doesn't go on from.
    pub(super) fn worse_head(&self) -> Option<(&Name, &Arc<Head>)> {
        let names = &self.saver.names;
        let gives_way = |name: &Name, head: &Head| {
            name.keys.name != names.present.keys.name || !self.is_better(head) || self.needs_other_heads()
        };
        let mut heads = names.trusted().flat_map(|name| name.listing.heads.iter().map(move |head| (name, head)));
        heads.find(|(name, head)| self.fate(head).is_none() && !self.includes(head) && gives_way(name, head))
    }

    /// One world is merged at a time, unless it depends on another.
    fn may_merge(&self) -> bool {
        let branches = &*self.room.branches;
        let has_only_copies = branches.formers.all().len() == branches.shelf.record().copies.len();
        let is_free = self.is_saver() && has_only_copies && !branches.carrier.is_carrying();
        (is_free || self.needs_other_heads()) && self.has_present_members()
    }

    pub(super) fn receive_contents(&mut self, job: &Job, contents: &Contents) {
        let Task::Load { head, sections, .. } = &job.task else { return };
        let journal = SavedJournal::decode(contents);
        if *sections == [Section::Journal] {
            let ids = journal.ids.intersection(&self.in_snapshot());
            let branches = &mut *self.room.branches;
            branches.carrier.journal.add(journal.commands(&ids), &mut branches.shelf);
            branches.shelf.note(|notes| notes.journaled.add(&ids));
            self.saver.uploads.journal = None;
            self.saver.heads.without_news.insert(head.id);
        } else if let Some(world) = decode(&job.keys, head, contents) {
            let journal = sections.contains(&Section::Journal).then_some(journal);
            if journal.is_some() && self.is_viewer() {
                let fate = if self.lacks_work_of(&world) { Fate::Apart } else { Fate::Included(LogIndex(0)) };
                self.saver.heads.fates.insert(head.id, fate);
            } else {
                self.saver.heads.loaded = Some(Loaded { head: head.clone(), world, journal, is_yielded_to: None });
            }
        } else {
            self.give_up_on(head, sections);
        }
    }

    fn lacks_work_of(&self, world: &SavedWorld) -> bool {
        let own = self.node().ledger().map(Ledger::ids).unwrap_or_default();
        let other = world.end().ledger().map(Ledger::ids).unwrap_or_default();
        !other.lasting().without(&own).is_empty()
    }

    pub(super) fn give_up_on(&mut self, head: &Head, sections: &[Section]) {
        tracing::warn!("a world that is saved at the host is damaged or incomplete; it is ignored");
        if sections == [Section::Journal] {
            self.saver.heads.without_news.insert(head.id);
        } else {
            self.saver.heads.fates.insert(head.id, Fate::Damaged);
        }
        // Somebody may have replaced it during the download.
        self.saver.names.present.is_stale = true;
    }

    /// Adopts or merges a downloaded world as soon as that is possible, unless it is no longer needed.
    pub(super) fn use_loaded(&mut self) {
        let Some(mut loaded) = self.saver.heads.loaded.take() else { return };
        let has_to_wait = match &loaded.journal {
            None => self.better_head().is_some_and(|head| head.id == loaded.head.id) && !self.adopt(&loaded),
            Some(_) if !self.leads() || self.worse_head().is_none_or(|(_, head)| head.id != loaded.head.id) => false,
            Some(_) if !self.may_merge() => true,
            Some(journal) => {
                let yields = loaded.is_yielded_to.unwrap_or_else(|| self.yields_to(&loaded, journal));
                loaded.is_yielded_to = Some(yields);
                if yields {
                    self.is_shut_out() || self.room.shutdown.asked_at.is_some() || !self.adopt(&loaded)
                } else {
                    !self.merge(&loaded, journal)
                }
            }
        };
        self.saver.heads.loaded = has_to_wait.then_some(loaded);
    }

    /// Treats a world like one that this node has left itself. Returns `false` if that has to wait.
    fn merge(&mut self, loaded: &Loaded, journal: &SavedJournal) -> bool {
        let summary = self.room.background.runner().and_then(|runner| runner.summary());
        let Some((summary, ledger)) = summary.zip(self.node().ledger()) else { return false };
        if summary.applied < self.saver.uploads.carried_at {
            return false;
        }
        let Some((world, tally)) = self.former_world(&loaded.world) else {
            self.give_up_on(&loaded.head, Section::ALL);
            return true;
        };
        let missing = world.missing_in(ledger, &summary.tally).all();
        let lacking = world.decided.without(&ledger.ids());
        let commit = self.node().commit();
        let own_rulings = Rank::of(self.node().committed_membership().1, Some(ledger)).rulings;
        let has_no_other_rulings = loaded.head.label.world.is_some_and(|it| it.rank.rulings <= own_rulings);
        if world.missing_in(ledger, &summary.tally).is_empty() && has_no_other_rulings && !self.needs_other_heads() {
            // Most heads in restored backups are like this, and a merge takes a second or two.
            self.saver.heads.fates.insert(loaded.head.id, Fate::Included(commit));
            return true;
        }
        let is_recent = self.room.is_recent_split(self.now, loaded.world.positions());
        let branches = &mut *self.room.branches;
        branches.carrier.recent = if is_recent { lacking.clone() } else { KeptIds::default() };
        branches.carrier.journal.add(journal.commands(&lacking), &mut branches.shelf);
        branches.carrier.journal.add_stretch(
            &loaded.world.stretch,
            LogIndex(0),
            loaded.world.last().index,
            &mut branches.shelf,
        );
        branches.carrier.journal.record_verdicts(&tally, &mut branches.shelf);
        branches.carrier.plan_again();
        branches.arrival.expect_work();
        let fate = match !missing.is_empty() && branches.formers.have_had(&missing, &branches.shelf) {
            true => Fate::Copied(commit),
            false => Fate::Merging(branches.formers.add(world, &mut branches.shelf)),
        };
        tracing::debug!(commands = missing.count(), "merging a world that is saved at the host");
        self.saver.heads.fates.insert(loaded.head.id, fate);
        true
    }

    /// Returns `None` if the state can't be decoded.
    pub(super) fn former_world(&self, saved: &SavedWorld) -> Option<(FormerWorld, Tally)> {
        let reader = self.room.branches.reader?;
        let (state, tally) = (reader.patched)(saved.stretch.snapshot.as_ref().map(|it| &it.state[..]), &saved.patches)?;
        let end = saved.end();
        let save = RoomSave { index: end.index, time: end.time, state, archive: Bytes::new(), blobs: Vec::new() };
        let mut world = FormerWorld::of_log(Arc::new(Former::of_stretch(&saved.stretch, &end, Permission::Editor)));
        world.blobs = self.room.branches.blobs_in(&save);
        world.rejected = tally.rejected();
        world.save = Some(save);
        Some((world, tally))
    }
}

fn decode(keys: &Keys, head: &Head, contents: &Contents) -> Option<SavedWorld> {
    let world = SavedWorld::decode(contents, head.label.world?)?;
    (world.end().membership.invitations == keys.invitation.keys()).then_some(world)
}
