//! Saves the board where this person finds it: in the folder for downloads, or in the clipboard.

use super::{Reason, Save, Saved, dropped_files::check_size};
use crate::platform;
use crate::{
    board::Board,
    editor::{Command, Locked, Notice, Selection, Shown, with_contents},
    formats::Format,
};
use bevy::prelude::*;
use std::collections::BTreeSet;

const BOARD_COPIED: &str = "Copied the board as a picture";
const SELECTION_COPIED: &str = "Copied the selected elements as a picture";
const PARTLY_COPIED: &str = "Copied, but without the pictures that haven't arrived yet";
const SMALL_COPY: &str = "Copied, but scaled far down. For the details, copy a smaller selection";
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
            Command::Save(format) => (format, Reason::Download, BTreeSet::new()),
            Command::SaveSelected(format) => (format, Reason::Download, selected()),
            Command::CopyPicture => (Format::Png, Reason::Copy, selected()),
            _ => continue,
        };
        saves.write(Save { format, reason, only });
    }
}

/// Writes saved boards to files and says where they are. Puts copied ones into the clipboard.
pub fn download(mut saved: MessageReader<Saved>, mut notice: ResMut<Notice>) {
    for saved in saved.read() {
        let Save { format, reason, only } = &saved.request;
        let result = match (reason, &saved.file) {
            (Reason::Download, Ok(file)) => {
                platform::download(format.ending(), format.media_type(), file).map(|place| {
                    let too_large = check_size(file.len() as u64).is_err().then(|| TOO_LARGE.to_owned());
                    let remarks = [Some(place), saved.warning(), saved.remark.clone(), too_large];
                    remarks.into_iter().flatten().collect::<Vec<_>>().join(". ")
                })
            }
            (Reason::Copy, Ok(file)) => {
                let message = match (saved.missing, only.is_empty()) {
                    (0, _) if saved.remark.is_some() => SMALL_COPY,
                    (0, true) => BOARD_COPIED,
                    (0, false) => SELECTION_COPIED,
                    _ => PARTLY_COPIED,
                };
                notice.copy_picture(file.clone(), message);
                continue;
            }
            (Reason::Preview, _) => continue,
            #[cfg(not(target_arch = "wasm32"))]
            (Reason::Export, _) => continue,
            (_, Err(reason)) => Err(reason.clone()),
        };
        notice.show(result.unwrap_or_else(|reason| format!("The board can't be saved: {reason}")));
    }
}
