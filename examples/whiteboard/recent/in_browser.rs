//! The cards of boards in this browser, for all boards of this site.

use super::{Card, board_of, newest_first};
use crate::platform::browser::{address, message, storage};
use bevy_quorum::{
    prelude::{Invitation, Room},
    storage::{BrowserPlace, StorageError},
};
use std::time::Duration;
use web_sys::Storage;

const KEY: &str = "whiteboard-boards";
/// Set while this tab wants a new board instead of the one that was open last.
const NEW_KEY: &str = "whiteboard-new";
/// Older cards lose their pictures, because a browser has little space for them. Their links stay.
const PICTURES_MAX: usize = 24;
/// How long a board may stay locked after a tab has left it.
const CLOSING: Duration = Duration::from_secs(3);

/// A page needs nothing but the room to know where it is.
pub type Here = ();

pub fn place(room: &Room, _: &Here) -> Option<String> {
    room.invitation().map(ToString::to_string)
}

pub fn save(card: &Card) -> Result<(), String> {
    let mut cards = without(&card.place);
    cards.push(card.clone());
    store(cards)
}

pub fn card(link: &str) -> Option<Card> {
    list(&()).into_iter().find(|card| board_of(&card.place) == board_of(link))
}

pub fn list(_: &Here) -> Vec<Card> {
    let json = local_storage().and_then(|storage| storage.get_item(KEY).ok()?);
    json.and_then(|json| serde_json::from_str(&json).ok()).map(newest_first).unwrap_or_default()
}

/// Removes a board that can't be opened any more.
pub fn forget(link: &str) {
    let _ = store(without(link));
}

/// Deletes this browser's copies of a board.
pub async fn delete(link: String) -> Result<(), String> {
    let board = board_of(&link).map_err(|error| error.to_string())?.to_string();
    let all = js_sys::Array::from(&storage::database_names().await.map_err(message)?);
    let names: Vec<_> = all.iter().filter_map(|name| name.as_string()).filter(|name| name.contains(&board)).collect();
    for name in &names {
        // Other errors come from the database of pictures, or from a damaged store.
        if let Err(StorageError::InUse { .. }) = BrowserPlace::take(name, CLOSING).await {
            return Err("it is open in another tab".to_owned());
        }
    }
    for name in &names {
        storage::delete_database(name).await.map_err(message)?;
    }
    store(without(&link))
}

/// Returns the link of the board that was open last, unless this tab wants a new one.
pub fn last_opened() -> Option<Invitation> {
    let wants_new = session_storage().and_then(|storage| storage.get_item(NEW_KEY).ok()?).is_some();
    if wants_new {
        let _ = session_storage()?.remove_item(NEW_KEY);
        return None;
    }
    list(&()).iter().find_map(|card| card.place.parse().ok())
}

/// Lets the page start a new board when this tab next opens it without a link.
pub fn start_new_next() {
    let _ = session_storage().map(|storage| storage.set_item(NEW_KEY, "yes"));
}

/// Returns the cards of all other boards. A board keeps its card when it gets new links.
fn without(link: &str) -> Vec<Card> {
    let board = board_of(link);
    list(&()).into_iter().filter(|card| board_of(&card.place) != board).collect()
}

fn store(cards: Vec<Card>) -> Result<(), String> {
    let mut cards = newest_first(cards);
    cards.iter_mut().skip(PICTURES_MAX).for_each(|card| card.lines.clear());
    let json = serde_json::to_string(&cards).map_err(|error| error.to_string())?;
    let storage = local_storage().ok_or("this browser stores nothing")?;
    storage.set_item(KEY, &json).map_err(|_| "no space is left".to_owned())
}

fn local_storage() -> Option<Storage> {
    address::window().ok()?.local_storage().ok()?
}

fn session_storage() -> Option<Storage> {
    address::window().ok()?.session_storage().ok()?
}
