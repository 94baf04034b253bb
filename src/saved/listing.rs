//! What a host has under one name. After restored backups, that can be any number of heads, so a node looks at the best ones first.

use super::{
    FileId, Forward, Head, Keys, SavingError, Summary, Switch, WorkId,
    protocol::{FORWARDS_MAX, HEADS_MAX, Overview, PAGE_HEADS_MAX, decode, verify},
};
use crate::{
    feed::record::{Kind, Record},
    raft::LogTime,
    wire::BlobKey,
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

#[derive(Default)]
pub(crate) struct Listing {
    /// `None` until the host has answered.
    pub summary: Option<Summary>,
    /// The best heads. Others take their places when these are replaced.
    pub heads: Vec<Arc<Head>>,
    pub has_more_heads: bool,
    pub parts: BTreeSet<FileId>,
    pub forwards: Vec<Forward>,
    pub has_damage: bool,
    /// Whether the invitations were renewed, so that nothing is saved under this name any more.
    pub is_locked: bool,
}

impl Listing {
    pub fn has_blob(&self, keys: &Keys, blob: BlobKey) -> bool {
        keys.blob_ids(blob).all(|id| self.parts.contains(&id))
    }
}

/// The heads of one name that a worker has seen, so that it downloads each only once.
#[derive(Default)]
pub(super) struct KnownHeads {
    merits: BTreeMap<FileId, Merit>,
    /// Invariant: these are among the [`HEADS_MAX`] best.
    files: BTreeMap<FileId, Arc<Head>>,
    damaged: BTreeSet<FileId>,
}

/// A later head of a room has more of these.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Merit {
    switch: Switch,
    work: u64,
    rulings: u32,
    work_id: WorkId,
    time: LogTime,
}

impl KnownHeads {
    /// Call this before each listing, because an operator may have restored a damaged file.
    pub fn forget_damage(&mut self) {
        self.damaged.clear();
    }

    /// Returns the heads that needn't be downloaded.
    pub fn needless(&self) -> BTreeSet<FileId> {
        let lacking = &self.best() - &self.files.keys().copied().collect();
        self.merits.keys().filter(|id| !lacking.contains(id)).chain(&self.damaged).copied().collect()
    }

    /// Takes one answer's heads. Returns the listing if no further answer is needed.
    pub fn add_page(&mut self, keys: &Keys, overview: Overview) -> Result<Option<Listing>, SavingError> {
        self.retain(&overview.heads);
        for (id, file) in overview.head_files.into_iter().take(PAGE_HEADS_MAX) {
            match open(keys, Kind::Head, file).and_then(|record| Head::open(keys, record)) {
                Ok(head) if head.id == id => self.add(Arc::new(head)),
                // Under a locked name, a removed member may have written it, to hide the forwards.
                Err(SavingError::Outdated) if !overview.is_locked => return Err(SavingError::Outdated),
                _ => _ = self.damaged.insert(id),
            }
        }
        if !overview.heads.is_subset(&self.needless()) {
            return Ok(None);
        }
        let open_forward = |file: Bytes| decode(&keys.open(open(keys, Kind::Forward, file)?.body())?);
        let forwards: Vec<Result<Forward, SavingError>> =
            overview.forwards.into_iter().take(FORWARDS_MAX).map(open_forward).collect();
        Ok(Some(Listing {
            summary: Some(overview.summary),
            heads: self.files.values().cloned().collect(),
            has_more_heads: self.merits.len() > self.files.len(),
            parts: overview.parts,
            has_damage: !self.damaged.is_empty() || forwards.iter().any(Result::is_err),
            forwards: forwards.into_iter().flatten().collect(),
            is_locked: overview.is_locked,
        }))
    }

    pub fn add(&mut self, head: Arc<Head>) {
        let world = head.label.world.unwrap_or_default();
        let merit = Merit {
            switch: head.label.switch,
            work: world.rank.work,
            rulings: world.rank.rulings,
            work_id: head.label.work_id,
            time: world.time,
        };
        self.merits.insert(head.id, merit);
        self.files.insert(head.id, head);
        let best = self.best();
        self.files.retain(|id, _| best.contains(id));
    }

    /// Forgets the heads that the host no longer has.
    pub fn retain(&mut self, heads: &BTreeSet<FileId>) {
        self.merits.retain(|id, _| heads.contains(id));
        self.files.retain(|id, _| heads.contains(id));
        self.damaged.retain(|id| heads.contains(id));
    }

    fn best(&self) -> BTreeSet<FileId> {
        let ordered = BTreeSet::from_iter(self.merits.iter().map(|(id, merit)| (*merit, *id)));
        ordered.into_iter().rev().take(HEADS_MAX).map(|(_, id)| id).collect()
    }
}

fn open(keys: &Keys, kind: Kind, file: Bytes) -> Result<Record, SavingError> {
    Some(verify(keys.name, file)?).filter(|record| record.kind == kind).ok_or(SavingError::Damaged)
}
