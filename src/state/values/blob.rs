//! References to blobs in the shared state.

use crate::{
    state::{Envelope, Portable},
    wire::{BLOB_BYTES_MAX, BlobId, BlobKey},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, de::Error};
use std::fmt;

/// The maximum length of a blob's kind, in bytes.
const KIND_BYTES_MAX: usize = 16;

/// A small reference to a *blob*, which is an image, a level, or other large data. Commands and components contain this
/// reference instead of the bytes.
///
/// [`Room::add_blob`](crate::replicate::Room::add_blob) takes the bytes and returns a `Blob`. `Blob` is also a
/// component, which you register with `replicate::<Blob>()`. While a shared entity has that component, every member
/// keeps the bytes, so they stay available after the player who added them has left.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct HangUp {
///     picture: Blob,
/// }
///
/// fn hang_up(hang_up: In<Decided<HangUp>>, mut room: RoomCommands) -> Result<(), Reject> {
///     room.spawn(hang_up.picture.clone());
///     Ok(())
/// }
///
/// # use bevy_app::App;
/// App::new().add_plugins(QuorumPlugins).replicate::<Blob>().add_command(hang_up);
/// ```
#[derive(Component, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[component(immutable)]
pub struct Blob {
    id: BlobId,
    length: u32,
    kind: String,
}

impl Portable for Blob {
    const NAME: &'static str = "room:blob";
}

impl Blob {
    /// Creates a reference to these bytes without sharing them, for example to test a handler. To share the bytes, call
    /// [`Room::add_blob`](crate::replicate::Room::add_blob) instead.
    ///
    /// Returns `None` if the bytes exceed the [size limit](crate::guide::limits#blobs) of a blob, or if `kind` isn't a
    /// short file extension of lower-case letters and digits.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let note = Blob::of(b"hello", "txt").expect("it is small");
    /// assert_eq!((note.length(), note.kind()), (5, "txt"));
    /// ```
    #[must_use]
    pub fn of(bytes: &[u8], kind: &str) -> Option<Self> {
        Self::new(BlobId::of(bytes), bytes.len(), kind)
    }

    /// Refers to a blob with this size. Returns `None` if the size or the kind isn't valid.
    pub(crate) fn new(id: BlobId, length: usize, kind: &str) -> Option<Self> {
        let is_valid = length <= BLOB_BYTES_MAX
            && (1..=KIND_BYTES_MAX).contains(&kind.len())
            && kind.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit());
        is_valid.then_some(Self { id, length: length.try_into().ok()?, kind: kind.to_owned() })
    }

    /// Returns the hash of the bytes.
    #[must_use]
    pub fn id(&self) -> BlobId {
        self.id
    }

    pub(crate) fn key(&self) -> BlobKey {
        BlobKey { id: self.id, length: self.length }
    }

    /// Returns the number of bytes.
    #[must_use]
    pub fn length(&self) -> usize {
        self.length as usize
    }

    /// Returns the kind of data, as a file extension such as `png`.
    #[must_use]
    pub fn kind(&self) -> &str {
        &self.kind
    }
}

/// Announces a blob in the log, so that witnesses download it: they can't tell which commands refer to it.
///
/// Everybody who plays rejects this command. The game's state tells them what to keep.
#[derive(Serialize, Deserialize)]
struct Announcement(BlobKey);

impl Portable for Announcement {
    const NAME: &'static str = crate::wire::BLOB_ANNOUNCEMENT;
}

/// Encodes the announcement of a blob.
pub(crate) fn announce(blob: &Blob) -> Bytes {
    crate::state::seal(&Announcement(blob.key())).expect("an announcement contains only numbers")
}

/// Returns the blob that a command announces.
pub(crate) fn announced(command: &[u8]) -> Option<BlobKey> {
    let envelope = Envelope::read(command).filter(|envelope| envelope.name == Announcement::NAME)?;
    envelope.open().map(|Announcement(key)| key).filter(|key| key.length as usize <= BLOB_BYTES_MAX)
}

/// Displays the path from which [`BlobAssetPlugin`](crate::replicate::BlobAssetPlugin) loads the blob.
impl fmt::Display for Blob {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "blob://{}.{}", self.id, self.kind)
    }
}

impl<'de> Deserialize<'de> for Blob {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (id, length, kind) = <(BlobId, u32, String)>::deserialize(deserializer)?;
        Self::new(id, length as usize, &kind).ok_or_else(|| D::Error::custom("not a reference to a blob"))
    }
}
