//! Exchanges blobs with peers.

use super::{
    BlobEffect, BlobProblem, BlobProgress, Content, Priority,
    blob_state::BlobState,
    layout::{GROUP_BYTES, bytes_of_piece},
    peer::Peer,
};
use crate::{
    raft::{Dice, Moment, NodeId},
    wire::{BLOB_BYTES_MAX, BlobId, BlobKey, BlobMessage, SOUGHT_MAX},
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    time::Duration,
};

/// The interval at which a node looks after its downloads.
const REVIEW_INTERVAL: Duration = Duration::from_secs(1);
/// How often to ask again for the missing blobs, in case a message was lost. The interval doubles each time.
const SEEK_INTERVAL_MIN: Duration = Duration::from_secs(5);
const SEEK_INTERVAL_MAX: Duration = Duration::from_secs(80);
/// How long an added blob is kept until the room refers to it.
const ADDED_KEPT: Duration = Duration::from_secs(60);
/// The maximum number of blobs that are downloaded from a peer at the same time.
const BLOBS_ACTIVE_MAX: usize = 32;

/// The order in which blobs are downloaded: by priority, then first come, first served.
pub(super) type Turn = (Priority, u64);
/// The first turn of the blobs that wait for all others.
const LAST_TURNS: Turn = (Priority::Normal, 1 << 63);

/// A node's blobs, and their exchange with its peers.
pub struct Transfers {
    dice: Dice,
    /// The space for blobs, and how much of it is used.
    bytes_max: usize,
    pub(super) bytes_used: usize,
    /// Whether blobs can be removed although they were stored earlier.
    knows_references: bool,
    /// Blobs that stay although the room doesn't refer to them.
    pub(crate) pinned: BTreeSet<BlobKey>,
    pub(super) blobs: BTreeMap<BlobKey, BlobState>,
    /// The wanted blobs that aren't complete.
    pub(super) queue: BTreeMap<Turn, BlobKey>,
    pub(super) peers: BTreeMap<NodeId, Peer>,
    uses: u64,
    /// When this node last added a blob of its own.
    pub(super) added_at: Option<Moment>,
    /// Whether something has happened since the last tick.
    has_news: bool,
    review_due: Moment,
    /// The wanted blobs that nobody has been asked for yet.
    unsought: Vec<BlobKey>,
    seek_due: Moment,
    seek_interval: Duration,
    effects: Vec<BlobEffect>,
}

impl Transfers {
    /// Creates a node without blobs, which may take `bytes_max` bytes.
    #[must_use]
    pub fn new(seed: u64, bytes_max: usize) -> Self {
        Self {
            dice: Dice::new(seed),
            bytes_max,
            bytes_used: 0,
            knows_references: false,
            pinned: BTreeSet::new(),
            blobs: BTreeMap::new(),
            queue: BTreeMap::new(),
            peers: BTreeMap::new(),
            uses: 0,
            added_at: None,
            has_news: false,
            review_due: Moment::ZERO,
            unsought: Vec::new(),
            seek_due: Moment::ZERO,
            seek_interval: SEEK_INTERVAL_MIN,
            effects: Vec::new(),
        }
    }

    /// Adds a blob that this node has. Unless it is [wanted](Self::want) within a minute, it is removed when its space
    /// is needed.
    pub fn add(&mut self, now: Moment, content: &Content) {
        let (key, bytes) = (content.key(), content.bytes());
        if self.blobs.get(&key).is_none_or(|blob| !blob.is_complete()) {
            self.make_space(now, bytes.len());
            if self.bytes_used + bytes.len() > self.bytes_max {
                return self.effects.push(BlobEffect::Unavailable(key, BlobProblem::NoSpace));
            }
            self.change(key, |blob| blob.fill(bytes, content.hashes()));
            self.store(key, None);
            (0..self.blobs[&key].layout.groups()).for_each(|group| self.store(key, Some(group as u8)));
            self.announce(now, key);
            self.added_at = Some(now);
        }
        if let Some(blob) = self.blobs.get_mut(&key) {
            blob.kept_until = now + ADDED_KEPT;
        }
    }

