//! Keeps a board open while its server lacks this person's work, until that is saved or they decide to leave anyway.
//!
//! A page also leaves a board by loading another address. Then its browser asks.

use super::saving;
use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_quorum::{
    prelude::*,
    saved::{SaveProgress, SaveStatus, SavingError},
};
use std::time::Duration;
use web_time::Instant;

/// How long leaving waits without a question. An ordinary change is saved within three seconds.
const GRACE: Duration = Duration::from_secs(4);
/// The same during an upload, which may take minutes.
const UPLOAD_GRACE: Duration = Duration::from_secs(1);

/// Why the open board would close.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    CloseWindow,
    #[cfg(not(target_arch = "wasm32"))]
    OtherBoard,
    /// A duplicate, a copy or a continuation takes its place.
    Successor,
}

/// This person's wish to leave the board, while it has to wait.
#[derive(Resource, Default)]
pub struct Leaving(pub Option<Wish>);

pub struct Wish {
    pub way: Way,
    pub since: Instant,
    pub stage: Stage,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    New,
    /// A notice says that the work is being saved.
    Announced,
    Asked,
    /// This person leaves anyway.
    Confirmed,
}

/// Work of this person that the server lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unsaved {
    pub problem: Option<SavingError>,
    pub upload_percent: Option<u8>,
}

impl Unsaved {
    pub fn of(status: SaveStatus, progress: SaveProgress) -> Self {
        Self { problem: saving::problem(status), upload_percent: progress.upload_percent }
    }

    /// Returns how long leaving waits before it asks.
    pub fn grace(self) -> Duration {
        match (self.problem, self.upload_percent) {
            (Some(_), _) => Duration::ZERO,
            (None, Some(_)) => UPLOAD_GRACE,
            (None, None) => GRACE,
        }
    }
}

#[derive(SystemParam)]
pub struct Work<'w, 's> {
    rooms: Query<'w, 's, (&'static Room, &'static RoomState, &'static SaveStatus, &'static SaveProgress)>,
}

impl Work<'_, '_> {
    /// Returns `None` if all is saved, if the board isn't meant to be, or if it has stopped.
    pub fn unsaved(&self) -> Option<Unsaved> {
        self.rooms.iter().find_map(|(room, state, status, progress)| {
            // The progress doesn't count what was proposed in this frame.
            let has_proposed = saving::is_on(*status) && !room.pending_commands().is_empty();
            let is_unsaved = matches!(state, RoomState::Open) && (progress.has_unsaved_work || has_proposed);
            is_unsaved.then(|| Unsaved::of(*status, *progress))
        })
    }

    /// Returns whether a board has yet to find out what the server lacks from an earlier visit.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn is_unconfirmed(&self) -> bool {
        self.rooms.iter().any(|(room, _, status, _)| *status == SaveStatus::Saving && room.status().peers.is_empty())
    }
}

/// Holds back a system's request to leave the board.
#[derive(SystemParam)]
pub struct Gate<'w, 's, T: Send + 'static> {
    leaving: ResMut<'w, Leaving>,
    work: Work<'w, 's>,
    held: Local<'s, Option<T>>,
}

impl<T: Send> Gate<'_, '_, T> {
    /// Takes a new request, if there is one, and returns the latest one once it may be carried out. Call this in each frame.
    pub fn pass(&mut self, way: Way, request: Option<T>) -> Option<T> {
        let is_waiting = self.leaving.0.as_ref().is_some_and(|wish| wish.way == way);
        match request {
            Some(request) => *self.held = Some(request),
            // This person stays, or leaves in another way.
            None if !is_waiting => *self.held = None,
            None => {}
        }
        self.held.as_ref()?;
        if !is_waiting {
            self.leaving.0 = Some(Wish { way, since: Instant::now(), stage: Stage::New });
        }
        self.leaving.0.take_if(|wish| wish.stage == Stage::Confirmed || self.work.unsaved().is_none())?;
        self.held.take()
    }
}
