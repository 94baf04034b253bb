//! Programs that were written for a release keep working, and what they have stored keeps opening. The whiteboard and the
//! host have such tests of their own.
#![cfg(unix)]
#![allow(clippy::unwrap_used)]

#[path = "../support/console.rs"]
mod console;
#[path = "../support/program.rs"]
mod program;
#[allow(dead_code)]
#[path = "../support/lab.rs"]
mod support;

mod frame_handlers;
mod games;
mod names;
mod programs;
mod realtime_game;
mod stores;
mod unchanged;
