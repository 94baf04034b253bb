//! Stores this person's name in their browser, for all boards of this site, and recognises the browser's other tabs.

use crate::{
    board::{BrowserSecret, Myself},
    platform::browser::address::window,
};
use bevy::prelude::*;
use web_sys::Storage;

const KEY: &str = "whiteboard-name";
const SECRET_KEY: &str = "whiteboard-browser";

/// Returns the name that this person entered earlier.
pub fn stored() -> Option<String> {
    storage()?.get_item(KEY).ok()?
}

/// Stores a name that was entered in the app, but not one from the page's address.
pub fn store(myself: Res<Myself>) {
    if myself.is_changed() && !myself.is_added() {
        // Without storage, the person enters their name again next time.
        let _ = storage().map(|storage| storage.set_item(KEY, myself.0.as_str()));
    }
}

/// Returns what the tabs of this browser have in common.
pub fn browser_secret() -> Option<BrowserSecret> {
    let storage = storage()?;
    if let Some(secret) = storage.get_item(SECRET_KEY).ok()? {
        return Some(BrowserSecret(secret));
    }
    let secret = format!("{:x}{:x}", getrandom::u64().ok()?, getrandom::u64().ok()?);
    storage.set_item(SECRET_KEY, &secret).ok()?;
    Some(BrowserSecret(secret))
}

fn storage() -> Option<Storage> {
    window().ok()?.local_storage().ok()?
}
