//! Finds the board whose link or code this person has given in the window. That can take seconds, and the open board goes on
//! meanwhile.

use super::{
    board_id, cli::Arguments, continuation::Continuation, errors::Failure, session::CommandLine, setup::Setup,
};
use crate::{
    editor::{
        Open,
        joining::{Attempt, Joining},
        sharing::Sharing,
    },
    platform::job::Job,
    recent::board_of,
};
use bevy::prelude::*;
use bevy_quorum::{lobby::Code, prelude::*};
use std::path::Path;

/// The board to leave the open one for, and how its links are written.
#[derive(Resource, Default)]
pub struct Found(pub Option<(Setup, Sharing)>);

pub fn find_board(
    mut joining: ResMut<Joining>,
    mut open: ResMut<Open>,
    mut found: ResMut<Found>,
    args: Res<CommandLine>,
    continuation: Res<Continuation>,
    rooms: Query<&Room>,
    waker: Option<Res<AppWaker>>,
    mut job: Local<Job<Result<(Setup, Sharing), String>>>,
) {
    match &joining.attempt {
        Attempt::Wanted { link_or_code, is_online } => {
            let args = Arguments {
                invitation: Some(link_or_code.clone()),
                online: *is_online || args.0.online,
                ..args.0.clone()
            };
            let current = rooms.iter().find_map(Room::invitation).cloned();
            let folder = continuation.folder.path().to_owned();
            job.start(waker.as_deref(), async move {
                prepare(args, current, &folder).map_err(|failure| failure.to_string())
            });
            joining.attempt = Attempt::Searching;
        }
        Attempt::Searching => match job.take() {
            Some(Ok(board)) => {
                found.0 = Some(board);
                *open = Open::Nothing;
            }
            Some(Err(reason)) => joining.attempt = Attempt::Failed(reason),
            None => {}
        },
        Attempt::None | Attempt::Failed(_) => *job = Job::default(),
    }
}

fn prepare(mut args: Arguments, current: Option<Invitation>, folder: &Path) -> Result<(Setup, Sharing), Failure> {
    if let Some(code) = args.invitation.as_deref().filter(|text| !Code::is_link(text)) {
        code.parse::<Code>()?;
    }
    // Friends often use the same host.
    let hosted = current.iter().filter(|invitation| !invitation.is_local());
    args.signal.extend(hosted.flat_map(Invitation::signaling_servers).map(str::to_owned));
    let args = args.redeem_code()?;
    let board = board_of(args.invitation.as_deref().unwrap_or_default())?;
    if current.is_some_and(|current| current.cluster == board) {
        return Err(Failure::Room("you are on that board already".to_owned()));
    }
    // The flags were meant for the first board. This one's link says where it is.
    let data = Some(board_id::folder_of(board, folder.parent().unwrap_or(folder)));
    let args = Arguments { data, continue_as_new: None, listen: None, signal: Vec::new(), online: false, ..args };
    Ok((Setup { required_server: None, ..Setup::prepare(&args)? }, args.sharing()))
}
