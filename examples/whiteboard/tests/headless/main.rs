//! The whiteboard as a program without a window. `../desktop/` is an executable of its own.
#![cfg(unix)]
#![allow(clippy::unwrap_used)]

#[path = "../../../../tests/support/sources.rs"]
mod sources;
#[path = "../../../../tests/releases/stores/mod.rs"]
mod stores;
#[path = "../support/mod.rs"]
mod support;

mod command_line;
mod files;
mod going_on;
mod interrupted_upgrades;
mod layers;
mod processes;
mod released_boards;
mod released_flags;
mod released_status;
