//! Puts the parts together as a window, and reports on it.

mod engine;
pub mod screenshot;
pub mod status_json;
pub mod window;
