//! The whiteboard in real windows.
#![cfg(unix)]
#![allow(clippy::unwrap_used)]

#[path = "../../support/mod.rs"]
mod support;

mod tools;
mod windows;
