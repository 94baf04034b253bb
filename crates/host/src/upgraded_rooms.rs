//! Kept rooms from the first release. They stay in their folders, but continue under new links.

use crate::{Failure, settings::RoomToKeep};
use bevy_quorum::{
    room::RoomError,
    storage::DiskStorage,
    wire::{Invitation, OutdatedLink},
};
use std::{
    fs,
    io::{self, Write},
    path::{Path, PathBuf},
};

/// The file in such a room's folder that contains its new link. The log doesn't, because a link is a secret.
const LINK_FILE: &str = "link";

/// Upgrades the store of the room that an old link led to, unless that has happened before.
///
/// # Errors
/// Returns an error if the host has never kept the room, or if its store can't be opened.
pub fn upgrade(link: &OutdatedLink, data: &Path) -> Result<RoomToKeep, Failure> {
    let folder = data.join(link.cluster().to_string());
    if !DiskStorage::exists(&folder) {
        return Err(link.error().into());
    }
    let failure = |error: RoomError| Failure::Keep { folder: folder.clone(), error };
    let invitation = DiskStorage::open(&folder).map_err(|error| failure(error.into()))?.identity.invitation;
    let path = folder.join(LINK_FILE);
    save(&invitation, &path).map_err(|error| Failure::SaveLink { path: path.clone(), error })?;
    tracing::warn!(
        "the room {} continues under a new link; send its members the one in {}",
        link.cluster(),
        path.display()
    );
    Ok(RoomToKeep { invitation, folder })
}

/// Returns the folder of an upgraded room by its new link.
pub fn folder_of(invitation: &Invitation, data: &Path) -> Option<PathBuf> {
    let saved = |folder: &PathBuf| fs::read_to_string(folder.join(LINK_FILE)).ok()?.parse::<Invitation>().ok();
    let mut folders = fs::read_dir(data).ok()?.flatten().map(|entry| entry.path());
    folders.find(|folder| saved(folder).is_some_and(|saved| saved.cluster == invitation.cluster))
}

fn save(invitation: &Invitation, path: &Path) -> io::Result<()> {
    let mut options = fs::OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.write(true).create(true).truncate(true).open(path)?;
    writeln!(file, "{invitation}")?;
    file.sync_all()
}
