//! What a node stores beside its log: a record, the pages of its journal, and the branches that it has left.

use super::former::Former;
use crate::{
    raft::{KeptId, MemberChange, Rule, Serial},
    storage::{self, Storage},
};
use bincode::{config::standard, serde as codec};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, sync::Arc};
use zeroize::Zeroize;

const RECORD: u32 = 0;
/// The largest item: a branch with a full snapshot and a full log.
const ITEM_BYTES_MAX: usize = 512 * 1024 * 1024;

#[derive(Serialize, Deserialize)]
pub enum Item {
    Record(Record),
    /// Sealed kept commands.
    Page(Vec<Bytes>),
    Former(Arc<Former>),
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Record {
    /// The room's rule, which a node also needs while its log is empty.
    pub rule: Option<Rule>,
    /// The branch that the node has left, until the new one has arrived.
    pub fallback: Option<u32>,
    /// The branches that are kept for good.
    pub copies: BTreeSet<u32>,
    /// What this node has changed as an owner, to repeat it on other branches.
    pub changes: Vec<MemberChange>,
    /// The latest epoch whose invitations a member knows that this node has removed or made a viewer.
    pub revoked_epoch: Option<u32>,
    /// The keys that this node had before it met its twins, the latest first.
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
    last: u32,
    changes: Vec<(u32, Option<Bytes>)>,
}

impl Shelf {
    /// Also returns the items other than the record. Returns `None` if one can't be decoded.
    pub fn open(stored: storage::Shelf) -> Option<(Self, Vec<(u32, Item)>)> {
        let (mut shelf, mut items) = (Self::default(), Vec::new());
        for (number, bytes) in stored {
            shelf.last = number;
            match codec::decode_from_slice(&bytes, standard().with_limit::<ITEM_BYTES_MAX>()).ok()?.0 {
                Item::Record(record) => shelf.record = record,
                item => items.push((number, item)),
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