    /// Adds a part of a blob that was stored earlier. The hashes of all parts come first, as in
    /// [`BlobEffect::Store`]. Nobody needs the blob until it is wanted.
    pub fn restore(&mut self, key: BlobKey, group: Option<u8>, bytes: Bytes) {
        if key.length as usize > BLOB_BYTES_MAX {
            return;
        }
        self.change(key, |blob| match group {
            Some(group) => blob.restore(group, bytes),
            None => {
                let hashes = bytes.as_chunks::<32>().0.to_vec();
                // Damaged hashes are requested from others.
                let _ = blob.receive_hashes(None, hashes);
            }
        });
        if self.blobs[&key].is_complete() {
            self.finish(key);
        }
    }

    /// Downloads a blob if necessary, and keeps it until [`release`](Self::release).
    pub fn want(&mut self, now: Moment, key: BlobKey, priority: Priority) {
        self.want_from(now, key, (priority, 0));
    }

    /// Does the same once the room's references are known and no other blob is arriving, unless somebody [hurries](Self::hurry) it.
    pub(crate) fn want_last(&mut self, now: Moment, key: BlobKey) {
        self.want_from(now, key, LAST_TURNS);
    }

    fn want_from(&mut self, now: Moment, key: BlobKey, (priority, first): Turn) {
        self.uses += 1;
        let uses = self.uses;
        let turn = (priority, first + uses);
        let before = self.blobs.get(&key).and_then(|blob| blob.turn);
        if before.is_some_and(|(former, _)| former <= priority) || key.length as usize > BLOB_BYTES_MAX {
            return;
        }
        self.change(key, |blob| {
            (blob.turn, blob.last_use) = (Some(turn), uses);
            blob.expect(now);
        });
        if self.blobs[&key].is_complete() {
            return self.effects.push(BlobEffect::Complete(key));
        }
        self.queue.insert(turn, key);
        match before {
            Some(before) => {
                self.queue.remove(&before);
                for peer in self.peers.values_mut() {
                    let held = peer.holds.remove(&before);
                    peer.holds.extend(held.map(|held| (turn, held)));
                }
            }
            None => self.unsought.push(key),
        }
        self.has_news = true;
    }

    /// Downloads a wanted blob before all others. Reports again that it is complete, or why it isn't. `id` is enough,
    /// because somebody may not know the size.
    pub fn hurry(&mut self, now: Moment, id: BlobId) {
        let keys = BlobKey { id, length: 0 }..=BlobKey { id, length: u32::MAX };
        for key in self.blobs.range(keys).map(|(key, _)| *key).collect::<Vec<_>>() {
            if self.blobs[&key].is_complete() {
                self.effects.push(BlobEffect::Complete(key));
            } else if self.blobs[&key].turn.is_some() {
                self.change(key, BlobState::repeat_report);
                self.want(now, key, Priority::Urgent);
            }
        }
    }

    /// Allows a blob to be removed when its space is needed, and stops downloading it.
    pub fn release(&mut self, key: BlobKey) {
        if self.blobs.contains_key(&key) {
            self.leave_queue(key);
            self.change(key, |blob| {
                blob.turn = None;
                blob.stop();
            });
            // Otherwise, references to ever more blobs that nobody has would fill the memory.
            if self.blobs[&key].held().is_empty() {
                self.blobs.remove(&key);
            }
        }
    }

    /// Allows blobs from earlier to be removed: from now on, those that the room refers to are wanted.
    pub fn set_knows_references(&mut self) {
        self.knows_references = true;
    }

    /// Sets the nodes that have a bulk connection.
    pub fn set_peers(&mut self, now: Moment, nodes: &BTreeSet<NodeId>) {
        let gone: Vec<NodeId> = self.peers.keys().filter(|node| !nodes.contains(node)).copied().collect();
        for node in gone {
            self.peers.remove(&node);
            self.blobs.values_mut().for_each(|blob| blob.release(node));
            self.has_news = true;
        }
        nodes.iter().for_each(|node| self.meet(now, *node));
    }

