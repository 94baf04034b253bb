//! The whiteboard as a program without a window. `../desktop/` has the tests that need other programs, such as Poppler.
#![cfg(unix)]
#![allow(clippy::unwrap_used)]

#[path = "../support/mod.rs"]
mod support;

mod command_line;
mod files;
mod flags;
mod going_on;
mod interrupted_upgrades;
mod layers;
mod other_versions;
mod privacy;
mod processes;
mod released_boards;
mod status_fields;
mod unsaved;

use bevy_quorum_test_support::{sources, stores};
