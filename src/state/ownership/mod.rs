//! The owners of shared entities, and the commands with which they commit streamed values.

pub(super) mod checkpoint;
pub(super) mod owner;
pub(super) mod owner_command;
pub(super) mod stride;
