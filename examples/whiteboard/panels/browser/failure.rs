//! Shows on the HTML page why the board stopped, so that the text can be copied and screen readers can read it.

use crate::{panels::uninvited, platform::browser::document, recent::in_browser};
use bevy::prelude::*;
use bevy_quorum::wire::InvitationError;
use bevy_quorum::{prelude::*, storage::StorageError};

const SAVED_BEFORE: &str = "What was saved before is still in this browser. Your last strokes may be missing.";

pub fn show(rooms: Query<(&Room, &RoomState), Changed<RoomState>>) {
    for (room, state) in &rooms {
        let RoomState::Failed(error) = state else { continue };
        if let RoomError::Uninvited = error {
            let (title, advice) = uninvited(room.status());
            // Reloading the page doesn't bring the board back.
            document::keep("");
            if let Some(link) = room.invitation() {
                in_browser::forget(&link.to_string());
            }
            fail_link(title, advice);
            continue;
        }
        // The link is outdated, and this browser has no copy of its board.
        if let RoomError::Invitation(error) = error {
            fail_link("This board can't be opened here", &explain_link(error));
            continue;
        }
        let was_open = room.status().node.is_some();
        if let (RoomError::Storage(_), true) = (error, was_open) {
            document::keep(SAVED_BEFORE);
        }
        let title = if was_open { "The board has stopped" } else { "This board can't be opened here" };
        document::fail(title, &explain(error));
    }
}

/// Storage errors mention folders and program versions, which people can't choose in a browser.
fn explain(error: &RoomError) -> String {
    let RoomError::Storage(storage) = error else { return error.to_string() };
    match &**storage {
        StorageError::Damaged { damage, .. } => format!(
            "The copy of the board in this browser is damaged ({damage}) and can't be used. If other people have the \
             board, open its link in another browser. Or clear this site's data in this browser, then open the link \
             again."
        ),
        StorageError::OtherVersion { found, expected, .. } => format!(
            "The copy of the board in this browser was saved by another version of the whiteboard (storage version \
             {found}, this page reads {expected}). Reload the page to get the latest version. If that doesn't help, \
             open the link in another browser."
        ),
        StorageError::Full { .. } => {
            "No space is left in this browser to save the board, so it has stopped here. Free some \
            space, or clear the data of other sites, then reload the page."
                .to_owned()
        }
        error => error.to_string(),
    }
}

/// Shows that the link in the address can't be used any more or at all, with a button that starts a new board.
pub fn fail_link(title: &str, reason: &str) {
    in_browser::start_new_next();
    if !document::call("failLink", &[title, reason, "Start a new board"]) {
        document::fail(title, reason);
    }
}

const OLDER_LINK: &str = "This link was made by an older version of the whiteboard, which this page can't join. Ask \
    the person who sent it for a new one.";

const NEWER_LINK: &str = "This link was made by a newer version of the whiteboard. Reload the page to get the latest \
    version. If that doesn't help, ask the person who sent the link where to open it.";

/// Invitation errors may mention program versions, which people can't choose in a browser.
pub fn explain_link(error: &InvitationError) -> String {
    match error {
        InvitationError::OtherVersion { found, expected } if found < expected => OLDER_LINK.to_owned(),
        InvitationError::OtherVersion { .. } => NEWER_LINK.to_owned(),
        error => format!("This link can't be opened: {error}."),
    }
}
