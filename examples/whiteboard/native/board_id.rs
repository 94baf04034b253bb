//! Finds the folder that has the board which a link leads to. Only the folders of joined boards are named after theirs.

use bevy_quorum::{storage::DiskStorage, wire::ClusterId};
use std::{
    fs, io,
    path::{Path, PathBuf},
};

/// The file next to the store that names its board. The store itself can't be read while the board is open.
const FILE: &str = "id";

pub fn write(folder: &Path, board: ClusterId) -> io::Result<()> {
    crate::platform::private::write(&folder.join(FILE), board.to_string())
}

/// Returns the folder in `boards` that has this board, or else the one to store it in.
///
/// Earlier versions let people join their own board as somebody else. The folder in which they own it comes first.
pub fn folder_of(board: ClusterId, boards: &Path) -> PathBuf {
    let board = board.to_string();
    let folders = fs::read_dir(boards).into_iter().flatten().flatten().map(|entry| entry.path());
    let is_joined = |folder: &Path| {
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        name.len() == board.len() && name.chars().all(|digit| digit.is_ascii_hexdigit())
    };
    let own = folders.filter(|folder| !is_joined(folder) && DiskStorage::exists(folder));
    own.filter(|folder| read(folder).as_ref() == Some(&board)).min().unwrap_or_else(|| boards.join(&board))
}

fn read(folder: &Path) -> Option<String> {
    fs::read_to_string(folder.join(FILE)).ok().or_else(|| {
        // Earlier versions wrote no such file. A store without a card may belong to another program.
        crate::recent::card(folder.to_str()?)?;
        let board = DiskStorage::open(folder).ok()?.identity.invitation.cluster;
        // If this fails, the store is read again next time.
        let _ = write(folder, board);
        Some(board.to_string())
    })
}
