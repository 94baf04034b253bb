//! What a node stores beside its log: two records, the pages of its journal, its former worlds and past, and its patches.

use super::{
    former::Former, privacy::Privacy, reserved::ReservedIds, rulings::OwnRuling, spare::Spare, worlds::FormerWorld,
};
use crate::{
    raft::{KeptId, KeptIds, MemberChange, Rule, Serial},
    room::{Patch, Withheld},
    storage::{self, Storage},
    wire::Ban,
};
use bincode::{config::standard, serde as codec};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use zeroize::Zeroize;

const RECORD: u32 = 0;
const NOTES: u32 = u32::MAX;
#[cfg(feature = "webrtc")]
const SAVING: u32 = NOTES - 1;
const BANS: u32 = NOTES - 2;
const RESERVED_IDS: u32 = NOTES - 3;
const SPARE: u32 = NOTES - 4;
const PRIVACY: u32 = NOTES - 5;
/// The largest item: a branch with a full snapshot and a full log.
const ITEM_BYTES_MAX: usize = 512 * 1024 * 1024;

#[derive(Serialize, Deserialize)]
pub enum Item {
    Record(Record),
    /// Sealed kept commands.
    Page(Vec<Bytes>),
    /// Only release 4 writes this.
    Former(Arc<Former>),
    Notes(Notes),
    World(Arc<FormerWorld>),
    Patch(Patch),
    /// What a saved room notes about its host.
    Saving(Bytes),
    Bans(Vec<Ban>),
    ReservedIds(ReservedIds),
    Spare(Spare),
    Withheld(Arc<Withheld>),
    Privacy(Privacy),
}

/// What the [`Record`] of release 4 has no fields for.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Notes {
    /// Whether every command in the journal that a branch has decided has a past, unlike in release 4.
    pub has_pasts: bool,
    /// The commands that the journal has, or has dropped.
    pub journaled: KeptIds,
    /// What the room lacked of each copy when they were last compared.
    pub missing: BTreeMap<u32, KeptIds>,
    /// The copies that the app hasn't shown yet. If it ends first, the next one gets their events.
    pub unreported: BTreeSet<u32>,
    /// What this node has decided as an owner, the latest first.
    pub rulings: Vec<OwnRuling>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Record {
    /// The room's rule, which a node also needs while its log is empty.
    pub rule: Option<Rule>,
    /// The branch that the node has left, until the new one has arrived.
    pub fallback: Option<u32>,
    /// The branches that are kept for good.
    pub copies: BTreeSet<u32>,
    /// What release 4 had in place of [`Notes::rulings`].
    pub changes: Vec<MemberChange>,
    /// The latest epoch whose invitations a member knows that this node has removed or made a viewer.
    pub revoked_epoch: Option<u32>,
    /// The keys that this node has given up for good, the latest first.
    pub keys: Vec<[u8; 32]>,
    /// Commands up to here may have been decided under the latest of those.
    pub doubtful: Serial,
    /// The last kept command under those keys, which the first one under the present key follows.
    pub predecessor: Option<KeptId>,
}

impl Drop for Record {
    fn drop(&mut self) {
        self.keys.zeroize();
    }
}

/// Collects changes until they go to the store, ahead of the node's next write.
#[derive(Default)]
pub struct Shelf {
    record: Record,
    notes: Notes,
    #[cfg_attr(not(feature = "webrtc"), allow(dead_code))]
    saving: Option<Bytes>,
    bans: Vec<Ban>,
    spare: Option<Spare>,
    privacy: Privacy,
    /// Changes stay in memory until [`store_reserved_ids`](Self::store_reserved_ids) is called.
    pub(super) reserved_ids: ReservedIds,
    /// Whether the store has notes, unlike those of earlier releases.
    is_adopted: bool,
    last: u32,
    changes: Vec<(u32, Option<Bytes>)>,
}