    /// Handles a message from a peer. The answers follow at the next [`tick`](Self::tick).
    pub fn receive(&mut self, now: Moment, from: NodeId, message: BlobMessage) {
        self.meet(now, from);
        self.has_news = true;
        if let BlobMessage::GetHashes { blob, .. } | BlobMessage::GetPieces { blob, .. } = message {
            self.note_request(now, from, blob);
        }
        match message {
            BlobMessage::Seek(blobs) => {
                blobs.into_iter().collect::<BTreeSet<_>>().into_iter().for_each(|blob| self.answer_seek(from, blob));
            }
            BlobMessage::Holds { blob, groups } => {
                let turn = self.blobs.get(&blob).filter(|blob| !blob.is_complete()).and_then(|blob| blob.turn);
                if let (Some(turn), Some(peer)) = (turn, self.peers.get_mut(&from).filter(|peer| !peer.has_lied)) {
                    peer.holds.insert(turn, (blob, groups));
                }
            }
            BlobMessage::GetHashes { blob, group } => match self.blobs.get(&blob).and_then(|it| it.hashes(group)) {
                Some(hashes) => self.send(from, BlobMessage::Hashes { blob, group, hashes }),
                None => self.send_holds(from, blob),
            },
            BlobMessage::Hashes { blob: key, group, hashes } => {
                let received = self.blobs.get_mut(&key).map(|blob| blob.receive_hashes(group, hashes));
                match received {
                    Some(Ok(true)) => self.store(key, None),
                    Some(Err(_)) => self.distrust(from),
                    Some(Ok(false)) | None => {}
                }
            }
            BlobMessage::GetPieces { request, blob, chunk, pieces } => {
                self.send_pieces(from, request, blob, chunk, pieces);
            }
            BlobMessage::Piece { request, piece, bytes } => self.receive_piece(now, from, request, piece, &bytes),
        }
    }

    /// Requests what is missing, and does everything else that is due at `now`. Call it after each batch of messages.
    pub fn tick(&mut self, now: Moment) {
        if !self.has_news && now < self.deadline() {
            return;
        }
        self.has_news = false;
        let peers: Vec<NodeId> = self.peers.keys().copied().collect();
        self.peers.values_mut().for_each(Peer::begin_tick);
        self.seek_new(&peers);
        peers.iter().for_each(|node| self.recover(now, *node));
        if now >= self.review_due {
            self.review_due = now + REVIEW_INTERVAL;
            self.report_problems(now);
        }
        if now >= self.seek_due {
            self.seek_due = now + self.seek_interval;
            self.seek_interval = (self.seek_interval * 2).min(SEEK_INTERVAL_MAX);
            peers.iter().for_each(|node| self.seek_all(*node));
        }
        let mut earlier = self.queue.range(..LAST_TURNS).filter_map(|(_, key)| self.blobs.get(key));
        let is_turn_of_last = self.knows_references && earlier.all(BlobState::has_problem);
        let end = if is_turn_of_last { (Priority::Normal, u64::MAX) } else { LAST_TURNS };
        peers.into_iter().for_each(|node| self.request(now, node, end));
    }

    /// Returns when [`tick`](Self::tick) is next due.
    #[must_use]
    pub fn deadline(&self) -> Moment {
        if self.queue.is_empty() {
            return Moment::NEVER;
        }
        self.peers.values().map(Peer::deadline).min().unwrap_or(Moment::NEVER).min(self.review_due).min(self.seek_due)
    }

    /// Returns what has to be done since the last call.
    pub fn take_effects(&mut self) -> Vec<BlobEffect> {
        std::mem::take(&mut self.effects)
    }

    /// Returns the bytes of a blob, or `None` if this node doesn't have all of them.
    pub fn content(&mut self, key: BlobKey) -> Option<Bytes> {
        self.uses += 1;
        let blob = self.blobs.get_mut(&key)?;
        blob.last_use = self.uses;
        blob.content()
    }

    /// Returns how much of a blob this node has, or `None` if it doesn't know the blob.
    #[must_use]
    pub fn progress(&self, key: BlobKey) -> Option<BlobProgress> {
        let blob = self.blobs.get(&key)?;
        Some(BlobProgress { received: blob.bytes_held(), length: blob.layout.0 })
    }

    /// Returns how much memory the blobs take, in bytes. It never exceeds the limit given to [`new`](Self::new).
    #[must_use]
    pub fn bytes_used(&self) -> usize {
        self.blobs.values().map(BlobState::memory).sum()
    }

    /// Returns whether any wanted blobs aren't complete.
    #[must_use]
    pub fn is_downloading(&self) -> bool {
        !self.queue.is_empty()
    }

    /// Returns the progress of all wanted blobs that aren't complete.
    #[must_use]
    pub fn downloads(&self) -> BTreeMap<BlobKey, BlobProgress> {
        self.queue.values().filter_map(|key| Some((*key, self.progress(*key)?))).collect()
    }

