//! Saves the board where this person finds it: in the folder for downloads, or in the clipboard.

use super::{Reason, Save, Saved, dropped_files::check_size};
use crate::{
    board::{Board, Title},
    editor::{Command, Locked, Notice, Selection, Shown, with_contents},
    formats::Format,
    platform::{download::Download, job::Job},
};
use bevy::{ecs::system::NonSendMarker, prelude::*};
use bevy_quorum::prelude::{AppWaker, Room};
use std::collections::BTreeSet;

const BOARD_COPIED: &str = "Copied the board as a picture";
const SELECTION_COPIED: &str = "Copied the selected elements as a picture";
const PARTLY_COPIED: &str = "Copied, but without the pictures that haven't arrived yet";
const SMALL_COPY: &str = "Copied, but scaled down. For the details, copy a smaller selection";
const TOO_LARGE: &str = "The file is too large to add to a board. To use it there, save the drawing in parts";

/// Turns this person's commands into requests to [`Save`].
pub fn request(
    mut commands: MessageReader<Command>,
    (selection, board, shown): (Res<Selection>, Res<Board>, Res<Shown>),
    mut saves: MessageWriter<Save>,
) {
    let selected = || with_contents(selection.ids(), Locked::Included, &board, &shown);
    for command in commands.read() {
        let (format, reason, only) = match *command {
            Command::Save(Format::Excalidraw) => (Format::Excalidraw, Reason::Save, BTreeSet::new()),
            Command::Save(format) => (format, Reason::Download, BTreeSet::new()),
            Command::SaveSelected(format) => (format, Reason::Download, selected()),
            Command::SaveAs => (Format::Excalidraw, Reason::SaveAs, BTreeSet::new()),
            Command::CopyPicture => (Format::Png, Reason::Copy, selected()),
            _ => continue,
        };
        saves.write(Save { format, reason, only });
    }
}

/// Writes saved boards to files and says where they are. Puts copied ones into the clipboard.
pub fn download(
    mut saved: MessageReader<Saved>,
    (rooms, titles): (Query<Entity, With<Room>>, Query<&Title>),
    (mut notice, waker): (ResMut<Notice>, Option<Res<AppWaker>>),
    mut jobs: Local<Vec<Job<String>>>,
    _: NonSendMarker,
) {
    for saved in saved.read() {
        let Save { format, reason, ref only } = saved.request;
        match (reason, &saved.file) {
            (Reason::Download | Reason::Save | Reason::SaveAs, Ok(file)) => {
                let too_large = check_size(file.len() as u64).is_err().then(|| TOO_LARGE.to_owned());
                let remarks = [saved.warning(), saved.remark.clone(), too_large].into_iter().flatten();
                let report = |result: Result<String, String>| {
                    result.map_or_else(
                        |reason| failure(&reason),
                        |place| remarks.fold(place, |all, it| format!("{all}. {it}")),
                    )
                };
                let name = titles.iter().next().map_or("", |title| &title.0);
                let (file, asks) =
                    (Download::new(name, format.ending(), format.media_type(), file.clone()), reason == Reason::SaveAs);
                // Only the whole board may replace its file.
                if asks || reason == Reason::Save && saved.missing == 0 {
                    let saving = file.save_board(format!("{:?}", rooms.iter().next()), asks);
                    jobs.push_mut(default()).start(waker.as_deref(), async { report(saving.await) });
                } else {
                    notice.show(report(file.save_new()));
                }
            }
            (Reason::Copy, Ok(file)) => {
                let message = match (saved.missing, only.is_empty()) {
                    (0, _) if saved.remark.is_some() => SMALL_COPY,
                    (0, true) => BOARD_COPIED,
                    (0, false) => SELECTION_COPIED,
                    _ => PARTLY_COPIED,
                };
                notice.copy_picture(file.clone(), message);
            }
            (Reason::Download | Reason::Save | Reason::SaveAs | Reason::Copy, Err(reason)) => {
                notice.show(failure(reason))
            }
            _ => {}
        }
    }
    jobs.retain_mut(|job| job.take().map(|text| notice.show(text)).is_none());
}

fn failure(reason: &str) -> String {
    format!("The board can't be saved: {reason}")
}
