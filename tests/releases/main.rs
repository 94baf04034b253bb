//! What the releases have stored keeps opening. The whiteboard has such tests of its own.
#![cfg(unix)]
#![allow(clippy::unwrap_used)]

#[allow(dead_code)]
mod support;

mod farm;
mod games;
mod new_game;
mod orchard;
mod player;
mod programs;
mod realtime_game;
mod synced_world;
mod unchanged;
mod updated_castle;

use bevy_quorum_test_support::{console, program, stores};