    /// Changes a blob, and keeps track of the memory that it takes.
    pub(super) fn change<T>(&mut self, key: BlobKey, change: impl FnOnce(&mut BlobState) -> T) -> T {
        let blob = self.blobs.entry(key).or_insert_with(|| BlobState::new(key));
        let before = blob.allocated;
        let result = change(blob);
        self.bytes_used = self.bytes_used - before + blob.allocated;
        result
    }

    /// Removes blobs that nobody needs until this many bytes fit, the least recently used first.
    fn make_space(&mut self, now: Moment, bytes: usize) {
        if self.bytes_used + bytes <= self.bytes_max || !self.knows_references {
            return;
        }
        let idle = |blob: &&BlobState| blob.turn.is_none() && now >= blob.kept_until && blob.allocated > 0;
        let mut idle: Vec<_> = self.blobs.values().filter(idle).map(|blob| (blob.last_use, blob.key)).collect();
        idle.sort_unstable();
        for (_, key) in idle.into_iter().filter(|(_, key)| !self.pinned.contains(key)) {
            if self.bytes_used + bytes <= self.bytes_max {
                return;
            }
            self.bytes_used -= self.blobs.remove(&key).map_or(0, |blob| blob.allocated);
            self.effects.push(BlobEffect::Remove(key));
        }
    }

    fn meet(&mut self, now: Moment, node: NodeId) {
        if let Entry::Vacant(entry) = self.peers.entry(node) {
            entry.insert(Peer::new(now));
            self.seek_all(node);
            // The peer may not have this node's proof yet.
            self.seek_due = self.seek_due.min(now + REVIEW_INTERVAL);
            self.has_news = true;
        }
    }

    fn send(&mut self, to: NodeId, message: BlobMessage) {
        self.effects.push(BlobEffect::Send { to, message });
    }

    /// Asks a peer what it has of the missing blobs.
    fn seek_all(&mut self, node: NodeId) {
        let missing: Vec<BlobKey> = self.queue.values().copied().collect();
        missing.chunks(SOUGHT_MAX).for_each(|blobs| self.send(node, BlobMessage::Seek(blobs.to_vec())));
    }

    /// Asks all peers for the blobs that are wanted since the last tick.
    fn seek_new(&mut self, peers: &[NodeId]) {
        let new = std::mem::take(&mut self.unsought);
        if !new.is_empty() {
            self.seek_interval = SEEK_INTERVAL_MIN;
        }
        for blobs in new.chunks(SOUGHT_MAX) {
            peers.iter().for_each(|node| self.send(*node, BlobMessage::Seek(blobs.to_vec())));
        }
    }

