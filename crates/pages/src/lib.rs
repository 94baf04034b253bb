//! Builds web pages: those of the examples for `cargo xtask web`, and that of any game for `cargo quorum`.

mod failure;
pub mod web;

pub use failure::{Failure, OrFail};
