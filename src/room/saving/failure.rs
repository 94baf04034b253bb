//! Decides what follows a request that has failed, and when it is tried again.

use super::{Saving, watching::WATCH_INTERVAL};
use crate::{
    raft::Moment,
    saved::{Job, SavingError, Task},
};
use std::time::Duration;

/// The pause after a failure. It doubles with each further one.
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(500);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);
/// The same for servers that have never answered. A page can't tell those that don't save from those that are down.
const UNKNOWN_PAUSE_MAX: Duration = Duration::from_secs(3_600);

/// Why the last request has failed.
#[derive(Clone, Copy)]
pub(super) struct Failure {
    pub error: SavingError,
    pub retry_at: Moment,
    pause: Duration,
    /// Whether the host can't or won't store something. It may still be read then.
    pub is_of_write: bool,
}

/// Returns whether the host or its storage can't be reached, which can end at any moment.
fn is_outage(error: SavingError) -> bool {
    use SavingError::{Certificate, Intercepted, Storage, Unreachable};
    matches!(error, Certificate | Intercepted | Storage | Unreachable)
}

impl Saving<'_, '_, '_> {
    /// Returns why the host can't even be read.
    pub(super) fn read_error(&self) -> Option<SavingError> {
        self.saver.failure.filter(|it| !it.is_of_write).map(|it| it.error)
    }

    /// Ends the failure that this job disproves.
    pub(super) fn succeed(&mut self, job: &Job) {
        let needs_write = self.is_saver() || self.owes_any_lock();
        let ended = self.saver.failure.take_if(|it| job.task.is_write() || !it.is_of_write || !needs_write);
        if ended.is_some_and(|it| !it.is_of_write) {
            // The operator may have restored a backup in the meantime.
            self.saver.names.doubt_former_names();
        }
    }

    pub(super) fn fail(&mut self, job: &Job, error: SavingError) {
        use SavingError::{
            BadRequest, DailyLimit, Damaged, HostFull, HostOutdated, NeedsToken, NotOffered, Outdated, ProxyLimit,
            Removed, Renewed, RoomFull,
        };
        let is_former = job.keys.name != self.saver.names.present.keys.name;
        match (&job.task, error) {
            (Task::Load { head, sections, .. }, Damaged) => return self.give_up_on(head, sections),
            (Task::LoadBlob(blob), Damaged) => return self.saver.blobs.give_up_on(&job.keys, *blob),
            (Task::Save(save), DailyLimit | HostFull | ProxyLimit | RoomFull) if !save.uploads.is_empty() => {
                self.saver.failure = None;
                return self.saver.uploads.postpone_blobs(self.now, error);
            }
            // A removed member can make a former name refuse everything. That mustn't stop saving.
            (
                _,
                BadRequest | DailyLimit | Damaged | HostFull | NeedsToken | Outdated | Removed | Renewed | RoomFull,
            ) if is_former => {
                tracing::debug!("a request for a former link's files has failed: {error}");
                return self.saver.names.finish(job, self.now);
            }
            (_, Renewed) => self.saver.names.present.is_stale = true,
            (_, Removed) => self.saver.uploads.forget_saved(),
            (_, NeedsToken) => self.saver.setting.pass = None,
            _ => {}
        }
        let was_offered = &mut self.saver.setting.notes.was_offered;
        *was_offered |= matches!(error, HostOutdated | Outdated | Removed | SavingError::Storage);
        let was_offered = *was_offered;
        if was_offered && self.saver.failure.is_none_or(|it| it.error != error) {
            tracing::warn!("the room isn't saved at its host: {error}");
        }
        let is_of_write = job.task.is_write();
        let pause_max = match was_offered {
            false => UNKNOWN_PAUSE_MAX,
            true if (is_outage(error) && !is_of_write) || error == SavingError::Busy => WATCH_INTERVAL,
            true => RETRY_PAUSE_MAX,
        };
        let pause = self.saver.failure.map_or(RETRY_PAUSE_MIN, |it| (2 * it.pause).min(pause_max));
        // Only a server's own word is final. A proxy may answer anything while its host restarts.
        let is_final = error == NotOffered && !was_offered;
        let retry_at = if is_final { Moment::NEVER } else { self.now + pause };
        self.saver.failure = Some(Failure { error, retry_at, pause, is_of_write });
        if !was_offered {
            self.saver.client.stop();
        }
        if is_final {
            self.saver.setting.note_no_offer();
        }
    }
}
