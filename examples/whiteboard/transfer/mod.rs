//! Brings files onto the board, and the board into files.

pub mod document_files;
pub mod documents;
pub mod download;
pub mod draw_queue;
pub mod dropped_files;
pub mod library;
pub mod page_texts;
pub mod pictures;
pub mod save;
pub mod trimming;

pub use download::{download, request};
pub use save::{Reason, Save, SavePlugin, Saved};
