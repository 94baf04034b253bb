//! Tells the app whether the host has all that it shows, and keeps a leaving node until it has.

use super::{
    Saving,
    heads::Fate,
    names::Name,
    watching::{CURRENT_FOR, Outlook},
};
use crate::{
    raft::{KeptId, LogIndex, Moment, Serial},
    room::Update,
    saved::{Rank, SaveProgress, SaveStatus, SavingError, Switch},
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How long "saving" is shown while the leader says nothing, or while it lacks a blob.
const PATIENCE: Duration = Duration::from_secs(15);

/// How far the host is, as a leader sees it.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct Coverage {
    branch: u64,
    switch: Switch,
    /// The host has all work up to here. If saving is off, any index means that it has none.
    pub until: Option<LogIndex>,
    problem: Option<SavingError>,
    outlook: Outlook,
    upload_percent: Option<u8>,
}

impl Coverage {
    /// Returns whether the host is away, or lacks the leader's world altogether.
    pub fn suggests_restore(self) -> bool {
        self.until.is_none() || matches!(self.outlook, Outlook::Unknown(_))
    }
}

#[derive(Default)]
pub(super) struct Status {
    shown: Option<(SaveStatus, SaveProgress)>,
    /// What the leader has said last, and when.
    leaders: Option<Coverage>,
    heard_at: Moment,
    silent_since: Option<Moment>,
    deeds: Option<Deeds>,
    debt: Debt,
}

/// Changes whenever this player does something that has to be saved.
#[derive(Clone, Copy, PartialEq)]
struct Deeds {
    last_command: Option<KeptId>,
    next_sign: Option<Serial>,
    epoch: u32,
    switch: Switch,
}

/// What the host lacks of this player's own work. A busy room as a whole may never be up to date.
#[derive(Clone, Copy, Default, PartialEq)]
enum Debt {
    #[default]
    Nothing,
    Undecided,
    Until {
        branch: u64,
        index: LogIndex,
    },
}

impl Status {
    pub fn hear_leader(&mut self, now: Moment, coverage: Option<Coverage>) {
        self.leaders = coverage;
        self.heard_at = now;
        self.silent_since = None;
    }
}

impl super::Saver {
    /// Returns whether a page should ask before it closes.
    #[cfg(target_arch = "wasm32")]
    pub fn has_unsaved_work(&self) -> bool {
        self.status.shown.is_some_and(|(_, progress)| progress.has_unsaved_work)
    }
}

