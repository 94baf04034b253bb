//! The board's name.

use bevy::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};

/// The maximum length of a name. With an ending, it fits into the name of a file.
pub const TITLE_BYTES_MAX: usize = 160;

/// A board has at most one.
#[derive(Component, Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Title(pub String);

/// Names the board. An empty name removes its title. This isn't an action that people undo.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Rename(pub String);

impl Rename {
    /// Names the duplicate of a board.
    pub fn copy_of(title: Option<&Title>) -> Self {
        Self(title.map_or_else(|| "Copy".to_owned(), |title| format!("Copy of {}", title.0)))
    }
}

pub(super) fn rename(
    rename: In<Decided<Rename>>,
    titles: Shared<&Title>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    // Direction marks could disguise the ending of a file.
    let is_hidden =
        |letter: char| letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let name = rename.value.0.replace(is_hidden, "");
    let name = name[..name.floor_char_boundary(TITLE_BYTES_MAX)].trim_ascii();
    for (entity, _) in titles.iter() {
        room.despawn(entity);
    }
    if !name.is_empty() {
        room.spawn(Title(name.to_owned()));
    }
    Ok(())
}
