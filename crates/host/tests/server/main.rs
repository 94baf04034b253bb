//! The host's settings and its HTTP and signaling servers. `../keep/` tests kept rooms.
#![allow(clippy::unwrap_used)]

mod support;

mod certificates;
mod endpoints;
mod feeds;
mod pages;
mod released_program;
mod released_requests;
mod released_settings;
mod saves;
mod signaling;
mod silence;
