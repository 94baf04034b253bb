//! The farm as a web page. Its save is in the browser's local storage.

use base64::prelude::*;
use bevy::prelude::*;
use bevy_quorum::{page, prelude::*, replicate::RoomSave};
use bevy_quorum_examples::loading_screen;

pub const INVITING: &str = "Send friends this page's address.";
const SLOT: &str = "farm.save";

pub fn plugin(app: &mut App) {
    app.add_systems(Last, loading_screen::hide);
    app.add_observer(|_: On<CaughtUp>, room: Single<&Room>| room.invitation().into_iter().for_each(page::show_link));
}

pub fn stored_room() -> Room {
    Room::for_page().profile("farm")
}

fn storage() -> Option<web_sys::Storage> {
    web_sys::window()?.local_storage().ok()?
}

pub fn write(save: &RoomSave) -> Result<(), String> {
    let text = BASE64_STANDARD.encode(save.to_bytes());
    storage().and_then(|storage| storage.set_item(SLOT, &text).ok()).ok_or("this browser can't store the save".into())
}

pub fn read() -> Result<RoomSave, String> {
    let text = storage().and_then(|storage| storage.get_item(SLOT).ok()?).ok_or("you haven't saved yet")?;
    RoomSave::from_bytes(BASE64_STANDARD.decode(text).unwrap_or_default()).map_err(|error| error.to_string())
}
