//! The reports that wait for the app. An app that is catching up gets one difference in place of many commands.

use super::{ArchiveChange, Executed, Report, Restoration, differences::Differences};
use crate::{
    raft::{LogIndex, Moment},
    replicate::{Archive, Parent},
    room::{ABSENCE_MIN, MISSED_MAX},
    state::{Change, Delta, OwnerCommand, Portable, StateRegistry, Store, StreamCommand, Tick},
};
use std::collections::VecDeque;

/// The maximum number of reports that wait for the app, and of commands whose events are kept while skipping.
const REPORTS_MAX: usize = 16 * 1024;
/// The maximum size of the changes that wait for the app, in bytes.
const CHANGES_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The reports for the app.
///
/// Invariants: `reports` is empty while `skipping` is set. If `reports` has changes that the app won't take in the same
/// call that added them, `shown` is the state before them.
#[derive(Default)]
pub(super) struct Queue {
    reports: VecDeque<Report>,
    /// The number of reports with changes.
    changing: usize,
    shown: Option<Store>,
    /// Since when reports have piled up, and the size of their changes.
    pile: Option<(Moment, usize)>,
    skipping: Option<Skipping>,
}

/// The app doesn't see single changes at the moment.
struct Skipping {
    shown: Store,
    /// The app needs no state before this.
    until: LogIndex,
    /// Whether this goes on until the app draws a frame again.
    is_open_ended: bool,
    /// Whether the app's copies belong to another branch of the log, and whether it needs new ones.
    is_former: bool,
    respawns: bool,
    /// Set once commands are missing, which ends the events for all of them.
    restored: Option<Restoration>,
    /// The reports that follow the difference, and the number of commands among them.
    held: Vec<Report>,
    commands: usize,
}

impl Queue {
    /// Returns the state that the app has, or `None` if that is the machine's.
    pub fn shown(&self) -> Option<&Store> {
        self.skipping.as_ref().map(|skipping| &skipping.shown).or(self.shown.as_ref())
    }

    pub fn push(&mut self, report: Report) {
        if let Some(skipping) = &mut self.skipping {
            return skipping.hold(report);
        }
        if matches!(report, Report::Applied(_) | Report::Executed(Executed { command: Some(_), .. })) {
            self.reports.pop_back_if(|last| matches!(last, Report::Applied(_)));
        }
        if let Some((_, bytes)) = &mut self.pile {
            *bytes += report.changes().map(size).sum::<usize>();
        }
        self.changing += usize::from(report.changes().next().is_some());
        self.reports.push_back(report);
    }

    pub fn pop(&mut self, registry: &StateRegistry) -> Option<Report> {
        let report = self.reports.pop_front()?;
        self.changing -= usize::from(report.changes().next().is_some());
        match &mut self.shown {
            Some(shown) if self.changing > 0 && matches!(report, Report::Difference { is_clearing: true, .. }) => {
                shown.remove_entities()
            }
            Some(shown) if self.changing > 0 => report.changes().for_each(|change| shown.apply(change, registry)),
            _ => self.shown = None,
        }
        self.pile = self.pile.filter(|_| !self.reports.is_empty());
        Some(report)
    }

    /// Prepares for a step whose report has to wait. Starts skipping if too many do.
    pub fn prepare_to_wait(&mut self, now: Moment, store: &Store) {
        if self.skipping.is_some() {
            return;
        }
        self.shown.get_or_insert_with(|| store.clone());
        let (since, bytes) = *self.pile.get_or_insert((now, 0));
        let is_old = self.reports.len() > MISSED_MAX && now >= since + ABSENCE_MIN;
        if is_old || self.reports.len() >= REPORTS_MAX || bytes >= CHANGES_BYTES_MAX {
            self.begin_skipping(|| store.clone(), LogIndex(0)).is_open_ended = true;
        }
    }

    /// Skips the changes that are waiting, and those up to `until` at least. `store` returns the machine's state.
    pub fn skip(&mut self, store: impl FnOnce() -> Store, until: LogIndex) {
        self.begin_skipping(store, until);
    }

    fn begin_skipping(&mut self, store: impl FnOnce() -> Store, until: LogIndex) -> &mut Skipping {
        let skipping = self.skipping.get_or_insert_with(|| Skipping {
            shown: self.shown.take().unwrap_or_else(store),
            until,
            is_open_ended: false,
            is_former: false,
            respawns: false,
            restored: None,
            held: Vec::new(),
            commands: 0,
        });
        skipping.until = skipping.until.max(until);
        self.reports.drain(..).for_each(|report| skipping.hold(report));
        (self.changing, self.pile) = (0, None);
        skipping
    }

