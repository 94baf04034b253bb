//! Lists of rooms. A client opens a websocket with a [query](LIST_QUERY), sends one request, and gets one answer.
#![cfg_attr(not(all(feature = "webrtc", feature = "signaling", not(target_arch = "wasm32"))), allow(dead_code))]

use super::Invitation;
use serde::{Deserialize, Serialize};

pub(crate) const LIST_QUERY: &str = "list";
pub(crate) const REQUEST_BYTES_MAX: usize = 4 * 1024;
/// The maximum number of rooms in an answer.
pub(crate) const FOUND_MAX: usize = 100;
/// A server forgets a post after this time at the latest. A hidden page's timers are up to a minute late.
pub(crate) const POST_SECONDS_MAX: u8 = 90;
/// How long a server keeps a seat for a player that it has matched.
pub(crate) const RESERVED_SECONDS: u8 = 20;
pub(crate) const NAME_BYTES_MAX: usize = 64;
pub(crate) const DATA_BYTES_MAX: usize = 256;

/// What a list of rooms shows about one room. Needs the feature `webrtc`.
///
/// Anybody can list a room with any contents, so treat a listing that you receive as untrusted input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Listing {
    /// The name of the list in which the room appears, in up to 64 bytes. Use a different name for each version or mode
    /// of your game whose players mustn't be matched with the others.
    pub game: String,
    /// The room's name, in up to 64 bytes and without control characters.
    pub name: String,
    /// Up to 256 bytes that your game defines, such as the name of the map.
    pub data: Vec<u8>,
}

impl Listing {
    /// Creates a listing without data for the list `game`. The room's `name` is shortened to 64 bytes, and its control
    /// characters are replaced with spaces.
    pub fn new(game: impl Into<String>, name: impl Into<String>) -> Self {
        let mut name = name.into().replace(char::is_control, " ");
        name.truncate(name.floor_char_boundary(NAME_BYTES_MAX));
        Self { game: game.into(), name, data: Vec::new() }
    }

    /// Sets the listing's [`data`](Self::data).
    #[must_use]
    pub fn with_data(self, data: impl Into<Vec<u8>>) -> Self {
        Self { data: data.into(), ..self }
    }

    pub(crate) fn is_valid(&self) -> bool {
        let is_name = |name: &str| name.len() <= NAME_BYTES_MAX && !name.contains(char::is_control);
        is_name(&self.game) && is_name(&self.name) && self.data.len() <= DATA_BYTES_MAX
    }
}

/// A room in a list.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Post {
    pub listing: Listing,
    pub invitation: Invitation,
    /// In an answer, this includes reserved seats.
    pub players: u16,
    pub seats: u16,
    /// Between the member that posts and the server. In an answer, it is zero for a room on the client's own network.
    pub round_trip_ms: u16,
}

impl Post {
    /// Returns what lists are sorted by: rooms with a free seat, then near ones, then those that are nearly full.
    pub fn rank(players: u16, seats: u16, round_trip_ms: u16) -> (bool, u16, u16) {
        // Players don't notice a smaller difference.
        (players >= seats, round_trip_ms.div_ceil(40), seats.saturating_sub(players))
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum ListRequest {
    /// Lists a room for some time. Zero seconds withdraw the post, unless another poster has replaced it.
    Post { post: Post, poster: u64, seconds: u8 },
    /// Asks for the best rooms of a game.
    Find(String),
    /// Reserves a seat in the best room except for the `failed` ones, or else lists the client's `own`.
    Match { own: Post, failed: Vec<super::ClusterId> },
}

/// The rooms that were asked for, or the reason for a refusal.
pub(crate) type ListAnswer = Result<Vec<Post>, String>;
