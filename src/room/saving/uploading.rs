//! Decides when a leader saves, and what.

use super::{Saving, heads::Fate, world::SavedWorld};
use crate::{
    blobs::BlobKey,
    raft::{Entry, Founding, Kept, LogIndex, LogPosition, Membership, Moment, Node, Payload, Ruling, Stretch},
    saved::{Contents, FileId, Head, Job, Label, Save, SavingError, Section, Switch, Task, WorldLabel},
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

/// How long a change waits for further ones, and the shortest time between two saves.
const DELAY: Duration = Duration::from_millis(800);
const INTERVAL: Duration = Duration::from_secs(3);
/// A save takes no further blob once it has this many bytes of them, so that the next change needn't wait long.
const BLOB_BYTES: usize = 2 * 1024 * 1024;
/// The pause after the host has refused blobs.
const BLOB_PAUSE: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(super) struct Uploads {
    /// The log has been read up to here.
    read: LogPosition,
    /// The last entry that is worth a save, and the last one from another branch.
    pub changed_at: LogIndex,
    pub carried_at: LogIndex,
    /// The last head that the host has confirmed in this term.
    saved: Option<Label>,
    /// Whether the running job belongs to this term and this name.
    is_awaiting: bool,
    /// When the next save is due, and then the entry that it has to include.
    due: Option<Moment>,
    goal: Option<LogIndex>,
    not_before: Moment,
    /// The last entry when the app asked this leader to leave.
    pub left_at: Option<LogIndex>,
    /// The blobs that the host lacks, and since when they are these.
    pub missing_blobs: Vec<BlobKey>,
    pub missing_since: Moment,
    /// Whether they go one by one, because the host has refused some.
    is_space_short: bool,
    /// Why the host refuses them, and when they are offered again.
    pub refusal: Option<(SavingError, Moment)>,
    /// The encoded journal, and the snapshot that it belongs to.
    pub journal: Option<(LogIndex, Bytes)>,
}

impl Uploads {
    pub fn start_over(&mut self) {
        *self = Self { read: self.read, changed_at: self.changed_at, carried_at: self.carried_at, ..Self::default() };
    }

    pub fn postpone_blobs(&mut self, now: Moment, error: SavingError) {
        if std::mem::replace(&mut self.is_space_short, true) {
            self.refusal = Some((error, now + BLOB_PAUSE));
        }
    }
}

impl Saving<'_, '_, '_> {
    /// Finds the last entry that is worth a save. Ticks and presence aren't, so an idle room sends nothing.
    pub(super) fn follow_log(&mut self) {
        let node = &self.room.node.0;
        let uploads = &mut self.saver.uploads;
        let Some(commit) = node.position_at(node.commit()) else { return };
        let read = std::mem::replace(&mut uploads.read, commit);
        if node.position_at(read.index) != Some(read) || read.index > commit.index {
            uploads.changed_at = commit.index;
            uploads.carried_at = commit.index;
        } else {
            for entry in (read.index.0 + 1..=commit.index.0).filter_map(|index| node.entry(LogIndex(index))) {
                uploads.changed_at = if is_change(node, entry) { entry.index } else { uploads.changed_at };
                uploads.carried_at = Kept::carried_in(entry).map_or(uploads.carried_at, |_| entry.index);
            }
        }
        if self.room.shutdown.asked_at.is_some() && self.saver.led.is_some() && uploads.left_at.is_none() {
            uploads.left_at = Some(node.last());
            // This also notices if the host has lost files in the meantime.
            uploads.saved = None;
            uploads.changed_at = node.last();
            self.saver.failure.take_if(|failure| failure.retry_at < Moment::NEVER);
        }
    }

    /// Returns the last entry of this leader's log that the host has.
    pub(super) fn saved_until(&self) -> Option<LogIndex> {
        let label = self.saver.uploads.saved.filter(|label| label.switch == self.switch())?;
        Some(label.world?.last.index)
    }

    /// Returns whether the host has all that it should have, and nothing else.
    pub(super) fn has_uploaded_all(&self) -> bool {
        let uploads = &self.saver.uploads;
        match self.switch().is_on() {
            true => self.saved_until() >= Some(uploads.changed_at) && uploads.missing_blobs.is_empty(),
            false if self.switch() == Switch::default() => true,
            false if self.saver.names.present.is_stale => self.saver.setting.notes.emptied_at == self.switch(),
            false => self.saver.names.present.listing.heads.iter().all(|head| head.label.world.is_none()),
        }
    }

    pub(super) fn save(&mut self) -> Option<Job> {
        if !self.is_saver() || !self.switch().is_on() || !self.has_present_members() {
            return None;
        }
        let end = self.room.patches.end();
        let saved = self.saved_until();
        let blobs = self.blobs_to_upload();
        let uploads = &mut self.saver.uploads;
        if blobs.is_empty() {
            if saved >= Some(uploads.changed_at) {
                return None;
            }
            let due = *uploads.due.get_or_insert((self.now + DELAY).max(uploads.not_before));
            if self.now < due && uploads.left_at.is_none() {
                return None;
            }
            // A busy room is always ahead of its patches, so this waits only for what had changed when the save was due.
            if end < *uploads.goal.get_or_insert(uploads.changed_at) {
                self.room.patches.hurry(self.now);
                return None;
            }
        }
        let save = self.prepare_save(end, &blobs)?;
        Some(self.begin_upload(save))
    }

    fn prepare_save(&mut self, end: LogIndex, uploads: &[BlobKey]) -> Option<Save> {
        let blobs = self.room.background.runner()?.blobs()?;
        let node = self.node();
        let start = node.snapshot_index();
        let entries = node.entries().filter(|entry| start < entry.index && entry.index <= end).cloned().collect();
        let stretch = Stretch { snapshot: node.snapshot().cloned(), entries };
        let world = SavedWorld { stretch, patches: self.room.patches.after(start) };
        let mut contents = world.encode();
        if start > LogIndex(0) {
            let journal = self.saver.uploads.journal.take().filter(|(snapshot, _)| *snapshot == start);
            let journal = journal.unwrap_or_else(|| (start, self.encode_journal()));
            contents.insert(Section::Journal, self.saver.uploads.journal.insert(journal).1.clone());
        }
        let uploads =
            uploads.iter().filter_map(|blob| Some((*blob, self.room.blobs.lock().transfers.content(*blob)?))).collect();
        let label = self.label(Some(world.label()));
        Some(Save { label, contents, replaces: self.replaced_by(end), blobs: blobs.into_iter().collect(), uploads })
    }

    /// Replaces all heads with one that says that saving is off. Their work and their blobs have been downloaded by then.
    pub(super) fn delete(&mut self) -> Option<Job> {
        let switch = self.switch();
        if !self.is_saver() || switch.is_on() || switch == Switch::default() {
            return None;
        }
        let heads = &self.saver.names.present.listing.heads;
        let is_done = self.has_uploaded_all() && heads.iter().any(|head| head.label.switch == switch);
        let replaces = self.replaced_by(self.node().commit());
        if is_done || replaces.len() < heads.len() {
            return None;
        }
        let label = self.label(None);
        Some(self.begin_upload(Save {
            label,
            contents: Contents::new(),
            replaces,
            blobs: Vec::new(),
            uploads: BTreeMap::new(),
        }))
    }

    fn label(&mut self, world: Option<WorldLabel>) -> Label {
        Label { nonce: self.room.branches.dice.roll(), switch: self.switch(), pass: self.pass(), world }
    }

    fn replaced_by(&self, end: LogIndex) -> BTreeSet<FileId> {
        let heads = self.saver.names.present.listing.heads.iter();
        heads.filter(|head| self.is_replaceable(head, end)).map(|head| head.id).collect()
    }

    fn begin_upload(&mut self, save: Save) -> Job {
        let uploads = &mut self.saver.uploads;
        uploads.due = None;
        uploads.goal = None;
        uploads.not_before = self.now + INTERVAL;
        uploads.is_awaiting = true;
        self.saver.names.present.job(Task::Save(Box::new(save)))
    }

    pub(super) fn blobs_to_upload(&self) -> Vec<BlobKey> {
        let uploads = &self.saver.uploads;
        if uploads.refusal.is_some_and(|(_, until)| self.now < until) {
            return Vec::new();
        }
        let blobs = self.room.blobs.lock();
        let is_here = |blob: &BlobKey| blobs.transfers.progress(*blob).is_some_and(|it| it.received == it.length);
        let mut chosen = Vec::new();
        let mut bytes = 0;
        for blob in uploads.missing_blobs.iter().copied().filter(is_here) {
            chosen.push(blob);
            bytes += blob.length as usize;
            if bytes >= BLOB_BYTES || uploads.is_space_short {
                break;
            }
        }
        chosen
    }

    pub(super) fn receive_receipt(
        &mut self,
        head: Arc<Head>,
        heads: &BTreeSet<FileId>,
        mut missing_blobs: Vec<BlobKey>,
    ) {
        let present = &mut self.saver.names.present;
        let uploads = &mut self.saver.uploads;
        if !std::mem::take(&mut uploads.is_awaiting) {
            present.is_stale = true;
            return;
        }
        if uploads.saved.replace(head.label).is_none() {
            // Another host may have been storing a head just when its name was locked.
            self.saver.names.former.iter_mut().for_each(|name| name.is_stale = true);
        }
        self.saver.blobs.try_again_except(&missing_blobs);
        // If not all of them fit, the small ones do.
        missing_blobs.sort_by_key(|blob| blob.length);
        if uploads.missing_blobs != missing_blobs {
            uploads.missing_blobs = missing_blobs;
            uploads.missing_since = self.now;
            uploads.refusal = None;
        }
        self.saver.heads.fates.insert(head.id, Fate::Included(head.label.world.unwrap_or_default().last.index));
        self.saver.heads.without_news.insert(head.id);
        present.listing.heads.retain(|other| other.id != head.id && heads.contains(&other.id));
        present.listing.heads.push(head);
        present.is_stale |= present.listing.heads.len() < heads.len();
    }
}

fn is_change(node: &Node, entry: &Entry) -> bool {
    match &entry.payload {
        Payload::Command(command) => {
            Kept::header(&command.body).is_some()
                || Ruling::open(&command.body).is_some()
                || command.author == Founding::AUTHOR
        }
        Payload::Membership(next) => !has_same_rights(node.membership_at(LogIndex(entry.index.0 - 1)), next),
        Payload::Empty | Payload::Mark | Payload::Agreed { .. } => false,
    }
}

fn has_same_rights(first: &Membership, second: &Membership) -> bool {
    let [first_rights, second_rights] =
        [first, second].map(|it| it.members.iter().map(|(id, member)| (id, member.permission)));
    first.invitations == second.invitations && first_rights.eq(second_rights)
}
