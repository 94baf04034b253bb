//! Opens the board in the page's link, the one that was open last, or a new one. Copes with browsers that don't let the
//! page store data.

use super::settings::Settings;
use crate::panels::browser::failure::explain_link;
use crate::{
    editor::majority::StoredIn,
    platform::browser::{address::Address, document},
    recent::{board_of, in_browser},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, storage::StorageError};

/// The name under which the browser stores boards.
const STORE: &str = "whiteboard";

const NOT_STORED: &str = "This browser doesn't let the page store data, so the board is only in this tab. The other \
    people's devices store it, with everything you draw. If nobody else has it open, it is lost when you close the \
    tab. Leave the private window, or allow the site to store data, then reload the page.";

const NO_SPACE: &str = "There is no space left to store this board, so it is only in this tab. The other people's \
    devices store it, with everything you draw. If nobody else has it open, it is lost when you close the tab. Free \
    some space, or clear the data of other sites, then reload the page.";

const STORED: &str = "What you drew is stored in this browser. It comes back when you reload the page.";

/// The board that this page opens.
#[derive(Resource)]
pub struct Join {
    /// Without a link, the page opens a new board. That happens if this browser knows no board yet, or if the
    /// person wants a new one.
    link: Option<String>,
    /// Whether the address names no board, and there are several to choose from.
    pub lists_boards: bool,
    /// Why the board isn't stored in this browser, if it isn't.
    not_stored: Option<&'static str>,
}

impl Join {
    pub fn of(address: &Address) -> Result<Self, String> {
        let linked = address.invitation();
        linked.as_deref().map(board_of).transpose().map_err(|error| explain_link(&error))?;
        let last = if linked.is_none() { in_browser::last_opened() } else { None };
        let lists_boards = last.is_some() && in_browser::list(&()).len() > 1;
        Ok(Self { link: linked.or(last.map(|invitation| invitation.to_string())), lists_boards, not_stored: None })
    }

    pub fn room(&self, settings: &Settings) -> Room {
        let room = match &self.link {
            Some(link) => Room::join(link),
            None => Room::open(settings.site.first_server()),
        };
        settings.apply(self.stored(room))
    }

    /// Stores a room in this browser if that is possible.
    pub fn stored(&self, room: Room) -> Room {
        if self.not_stored.is_none() { room.store(STORE) } else { room }
    }
}

/// Enters the room again without a store if the browser doesn't provide one. That is safe: the first attempt has
/// neither promised anything nor contacted anybody, so the peer without a store is simply a new one.
pub fn retry_without_store(
    mut commands: Commands,
    rooms: Query<(Entity, &Room, &RoomState), Changed<RoomState>>,
    (mut join, mut stored_in): (ResMut<Join>, ResMut<StoredIn>),
    settings: Res<Settings>,
) {
    for (entity, room, state) in &rooms {
        if room.status().node.is_some() || join.not_stored.is_some() {
            continue;
        }
        if let Some(reason) = missing_store(state) {
            warn!("{reason}");
            document::notice(reason);
            join.not_stored = Some(reason);
            *stored_in = StoredIn::Tab;
            commands.entity(entity).despawn();
            commands.spawn(join.room(&settings));
        }
    }
}

/// Tells the page what it can say about saved data, should the app fail later.
pub fn tell_what_is_stored(rooms: Query<(&Room, &RoomState), Changed<RoomState>>, join: Res<Join>) {
    if rooms.iter().any(|(room, state)| matches!(state, RoomState::Open) && !room.is_watcher()) {
        document::keep(join.not_stored.unwrap_or(STORED));
    }
}

/// Returns what to tell the person if the room failed because the browser provides no store.
fn missing_store(state: &RoomState) -> Option<&'static str> {
    let RoomState::Failed(RoomError::Storage(error)) = state else { return None };
    match **error {
        StorageError::Denied { .. } => Some(NOT_STORED),
        StorageError::Full { .. } => Some(NO_SPACE),
        _ => None,
    }
}
