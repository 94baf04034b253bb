//! The browser's own objects: its address bar, its clipboard, and the page around the canvas.

pub mod address;
pub mod clipboard;
pub mod document;
pub mod events;
