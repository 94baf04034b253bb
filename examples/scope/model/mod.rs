//! Runs of a simulated cluster, and where in one the person is.

mod act;
mod failure;
mod frame;
mod link;
mod run;
mod sentence;
mod session;
mod stories;
#[cfg(test)]
mod tests;

pub use act::{Act, NODES_MAX};
pub use failure::catch_failures;
pub use frame::{Flight, Frame, NodeView};
#[cfg(not(target_arch = "wasm32"))]
pub use link::bug_named;
pub use run::Setup;
pub use sentence::{is_heartbeat, message_name, message_text};
pub use session::{Session, Source};
pub use stories::STORIES;
