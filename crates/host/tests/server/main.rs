//! The host's settings and its HTTP and signaling servers. `../keep/` tests kept rooms.
#![allow(clippy::unwrap_used)]

mod support;

mod certificates;
mod endpoints;
mod feeds;
mod flags;
mod pages;
mod routes;
mod saves;
mod signaling;
mod silence;
