//! `cargo quorum replay`: starts the game with a tester's recording.

use crate::{Failure, folder::Folder, reports::Reports};
use bevy_quorum::replay::{Recording, ReplayError};
use bevy_quorum_pages::{
    OrFail,
    web::{Choice, Game, Program},
};
use std::{
    fs::File,
    io::Read,
    path::{Path, PathBuf},
    time::Duration,
};

#[derive(clap::Args)]
pub struct Arguments {
    /// A moment from the summary, such as 2.1, or a whole recording, such as 2/1.
    moment: String,
    /// The playtest's folder. Default: the latest one in `playtests`.
    #[arg(long, value_name = "DIR")]
    folder: Option<PathBuf>,
    /// Uses today's sources instead of the playtest's build. Their handlers and shared types must be the same.
    #[arg(long)]
    rebuild: bool,
    #[command(flatten, next_help_heading = "With --rebuild")]
    game: Choice,
}

pub fn run(arguments: Arguments) -> Result<(), Failure> {
    let folder = Folder::open(arguments.folder)?;
    let (recording, position) = find(&folder, &arguments.moment)?;
    let program = match folder.program() {
        _ if arguments.rebuild => Game::find(&arguments.game)?.build_program(false)?,
        executable if executable.exists() => Program { executable, libraries: Vec::new() },
        _ => return Err(Failure::NoBuild),
    };
    let mut command = folder.command(&program);
    command.env("QUORUM_REPLAY", recording).envs(position.map(|it| ("QUORUM_MOMENT", it.as_secs_f64().to_string())));
    let status =
        command.status().map_err(|error| bevy_quorum_pages::Failure::Start { program: program.executable, error })?;
    if status.success() { Ok(()) } else { Err(Failure::Game(status)) }
}

fn find(folder: &Folder, name: &str) -> Result<(PathBuf, Option<Duration>), Failure> {
    let unknown = || Failure::NoMoment(name.into());
    let numbers = |between: char| name.split_once(between).and_then(|(a, b)| a.parse().ok().zip(b.parse().ok()));
    if let Some((tester, file @ 1..)) = numbers('/') {
        return Some((folder.file(tester, file), None)).filter(|(path, _)| path.exists()).ok_or_else(unknown);
    }
    let (tester, _) = numbers('.').ok_or_else(unknown)?;
    let reports = Reports::read(folder, tester)?;
    let (_, report) = reports.moments().find(|(moment, _)| moment == name).ok_or_else(unknown)?;
    print!("{}", report.details());
    let path = folder.file(tester, report.at.recording);
    if report.at.recording == 0 || !path.exists() {
        return Err(Failure::NotRecorded);
    }
    position(&path, report.at.bytes).map(|position| (path, Some(position)))
}

/// Returns the time at which a recording had this length.
fn position(path: &Path, bytes: u64) -> Result<Duration, Failure> {
    if path.metadata().or_fail(path)?.len() < bytes {
        eprintln!("warning: the end of this recording hasn't arrived, so the replay stops before the moment");
    }
    match Recording::read(File::open(path).or_fail(path)?.take(bytes)) {
        Ok(recording) => Ok(recording.duration()),
        Err(ReplayError::Empty) => Err(Failure::NotRecorded),
        Err(error) => Err(Failure::Replay(path.into(), error)),
    }
}
