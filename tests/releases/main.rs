//! Programs that were written for a release keep working, and what they have stored keeps opening.
#![cfg(unix)]
#![allow(clippy::unwrap_used)]

#[path = "../support/mod.rs"]
mod support;

mod boards;
mod frame_handlers;
mod games;
mod interrupted;
mod names;
mod programs;
mod stores;
