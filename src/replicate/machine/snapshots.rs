//! Saves a room's state in snapshots and restores it from them. Encoding and decoding run in the background.

use super::{
    ArchiveChange, Executed, Machine, Report, Restoration, Step,
    background_task::{Task, Workplace},
};
use crate::{
    blobs::Content,
    migrate::{
        former_room::FormerRoom,
        upgrade::{Backlog, Upgrade},
    },
    raft::{LogIndex, Snapshot},
    replicate::{
        Archive, Parent,
        persistence::{game_state::GameState, rejected_commands::Rejections},
        recording::Event,
    },
    room::{BlobRequest, Fingerprints, Request, StateError, Update},
    state::{Archived, Blob, StateRegistry, StateWorld, Store, UPGRADE},
};
use bytes::Bytes;
use std::{collections::VecDeque, sync::Arc};

/// The number of snapshots for which this node remembers its own state.
const MARKS_MAX: usize = 4;
/// The number of differences that are reported when this node's state has diverged.
const DIFFERENCES_MAX: usize = 8;

/// The work on a room's snapshots.
#[derive(Default)]
pub(super) struct Snapshots {
    decoding: Option<(Arc<Snapshot>, Task<Result<Decoded, StateError>>)>,
    /// A snapshot that has replaced the state, and the old commands in it that have yet to run.
    restoring: Option<(Restoration, Backlog)>,
    /// This node's own state at the latest snapshots.
    marks: VecDeque<(LogIndex, Store)>,
}

/// The contents of a snapshot.
struct Decoded {
    parent: Option<Parent>,
    rejections: Rejections,
    state: StateWorld,
    /// What is left of an upgrade, if the snapshot contains a room of the first release.
    backlog: Option<Backlog>,
}

impl Decoded {
    fn new(snapshot: &Snapshot, registry: StateRegistry) -> Result<Self, StateError> {
        let index = snapshot.position.index;
        let (GameState { parent, rejections, shared }, upgrade) = match FormerRoom::open(&snapshot.state) {
            None => (GameState::open(&snapshot.state)?, None),
            Some(former) => {
                let (state, upgrade) = Upgrade::of(former.map_err(|_| StateError::Malformed)?, index, &registry)?;
                (state, Some(upgrade))
            }
        };
        let converts = registry.handles(UPGRADE);
        let mut state = StateWorld::restored(registry, shared)?;
        let backlog = match upgrade {
            Some(upgrade) if converts => {
                let converted = state.upgrade(&upgrade, index, snapshot.time);
                converted.map_err(|reason| StateError::NotUpgraded { reason: reason.to_string().into() })?;
                Some(Backlog::default())
            }
            upgrade => upgrade.map(Backlog::from),
        };
        Ok(Self { parent, rejections, state, backlog })
    }
}

impl Machine {
    /// Archives the commands up to a mark, and starts saving the state there. A peer that starts with that snapshot begins
    /// with an empty archive, so all peers have the same one at the next mark.
    pub(super) fn take_snapshot(&mut self, index: LogIndex) -> Result<(), StateError> {
        self.applied = index;
        self.archive.iter().for_each(|_| self.record(|| Event::Mark(index)));
        if let Some((commands, content)) = self.archive.as_mut().and_then(|it| std::mem::take(it).finished(index)) {
            self.request(Request::Blob(BlobRequest::Add(content)));
            let executed = self.report_archived(commands, index);
            self.report_executed(Executed { replayed: self.is_replayed(index), ..executed });
        }
        self.resume_at(index, true)?;
        self.record_state(false);
        self.encode_snapshot(index);
        Ok(())
    }

    fn encode_snapshot(&mut self, index: LogIndex) {
        // A second mark means that the room has agreed on the first.
        self.patching.was_updated &= self.snapshots.marks.len() < 2;
        let Some((handle, workplace)) = self.handle.clone().zip(self.workplace()) else { return };
        let (registry, shared) = (self.state.registry().clone(), self.state.store().clone());
        if self.snapshots.marks.len() == MARKS_MAX {
            self.snapshots.marks.pop_front();
        }
        self.snapshots.marks.push_back((index, shared.clone()));
        let state = GameState { parent: self.parent, rejections: self.rejections.clone(), shared };
        Task::begin(workplace, move || {
            // A mistake in the game's types shows during development. Checking takes as long as decoding everything.
            let checked = if cfg!(debug_assertions) { state.shared.check_encodings(&registry) } else { Ok(()) };
            let sent =
                checked.and_then(|()| state.seal()).map(|state| handle.send(Request::Snapshotted { index, state }));
            // The room continues as long as other nodes take their snapshots or its log has space.
            let error = sent
                .inspect_err(|error| tracing::error!("can't take a snapshot of the room at index {index}: {error}"));
            handle.shared().notify(Update::Snapshotted(error.err()));
        });
    }

    /// Tells the game where its old commands are.
    pub fn report_archived(&mut self, commands: Blob, index: LogIndex) -> Executed {
        let accepted = self.state.report_archived(&Archived { commands }, index);
        Executed { archive: ArchiveChange::Clear, ..Executed::new(accepted.into_iter().collect(), Ok(())) }
    }

