//! Puts the parts together as a window, and reports on it.

pub mod screenshot;
pub mod status_json;
pub mod window;
