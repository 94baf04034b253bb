//! What a node has of one blob.

use super::{
    BlobProblem, Content, Priority,
    hashes_request::HashesRequest,
    layout::{Layout, group_of},
    partial_group::{PartialGroup, Wrong},
    transfers::Turn,
    tree::{self, Hash},
};
use crate::{
    raft::{Dice, Moment, NodeId},
    wire::{BlobId, BlobKey, BlobMessage, GroupSet},
};
use bytes::{Bytes, BytesMut};
use std::time::Duration;

/// How long to wait for a part of a blob before reporting a problem.
const PATIENCE: Duration = Duration::from_secs(5);
/// The number of groups that are begun before they are needed, because their hashes have to arrive first.
const GROUPS_AHEAD: usize = 3;

pub(super) struct BlobState {
    pub key: BlobKey,
    pub layout: Layout,
    /// When it is the blob's turn to be downloaded, or `None` if nobody needs it.
    pub turn: Option<Turn>,
    /// The blob isn't removed before this, although nobody needs it yet.
    pub kept_until: Moment,
    /// Increases with each use, so that the blobs can be ordered by it.
    pub last_use: u64,
    /// When to report that it doesn't arrive.
    missed_at: Moment,
    /// What has been reported since it last made progress.
    reported: Vec<BlobProblem>,
    /// The memory that the blob takes, in bytes.
    pub allocated: usize,
    /// The hashes of all groups, once they are known. A blob with a single group has none.
    group_hashes: Option<Vec<Hash>>,
    group_hashes_request: HashesRequest,
    groups: Vec<Group>,
}

enum Group {
    Missing,
    Partial(Box<PartialGroup>),
    Held { bytes: Bytes, hashes: Vec<Hash> },
}

impl BlobState {
    pub fn new(key: BlobKey) -> Self {
        let layout = Layout(key.length as usize);
        Self {
            key,
            layout,
            turn: None,
            kept_until: Moment::ZERO,
            last_use: 0,
            missed_at: Moment::NEVER,
            reported: Vec::new(),
            allocated: 0,
            group_hashes: (layout.groups() == 1).then(Vec::new),
            group_hashes_request: HashesRequest::default(),
            groups: (0..layout.groups()).map(|_| Group::Missing).collect(),
        }
    }

    /// Sets all bytes, whose chunks have these hashes.
    pub fn fill(&mut self, bytes: &Bytes, chunk_hashes: &[Hash]) {
        for group in 0..self.groups.len() {
            let chunks = self.layout.chunks_of(group as u8);
            let hashes = chunk_hashes.get(usize::from(chunks.start)..usize::from(chunks.end)).unwrap_or_default();
            let bytes = bytes.slice(self.layout.bytes_of(group as u8));
            self.groups[group] = Group::Held { bytes, hashes: hashes.to_vec() };
        }
        self.allocated = self.layout.0;
        if self.layout.groups() > 1 {
            self.group_hashes = Some(self.groups.iter().filter_map(Group::hash).collect());
        }
    }

    /// Sets all bytes, without counting their memory.
    pub fn lend(&mut self, content: &Content) {
        self.fill(content.bytes(), content.hashes());
        self.allocated = 0;
    }

    pub fn is_lent(&self) -> bool {
        self.turn.is_none() && self.allocated < self.bytes_held()
    }

    pub fn is_borrowed(&self) -> bool {
        self.turn.is_some_and(|(priority, _)| priority == Priority::Snapshot)
    }

    /// Returns whether it has been reported not to arrive.
    pub fn has_problem(&self) -> bool {
        !self.reported.is_empty()
    }

    /// Adds a group that was stored earlier, unless it is damaged. The hashes of all groups come first.
    pub fn restore(&mut self, number: u8, bytes: Bytes) {
        let (Some(hashes), Some(slot)) = (&self.group_hashes, self.groups.get_mut(usize::from(number))) else { return };
        if matches!(slot, Group::Held { .. }) || bytes.len() != self.layout.bytes_of(number).len() {
            return;
        }
        let chunk = |chunk: u16| tree::hash_chunk(chunk.into(), &bytes[self.layout.bytes_in_group(chunk)]);
        let is_single = self.layout.chunks() == 1;
        let chunks: Vec<Hash> = if is_single { Vec::new() } else { self.layout.chunks_of(number).map(chunk).collect() };
        let is_genuine = match hashes.get(usize::from(number)) {
            Some(expected) => tree::merge(&chunks) == *expected,
            None => tree::root(&chunks).unwrap_or_else(|| BlobId::of(&bytes)) == self.key.id,
        };
        if is_genuine {
            self.allocated += if matches!(slot, Group::Missing) { bytes.len() } else { 0 };
            *slot = Group::Held { bytes, hashes: chunks };
        }
    }

    pub fn is_complete(&self) -> bool {
        self.groups.iter().all(|group| matches!(group, Group::Held { .. }))
    }

