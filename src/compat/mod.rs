//! Keeps programs for the first release working. `docs/compatibility.md` lists what they have to change.
//!
//! Nothing here is for new games, and the other modules reach it only through the functions below.

mod frame_handlers;
pub mod names;

pub(crate) use frame_handlers::{
    HandlerKinds, current_resources, differing_resources, run_frame_handler, starting_resources,
};
pub use frame_handlers::{HasStart, InFrame, IntoHandler};
