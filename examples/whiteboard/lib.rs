//! The whiteboard. `main.rs` starts it as a program or as a page.
//!
//! The folders are layers, and imports point one way. `CONTRIBUTING.md` lists them in order.
#![allow(missing_docs, rustdoc::private_intra_doc_links, reason = "only this package's own programs use the library")]

mod app;
mod board;
mod canvas;
mod drawing;
mod editor;
mod formats;
#[cfg(not(target_arch = "wasm32"))]
mod native;
mod panels;
mod platform;
mod presence;
mod recent;
mod time_lapse;
mod tools;
mod transfer;
#[cfg(target_arch = "wasm32")]
mod web;

pub use board::{AddStroke, Board, BoardPlugin, ElementId, Stroke};
#[cfg(not(target_arch = "wasm32"))]
pub use native::main;
#[cfg(target_arch = "wasm32")]
pub use web::run as main;
