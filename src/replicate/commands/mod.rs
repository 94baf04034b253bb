//! An app's own commands and reads, from the proposal and its prediction to the outcome.

pub(super) mod command_handlers;
pub(super) mod outcomes;
pub(super) mod pause;
pub(super) mod pending;
pub(crate) mod prediction;
pub(super) mod proposal;
pub(super) mod read;
pub(super) mod roller;
pub(super) mod second_world;
pub(super) mod withheld;