    fn answer_seek(&mut self, from: NodeId, blob: BlobKey) {
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.seek(blob);
        }
        if self.blobs.get(&blob).is_some_and(|blob| !blob.held().is_empty()) {
            self.send_holds(from, blob);
        }
    }

    pub(super) fn send_holds(&mut self, to: NodeId, blob: BlobKey) {
        let groups = self.blobs.get(&blob).map(BlobState::held).unwrap_or_default();
        self.send(to, BlobMessage::Holds { blob, groups });
    }

    fn send_pieces(&mut self, to: NodeId, request: u32, blob: BlobKey, chunk: u16, pieces: u16) {
        let Some(bytes) = self.blobs.get(&blob).and_then(|blob| blob.chunk(chunk)) else {
            return self.send_holds(to, blob);
        };
        let pieces = pieces & self.blobs[&blob].layout.pieces_of(chunk);
        if !self.peers.get_mut(&to).is_some_and(|peer| peer.serve(pieces.count_ones())) {
            return;
        }
        for piece in (0..u16::BITS as u8).filter(|piece| pieces & (1 << piece) != 0) {
            let bytes = bytes.slice(bytes_of_piece(piece, bytes.len()));
            self.send(to, BlobMessage::Piece { request, piece, bytes });
        }
    }

    fn receive_piece(&mut self, now: Moment, from: NodeId, request: u32, piece: u8, bytes: &[u8]) {
        let answered = self.peers.get_mut(&from).and_then(|peer| peer.hear(now, request, piece));
        let Some((key, chunk)) = answered else { return };
        let Some(blob) = self.blobs.get_mut(&key) else { return };
        match blob.receive_piece(from, chunk, piece, bytes) {
            Ok(None) => {}
            Ok(Some(group)) => {
                self.store(key, Some(group));
                self.announce(now, key);
            }
            Err(_) => self.distrust(from),
        }
    }

    /// Stores a part of a blob, or the hashes of all parts.
    fn store(&mut self, key: BlobKey, group: Option<u8>) {
        let bytes = self.blobs.get(&key).and_then(|blob| blob.part(group));
        self.effects.extend(bytes.map(|bytes| BlobEffect::Store { blob: key, group, bytes }));
    }

    /// Tells others about a new part of a blob.
    fn announce(&mut self, now: Moment, key: BlobKey) {
        let seekers = self.peers.iter().filter(|(_, peer)| peer.seeks(key)).map(|(node, _)| *node);
        let seekers: Vec<NodeId> = seekers.collect();
        seekers.into_iter().for_each(|node| self.send_holds(node, key));
        let is_complete = self.change(key, |blob| {
            blob.expect(now);
            blob.is_complete()
        });
        if is_complete {
            self.finish(key);
        }
    }

    fn finish(&mut self, key: BlobKey) {
        self.leave_queue(key);
        self.effects.push(BlobEffect::Complete(key));
    }

    pub(super) fn leave_queue(&mut self, key: BlobKey) {
        if let Some(turn) = self.blobs.get(&key).and_then(|blob| blob.turn) {
            self.queue.remove(&turn);
            self.peers.values_mut().for_each(|peer| _ = peer.holds.remove(&turn));
        }
    }

    /// Requests nothing more from a peer that has sent something wrong.
    fn distrust(&mut self, node: NodeId) {
        tracing::warn!("node {node} has sent wrong data for a blob; from now on, others are asked");
        if let Some(peer) = self.peers.get_mut(&node) {
            peer.has_lied = true;
            peer.holds.clear();
        }
        self.blobs.values_mut().for_each(|blob| blob.release(node));
    }

    /// Prepares lost pieces to be requested again, from others if the peer has stopped answering.
    fn recover(&mut self, now: Moment, node: NodeId) {
        let Some(peer) = self.peers.get_mut(&node) else { return };
        let lost = peer.take_lost(now);
        let has_stopped = !lost.is_empty() && peer.is_paused(now);
        for request in lost {
            if let Some(blob) = self.blobs.get_mut(&request.blob) {
                blob.lose(request.chunk, node, request.pieces);
            }
        }
        if has_stopped {
            self.blobs.values_mut().for_each(|blob| blob.release(node));
        }
    }

    /// Requests as much as a peer's window allows, of the blobs whose turn is before `end`.
    fn request(&mut self, now: Moment, node: NodeId, end: Turn) {
        loop {
            let Some(peer) = self.peers.get_mut(&node).filter(|peer| !peer.holds.is_empty()) else { return };
            let Some((line, free)) = peer.free(now) else { return };
            self.make_space(now, GROUP_BYTES);
            let (space, dice) = (self.bytes_max.saturating_sub(self.bytes_used), &mut self.dice);
            let Some(peer) = self.peers.get_mut(&node) else { return };
            let mut added = 0;
            let message = peer.holds.range(..end).take(BLOBS_ACTIVE_MAX).find_map(|(_, (key, groups))| {
                let blob = self.blobs.get_mut(key)?;
                let before = blob.allocated;
                let message = blob.next_request(now, node, *groups, (free, space.saturating_sub(added)), dice);
                added += blob.allocated - before;
                message
            });
            self.bytes_used += added;
            let Some(mut message) = message else { return };
            if let BlobMessage::GetPieces { request, blob, chunk, pieces } = &mut message {
                *request = peer.request(now, line, *blob, *chunk, *pieces);
            }
            self.send(node, message);
        }
    }

    /// Reports each blob that doesn't arrive, once for each reason.
    fn report_problems(&mut self, now: Moment) {
        let is_full = self.bytes_used + GROUP_BYTES > self.bytes_max;
        for (turn, key) in &self.queue {
            let Some(blob) = self.blobs.get_mut(key) else { continue };
            let holds = |peer: &Peer| peer.holds.get(turn).is_some_and(|(_, groups)| blob.lacks_any_of(*groups));
            let problem = match self.peers.values().any(|peer| !peer.is_paused(now) && holds(peer)) {
                false => Some(BlobProblem::Missing),
                true => is_full.then_some(BlobProblem::NoSpace),
            };
            let news = problem.filter(|problem| blob.begin_report(now, *problem));
            self.effects.extend(news.map(|problem| BlobEffect::Unavailable(*key, problem)));
        }
    }
}
