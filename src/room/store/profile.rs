//! A room's store in a player's profile.

use super::{
    on_disk,
    open_mode::{Beginning, OpenMode},
};
use crate::{
    room::RoomError,
    storage::{DiskStorage, Opened, Profile, StorageError},
};
use std::path::Path;

/// Opens or creates a room's store in the profile in `folder`.
pub(crate) fn in_profile(folder: &Path, mode: OpenMode, mut beginning: Beginning) -> Result<Opened, RoomError> {
    let profile = Profile(folder);
    let known = match &mode {
        OpenMode::Join(invitation) => Some(invitation.cluster),
        OpenMode::Resume { .. } | OpenMode::OpenOrResume { .. } => profile.last_room()?,
        OpenMode::Open { .. }
        | OpenMode::Continue { .. }
        | OpenMode::Copy { .. }
        | OpenMode::Found(_)
        | OpenMode::Return(_) => None,
    };
    let opened = match known.map(|room| profile.room(room)).filter(|room| DiskStorage::exists(room)) {
        Some(room) => on_disk(&room, mode, beginning)?,
        None if mode.resumes(false) => return Err(StorageError::NotFound { path: folder.to_owned() }.into()),
        None => {
            let has_lost_store = matches!(&mode, OpenMode::Join(invitation) if profile.has_entered(invitation.cluster));
            if beginning.key.is_none() {
                beginning.key = super::may_reuse_key(has_lost_store).then_some(profile.key()?);
            }
            let (identity, durable) = mode.create(beginning)?;
            DiskStorage::create(&profile.room(identity.invitation.cluster), &identity, &durable)?
        }
    };
    profile.enter(opened.identity.invitation.cluster)?;
    Ok(opened)
}
