//! Blobs in an app: sharing and loading them, and keeping those that the room refers to.

use crate::{
    blobs::{BlobId, BlobKey, BlobProblem, BlobProgress, Content},
    replicate::{Room, RoomHandle, SharedIn},
    room::{BlobReply, BlobRequest, Request},
    state::{self, Blob},
    wire::BLOB_BYTES_MAX,
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::collections::BTreeMap;

/// Triggered on the room's entity with the bytes of a blob that this app has requested with [`Room::load_blob`].
#[derive(EntityEvent, Clone, Debug)]
pub struct BlobLoaded {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The id of the blob.
    pub blob: BlobId,
    /// The blob's contents.
    pub bytes: Bytes,
}

/// Triggered on the room's entity when a blob can't be downloaded, or when there is no space to share one. This covers
/// the blobs that the shared state refers to, and those that this app [loads](Room::load_blob).
///
/// A missing blob still arrives later, when a player who has it comes back, or when there is space for it.
#[derive(EntityEvent, Clone, Copy, Debug)]
pub struct BlobUnavailable {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The id of the blob.
    pub blob: BlobId,
    /// Why the blob is unavailable.
    pub problem: BlobProblem,
}

/// Why a blob can't be shared or loaded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum BlobError {
    /// The data is larger than 256 MiB.
    #[error("a blob of {bytes} bytes is larger than the limit of {BLOB_BYTES_MAX}; make it smaller")]
    TooLarge {
        /// The size of the data, in bytes.
        bytes: usize,
    },
    /// The `kind` isn't a file extension of up to 16 lowercase letters and digits.
    #[error("{kind:?} isn't the kind of a blob; use a file extension of up to 16 lowercase letters and digits")]
    BadKind {
        /// The kind that was passed.
        kind: String,
    },
    /// The room isn't ready yet, or it is closed.
    #[error("the room isn't open")]
    NotOpen,
}

/// # Sharing files
///
/// A *blob* is data that is too large for a command, such as an image or a level.
impl Room {
    /// Shares large data with the room. Returns a small [`Blob`] that refers to the data, which you can put in commands
    /// and components.
    ///
    /// `kind` is a file extension, such as `png`. The other members download the bytes as soon as a shared entity has
    /// the returned `Blob` as a component. Until then, this app keeps the bytes. The call takes about a millisecond per
    /// megabyte. In a room with a store, your next commands wait until the bytes are on the disk. If they can't be
    /// written, the room fails with a `StorageError`.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// # use serde::{Deserialize, Serialize};
    /// # #[derive(Serialize, Deserialize, Portable)]
    /// # struct HangUp { picture: Blob }
    /// fn paint(room: Single<&Room>) -> Result {
    ///     let picture = room.add_blob(std::fs::read("sunset.png")?, "png")?;
    ///     room.propose(&HangUp { picture })?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if the data is larger than 256 MiB, if `kind` isn't a file extension, or if the room
    /// isn't open.
    pub fn add_blob(&self, bytes: impl Into<Bytes>, kind: &str) -> Result<Blob, BlobError> {
        let bytes = bytes.into();
        let length = bytes.len();
        let content = Content::new(bytes).ok_or(BlobError::TooLarge { bytes: length })?;
        let blob = Blob::new(content.id(), length, kind).ok_or_else(|| BlobError::BadKind { kind: kind.to_owned() })?;
        self.request_blob(BlobRequest::Add(content))?;
        self.request(Request::Announce(state::announce(&blob)));
        Ok(blob)
    }

    /// Requests the bytes of a blob. [`BlobLoaded`] is triggered as soon as this device has them. [`BlobUnavailable`]
    /// is triggered if they can't be downloaded at the moment.
    ///
    /// For images, sounds and other assets, you can add `BlobAssetPlugin` and use Bevy's `AssetServer` instead.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn load(room: Single<&Room>, new: Query<&Blob, Added<Blob>>) -> Result {
    ///     for blob in &new {
    ///         room.load_blob(blob.id())?;
    ///     }
    ///     Ok(())
    /// }
    ///
    /// fn save(loaded: On<BlobLoaded>) -> Result {
    ///     std::fs::write(loaded.blob.to_string(), &loaded.bytes)?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if the room isn't open.
    pub fn load_blob(&self, blob: BlobId) -> Result<(), BlobError> {
        self.request_blob(BlobRequest::Load { blob, reply: BlobReply::App })
    }

