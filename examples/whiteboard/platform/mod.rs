//! What differs between native programs and pages, behind one interface.

#[cfg(target_arch = "wasm32")]
pub mod browser;
mod clipboard;
mod download;
pub mod job;
pub mod log;
mod open_link;
mod waker;

pub use clipboard::{Clip, Clipboard};
pub use download::download;
pub use open_link::open_link;
pub use waker::waker;
