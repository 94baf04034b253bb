//! A head: the file that describes one saved world, and lists its parts.

use super::{
    FileId, Keys, Pass, SavingError,
    protocol::{Inventory, decode, encode},
};
use crate::{
    feed::record::{Kind, Record},
    raft::{Ledger, LogPosition, LogTime, Membership, Serial},
    wire::{self, BlobKey},
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Follows the inventory. It covers the encoding of the rest of the head, and of all sections.
const VERSION: u16 = 2;
/// The worlds of this version have no signs of play, their ranks count commands, and their heads have no `work_id`.
const FIRST_VERSION: u16 = 1;

/// Counts how often saving was turned on or off. The highest count that a node has heard of holds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Switch(u64);

impl Switch {
    pub fn is_on(self) -> bool {
        self.0 % 2 == 1
    }

    pub fn turned(self, is_on: bool) -> Self {
        Self(self.0.saturating_add((self.is_on() != is_on).into()))
    }
}

/// How much a world has to lose. These are the first criteria of a branch's rank.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rank {
    pub epoch: u32,
    pub rulings: u32,
    pub work: u64,
}

impl Rank {
    pub fn of(membership: &Membership, ledger: Option<&Ledger>) -> Self {
        Self {
            epoch: membership.invitations.epoch,
            rulings: ledger.and_then(|it| it.chronicle.as_ref()).map_or(0, |it| it.ruling_count),
            work: ledger.map_or(0, Ledger::work),
        }
    }
}

/// What a node needs to choose between worlds without downloading them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WorldLabel {
    pub rank: Rank,
    /// The time and the position of its last entry.
    pub time: LogTime,
    pub last: LogPosition,
}

/// What a head says besides its sections.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Label {
    /// Makes every head a new file. Two leaders that offered their old ones again could delete each other's.
    pub nonce: u64,
    pub switch: Switch,
    pub pass: Option<Pass>,
    /// `None` in the head that remains when saving is turned off.
    pub world: Option<WorldLabel>,
    /// It follows the sections in the file.
    #[serde(skip)]
    pub work_id: WorkId,
}

/// The time and the nonce of the first head that had some work. A head takes this over from the one that it continues, unless work was
/// done since. So heads with the same id and rank have the same work in the same order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct WorkId {
    pub time: LogTime,
    pub nonce: u64,
}

impl Label {
    pub fn has_same_work_as(&self, other: &Self) -> bool {
        self.work_id == other.work_id && self.world.map(|it| it.rank) == other.world.map(|it| it.rank)
    }
}

/// A world consists of these. Each is cut into parts of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Section {
    /// The entries after the snapshot.
    Log,
    /// What they have changed.
    Patches,
    /// The two halves of the snapshot.
    Room,
    State,
    /// The latest commands before the snapshot, which only a merge needs.
    Journal,
}

impl Section {
    pub const OF_WORLD: &[Self] = &[Self::Log, Self::Patches, Self::Room, Self::State];
    pub const ALL: &[Self] = &[Self::Log, Self::Patches, Self::Room, Self::State, Self::Journal];
    /// The maximum size, in bytes. A full log fits.
    pub(super) const BYTES_MAX: usize = 96 * 1024 * 1024;

    /// Returns whether its end changes with every save.
    pub(super) fn grows(self) -> bool {
        matches!(self, Self::Log | Self::Patches)
    }
}

pub(crate) type Contents = BTreeMap<Section, Bytes>;

/// Where a section's bytes are.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Layout {
    pub parts: Vec<FileId>,
    /// The end of a section that grows. As a part, it would be garbage a moment later.
    pub tail: Bytes,
}

pub(crate) struct Head {
    pub id: FileId,
    pub label: Label,
    pub(super) inventory: Inventory,
    pub(super) sections: BTreeMap<Section, Layout>,
    pub(super) file: Bytes,
}

impl Head {
    pub(super) fn new(keys: &Keys, label: Label, sections: BTreeMap<Section, Layout>, blobs: &[BlobKey]) -> Self {
        let inventory = Inventory {
            needed: sections.values().flat_map(|layout| &layout.parts).copied().collect(),
            of_blobs: blobs.iter().flat_map(|blob| keys.blob_ids(*blob)).collect(),
        };
        let body = [encode(&(&inventory, VERSION)), keys.seal(&encode(&(label, &sections, label.work_id)))].concat();
        let id = FileId::of(&body);
        Self { id, label, inventory, sections, file: keys.sign(Kind::Head, id, &body) }
    }

    pub(super) fn open(keys: &Keys, record: Record) -> Result<Self, SavingError> {
        let ((inventory, version), sealed) =
            wire::decode_front::<(_, u16)>(record.body()).ok_or(SavingError::Damaged)?;
        if !(FIRST_VERSION..=VERSION).contains(&version) {
            return Err(SavingError::Outdated);
        }
        let plain = keys.open(sealed)?;
        let ((mut label, sections), rest) = wire::decode_front::<(Label, _)>(&plain).ok_or(SavingError::Damaged)?;
        if version == FIRST_VERSION {
            label.work_id = WorkId { time: label.world.unwrap_or_default().time, nonce: label.nonce };
            label.world.iter_mut().for_each(|it| it.rank.work = it.rank.work.saturating_mul(Serial::COMMAND_WEIGHT));
        } else {
            label.work_id = decode(rest)?;
        }
        Ok(Self { id: FileId::from_number(record.id), label, inventory, sections, file: record.bytes })
    }

    /// Returns whether these parts suffice for its world, without the blobs.
    pub fn has_world_in(&self, parts: &BTreeSet<FileId>) -> bool {
        self.inventory.needed.is_subset(parts)
    }

    /// Returns whether they also suffice for all of its blobs but the `excused` ones.
    pub fn is_whole_in(&self, parts: &BTreeSet<FileId>, keys: &Keys, excused: &[BlobKey]) -> bool {
        let excused: BTreeSet<FileId> = excused.iter().flat_map(|blob| keys.blob_ids(*blob)).collect();
        self.has_world_in(parts) && self.inventory.of_blobs.difference(parts).all(|id| excused.contains(id))
    }

    pub fn lists(&self, keys: &Keys, blob: BlobKey) -> bool {
        keys.blob_ids(blob).all(|id| self.inventory.of_blobs.contains(&id))
    }
}
