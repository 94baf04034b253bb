//! Tells the operator about failures, refusals and deletions: in the log, in `/health` and in `/metrics`.

use super::{lock, quota::Quota, storage::Operation};
use crate::failure::one_line;
use bevy_quorum::{feed::FeedName, saved::SavingError};
use serde::Serialize;
use std::{collections::BTreeMap, fmt::Display, net::IpAddr, sync::Mutex, time::Duration};
use tokio::{sync::watch, time::Instant};

/// Each kind of failure or refusal is logged at most this often. Players try again every few seconds.
const LOG_INTERVAL: Duration = Duration::from_secs(60);
const OPERATIONS: [Operation; 4] = [Operation::List, Operation::Read, Operation::Write, Operation::Delete];
/// The values of the label `reason`, on which dashboards depend, and what the log says about each.
const REFUSALS: [(SavingError, &str, &str); 11] = [
    (SavingError::Storage, "Storage", "the storage has failed"),
    (SavingError::HostFull, "HostFull", "all rooms together have reached --saves-bytes"),
    (SavingError::RoomFull, "RoomFull", "it has reached --saves-room-bytes, or has too many files"),
    (SavingError::DailyLimit, "DailyLimit", "the address has reached --saves-bytes-per-day or --saves-rooms-per-day"),
    (SavingError::Busy, "Busy", "there are too many requests at once, or too many groups save it apart"),
    (SavingError::NeedsToken, "NeedsToken", "it lacks the token of --saves-token-file"),
    (SavingError::Renewed, "Renewed", "its links were renewed"),
    (SavingError::Removed, "Removed", "the operator has removed it"),
    (SavingError::BadRequest, "BadRequest", "the request is malformed, too large, or not signed by an editor"),
    (SavingError::Damaged, "Damaged", "a head is malformed"),
    (SavingError::Unreachable, "Interrupted", "the request broke off"),
];

/// The part of `/health` about saved rooms. It may be public, so it names no cause.
#[derive(Serialize)]
pub(crate) struct Health {
    is_failing: bool,
    is_full: bool,
    failures: u64,
    refusals: u64,
    expiring_rooms: usize,
    deleted_rooms: u64,
}

impl Health {
    pub fn is_bad(&self) -> bool {
        self.is_failing || self.is_full
    }
}

/// Why the host has deleted a room. Its name is a label in `/metrics`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Deletion {
    Expired,
    Removed,
}

#[derive(Default)]
pub struct Monitor {
    counts: Mutex<Counts>,
    /// True from a failure until a probe succeeds. It changes only while `counts` is locked.
    is_failing: watch::Sender<bool>,
}

#[derive(Default)]
struct Counts {
    operations: BTreeMap<Operation, u64>,
    failures: BTreeMap<Operation, Tally>,
    refusals: BTreeMap<&'static str, Tally>,
    deletions: BTreeMap<Deletion, u64>,
    expiring_rooms: usize,
    /// Whether the last line about the storage was about a failure.
    has_logged_failure: bool,
}

#[derive(Default)]
struct Tally {
    total: u64,
    logged_at: Option<Instant>,
}

impl Tally {
    /// Counts an event. Returns the total if it is time for a line in the log.
    fn add(&mut self) -> Option<u64> {
        self.total += 1;
        let is_due = self.logged_at.is_none_or(|time| time.elapsed() >= LOG_INTERVAL);
        if is_due {
            self.logged_at = Some(Instant::now());
        }
        is_due.then_some(self.total)
    }
}

impl Monitor {
    pub fn began(&self, operation: Operation) {
        *lock(&self.counts).operations.entry(operation).or_default() += 1;
    }

    pub fn failed(&self, operation: Operation, cause: &dyn Display) {
        let mut counts = lock(&self.counts);
        self.is_failing.send_replace(true);
        if let Some(total) = counts.failures.entry(operation).or_default().add() {
            counts.has_logged_failure = true;
            let cause = one_line(&cause.to_string());
            tracing::error!(?operation, total, "the storage of saved rooms has failed: {cause}");
        }
    }

    pub fn failures(&self) -> u64 {
        lock(&self.counts).all_failures()
    }

    pub fn is_failing(&self) -> bool {
        *self.is_failing.borrow()
    }

    pub async fn until_failing(&self) {
        let _ = self.is_failing.subscribe().wait_for(|is_failing| *is_failing).await;
    }

    pub async fn until_working(&self) {
        let _ = self.is_failing.subscribe().wait_for(|is_failing| !*is_failing).await;
    }

