//! The panels that a page leaves to the browser: text fields, and the message about a failure.

pub mod failure;
pub mod screen_keyboard;
pub mod text_field;
pub mod writing;