    /// Starts replacing the state with a snapshot's.
    pub(super) fn begin_restoring(&mut self, snapshot: Arc<Snapshot>) {
        let Some(workplace) = self.workplace() else { return };
        let encoded = snapshot.clone();
        let registry = self.state.registry().clone();
        let decoding = Task::begin(workplace, move || Decoded::new(&encoded, registry));
        self.snapshots.decoding = Some((snapshot, decoding));
    }

    /// Does all of that in one call.
    pub(super) fn restore_at_once(&mut self, snapshot: &Snapshot) -> Result<(), StateError> {
        self.restore(snapshot, Decoded::new(snapshot, self.state.registry().clone())?);
        while self.work_on_restoring()?.is_some() {}
        Ok(())
    }

    /// Returns whether an update has been taken, but hasn't been carried out completely.
    pub(super) fn is_busy(&self) -> bool {
        self.snapshots.decoding.is_some()
            || self.snapshots.restoring.is_some()
            || self.next.is_some()
            || self.patching.is_resuming()
    }

    /// Returns whether a snapshot or another branch is about to replace the state.
    pub fn is_restoring(&self) -> bool {
        self.snapshots.decoding.is_some()
            || self.snapshots.restoring.is_some()
            || self.queue.shows_former_branch()
            || self.patching.is_resuming()
    }

    /// Takes the next step in restoring a snapshot. Returns `None` if there is none.
    ///
    /// # Errors
    /// Returns an error if the snapshot can't be restored.
    pub(super) fn work_on_restoring(&mut self) -> Result<Option<Step>, StateError> {
        if let Some((snapshot, decoding)) = self.snapshots.decoding.take() {
            let Some(decoded) = decoding.result() else {
                self.snapshots.decoding = Some((snapshot, decoding));
                return Ok(Some(Step::Waiting));
            };
            self.restore(&snapshot, decoded.map_err(|_| StateError::Malformed)??);
            return Ok(Some(Step::Worked));
        }
        let Some((restoration, mut backlog)) = self.snapshots.restoring.take() else { return Ok(None) };
        match backlog.next(self.state.registry()) {
            Some((body, info)) => {
                let executed = self.execute(&body, info)?;
                self.queue.push(Report::Executed(Executed { replayed: true, ..executed }));
                self.snapshots.restoring = Some((restoration, backlog));
            }
            None => {
                self.record_state(true);
                self.queue.push(Report::Restored(restoration));
            }
        }
        Ok(Some(Step::Worked))
    }

    fn restore(&mut self, snapshot: &Snapshot, decoded: Decoded) {
        let (index, Decoded { parent, rejections, state, backlog }) = (snapshot.position.index, decoded);
        let differed = self.differences(index, state.store());
        self.keep_before_restoring(state.store(), !differed.is_empty());
        self.withhold_before_restoring(snapshot, state.store());
        self.patching.start_over();
        // The commands that were carried out after the snapshot are delivered again.
        self.queue.skip(|| self.state.store().clone(), self.applied);
        self.repeated = self.repeated.max(self.applied);
        (self.state, self.parent, self.rejections) = (state, parent, rejections);
        (self.applied, self.time) = (index, snapshot.time);
        self.publish_time();
        self.archive.iter_mut().for_each(|archive| *archive = Archive::default());
        self.handle.iter().for_each(|handle| *handle.shared().fingerprints() = Fingerprints::after(index));
        let restoration =
            Restoration { index, parent, differed, upgraded: backlog.is_some().then_some(index), has_respawned: false };
        self.snapshots.restoring = Some((restoration, backlog.unwrap_or_default()));
        if !self.can_skip() {
            self.stop_skipping();
        }
    }

    /// Returns how this node's own state at a mark differed from the agreed one, and logs that.
    fn differences(&self, index: LogIndex, agreed: &Store) -> Vec<String> {
        let Some((_, own)) = self.snapshots.marks.iter().find(|(mark, _)| *mark == index) else { return Vec::new() };
        let differed = own.differences(agreed, DIFFERENCES_MAX);
        if !differed.is_empty() {
            tracing::error!(
                "up to index {index}, the same commands produced another state here than on other peers: {}; unless the \
                 game was updated since they were given, check that the handlers are deterministic",
                differed.join("; ")
            );
        }
        differed
    }

    /// Encodes `store` for a room that continues this one. Also returns the archive of the latest commands.
    ///
    /// # Errors
    /// Returns an error if the state is too large.
    pub fn encode_for_successor(&self, store: Store, parent: Parent) -> Result<(Bytes, Option<Content>), StateError> {
        let (mut shared, mut archive) = (store, None);
        if let Some((commands, content)) = self.archive.clone().and_then(|archive| archive.finished(parent.index)) {
            // This room's own state stays as it is, because it goes on if its successor can't be opened.
            let mut state = StateWorld::restored(self.state.registry().clone(), shared)?;
            state.report_archived(&Archived { commands }, parent.index);
            (shared, archive) = (state.store().clone(), Some(content));
        }
        Ok((GameState { parent: Some(parent), rejections: Rejections::default(), shared }.seal()?, archive))
    }

    /// Where the room's tasks run.
    pub fn workplace(&self) -> Option<Workplace> {
        let shared = self.handle.as_ref()?.shared();
        Some(if shared.is_driven_by_hand() { Workplace::Here } else { Workplace::Thread(shared.clone()) })
    }
}