    /// Returns the groups that this node has.
    pub fn held(&self) -> GroupSet {
        let mut held = GroupSet::default();
        for (number, _) in self.groups.iter().enumerate().filter(|(_, group)| matches!(group, Group::Held { .. })) {
            held.insert(number as u8);
        }
        held
    }

    /// Returns whether this node lacks at least one of these groups.
    pub fn lacks_any_of(&self, groups: GroupSet) -> bool {
        let is_missing =
            |(number, group): (usize, &Group)| !matches!(group, Group::Held { .. }) && groups.contains(number as u8);
        self.groups.iter().enumerate().any(is_missing)
    }

    /// Returns how many bytes this node has, apart from unfinished chunks.
    pub fn bytes_held(&self) -> usize {
        let bytes = |group: &Group| match group {
            Group::Missing => 0,
            Group::Partial(group) => group.bytes_held(),
            Group::Held { bytes, .. } => bytes.len(),
        };
        self.groups.iter().map(bytes).sum()
    }

    /// Waits for the blob before any problem is reported.
    pub fn expect(&mut self, now: Moment) {
        self.missed_at = now + PATIENCE;
        self.reported.clear();
    }

    /// Lets the present problem be reported once more.
    pub fn repeat_report(&mut self) {
        self.reported.clear();
    }

    /// Returns whether to report a problem now. Each one is reported once.
    pub fn begin_report(&mut self, now: Moment, problem: BlobProblem) -> bool {
        let is_news = now >= self.missed_at && !self.reported.contains(&problem);
        if is_news {
            self.reported.push(problem);
        }
        is_news
    }

    /// Adds up the buffers of all groups.
    pub fn memory(&self) -> usize {
        let allocated = |(number, group): (usize, &Group)| match group {
            Group::Missing => 0,
            Group::Partial(_) | Group::Held { .. } => self.layout.bytes_of(number as u8).len(),
        };
        self.groups.iter().enumerate().map(allocated).sum()
    }

    /// Returns the bytes of the whole blob.
    pub fn content(&self) -> Option<Bytes> {
        if let [Group::Held { bytes, .. }] = &self.groups[..] {
            return Some(bytes.clone());
        }
        let mut content = BytesMut::with_capacity(if self.is_complete() { self.layout.0 } else { 0 });
        for group in &self.groups {
            let Group::Held { bytes, .. } = group else { return None };
            content.extend_from_slice(bytes);
        }
        Some(content.freeze())
    }

    /// Returns the bytes of a complete group.
    pub fn group(&self, group: u8) -> Option<&Bytes> {
        if let Group::Held { bytes, .. } = self.groups.get(usize::from(group))? { Some(bytes) } else { None }
    }

    /// Returns a part for the store: the bytes of a complete group, or the hashes of all groups if there are several.
    /// Returns `None` for snapshots, which are stored elsewhere.
    pub fn part(&self, group: Option<u8>) -> Option<Bytes> {
        if self.is_borrowed() {
            return None;
        }
        match group {
            Some(group) => self.group(group).cloned(),
            None => self.group_hashes.as_ref().filter(|hashes| !hashes.is_empty()).map(|hashes| hashes.concat().into()),
        }
    }

    /// Returns the bytes of a chunk.
    pub fn chunk(&self, chunk: u16) -> Option<Bytes> {
        if usize::from(chunk) >= self.layout.chunks() {
            return None;
        }
        Some(self.group(group_of(chunk))?.slice(self.layout.bytes_in_group(chunk)))
    }

    /// Returns the hashes of a group's chunks, or of all groups.
    pub fn hashes(&self, group: Option<u8>) -> Option<Vec<Hash>> {
        let Some(group) = group else { return self.group_hashes.clone() };
        if let Group::Held { hashes, .. } = self.groups.get(usize::from(group))? { Some(hashes.clone()) } else { None }
    }

    /// Returns what to request next from a peer that has these groups: hashes, or at most `count` pieces. Takes at most
    /// `space` bytes of memory for them.
    pub fn next_request(
        &mut self,
        now: Moment,
        from: NodeId,
        available: GroupSet,
        (count, space): (u32, usize),
        dice: &mut Dice,
    ) -> Option<BlobMessage> {
        let blob = self.key;
        if self.group_hashes.is_none() {
            let is_due = self.group_hashes_request.begin(now, from);
            return is_due.then_some(BlobMessage::GetHashes { blob, group: None });
        }
        let before = self.allocated;
        while self.begin_group(available, space.saturating_sub(self.allocated - before), dice) {}
        let unknown = self.partial(available).find_map(|(number, group)| {
            let asks = group.hashes.is_none() && group.hashes_request.begin(now, from);
            asks.then_some(number)
        });
        if unknown.is_some() {
            return Some(BlobMessage::GetHashes { blob, group: unknown });
        }
        let mut next = |next: fn(&mut PartialGroup, Moment, NodeId, u32) -> Option<(u16, u16)>| {
            let mut ready = self.partial(available).filter(|(_, group)| group.hashes.is_some());
            ready.find_map(|(_, group)| next(group, now, from, count))
        };
        let (chunk, pieces) = next(PartialGroup::next_pieces).or_else(|| next(PartialGroup::next_late_pieces))?;
        Some(BlobMessage::GetPieces { request: 0, blob, chunk, pieces })
    }