impl Shelf {
    /// Also returns the items other than the record. Returns `None` if one can't be decoded.
    pub fn open(stored: storage::Shelf) -> Option<(Self, Vec<(u32, Item)>)> {
        let (mut shelf, mut items) = (Self::default(), Vec::new());
        for (number, bytes) in stored {
            match codec::decode_from_slice(&bytes, standard().with_limit::<ITEM_BYTES_MAX>()).ok()?.0 {
                Item::Record(record) => shelf.record = record,
                Item::Notes(notes) => {
                    shelf.notes = notes;
                    shelf.is_adopted = true;
                }
                Item::Saving(notes) => shelf.saving = Some(notes),
                Item::Bans(bans) => shelf.bans = bans,
                Item::ReservedIds(ids) => shelf.reserved_ids = ids,
                Item::Spare(spare) => shelf.spare = Some(spare),
                Item::Privacy(privacy) => shelf.privacy = privacy,
                item => {
                    shelf.last = number;
                    items.push((number, item));
                }
            }
        }
        Some((shelf, items))
    }

    pub fn record(&self) -> &Record {
        &self.record
    }

    pub fn update(&mut self, change: impl FnOnce(&mut Record)) {
        change(&mut self.record);
        self.set(RECORD, &Item::Record(self.record.clone()));
    }

    pub fn notes(&self) -> &Notes {
        &self.notes
    }

    pub fn note(&mut self, change: impl FnOnce(&mut Notes)) {
        change(&mut self.notes);
        self.is_adopted = true;
        self.set(NOTES, &Item::Notes(self.notes.clone()));
    }

    #[cfg(feature = "webrtc")]
    pub fn saving(&self) -> Option<&Bytes> {
        self.saving.as_ref()
    }

    #[cfg(feature = "webrtc")]
    pub fn set_saving(&mut self, notes: Bytes) {
        self.saving = Some(notes.clone());
        self.set(SAVING, &Item::Saving(notes));
    }

    pub fn bans(&self) -> &[Ban] {
        &self.bans
    }

    pub fn set_bans(&mut self, bans: &[Ban]) {
        self.bans = bans.to_vec();
        self.set(BANS, &Item::Bans(bans.to_vec()));
    }

    pub(super) fn spare(&self) -> Option<&Spare> {
        self.spare.as_ref()
    }

    pub(super) fn set_spare(&mut self, spare: Spare) {
        self.spare = Some(spare.clone());
        self.set(SPARE, &Item::Spare(spare));
    }

    pub fn privacy(&self) -> &Privacy {
        &self.privacy
    }

    pub fn change_privacy(&mut self, change: impl FnOnce(&mut Privacy)) {
        change(&mut self.privacy);
        self.set(PRIVACY, &Item::Privacy(self.privacy.clone()));
    }

    pub(super) fn store_reserved_ids(&mut self) {
        // Many proposals in one step need only one change.
        self.changes.pop_if(|(number, _)| *number == RESERVED_IDS);
        self.set(RESERVED_IDS, &Item::ReservedIds(self.reserved_ids.clone()));
    }

    pub fn is_adopted(&self) -> bool {
        self.is_adopted
    }

    /// Marks the store as one of this release.
    pub fn adopt(&mut self) {
        if !self.is_adopted {
            self.note(|_| {});
        }
    }

    /// Returns the item's number, which is above those of all others.
    pub fn add(&mut self, item: &Item) -> u32 {
        self.last += 1;
        self.set(self.last, item);
        self.last
    }

    pub fn set(&mut self, number: u32, item: &Item) {
        let bytes = codec::encode_to_vec(item, standard()).expect("numbers and bytes always encode");
        self.changes.push((number, Some(bytes.into())));
    }

    pub fn remove(&mut self, number: u32) {
        self.changes.push((number, None));
    }

    pub fn submit(&mut self, storage: &mut dyn Storage) {
        self.changes.drain(..).for_each(|(number, item)| storage.shelve(number, item));
    }
}