    /// Returns whether this device has all bytes of a blob that the room refers to.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn is_level_here(room: Single<&Room>, files: Query<&Blob>) -> bool {
    ///     files.iter().all(|file| room.has_blob(file))
    /// }
    /// ```
    pub fn has_blob(&self, blob: &Blob) -> bool {
        self.shared().is_some_and(|shared| shared.complete_blobs().contains(&blob.key()))
    }

    /// Returns the progress of each blob that is being downloaded.
    ///
    /// A download begins a moment after its [`Blob`] appears in the shared state. So use [`has_blob`](Self::has_blob)
    /// to find out whether a blob has arrived.
    pub fn downloads(&self) -> BTreeMap<BlobId, BlobProgress> {
        self.shared().map(|shared| shared.downloads()).unwrap_or_default()
    }

    /// Returns how much of the room's state this app has downloaded from the other players, in compressed bytes. Use it
    /// for a progress bar while joining.
    ///
    /// Returns `None` before and after the download, and for states below 256 KiB. So keep the loading screen until
    /// [`is_caught_up`](Self::is_caught_up) returns `true`. A download from the host of a saved room is reported in the
    /// room's `SaveStatus` instead.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn show_progress(room: Single<&Room>) {
    ///     if let Some(download) = room.state_download() {
    ///         println!("{} of {} kB", download.received / 1_000, download.length / 1_000);
    ///     }
    /// }
    /// ```
    pub fn state_download(&self) -> Option<BlobProgress> {
        self.shared()?.state_download()
    }

    fn request_blob(&self, request: BlobRequest) -> Result<(), BlobError> {
        if self.request(Request::Blob(request)) { Ok(()) } else { Err(BlobError::NotOpen) }
    }
}

/// How many shared entities refer to each blob, on the room's entity.
#[derive(Component, Default)]
pub(in crate::replicate) struct References(BTreeMap<BlobKey, usize>);

impl References {
    pub(in crate::replicate) fn keys(&self) -> impl Iterator<Item = BlobKey> {
        self.0.keys().copied()
    }
}

/// Keeps a blob while a shared entity refers to it.
pub(in crate::replicate) fn keep(
    added: On<Insert<Blob>>,
    blobs: Query<(&Blob, &SharedIn)>,
    mut rooms: Query<(&Room, &mut References)>,
) {
    let Ok((blob, shared)) = blobs.get(added.entity) else { return };
    let Ok((room, mut references)) = rooms.get_mut(shared.0) else { return };
    let count = references.0.entry(blob.key()).or_default();
    *count += 1;
    if *count == 1 {
        let keep = if blob.kind() == crate::replicate::persistence::archive::KIND {
            BlobRequest::KeepLast
        } else {
            BlobRequest::Keep
        };
        // A closed room doesn't need it.
        let _ = room.request_blob(keep(blob.key()));
    }
}

pub(in crate::replicate) fn release(
    removed: On<Discard<Blob>>,
    blobs: Query<(&Blob, &SharedIn)>,
    mut rooms: Query<(&Room, &mut References)>,
) {
    let Ok((blob, shared)) = blobs.get(removed.entity) else { return };
    let Ok((room, mut references)) = rooms.get_mut(shared.0) else { return };
    let count = references.0.entry(blob.key()).or_default();
    *count = count.saturating_sub(1);
    if *count == 0 {
        references.0.remove(&blob.key());
        let _ = room.request_blob(BlobRequest::Release(blob.key()));
    }
}

/// Gives the room that continues an old one the blobs that its state refers to.
pub(in crate::replicate) fn hand_over(world: &World, old: Entity, new: Entity) {
    let references = world.get::<References>(old).map(|references| references.0.keys());
    if let [Some(old), Some(new)] = [old, new].map(|room| world.get::<Room>(room).and_then(Room::handle)) {
        pass_on(references.into_iter().flatten(), &old, &new);
    }
}

pub(in crate::replicate) fn pass_on<'a>(
    blobs: impl IntoIterator<Item = &'a BlobKey>,
    old: &RoomHandle,
    new: &RoomHandle,
) {
    for key in blobs {
        let new = new.clone();
        let add = move |bytes| {
            let content = Content::new(bytes);
            content.into_iter().for_each(|content| _ = new.request(Request::Blob(BlobRequest::Add(content))));
        };
        // What the old room doesn't have can't be handed over.
        old.request(Request::Blob(BlobRequest::Load { blob: key.id, reply: BlobReply::Other(Box::new(add)) }));
    }
}