    /// Begins to download another group if the others will soon be complete. Each peer chooses at random, so that they
    /// have different ones to share.
    fn begin_group(&mut self, available: GroupSet, space: usize, dice: &mut Dice) -> bool {
        let unfinished = self.partial(GroupSet::ALL).filter(|(_, group)| group.has_unassigned()).count();
        if unfinished >= GROUPS_AHEAD {
            return false;
        }
        let layout = self.layout;
        let missing = |(number, group): (usize, &Group)| {
            let number = number as u8;
            let fits = layout.bytes_of(number).len() <= space;
            (matches!(group, Group::Missing) && available.contains(number) && fits).then_some(number)
        };
        let missing: Vec<u8> = self.groups.iter().enumerate().filter_map(missing).collect();
        let Some(last) = missing.len().checked_sub(1) else { return false };
        let chosen = missing[(dice.roll() % (last as u64 + 1)) as usize];
        self.allocated += layout.bytes_of(chosen).len();
        self.groups[usize::from(chosen)] = Group::Partial(Box::new(PartialGroup::new(layout, chosen)));
        true
    }

    /// Returns those of the given groups that are being downloaded.
    fn partial(&mut self, of: GroupSet) -> impl Iterator<Item = (u8, &mut PartialGroup)> {
        self.groups.iter_mut().enumerate().filter_map(move |(number, group)| match group {
            Group::Partial(group) if of.contains(number as u8) => Some((number as u8, &mut **group)),
            _ => None,
        })
    }

    /// Requests pieces again that were lost.
    pub fn lose(&mut self, chunk: u16, from: NodeId, pieces: u16) {
        if let Some(Group::Partial(group)) = self.groups.get_mut(usize::from(group_of(chunk))) {
            group.lose(chunk, from, pieces);
        }
    }

    /// Lets others download what was requested from a peer.
    pub fn release(&mut self, from: NodeId) {
        self.partial(GroupSet::ALL).for_each(|(_, group)| group.release(from));
    }

    /// Forgets unfinished groups.
    pub fn stop(&mut self) {
        for (number, group) in self.groups.iter_mut().enumerate() {
            if matches!(group, Group::Partial(_)) {
                *group = Group::Missing;
                self.allocated -= self.layout.bytes_of(number as u8).len();
            }
        }
    }

    /// Adds hashes that were requested. Returns whether they are those of all groups, and new.
    pub fn receive_hashes(&mut self, group: Option<u8>, hashes: Vec<Hash>) -> Result<bool, Wrong> {
        let Some(number) = group else {
            if self.group_hashes.is_some() {
                return Ok(false);
            }
            if hashes.len() != self.layout.groups() || tree::root(&hashes) != Some(self.key.id) {
                return Err(Wrong);
            }
            self.group_hashes = Some(hashes);
            return Ok(true);
        };
        let (layout, id) = (self.layout, self.key.id);
        let Some(Group::Partial(group)) = self.groups.get_mut(usize::from(number)) else { return Ok(false) };
        if group.hashes.is_none() {
            let above = self.group_hashes.as_ref().and_then(|hashes| hashes.get(usize::from(number)));
            let is_genuine = hashes.len() == layout.chunks_of(number).len()
                && above.map_or_else(|| tree::root(&hashes) == Some(id), |above| tree::merge(&hashes) == *above);
            if !is_genuine {
                return Err(Wrong);
            }
            group.hashes = Some(hashes);
        }
        Ok(false)
    }

    /// Adds a piece of a chunk. Returns the group that it completes, if any.
    pub fn receive_piece(&mut self, from: NodeId, chunk: u16, piece: u8, bytes: &[u8]) -> Result<Option<u8>, Wrong> {
        let number = group_of(chunk);
        let Some(slot) = self.groups.get_mut(usize::from(number)) else { return Ok(None) };
        let Group::Partial(group) = slot else { return Ok(None) };
        if !group.receive(self.key.id, from, chunk, piece, bytes)? {
            return Ok(None);
        }
        if let Group::Partial(group) = std::mem::replace(slot, Group::Missing) {
            let (bytes, hashes) = group.finish();
            *slot = Group::Held { bytes, hashes };
        }
        Ok(Some(number))
    }
}

impl Group {
    /// Returns the hash of a complete group in a blob with several.
    fn hash(&self) -> Option<Hash> {
        if let Self::Held { hashes, .. } = self { Some(tree::merge(hashes)) } else { None }
    }
}