    /// Takes an earlier result of [`failures`](Self::failures). Returns whether the storage now counts as working.
    pub fn recover_unless_failed_since(&self, failures: u64) -> bool {
        let mut counts = lock(&self.counts);
        if counts.all_failures() != failures {
            return false;
        }
        self.is_failing.send_replace(false);
        if std::mem::take(&mut counts.has_logged_failure) {
            tracing::info!("the storage of saved rooms works again");
        }
        true
    }

    pub fn refused(&self, error: SavingError, room: FeedName, client: IpAddr) {
        let known = REFUSALS.iter().find(|(other, ..)| *other == error);
        let (reason, cause) = known.map_or(("Other", "of an unexpected error"), |(_, reason, cause)| (*reason, *cause));
        let total = lock(&self.counts).refusals.entry(reason).or_default().add();
        let needs_operator = matches!(
            error,
            SavingError::HostFull | SavingError::RoomFull | SavingError::DailyLimit | SavingError::Busy
        );
        let message = format_args!("refused a request for the saved room {room}, because {cause}");
        match total {
            Some(total) if needs_operator => tracing::warn!(%client, total, "{message}"),
            Some(total) => tracing::info!(%client, total, "{message}"),
            None => tracing::debug!(%client, "{message}"),
        }
    }

    /// Every deletion is logged, because nothing else remains of the room.
    pub fn deleted(&self, room: FeedName, bytes: u64, deletion: Deletion) {
        *lock(&self.counts).deletions.entry(deletion).or_default() += 1;
        let cause = match deletion {
            Deletion::Expired => "it has expired",
            Deletion::Removed => "the operator has asked for that",
        };
        tracing::warn!(bytes, "deleted the saved room {room}, because {cause}");
    }

    pub fn set_expiring_rooms(&self, count: usize) {
        lock(&self.counts).expiring_rooms = count;
    }

    pub(super) fn health(&self, quota: &Quota) -> Health {
        let counts = lock(&self.counts);
        Health {
            is_failing: self.is_failing(),
            is_full: quota.is_full(),
            failures: counts.all_failures(),
            refusals: counts.refusals.values().map(|tally| tally.total).sum(),
            expiring_rooms: counts.expiring_rooms,
            deleted_rooms: counts.deletions.values().sum(),
        }
    }

    /// Each counter is there from the start, so that an alert notices its first increase.
    pub fn metrics(&self, quota: &Quota) -> String {
        let counts = lock(&self.counts);
        let total = |tally: Option<&Tally>| tally.map_or(0, |tally| tally.total);
        let operations = OPERATIONS.map(|it| (format!("{it:?}"), counts.operations.get(&it).copied().unwrap_or(0)));
        let failures = OPERATIONS.into_iter().chain([Operation::Request]);
        let failures = failures.map(|it| (format!("{it:?}"), total(counts.failures.get(&it))));
        let refusals = REFUSALS.iter().map(|(_, reason, _)| *reason).chain(["Other"]);
        let refusals = refusals.map(|reason| (reason.to_owned(), total(counts.refusals.get(reason))));
        let deletions = [Deletion::Expired, Deletion::Removed];
        let deletions = deletions.map(|it| (format!("{it:?}"), counts.deletions.get(&it).copied().unwrap_or(0)));
        [
            gauge("saved_rooms", quota.stored.rooms.max(0) as u64),
            gauge("saved_bytes", quota.stored.bytes.max(0) as u64),
            gauge("saved_bytes_max", quota.bytes_max),
            gauge("saves_expiring_rooms", counts.expiring_rooms as u64),
            gauge("saves_storage_failing", self.is_failing().into()),
            counter("saves_storage_operations", "operation", operations),
            counter("saves_storage_failures", "operation", failures),
            counter("saves_refused", "reason", refusals),
            counter("saves_deleted_rooms", "reason", deletions),
        ]
        .concat()
    }
}

impl Counts {
    fn all_failures(&self) -> u64 {
        self.failures.values().map(|tally| tally.total).sum()
    }
}

fn gauge(name: &str, value: u64) -> String {
    format!("# TYPE quorum_host_{name} gauge\nquorum_host_{name} {value}\n")
}

fn counter(name: &str, label: &str, counts: impl IntoIterator<Item = (String, u64)>) -> String {
    let line = |(value, count)| format!("quorum_host_{name}_total{{{label}=\"{value}\"}} {count}\n");
    format!("# TYPE quorum_host_{name} counter\n{}", counts.into_iter().map(line).collect::<String>())
}
