//! Saves the board to the file named on the command line, then exits.

use super::{
    errors::Failure,
    saving::{Ending, end_when_saved},
};
use crate::{
    board::{Board, Drafts, ElementId, sheets::Sheet},
    editor::{Locked, Shown, with_contents},
    formats::{Format, counted},
    transfer::{
        Reason, Save, Saved,
        draw_queue::{DrawQueue, draw_next},
        pictures::PictureQueue,
    },
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, raft::Blocked};
use std::{
    collections::BTreeSet,
    fs,
    path::PathBuf,
    time::{Duration, Instant},
};

/// How long the other people have to appear before this device's copy is saved.
const PATIENCE: Duration = Duration::from_secs(8);
/// How long a device without a copy waits for anybody who has one.
const JOIN_PATIENCE: Duration = Duration::from_secs(30);
const ALONE: &str =
    "the other people are away, so this saves what this device has; their latest changes may be missing";
const NOBODY: &str = "this device doesn't have the board, and nobody who has it is there; try again when somebody is";

/// Exports the board once it has arrived, and everything from the command line is on it.
pub struct ExportPlugin {
    pub path: PathBuf,
    pub format: Format,
    /// The name of the only frame to export.
    pub frame: Option<String>,
}

/// What the board lacks of the files on the command line.
#[derive(Resource, Default)]
pub struct Gaps(pub Vec<String>);

#[derive(Resource)]
struct Target {
    path: PathBuf,
    format: Format,
    frame: Option<String>,
    is_saving: bool,
    /// When the room was last able to make progress.
    last_hope: Instant,
    /// Why the room refused one of this device's changes.
    refusal: Option<String>,
}

impl Plugin for ExportPlugin {
    fn build(&self, app: &mut App) {
        let (path, format, frame) = (self.path.clone(), self.format, self.frame.clone());
        app.insert_resource(Target { path, format, frame, is_saving: false, last_hope: Instant::now(), refusal: None })
            .init_resource::<Gaps>()
            .add_observer(note_refusal)
            .add_systems(
                Update,
                (begin, finish, end_when_saved.run_if(resource_exists::<Ending>)).chain().after(draw_next),
            );
    }
}

fn note_refusal(settled: On<Settled>, mut target: ResMut<Target>) {
    match &settled.outcome {
        Outcome::Rejected { reason, .. } => target.refusal = Some(reason.to_string()),
        Outcome::NotAccepted(reason) => target.refusal = Some(reason.to_string()),
        _ => {}
    }
}

fn begin(
    mut target: ResMut<Target>,
    room: Single<(&Room, &RoomState)>,
    (elements, pictures): (Res<DrawQueue>, Res<PictureQueue>),
    (board, drafts, mut shown): (Res<Board>, Res<Drafts>, ResMut<Shown>),
    (mut requests, mut commands): (MessageWriter<Save>, Commands),
) {
    let ((room, state), status) = (*room, room.0.status());
    let Some(me) = status.node.filter(|_| !target.is_saving) else { return };
    let is_open = matches!(state, RoomState::Open);
    let lacks_people =
        status.leader.is_none() || matches!(status.blocked, Some(Blocked::NoMajority | Blocked::NoAnswer));
    // The others may have gone on without this device.
    let is_apart = room.goes_on() && status.voters == [me] && !status.learners.is_empty();
    if !(lacks_people || (is_apart && status.pending == 0)) || status.applied < status.commit || !pictures.is_empty() {
        target.last_hope = Instant::now();
    }
    // The status doesn't count what was proposed in this frame.
    let is_settled = status.pending == 0 && room.pending_commands().is_empty() && drafts.is_empty();
    // The status can be a moment behind the log, so it may not show yet that this device has gone on alone.
    let is_together = !is_apart && (status.leader.is_some() || room.is_watcher());
    let has_arrived =
        is_open && is_together && room.is_caught_up() && is_settled && elements.is_empty() && pictures.is_empty();
    let has_copy = is_open || status.applied.0 > 0;
    if !has_arrived && target.last_hope.elapsed() < if has_copy { PATIENCE } else { JOIN_PATIENCE } {
        return;
    }
    target.is_saving = true;
    if !has_copy {
        return exit_with(
            Some(Failure::Export { path: target.path.clone(), reason: NOBODY.to_owned() }),
            &mut commands,
        );
    }
    if !has_arrived {
        eprintln!("whiteboard: {ALONE}");
        // Without a window, nothing else applies the drafts.
        shown.preview = drafts.preview(&board, me);
        shown.forget_drags();
    }
    match target.frame.as_ref().map_or(Ok(BTreeSet::new()), |name| frame_with_contents(name, &board, &shown)) {
        Ok(only) => _ = requests.write(Save { format: target.format, reason: Reason::Export, only }),
        Err(reason) => exit_with(Some(Failure::Export { path: target.path.clone(), reason }), &mut commands),
    }
}

fn frame_with_contents(name: &str, board: &Board, shown: &Shown) -> Result<BTreeSet<ElementId>, String> {
    let frames = shown.unsorted(board).filter(|(_, record)| record.drawn.is_frame());
    // A page's name needs its document only if there are several.
    let is_meant = |text: &str| text == name || Sheet::split_name(text).0 == name;
    let named = frames.filter(|(_, frame)| frame.drawn.text.as_ref().is_some_and(|text| is_meant(text.as_str())));
    let named: BTreeSet<_> = named.map(|(id, _)| id).collect();
    match named.len() {
        0 => Err(format!("the board has no frame named {name:?}")),
        1 => Ok(with_contents(&named, Locked::Included, board, shown)),
        count => Err(format!("{count} frames are named {name:?}; rename the one to export")),
    }
}

fn finish(
    mut saved: MessageReader<Saved>,
    (target, gaps): (Res<Target>, Res<Gaps>),
    (elements, pictures): (Res<DrawQueue>, Res<PictureQueue>),
    mut commands: Commands,
) {
    let Some(saved) = saved.read().find(|saved| saved.request.reason == Reason::Export) else { return };
    let path = target.path.clone();
    let written = saved.file.as_ref().map_err(String::clone);
    if let Err(reason) = written.and_then(|file| fs::write(&path, file).map_err(|error| error.to_string())) {
        return exit_with(Some(Failure::Export { path, reason }), &mut commands);
    }
    if let Some(remark) = &saved.remark {
        eprintln!("whiteboard: {}: {remark}.", path.display());
    }
    let refused = match (elements.missing() + pictures.refused(), &target.refusal) {
        (0, None) => None,
        (0, Some(reason)) => Some(format!("Some data is missing: {reason}.")),
        (count, None) => Some(format!("It lacks {}.", counted(count))),
        (count, Some(reason)) => Some(format!("It lacks {}: {reason}.", counted(count))),
    };
    let gaps = gaps.0.iter().cloned().chain(refused).chain(saved.warning());
    let warning = gaps.reduce(|all, gap| format!("{all} {gap}"));
    exit_with(warning.map(|warning| Failure::Incomplete { path, warning }), &mut commands);
}

fn exit_with(failure: Option<Failure>, commands: &mut Commands) {
    let exit = failure.map_or(AppExit::Success, |failure| {
        failure.report();
        AppExit::from_code(failure.code())
    });
    commands.insert_resource(Ending::with(exit));
}
