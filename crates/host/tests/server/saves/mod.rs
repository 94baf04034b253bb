//! Saved rooms at the host's own program, with real sockets and real storage.

mod gateway;
mod program;
mod store;

mod admin;
mod bad_days;
mod bucket;
#[cfg(target_os = "linux")]
mod deployment;
mod folder;
mod proxy;
mod trouble;
