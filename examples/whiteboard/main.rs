//! A shared whiteboard without a server: it is stored on the devices of the people who draw on it, and continues when
//! any of them leaves.
//!
//! `cargo run --release --example whiteboard` opens a board and prints the link that invites others.

use bevy_quorum_whiteboard::main;
