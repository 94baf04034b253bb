//! Saving without a person who could be asked: prints what goes wrong, finishes uploads before the program ends by itself,
//! and fails if the server lacks work in the end.

use super::errors::Failure;
use crate::editor::{
    leaving::{Unsaved, Work},
    saving,
};
use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    saved::{SaveProgress, SaveStatus},
};
use std::time::{Duration, Instant};

/// How long an ending program waits without progress while saving fails. That allows for a host's restart.
const FAILURE_PATIENCE: Duration = Duration::from_secs(10);
/// The same while nothing has failed. On a slow connection, progress comes in large steps.
const PATIENCE: Duration = Duration::from_secs(120);
/// How long the last updates of a room that has ended may take to apply.
const LAST_UPDATES_TIMEOUT: Duration = Duration::from_secs(5);

/// Insert this to end the program once its work is saved, or once saving makes no progress.
#[derive(Resource)]
pub struct Ending {
    exit: AppExit,
    /// The furthest that the upload has come, and when it got there.
    percent: Option<u8>,
    progressed_at: Instant,
}

impl Ending {
    pub fn with(exit: AppExit) -> Self {
        Self { exit, percent: None, progressed_at: Instant::now() }
    }

    fn gives_up(&mut self, unsaved: Unsaved, now: Instant) -> bool {
        if unsaved.upload_percent > self.percent {
            self.percent = unsaved.upload_percent;
            self.progressed_at = now;
        }
        now >= self.progressed_at + if unsaved.problem.is_some() { FAILURE_PATIENCE } else { PATIENCE }
    }
}

pub fn end_when_saved(mut ending: ResMut<Ending>, work: Work, mut commands: Commands) {
    let exit = match work.unsaved() {
        None if work.is_unconfirmed() && ending.progressed_at.elapsed() < FAILURE_PATIENCE => return,
        None => ending.exit.clone(),
        Some(unsaved) if ending.gives_up(unsaved, Instant::now()) => fail(unsaved),
        Some(_) => return,
    };
    commands.remove_resource::<Ending>();
    commands.write_message(exit);
}

/// Prints each problem once, until it has passed.
pub fn print_problems(rooms: Query<(&RoomState, &SaveStatus)>, mut printed: Local<Option<SaveStatus>>) {
    let Some((state, &status)) = rooms.iter().next() else { return };
    if printed.replace(status) == Some(status) || !saving::needs_attention(status) {
        return;
    }
    match (state, status) {
        (RoomState::Joining, SaveStatus::Failed(error)) => eprintln!("whiteboard: Can't load the board: {error}"),
        _ => eprintln!("whiteboard: {status}"),
    }
}

/// Turns a successful exit into a failure if the server lacks work. The room has gone on saving after the app's last frame,
/// so this applies what it has reported since.
pub fn check_after_exit(world: &mut World, exit: AppExit) -> AppExit {
    if exit.is_error() {
        return exit;
    }
    let deadline = Instant::now() + LAST_UPDATES_TIMEOUT;
    let mut rooms = world.query::<(&RoomState, &SaveStatus, &SaveProgress)>();
    let is_behind = |state: &RoomState, status| saving::is_on(status) && matches!(state, RoomState::Open);
    while rooms.iter(world).any(|(state, status, _)| is_behind(state, *status)) && Instant::now() < deadline {
        world.run_schedule(PreUpdate);
    }
    let unsaved = rooms.iter(world).find(|(.., progress)| progress.has_unsaved_work);
    unsaved.map_or(exit, |(_, status, progress)| fail(Unsaved::of(*status, *progress)))
}

fn fail(unsaved: Unsaved) -> AppExit {
    let reason = match (unsaved.problem, unsaved.upload_percent) {
        (Some(error), _) => error.to_string(),
        (None, Some(percent)) => format!("the upload stopped at {percent} %"),
        (None, None) => "the server hasn't confirmed it in time".to_owned(),
    };
    let failure = Failure::Unsaved { reason };
    failure.report();
    AppExit::from_code(failure.code())
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_quorum::saved::SavingError;

    #[test]
    fn an_ending_program_waits_as_long_as_its_upload_advances() {
        let mut ending = Ending::with(AppExit::Success);
        let start = ending.progressed_at;
        let at = |percent| Unsaved { problem: None, upload_percent: Some(percent) };
        assert!((1..=10).all(|step| !ending.gives_up(at(step), start + PATIENCE * step.into())));
        let failed = Unsaved { problem: Some(SavingError::Unreachable), upload_percent: None };
        assert!(ending.gives_up(failed, start + PATIENCE * 10 + FAILURE_PATIENCE));
        // A retry that begins again is no progress.
        assert!(ending.gives_up(at(3), start + PATIENCE * 11));
    }
}
