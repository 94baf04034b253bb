//! Apps that share rooms, most of them in virtual time.
#![cfg(feature = "playtest")]
#![allow(clippy::unwrap_used)]

mod coins;
mod dice;
#[allow(dead_code, reason = "some of its users need sockets")]
mod lossy_line;
mod number_board;
mod room_kinds;
#[cfg(feature = "transform")]
mod ships;
#[cfg(feature = "transform")]
mod things;

mod archives;
mod basics;
#[cfg(feature = "transform")]
mod bevy_features;
#[cfg(feature = "assets")]
mod blob_assets;
mod blobs;
mod builds;
#[cfg(feature = "transform")]
mod carrying;
mod catching_up;
mod connection;
mod continuing;
mod decoding_panics;
mod ends;
#[cfg(all(feature = "webrtc", feature = "disk", not(target_arch = "wasm32")))]
mod entering;
#[cfg(all(feature = "webrtc", feature = "disk", feature = "signaling", not(target_arch = "wasm32")))]
mod evenings;
mod expiry;
mod forgery;
mod games;
mod habits;
mod hierarchy;
mod inputs;
mod joint_rolls;
mod large_downloads;
mod large_state;
mod large_worlds;
mod leaving;
#[cfg(feature = "transform")]
mod levels;
mod lobby;
#[cfg(feature = "transform")]
mod matches;
mod members;
mod mistakes;
#[cfg(feature = "transform")]
mod moments;
#[cfg(all(feature = "webrtc", feature = "disk", not(target_arch = "wasm32")))]
mod on_disk;
#[cfg(feature = "transform")]
mod orphans;
#[cfg(feature = "transform")]
mod ownership;
mod phase;
#[cfg(feature = "transform")]
mod physics;
#[cfg(feature = "transform")]
mod places;
mod prediction;
mod present;
mod private;
mod reads;
#[cfg(feature = "transform")]
mod replays;
mod seeded;
mod shared_entities;
mod shared_snapshots;
mod snapshots;
#[cfg(feature = "transform")]
#[allow(dead_code, reason = "its window uses the rest")]
#[path = "../../../cli/template/src/game.rs"]
mod starter;
#[cfg(all(feature = "webrtc", feature = "disk", not(target_arch = "wasm32")))]
mod starting_worlds;
mod strangers;
#[cfg(feature = "transform")]
mod streams;
#[cfg(feature = "transform")]
mod syncing;
#[cfg(feature = "transform")]
mod taking;
mod time;
#[cfg(feature = "transform")]
mod updates;
mod witness;

use bevy_quorum_test_support::{log, seeds};
