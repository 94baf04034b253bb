//! Fetches the commands that have reached this node only in a snapshot, so that it can carry its whole world.

use super::BranchingItem;
use crate::{
    blobs::{BlobId, BlobKey},
    raft::{Kept, KeptIds, Ledger, LogPosition, Moment, NodeId},
    wire::{self, Notice, Worth},
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

const ASK_INTERVAL: Duration = Duration::from_millis(500);
/// How many questions after a snapshot go to the leader, at half that interval. Often, nobody else has the commands.
const LEADER_ASKS: usize = 3;
/// How long a download may take, and how long its blob is lent.
const PATIENCE: Duration = Duration::from_secs(60);
/// The number of ranges that fit into a notice.
const RANGES_MAX: usize = 32;
/// The most that a node downloads after one snapshot, in bytes. A newcomer lacks the room's whole history, which other
/// branches usually have, so it takes less. A world that needs more commands is kept as a copy, unless another member
/// carries them.
const BYTES_MAX: usize = 16 * 1024 * 1024;
const NEWCOMER_BYTES_MAX: usize = 1024 * 1024;
/// The number of answers that a node lends at once.
const LOANS_MAX: usize = 4;

#[derive(Default)]
pub struct Backfill {
    /// The snapshot for which `wanted` was computed.
    snapshot: Option<LogPosition>,
    wanted: KeptIds,
    /// What has turned out to be too much.
    skipped: KeptIds,
    bytes_left: usize,
    /// Chooses the peer and the ranges of the next question.
    asks: usize,
    leader_asks_left: usize,
    next_ask: Moment,
    download: Option<Download>,
    /// When each lent answer is withdrawn, and when each peer gets its next one.
    loans: BTreeMap<BlobKey, Moment>,
    next_answers: BTreeMap<NodeId, Moment>,
}

#[derive(Clone, Copy)]
struct Download {
    blob: BlobKey,
    from: NodeId,
    deadline: Moment,
}

#[derive(Serialize, Deserialize)]
struct Answer {
    /// Those of the wanted commands that the sender's journal has, or has dropped.
    ids: KeptIds,
    commands: Vec<Bytes>,
}

impl BranchingItem<'_, '_> {
    pub(super) fn backfill(&mut self, now: Moment) {
        self.find_wanted();
        let notices = self.notices;
        for (from, _, notice) in notices.0.iter().filter(|(_, permission, _)| permission.may_edit()) {
            match notice {
                Notice::AskForJournal(ids) => self.lend_commands(now, *from, ids),
                Notice::Journal(blob) => self.begin_download(now, *from, *blob),
                _ => {}
            }
        }
        for (blob, _) in self.branches.backfill.loans.extract_if(.., |_, end| now >= *end) {
            self.blobs.lock().transfers.forget(blob);
        }
        match self.branches.backfill.download {
            Some(download) => self.finish_download(now, download),
            None => self.ask_for_commands(now),
        }
    }

    fn find_wanted(&mut self) {
        let branches = &mut *self.branches;
        let backfill = &mut branches.backfill;
        let Some(snapshot) = self.node.0.snapshot().filter(|it| Some(it.position) != backfill.snapshot) else { return };
        let journaled = &branches.shelf.notes().journaled;
        backfill.snapshot = Some(snapshot.position);
        backfill.bytes_left = if journaled.is_empty() { NEWCOMER_BYTES_MAX } else { BYTES_MAX };
        let decided = snapshot.ledger().map(Ledger::ids).unwrap_or_default();
        let wanted = decided.without(journaled).without(&backfill.skipped);
        if !wanted.without(&backfill.wanted).is_empty() {
            backfill.leader_asks_left = LEADER_ASKS;
        }
        backfill.wanted = wanted;
    }

    fn ask_for_commands(&mut self, now: Moment) {
        let backfill = &mut self.branches.backfill;
        if backfill.wanted.is_empty() || now < backfill.next_ask {
            return;
        }
        let mut sessions = self.sessions.lock();
        let editors: Vec<_> = sessions.bulk_linked().filter(|peer| self.node.0.membership().may_edit(*peer)).collect();
        let Some(round) = backfill.asks.checked_div(editors.len()) else { return };
        let ranges = backfill.wanted.ranges();
        let first = round * RANGES_MAX % ranges.len();
        let ids = ranges.cycle().skip(first).take(RANGES_MAX).collect();
        let (peer, interval) = match self.node.0.leader() {
            Some(leader) if backfill.leader_asks_left > 0 && editors.contains(&leader) => (leader, ASK_INTERVAL / 2),
            _ => (editors[backfill.asks % editors.len()], ASK_INTERVAL),
        };
        let _ = sessions.send(peer, Notice::AskForJournal(ids).payload());
        backfill.asks += 1;
        backfill.leader_asks_left = backfill.leader_asks_left.saturating_sub(1);
        backfill.next_ask = now + interval;
    }

    fn lend_commands(&mut self, now: Moment, peer: NodeId, wanted: &KeptIds) {
        let branches = &mut *self.branches;
        let backfill = &mut branches.backfill;
        backfill.next_answers.retain(|_, next| now < *next);
        let ids = wanted.intersection(&branches.shelf.notes().journaled);
        // A witness doesn't know what is withheld, and a node that doesn't know this peer yet may not know it either.
        let (node, privacy) = (&self.node.0, branches.shelf.privacy());
        let may_know = !node.config().witness && node.committed_membership().1.members.contains_key(&peer);
        let is_held = node.config().holds_newcomers && (!may_know || privacy.is_secluded());
        if ids.is_empty() || is_held || backfill.next_answers.contains_key(&peer) {
            return;
        }
        backfill.next_answers.insert(peer, now + ASK_INTERVAL / 4);
        let is_lent = |kept: &&Kept| ids.contains(kept.id()) && !privacy.withholds(kept);
        let commands = branches.carrier.journal.commands().filter(is_lent).map(Kept::seal).collect();
        let bytes = Bytes::from(wire::encode(&Answer { ids, commands }).expect("numbers and bytes always encode"));
        let blob = BlobKey { id: BlobId::of(&bytes), length: bytes.len() as u32 };
        // The size alone tells the peer that it is too much.
        if bytes.len() <= BYTES_MAX && backfill.loans.insert(blob, now + PATIENCE).is_none() {
            self.blobs.lock().transfers.lend(bytes);
        }
        if backfill.loans.len() > LOANS_MAX {
            backfill.loans.values_mut().min().into_iter().for_each(|oldest| *oldest = now);
        }
        let _ = self.sessions.lock().send(peer, Notice::Journal(blob).payload());
    }

    fn begin_download(&mut self, now: Moment, from: NodeId, blob: BlobKey) {
        let backfill = &mut self.branches.backfill;
        let mut blobs = self.blobs.lock();
        if backfill.wanted.is_empty() || backfill.download.is_some() {
            return;
        }
        if blob.length as usize > backfill.bytes_left {
            return backfill.skipped.add(&std::mem::take(&mut backfill.wanted));
        }
        backfill.download = Some(Download { blob, from, deadline: now + PATIENCE });
        blobs.snapshots.journal = Some(blob);
        blobs.transfers.borrow(now, blob);
    }

    fn finish_download(&mut self, now: Moment, download: Download) {
        let mut blobs = self.blobs.lock();
        let is_complete = blobs.transfers.progress(download.blob).is_some_and(|it| it.received == it.length);
        let bytes = is_complete.then(|| blobs.transfers.content(download.blob)).flatten();
        if bytes.is_none() && now < download.deadline && self.sessions.lock().stats(download.from).is_some() {
            return;
        }
        blobs.transfers.stop_borrowing(download.blob);
        let branches = &mut *self.branches;
        let backfill = &mut branches.backfill;
        backfill.download = None;
        let Some(answer) = bytes.and_then(|bytes| wire::decode::<Answer>(&bytes, BYTES_MAX).ok()) else { return };
        let ids = answer.ids.intersection(&backfill.wanted);
        backfill.wanted = backfill.wanted.without(&ids);
        backfill.bytes_left = backfill.bytes_left.saturating_sub(download.blob.length as usize);

        let commands = answer.commands.iter().filter_map(Kept::open);
        let commands = commands.filter(|kept| ids.contains(kept.id()) && Worth::of(&kept.body) != Worth::Local);
        // Commands of a branch that this node has left would lack their verdicts.
        let ledger = self.node.0.ledger();
        let (commands, others): (Vec<_>, Vec<_>) = commands.partition(|kept| ledger.is_some_and(|it| it.covers(kept)));
        let ids = ids.without(&others.iter().map(Kept::id).collect());
        branches.carrier.journal.add(commands, &mut branches.shelf);
        branches.shelf.note(|notes| notes.journaled.add(&ids));
    }
}
