//! Errors that end `cargo quorum`. Each message says what to do.

use bevy_quorum::{replay::ReplayError, wire::InvitationError};
use std::{path::PathBuf, process::ExitStatus};

#[derive(Debug, thiserror::Error)]
pub enum Failure {
    #[error(transparent)]
    Build(#[from] bevy_quorum_pages::Failure),
    #[error(transparent)]
    Host(#[from] bevy_quorum_host::Failure),
    #[error("{0:?} can't be a game's name; begin with a letter, and use only a to z, digits, `-` and `_`")]
    BadName(String),
    #[error("cargo or one of the game's dependencies uses the name {0:?}; choose another one")]
    TakenName(String),
    #[error("{} exists already; choose another name", .0.display())]
    Exists(PathBuf),
    #[error("{0} is not a checkout of bevy_quorum, a git URL or a version; name one with --library")]
    NoLibrary(String),
    #[error(
        "a playtest needs the crate bevy_quorum_devtools. Add it to [dependencies], and add its `PlaytestPlugin` before \
         `DefaultPlugins`"
    )]
    NoDevtools,
    #[error("players can't meet at this address: {0}")]
    Address(#[from] InvitationError),
    #[error("there is no playtest in {}; run `cargo quorum playtest`, or name its folder with --folder", .0.display())]
    NoPlaytest(PathBuf),
    #[error("this playtest has no {0:?}; `cargo quorum summary` lists its moments, such as 2.1")]
    NoMoment(String),
    #[error("the tester hadn't entered a room by then, or its recording hasn't arrived, so there is nothing to replay")]
    NotRecorded,
    #[error("this playtest no longer has its program; add --rebuild to use today's sources")]
    NoBuild,
    #[error("{}: {}", .0.display(), .1)]
    Replay(PathBuf, ReplayError),
    #[error("the game has failed ({0}); its output is above")]
    Game(ExitStatus),
}
