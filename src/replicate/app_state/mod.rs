//! Showing a room's shared state in the app: its replicas, resources and Bevy states, and their events.

pub(super) mod direction;
pub(super) mod leftovers;
#[cfg(debug_assertions)]
pub(super) mod local_changes;
pub(crate) mod moments;
pub(crate) mod placing;
pub(crate) mod replicas;
pub(super) mod reports;
pub(crate) mod revival;
pub(crate) mod shared_state;
pub(super) mod state_events;
pub(super) mod states;
