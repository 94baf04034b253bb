//! Decides whether a leader has to save, and what.

use super::{
    Saving,
    heads::{Fate, WAITING_MAX},
    names::Name,
    pace::Pace,
    world::SavedWorld,
};
use crate::{
    blobs::BlobKey,
    raft::{
        CutoffNote, Entry, Founding, Kept, LogIndex, LogPosition, Membership, Moment, Node, Payload, Ruling, Stretch,
    },
    saved::{
        Contents, FileId, Head, Job, Keys, Label, Listing, Rank, Save, SavingError, Section, Summary, Switch, Task,
        WorkId, WorldLabel,
    },
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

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
    /// The same as `changed_at`, but leaving or hiding the page doesn't move it.
    last_change: LogIndex,
    /// The last entry with work that was done on this branch.
    pub worked_at: LogIndex,
    /// The last head that the host has confirmed in this term.
    pub saved: Option<Label>,
    /// If another node has saved that head, this leader's log had no more work up to here.
    same_until: LogIndex,
    /// Whether the host no longer has that head, or another one with the same work.
    pub is_lost: bool,
    /// Whether the running job belongs to this term and this name.
    is_awaiting: bool,
    pub pace: Pace,
    /// Whether the last save may have something that the game would withhold.
    has_unchecked_changes: bool,
    /// The entry that the next save has to include, once that save is due.
    goal: Option<LogIndex>,
    /// The last entry when the app asked this leader to leave.
    pub left_at: Option<LogIndex>,
    /// The blobs that the host lacks, and since when they are these.
    pub missing_blobs: Vec<BlobKey>,
    pub missing_since: Moment,
    /// The size of the blobs that have been uploaded since the host last had all.
    blob_bytes_sent: u64,
    /// Whether they go one by one, because the host has refused some.
    is_space_short: bool,
    /// Why the host refuses them, and when they are offered again.
    pub refusal: Option<(SavingError, Moment)>,
    /// The encoded journal, and the snapshot that it belongs to.
    pub journal: Option<(LogIndex, Bytes)>,
}

impl Uploads {
    pub fn start_over(&mut self) {
        *self = Self {
            read: self.read,
            changed_at: self.changed_at,
            last_change: self.last_change,
            carried_at: self.carried_at,
            worked_at: self.worked_at,
            ..Self::default()
        };
    }

    /// Makes the leader save again, although nothing has changed.
    pub fn forget_saved(&mut self) {
        self.saved = None;
        self.is_lost = false;
    }

    /// Looks whether the host still has what this leader has saved. Returns `true` if it has lost something.
    pub fn compare_with(&mut self, keys: &Keys, listing: &Listing) -> bool {
        let Some(saved) = self.saved else { return false };
        self.missing_blobs.retain(|blob| !listing.has_blob(keys, *blob));
        let has_all = |head: &Arc<Head>| {
            head.label.has_same_work_as(&saved) && head.is_whole_in(&listing.parts, keys, &self.missing_blobs)
        };
        self.is_lost = !listing.heads.iter().any(has_all);
        self.is_lost
    }

    pub fn postpone_blobs(&mut self, now: Moment, error: SavingError) {
        if std::mem::replace(&mut self.is_space_short, true) {
            self.refusal = Some((error, now + BLOB_PAUSE));
        }
    }
}

