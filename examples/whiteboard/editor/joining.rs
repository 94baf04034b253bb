//! Joining another board from the window.

use bevy::prelude::*;
use bevy_quorum::{feed::WatchLink, prelude::Invitation};

#[derive(Resource, Default)]
pub struct Joining {
    /// The invitation that this person has pasted onto the board.
    pub pasted: Option<String>,
    pub attempt: Attempt,
}

#[derive(Default, PartialEq)]
#[cfg_attr(target_arch = "wasm32", expect(dead_code, reason = "a page joins by loading another address"))]
pub enum Attempt {
    #[default]
    None,
    /// With `is_online`, a code is also looked for through public servers.
    Wanted {
        link_or_code: String,
        is_online: bool,
    },
    Searching,
    Failed(String),
}

/// Returns the link to a board in a text, such as a friend's whole message.
pub fn invitation_in(text: &str) -> Option<&str> {
    let words = text.split(|letter: char| letter.is_whitespace() || "<>\"“”()".contains(letter));
    let mut links =
        words.filter(|word| word.contains('#')).map(|word| word.trim_end_matches(['.', ',', ';', '!', '?']));
    links.find(|link| link.parse::<Invitation>().is_ok() || link.parse::<WatchLink>().is_ok())
}
