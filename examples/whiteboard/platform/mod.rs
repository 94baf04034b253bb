//! What differs between native programs and pages, behind one interface.

#[cfg(target_arch = "wasm32")]
pub mod browser;
mod clipboard;
mod download;
pub mod job;
pub mod log;
mod waker;

pub use clipboard::{Clip, Clipboard};
pub use download::download;
pub use waker::waker;
