//! Programs that were written for a release keep working, and what they have stored keeps opening.
#![cfg(unix)]
#![allow(clippy::unwrap_used)]

#[allow(dead_code)]
#[path = "../support/lab.rs"]
mod support;

mod frame_handlers;
mod games;
mod names;
mod programs;
mod stores;
