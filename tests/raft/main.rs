//! The consensus core: single nodes that receive one message after the other, and whole clusters in virtual time.
#![cfg(feature = "playtest")]
#![allow(clippy::unwrap_used)]

#[path = "../lab/mod.rs"]
mod lab;
#[path = "../mutants/stories/mod.rs"]
mod stories;

mod batches;
mod catch_up;
mod chaos;
mod coming_and_going;
mod congestion;
mod early;
mod election;
mod exactly_once;
mod fetch;
mod install;
mod latency;
mod leave;
mod limits;
mod membership;
mod nonsense;
mod partial_mesh;
mod permissions;
mod priority;
mod published_bugs;
mod read_rounds;
mod reads;
mod recovery;
mod replication;
mod rules;
mod session_rules;
mod sessions;
mod shipment;
mod snapshots;
mod steadiness;
mod transfer;
mod witness;
