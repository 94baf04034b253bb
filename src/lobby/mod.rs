//! Ways to join a room without its link: codes that people can read aloud, lists of rooms, and quick matches. Needs the
//! default feature `webrtc`.
//!
//! | To … | use … |
//! |---|---|
//! | give a room a code | [`Room::open_code`](crate::replicate::Room::open_code) |
//! | join a room with its code | [`Room::join_by_code`](crate::replicate::Room::join_by_code) |
//! | show a room in a public list | [`Room::listed`](crate::replicate::Room::listed), [`Room::list`](crate::replicate::Room::list) |
//! | get the listed rooms as entities | [`RoomList`](crate::replicate::RoomList) |
//! | join the best listed room, or open one if there is none | [`Room::quick_match`](crate::replicate::Room::quick_match) |
//!
//! **Strangers who join a listed room become its editors**, and a room trusts its editors not to cheat.
//! [Finding rooms](crate::guide::finding_rooms) has examples.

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