    /// Notes that what has been skipped so far no longer counts. Call this while skipping.
    pub fn forget_branch(&mut self) {
        if let Some(skipping) = &mut self.skipping {
            (skipping.until, skipping.is_former) = (LogIndex(0), true);
        }
    }

    /// Notes that the state no longer follows from the commands that the app has seen. Call this while skipping.
    pub fn replace_world(&mut self, respawns: bool) {
        if let Some(skipping) = &mut self.skipping {
            skipping.respawns |= respawns;
            skipping.hold(Report::Restored(Restoration::default()));
        }
    }

    /// Returns whether the app shows a branch of the log that the machine has left.
    pub fn shows_former_branch(&self) -> bool {
        self.skipping.as_ref().is_some_and(|skipping| skipping.is_former || skipping.respawns)
    }

    /// Returns the last index that is skipped in any case, or `None` if nothing is.
    pub fn skips_until(&self) -> Option<LogIndex> {
        self.skipping.as_ref().map(|skipping| if skipping.is_open_ended { LogIndex(u64::MAX) } else { skipping.until })
    }

    /// Notes that the app is back.
    pub fn stop_skipping_at(&mut self, applied: LogIndex) {
        if let Some(skipping) = self.skipping.as_mut().filter(|skipping| skipping.is_open_ended) {
            (skipping.is_open_ended, skipping.until) = (false, skipping.until.max(applied));
        }
    }

    /// Returns the app's state while skipping, and whether the app needs new entities.
    pub fn skipped_from(&self) -> Option<(&Store, bool)> {
        self.skipping.as_ref().map(|skipping| (&skipping.shown, skipping.respawns))
    }

    /// Reports the differences to the state at `applied`.
    pub fn finish_skipping(
        &mut self,
        differences: Differences,
        archive: Option<&Archive>,
        applied: LogIndex,
        parent: Option<Parent>,
    ) {
        let Some(Skipping { shown, respawns, restored, held, .. }) = self.skipping.take() else { return };
        if let Some(changes) = differences.clearing {
            self.push(Report::Difference { changes, is_clearing: true });
        }
        self.push(Report::Difference { changes: differences.changes, is_clearing: false });
        self.shown = Some(shown);
        let restored = restored.map(|restored| {
            Report::Restored(Restoration {
                index: applied,
                parent,
                has_respawned: respawns || restored.has_respawned,
                ..restored
            })
        });
        let rest = archive.cloned().map(Report::Archive).into_iter().chain(restored).chain(held);
        for report in rest {
            // Their observers may look at how much has been applied.
            if matches!(report, Report::CaughtUp | Report::Joined | Report::Read { .. }) {
                self.push(Report::Applied(applied));
            }
            self.push(report);
        }
        self.push(Report::DifferenceSettled);
        self.push(Report::Applied(applied));
    }
}

impl Skipping {
    /// Keeps what a difference can't replace.
    fn hold(&mut self, report: Report) {
        match report {
            Report::Executed(executed) => self.hold_events(executed),
            Report::Difference { is_clearing, .. } => self.respawns |= is_clearing,
            Report::Archive(_) | Report::DifferenceSettled | Report::Applied(_) => {}
            Report::Restored(Restoration { differed, upgraded, has_respawned, .. }) => {
                let restored = self.restored.get_or_insert_default();
                restored.has_respawned |= has_respawned;
                restored.upgraded = restored.upgraded.or(upgraded);
                if !differed.is_empty() {
                    restored.differed = differed;
                }
                let settle = |report| if let Report::Executed(it) = report { it.into_settled() } else { Some(report) };
                self.held = std::mem::take(&mut self.held).into_iter().filter_map(settle).collect();
            }
            report => self.held.push(report),
        }
    }

    fn hold_events(&mut self, mut executed: Executed) {
        executed.accepted.retain_mut(|accepted| {
            (accepted.changes, accepted.triggers) = Default::default();
            accepted.value.is_some()
                && ![Tick::NAME, Delta::NAME, StreamCommand::NAME, OwnerCommand::NAME].contains(&accepted.name)
        });
        if self.restored.is_some() || executed.accepted.is_empty() {
            return self.held.extend(executed.into_settled());
        }
        self.held.push(Report::Executed(Executed { replayed: true, archive: ArchiveChange::None, ..executed }));
        self.commands += 1;
        if self.commands > REPORTS_MAX {
            self.hold(Report::Restored(Restoration::default()));
        }
    }
}

/// Returns the memory that a change takes.
fn size(change: &Change) -> usize {
    size_of::<Change>() + if let Change::Set { value, .. } = change { value.bytes.len() } else { 0 }
}
