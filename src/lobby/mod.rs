//! Ways into a room without its link: codes that people read aloud, lists of rooms, and quick matches.
//!
//! | to | use |
//! |---|---|
//! | give a room a code | [`Room::open_code`](crate::replicate::Room::open_code) |
//! | join with it | [`Room::join_by_code`](crate::replicate::Room::join_by_code) |
//! | show a room to everybody | [`Room::listed`](crate::replicate::Room::listed), [`Room::list`](crate::replicate::Room::list) |
//! | get such rooms as entities | [`RoomList`](crate::replicate::RoomList) |
//! | join the best of them, or open one | [`Room::quick_match`](crate::replicate::Room::quick_match) |
//!
//! **A listed room makes strangers its editors**, and editors are trusted.

mod answering;
mod asking;
mod batches;
mod code;
pub(crate) mod exchange;
pub(crate) mod lists;
pub(crate) mod place;
pub(crate) mod task;

pub use crate::{room::LobbyError, wire::listing::Listing};
pub(crate) use answering::answer_guests;
pub use code::Code;
pub use place::Place;
