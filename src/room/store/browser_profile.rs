//! A player's profile in a browser: its key in the site's local storage, beside the databases of its rooms.

use crate::{
    storage::StorageError,
    wire::{ClusterId, random_bytes},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use ed25519_dalek::SigningKey;
use web_sys::Storage;

/// Returns the key for a new store under `name`, and creates it the first time. `joined` is the room unless it is new.
/// Returns `None` if the store needs a key of its own.
///
/// # Errors
/// Returns an error if the browser doesn't let the page store the key.
pub(super) fn key(name: &str, joined: Option<ClusterId>) -> Result<Option<SigningKey>, StorageError> {
    let denied = || StorageError::Denied { reason: "the page can't use local storage".into() };
    let storage = local_storage().ok_or_else(denied)?;
    let has_lost_store = joined.is_some_and(|room| matches!(storage.get_item(&entered(name, room)), Ok(Some(_))));
    let item = format!("bevy_quorum profile/{name}");
    let stored = storage.get_item(&item).map_err(|_| denied())?;
    let stored = stored.and_then(|text| URL_SAFE_NO_PAD.decode(text).ok()?.try_into().ok());
    let key = stored.unwrap_or_else(random_bytes);
    if stored.is_none() {
        storage.set_item(&item, &URL_SAFE_NO_PAD.encode(key)).map_err(|_| denied())?;
    }
    Ok(super::may_reuse_key(has_lost_store).then(|| SigningKey::from_bytes(&key)))
}

/// Records that the player has a store for a room.
pub(super) fn enter(name: &str, room: ClusterId) {
    if let Some(storage) = local_storage() {
        let _ = storage.set_item(&entered(name, room), "");
    }
}

fn entered(name: &str, room: ClusterId) -> String {
    format!("bevy_quorum profile/{name}/{room}")
}

fn local_storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok()?
}
