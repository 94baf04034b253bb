//! The library's parts: the consensus core, links, stores, blobs and the signaling server.
//!
//! `apps/`, `properties/` and `networks/` are executables of their own.
#![allow(clippy::unwrap_used)]

#[cfg(feature = "playtest")]
mod lab;
#[expect(dead_code, reason = "it runs in `.ci/install tool`")]
#[path = "../browser/tool/poster.rs"]
mod poster;
#[cfg(feature = "disk")]
mod rooms;
#[cfg(feature = "playtest")]
mod stories;

#[cfg(all(feature = "playtest", feature = "transform"))]
mod arena;
mod blobs;
#[cfg(all(feature = "webrtc", feature = "disk", feature = "signaling", unix))]
mod cards;
mod docs;
#[cfg(feature = "playtest")]
mod exhaustive;
mod invitation;
mod layers;
#[cfg(feature = "playtest")]
mod link;
#[cfg(feature = "playtest")]
mod mutants;
#[cfg(feature = "playtest")]
mod raft;
#[cfg(all(feature = "webrtc", feature = "disk", feature = "signaling", unix))]
mod readme;
#[cfg(feature = "playtest")]
mod regression;
#[cfg(all(feature = "disk", feature = "signaling", feature = "webrtc", not(target_arch = "wasm32")))]
mod signaling;
#[cfg(feature = "playtest")]
mod simulation;
#[cfg(feature = "disk")]
mod storage;

#[cfg(all(feature = "playtest", feature = "transform"))]
use bevy_quorum_test_support::seeds;
use bevy_quorum_test_support::sources;
#[cfg(all(feature = "webrtc", feature = "disk", feature = "signaling", unix))]
use bevy_quorum_test_support::{console, program};