impl Saving<'_, '_, '_> {
    pub(super) fn report_status(&mut self) {
        let has_slept = self.now >= self.saver.reviewed_at + CURRENT_FOR;
        let is_silent = self.node().leader().is_some() && self.switch().is_on() && !self.is_saver() && !has_slept;
        let silent_since = &mut self.saver.status.silent_since;
        *silent_since = is_silent.then(|| silent_since.unwrap_or(self.now));

        let coverage = self.coverage();
        let status = self.status(coverage);
        self.follow_debt(status, coverage);
        // A node that has never heard from the host is "saving" too, until its request fails.
        let has_listed = !self.saver.names.present.is_stale;
        let is_confirmed = &mut self.room.branches.meeting.company.is_confirmed_by_host;
        *is_confirmed = match status {
            SaveStatus::Saved => true,
            SaveStatus::Saving => *is_confirmed || has_listed,
            SaveStatus::Checking => *is_confirmed,
            _ => false,
        };
        self.room.shutdown.is_uploading = self.room.shutdown.asked_at.is_some() && self.has_to_stay(status);
        let progress = self.progress(status, coverage);
        if self.saver.status.shown.replace((status, progress)) != Some((status, progress)) {
            self.room.bridge.0.shared.notify(Update::Saving(status, progress));
        }
    }

    fn progress(&self, status: SaveStatus, coverage: Option<Coverage>) -> SaveProgress {
        let is_uploading = self.leads() && self.switch().is_on() && !self.blobs_to_upload().is_empty();
        SaveProgress {
            has_unsaved_work: self.saver.status.debt != Debt::Nothing || is_uploading,
            upload_percent: coverage.filter(|_| status == SaveStatus::Saving).and_then(|it| it.upload_percent),
        }
    }

    fn follow_debt(&mut self, status: SaveStatus, coverage: Option<Coverage>) {
        let epoch = self.room.sessions.lock().invitation().epoch;
        let carrier = &self.room.branches.carrier;
        let deeds = Deeds { last_command: carrier.last, next_sign: carrier.next_sign, epoch, switch: self.switch() };
        // The outbox may have commands before the first step ends.
        let starts_with_work = self.saver.status.deeds.is_none()
            && (self.saver.setting.notes.has_unsaved_work || !carrier.own_outbox().is_empty());
        let before = self.saver.status.deeds.replace(deeds).unwrap_or(deeds);
        let has_played =
            starts_with_work || deeds.last_command != before.last_command || deeds.next_sign != before.next_sign;
        let has_acted = has_played || (deeds != before && self.is_owner());
        let own_branch = self.node().term().branch();
        let is_saved = |index| self.own_work_saved_until(coverage) >= Some(index) && !self.owes_any_lock();
        self.saver.status.debt = match self.saver.status.debt {
            _ if has_nothing_to_upload(status) => Debt::Nothing,
            _ if has_acted => Debt::Undecided,
            Debt::Undecided if self.room.branches.carrier.is_idle() => {
                Debt::Until { branch: own_branch, index: self.saver.uploads.changed_at }
            }
            Debt::Until { branch, .. } if branch != own_branch => Debt::Undecided,
            Debt::Until { index, .. } if is_saved(index) => Debt::Nothing,
            debt => debt,
        };
        // Noting each command would double the writes to the store.
        let may_remain = matches!(status, SaveStatus::Failed(_)) || self.room.shutdown.asked_at.is_some();
        let is_noted = &mut self.saver.setting.notes.has_unsaved_work;
        *is_noted = self.saver.status.debt != Debt::Nothing && (*is_noted || may_remain);
    }

    /// Returns up to where the host has all that this node can give it. A leader doesn't owe the blobs that it lacks itself.
    fn own_work_saved_until(&self, coverage: Option<Coverage>) -> Option<LogIndex> {
        let coverage = coverage?;
        let uploads = &self.saver.uploads;
        let has_given_all = self.leads() && uploads.refusal.is_none() && self.blobs_to_upload().is_empty();
        coverage.until.max(self.saved_until().filter(|_| has_given_all))
    }

    /// Returns whether a leaving node waits, because the host is about to get more.
    fn has_to_stay(&self, status: SaveStatus) -> bool {
        let debt = self.saver.status.debt;
        match status {
            _ if has_nothing_to_upload(status) => false,
            _ if self.node().leader().is_none() || self.saver.failure.is_some() || self.lacks_new_link() => false,
            SaveStatus::Deleting => true,
            _ if !self.is_saver() => status == SaveStatus::Saving && debt != Debt::Nothing,
            _ => {
                let owed = if let Debt::Until { index, .. } = debt { Some(index) } else { None };
                debt == Debt::Undecided
                    || self.saved_until() < self.saver.uploads.left_at.max(owed)
                    || !self.blobs_to_upload().is_empty()
            }
        }
    }

    fn coverage(&self) -> Option<Coverage> {
        let coverage = if self.leads() { Some(self.own_coverage()) } else { self.saver.status.leaders };
        coverage.filter(|it| it.branch == self.node().term().branch() && it.switch == self.switch())
    }

    /// Returns whether the driver has to wake up for the next review.
    pub(super) fn is_active(&self) -> bool {
        let is_settled = matches!(self.saver.status.shown, Some((SaveStatus::Saved | SaveStatus::Off, _)));
        self.saver.setting.notes.was_offered && (!is_settled || self.is_opening())
    }

    /// Returns when "saved" stops being certain, unless the host or the leader confirms it.
    pub(super) fn status_expires_at(&self) -> Option<Moment> {
        let confirmed_at = if self.leads() { self.saver.names.present.checked_at } else { self.saver.status.heard_at };
        matches!(self.saver.status.shown, Some((SaveStatus::Saved, _))).then_some(confirmed_at + CURRENT_FOR)
    }

    fn status(&self, coverage: Option<Coverage>) -> SaveStatus {
        if !self.saver.setting.notes.was_offered {
            return SaveStatus::Unavailable;
        }
        if let Some(status) = self.status_while_opening() {
            return status;
        }
        let until = coverage.and_then(|it| it.until);
        let is_unheard = self.saver.status.silent_since.is_some_and(|since| self.now >= since + PATIENCE);
        let has_all = until >= Some(self.saver.uploads.changed_at) && self.room.branches.carrier.is_idle();
        match coverage.and_then(|it| it.problem) {
            problem if !self.switch().is_on() && until.is_none() && !self.has_uploaded_all() => {
                problem.map_or(SaveStatus::Deleting, SaveStatus::NotDeleted)
            }
            _ if !self.switch().is_on() => SaveStatus::Off,
            Some(SavingError::Renewed) => SaveStatus::Failed(SavingError::Renewed),
            _ if has_all && !self.owes_any_lock() => {
                let is_recent = self.leads() || self.now < self.saver.status.heard_at + CURRENT_FOR;
                coverage.filter(|_| is_recent).map_or(SaveStatus::Checking, |it| it.outlook.status())
            }
            _ if is_unheard => SaveStatus::Failed(SavingError::NoSaver),
            problem => problem.map_or(SaveStatus::Saving, SaveStatus::Failed),
        }
    }

    fn status_while_opening(&self) -> Option<SaveStatus> {
        let failure = self.read_error().map(SaveStatus::Failed);
        if self.better_head().is_some() || self.room.branches.waits_for_host {
            return failure.or(Some(SaveStatus::Loading { percent: self.saver.client.percent }));
        }
        if !self.is_opening() {
            return None;
        }
        let Name { listing, is_stale, .. } = &self.saver.names.present;
        let has_fate = |fate: Fate| listing.heads.iter().filter(move |head| self.fate(head) == Some(fate));
        // Backups bring back old heads whose parts are long gone.
        let has_damage = listing.has_damage || has_fate(Fate::Damaged).any(|head| self.outranks_own(head));
        let is_reading = self.room.branches.is_reading;
        let is_blank = self.node().last() == LogIndex(0);
        match failure {
            _ if self.is_shut_out() => Some(SaveStatus::Failed(SavingError::Renewed)),
            _ if has_damage => Some(SaveStatus::Failed(SavingError::Damaged)),
            Some(failure) if is_blank || (self.switch().is_on() && !is_reading) => Some(failure),
            _ if !self.switch().is_on() => {
                (is_blank && !is_stale && self.has_searched()).then_some(SaveStatus::Failed(SavingError::NotFound))
            }
            _ if is_reading && has_fate(Fate::Apart).next().is_some() => Some(SaveStatus::Incomplete),
            _ if is_reading => Some(self.gap_at_host().map_or(self.outlook().status(), SaveStatus::Failed)),
            _ => is_blank.then_some(SaveStatus::Failed(SavingError::NotFound)),
        }
    }

    /// Returns what the host lacks of the world that a viewer shows. Only an editor can upload that.
    fn gap_at_host(&self) -> Option<SavingError> {
        let Name { keys, listing, .. } = &self.saver.names.present;
        let own = Rank::of(self.node().committed_membership().1, self.node().ledger());
        let heads = || listing.heads.iter().filter(|head| head.label.world.is_some_and(|world| world.rank == own));
        if heads().any(|head| head.is_whole_in(&listing.parts, keys, &[])) {
            None
        } else if heads().any(|head| head.has_world_in(&listing.parts)) {
            Some(SavingError::MissingBlobs)
        } else {
            Some(SavingError::NotFound)
        }
    }

    pub(super) fn own_coverage(&self) -> Coverage {
        let uploads = &self.saver.uploads;
        let until = match self.has_uploaded_all() {
            true => Some(self.node().commit()),
            false => self.saved_until().filter(|_| uploads.missing_blobs.is_empty()),
        };
        let lacks_blobs = !uploads.missing_blobs.is_empty()
            && self.now >= uploads.missing_since + PATIENCE
            && self.blobs_to_upload().is_empty();
        let problem = (self.lacks_new_link().then_some(SavingError::Renewed))
            .or(self.saver.failure.map(|it| it.error))
            .or(uploads.refusal.map(|(error, _)| error))
            .or(lacks_blobs.then_some(SavingError::MissingBlobs));
        Coverage {
            branch: self.node().term().branch(),
            switch: self.switch(),
            until,
            problem,
            outlook: self.outlook(),
            upload_percent: self.upload_percent(),
        }
    }
}

impl Outlook {
    /// Returns the status of a node whose own work is saved.
    fn status(self) -> SaveStatus {
        match self {
            Self::Current => SaveStatus::Saved,
            Self::Checking => SaveStatus::Checking,
            Self::Unknown(error) => SaveStatus::Unchecked(error),
        }
    }
}

fn has_nothing_to_upload(status: SaveStatus) -> bool {
    use SaveStatus::{Checking, Incomplete, Off, Saved, Unavailable, Unchecked};
    matches!(status, Saved | Checking | Unchecked(_) | Incomplete | Off | Unavailable)
}
