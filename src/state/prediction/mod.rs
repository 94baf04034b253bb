//! Trying an app's own commands before the room has decided them.

pub(super) mod predicting;
pub(super) mod preview;
pub(super) mod provisional;
