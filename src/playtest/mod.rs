//! Tests games in one process, without a network and in virtual time. Needs the feature `playtest`.
//!
//! - A [`Party`] runs several complete apps in one room, and can crash, restart and separate them. Its page shows how
//!   to test a newcomer, a crash, a split, a saved room and an update of the game.
//! - A [`Rehearsal`] tests the handlers of commands in a single app.
//!
//! Enable the feature for `bevy_quorum` in your `[dev-dependencies]`, and use these types in ordinary `#[test]`
//! functions.
//!
//! # Internals
//!
//! This crate's own tests also simulate bare Raft clusters.
//! One seed determines everything: delays, losses and timeouts. After every event, a referee checks Raft's guarantees.
//! A failure prints the seed and the last events.
//!
//! ```
//! use bevy_quorum::playtest::Cluster;
//! use std::time::Duration;
//!
//! let mut cluster = Cluster::of(3).seed(7);
//! let leader = cluster.wait_for_leader();
//! cluster.write("hello");
//! cluster.run_for(Duration::from_secs(1));
//! cluster.kill(leader);
//! cluster.wait_for_leader();
//! cluster.write("world");
//! cluster.restart(leader);
//! cluster.run_for(Duration::from_secs(5));
//! assert_eq!(cluster.texts(leader), ["hello", "world"]);
//! ```

mod branches;
mod clock;
mod cluster;
mod disk;
mod event_loop;
mod fault_injection;
mod forgery;
mod game_night;
#[cfg(feature = "webrtc")]
mod host;
mod machine;
mod network;
mod party;
mod referee;
mod registers;
mod rehearsal;
mod saves;
mod seat;
mod sim;
mod state;
mod stepping;
mod takeovers;
mod trace;
#[cfg(all(feature = "webrtc", not(target_arch = "wasm32")))]
mod transport;

#[doc(hidden)]
pub use cluster::Cluster;
#[cfg(feature = "webrtc")]
pub use host::PartyHost;
#[doc(hidden)]
pub use machine::{Answer, absorb};
pub use network::Conditions;
pub use party::{FRAME, Guest, Party};
#[doc(hidden)]
pub use referee::Check;
pub use rehearsal::Rehearsal;
#[doc(hidden)]
pub use sim::{Action, Coverage, History, Operation, Outcome, Reply, Simulation};
#[doc(hidden)]
pub use stepping::{InFlight, Observation};
#[cfg(all(feature = "webrtc", not(target_arch = "wasm32")))]
pub use transport::check_transport;
