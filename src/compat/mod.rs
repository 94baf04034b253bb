//! Keeps programs for the first release working. `docs/compatibility.md` lists what they have to change.
//!
//! Nothing here is for new games, and the other modules reach it only through the functions below.

mod frame_handlers;
pub mod names;

#[cfg(feature = "playtest")]
pub(crate) use frame_handlers::has_frame_handlers;
pub use frame_handlers::{HasStart, InFrame, IntoHandler};
pub(crate) use frame_handlers::{
    current_resources, differing_resources, has_room_handlers_too, run_frame_handler, starting_resources,
};
