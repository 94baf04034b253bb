//! A shared whiteboard without a server: it is stored on the devices of the people who draw on it, and continues when
//! any of them leaves.
//!
//! `cargo run --release --example whiteboard` opens a board and prints the link that invites others.
//!
//! The folders are layers, and imports point one way. `CONTRIBUTING.md` lists them in order.

// `tests/whiteboard/units.rs` imports these modules, so they can't be private.
pub(crate) mod app;
pub(crate) mod board;
pub(crate) mod canvas;
pub(crate) mod drawing;
pub(crate) mod editor;
pub(crate) mod formats;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod native;
pub(crate) mod panels;
pub(crate) mod platform;
pub(crate) mod presence;
pub(crate) mod recent;
pub(crate) mod time_lapse;
pub(crate) mod tools;
pub(crate) mod transfer;
#[cfg(target_arch = "wasm32")]
pub(crate) mod web;

#[cfg(not(target_arch = "wasm32"))]
fn main() -> std::process::ExitCode {
    native::main()
}

#[cfg(target_arch = "wasm32")]
fn main() {
    web::run();
}
