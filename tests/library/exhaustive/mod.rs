//! Model checking: runs the real core through every order of events within given bounds.
//!
//! Other tests follow one path per seed. These follow every path, in scopes small enough to allow it.
//! `cargo test --workspace --all-features --test library exhaustive:: -- --nocapture` prints the number of states in each scope,
//! and with `--ignored`, it checks larger scopes.

mod scopes;
mod teeth;
mod welcome;

use bevy_quorum_test_model::{history, machine, model, properties, rooms, search_all, search_for_failure};
