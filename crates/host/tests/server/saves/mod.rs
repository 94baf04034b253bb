//! Saved rooms at the host's own program, with real sockets and real storage.

mod program;

mod bucket;
mod folder;