impl Saving<'_, '_, '_> {
    /// Finds the last entry that is worth a save. Ticks and presence aren't, so an idle room saves nothing.
    pub(super) fn follow_log(&mut self) {
        let node = &self.room.node.0;
        let uploads = &mut self.saver.uploads;
        let Some(commit) = node.position_at(node.commit()) else { return };
        let read = std::mem::replace(&mut uploads.read, commit);
        let changed_before = uploads.changed_at;
        if node.position_at(read.index) != Some(read) || read.index > commit.index {
            uploads.changed_at = commit.index;
            uploads.carried_at = commit.index;
        } else {
            for entry in (read.index.0 + 1..=commit.index.0).filter_map(|index| node.entry(LogIndex(index))) {
                uploads.changed_at = if is_change(node, entry) { entry.index } else { uploads.changed_at };
                uploads.carried_at = Kept::carried_in(entry).map_or(uploads.carried_at, |_| entry.index);
                uploads.worked_at = if is_new_work(entry) { entry.index } else { uploads.worked_at };
            }
        }
        if uploads.changed_at != changed_before {
            uploads.pace.note_change(self.now);
            uploads.last_change = uploads.changed_at;
        }
        if std::mem::take(&mut self.saver.setting.is_page_hidden) && self.saver.led.is_some() {
            // A phone may end a hidden page without a word, so what timers have done is saved now.
            uploads.changed_at = commit.index;
            uploads.pace.hurry();
        }
        if self.room.shutdown.asked_at.is_some() && self.saver.led.is_some() && uploads.left_at.is_none() {
            uploads.left_at = Some(node.last());
            // This also notices if the host has lost files in the meantime.
            uploads.forget_saved();
            uploads.changed_at = node.last();
            self.saver.failure.take_if(|failure| failure.retry_at < Moment::NEVER);
        }
    }

    /// Returns the last entry of this leader's log that the host has.
    pub(super) fn saved_until(&self) -> Option<LogIndex> {
        let label = self.saver.uploads.saved.filter(|label| label.switch == self.switch())?;
        Some(label.world?.last.index.max(self.saver.uploads.same_until))
    }

    /// Returns whether the host has all that it should have, and nothing else.
    pub(super) fn has_uploaded_all(&self) -> bool {
        let uploads = &self.saver.uploads;
        match self.switch().is_on() {
            true => {
                self.saved_until() >= Some(uploads.changed_at)
                    && uploads.missing_blobs.is_empty()
                    && !uploads.has_unchecked_changes
            }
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
        let has_to_tidy = self.has_to_tidy();
        let uploads = &mut self.saver.uploads;
        if blobs.is_empty() {
            if saved >= Some(uploads.changed_at) && !has_to_tidy && !uploads.has_unchecked_changes {
                uploads.pace.rest();
                return None;
            }
            if uploads.goal.is_none() && uploads.left_at.is_none() && !uploads.pace.is_due(self.now) {
                return None;
            }
            // A busy room is always ahead of its patches, so this waits only for what had changed when the save was due.
            if end < *uploads.goal.get_or_insert(uploads.changed_at) {
                self.room.patches.hurry(self.now);
                return None;
            }
        }
        if self.rely_on_adopted_head() || !self.is_cleared(end) {
            return None;
        }
        let save = self.prepare_save(end, &blobs)?;
        Some(self.begin_upload(save))
    }

    /// Returns whether the game has withheld its past from those who will open the saved world.
    fn is_cleared(&mut self, end: LogIndex) -> bool {
        let (node, saver) = (&self.room.node.0, &mut *self.saver);
        if !node.config().holds_newcomers {
            return true;
        }
        // Cutoffs raise the rank. Those of a node that is offline would displace the host's world, which it can't carry.
        let may_be_offline = saver.failure.is_some() && saver.names.present.checked_at < saver.job_began;
        if may_be_offline || self.room.branches.shelf.privacy().is_secluded() {
            return false;
        }
        let uploads = &mut saver.uploads;
        // A needless command on leaving would make this log later than the saved one, so it would win ties against that.
        let goal = uploads.last_change.min(*uploads.goal.get_or_insert(uploads.changed_at));
        let is_cleared = self.room.newcomers.clears_upload(node, goal);
        if is_cleared {
            // Later changes get into this save unchecked, so another one has to follow.
            uploads.has_unchecked_changes = uploads.last_change.min(end) > goal;
        }
        is_cleared
    }

    /// Returns whether this leader should save only to replace needless heads. Of several groups, that with the best head does it.
    fn has_to_tidy(&self) -> bool {
        let Listing { heads, has_more_heads, .. } = &self.saver.names.present.listing;
        let best = || heads.iter().max_by_key(|head| self.order(&head.label)).map(|head| head.label.nonce);
        heads.len() > WAITING_MAX
            && self.saver.uploads.saved.is_some_and(|saved| *has_more_heads || Some(saved.nonce) == best())
            && self.replaced_by(self.node().commit()).len() > WAITING_MAX
    }

    /// Counts the head that this leader has gone on from as its own save, if the leader has added nothing. Returns whether it does.
    fn rely_on_adopted_head(&mut self) -> bool {
        let Some(adopted) = self.saver.opening.adopted.take() else { return false };
        let node = self.node();
        let commit = node.commit();
        let rank = Rank::of(node.committed_membership().1, node.ledger());
        let Name { keys, listing, .. } = &self.saver.names.present;
        let has_all = |head: &Arc<Head>| {
            head.label.nonce == adopted.nonce && self.continues(head) && head.is_whole_in(&listing.parts, keys, &[])
        };
        let is_enough = adopted.world.is_some_and(|world| world.rank == rank)
            && adopted.switch == self.switch()
            && listing.heads.iter().any(has_all)
            && self.room.branches.carrier.is_idle()
            && self.saver.uploads.left_at.is_none();
        if is_enough {
            let uploads = &mut self.saver.uploads;
            uploads.saved = Some(adopted);
            uploads.same_until = commit;
            uploads.pace.rest();
            uploads.goal = None;
        }
        is_enough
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
        let nonce = self.room.branches.dice.roll();
        let with_same_work = self.own_labels().find(|own| own.world.map(|it| it.rank) == world.map(|it| it.rank));
        let work_id = with_same_work.map_or(WorkId { time: world.unwrap_or_default().time, nonce }, |own| own.work_id);
        Label { nonce, switch: self.switch(), pass: self.pass(), world, work_id }
    }

    fn replaced_by(&self, end: LogIndex) -> BTreeSet<FileId> {
        let heads = self.saver.names.present.listing.heads.iter();
        heads.filter(|head| self.is_replaceable(head, end)).map(|head| head.id).collect()
    }

    fn begin_upload(&mut self, save: Save) -> Job {
        let uploads = &mut self.saver.uploads;
        uploads.pace.begin_save(self.now);
        uploads.goal = None;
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

    /// Returns how much of the new blobs the host has, if this leader has any left to upload.
    pub(super) fn upload_percent(&self) -> Option<u8> {
        let uploads = &self.saver.uploads;
        let running = match self.saver.client.running() {
            Some(Task::Save(save)) => bytes_of(save.uploads.keys()) * u64::from(self.saver.client.percent) / 100,
            _ => 0,
        };
        let all = uploads.blob_bytes_sent + bytes_of(&uploads.missing_blobs);
        let percent = (100 * (uploads.blob_bytes_sent + running)).checked_div(all)?;
        (!self.blobs_to_upload().is_empty()).then_some(percent.min(99) as u8)
    }

    pub(super) fn receive_receipt(
        &mut self,
        head: Arc<Head>,
        heads: &BTreeSet<FileId>,
        mut missing_blobs: Vec<BlobKey>,
        summary: Summary,
    ) {
        let saver = &mut *self.saver;
        let uploads = &mut saver.uploads;
        if !std::mem::take(&mut uploads.is_awaiting) {
            saver.names.present.is_stale = true;
            return;
        }
        uploads.is_lost = false;
        if uploads.saved.replace(head.label).is_none() {
            // Another host may have been storing a head just when its name was locked.
            saver.names.doubt_former_names();
        }
        saver.blobs.try_again_except(&missing_blobs);
        // If not all of them fit, the small ones do.
        missing_blobs.sort_by_key(|blob| blob.length);
        if uploads.missing_blobs != missing_blobs {
            let sent = bytes_of(uploads.missing_blobs.iter().filter(|blob| !missing_blobs.contains(blob)));
            uploads.blob_bytes_sent = if missing_blobs.is_empty() { 0 } else { uploads.blob_bytes_sent + sent };
            uploads.missing_blobs = missing_blobs;
            uploads.missing_since = self.now;
            uploads.refusal = None;
        }
        saver.heads.fates.insert(head.id, Fate::Included(head.label.world.unwrap_or_default().last.index));
        saver.heads.without_news.insert(head.id);
        let present = &mut saver.names.present;
        present.listing.heads.retain(|other| other.id != head.id && heads.contains(&other.id));
        present.listing.heads.push(head);
        let knows_all = present.listing.heads.len() == heads.len();
        present.listing.summary = knows_all.then_some(summary);
        present.listing.has_more_heads &= !knows_all;
        present.is_stale |= !knows_all;
        present.checked_at = saver.job_began;
    }
}

fn bytes_of<'a>(blobs: impl IntoIterator<Item = &'a BlobKey>) -> u64 {
    blobs.into_iter().map(|blob| u64::from(blob.length)).sum()
}

fn is_new_work(entry: &Entry) -> bool {
    let Payload::Command(command) = &entry.payload else { return false };
    Kept::header(&command.body).is_some_and(|(header, _)| header.serial.is_lasting())
        && Kept::carried_in(entry).is_none()
}

fn is_change(node: &Node, entry: &Entry) -> bool {
    match &entry.payload {
        Payload::Command(command) => {
            Kept::header(&command.body).is_some()
                || Ruling::open(&command.body).is_some()
                || (command.author == Founding::AUTHOR && CutoffNote::in_entry(entry).is_none())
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
