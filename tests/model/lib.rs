//! A cluster of real consensus cores, for the model checker. Its tests are in `tests/library/exhaustive`.
//!
//! They visit millions of states, so this is an optimised package. The searches are here too, because generic code is
//! compiled in the crate that calls it.
#![allow(missing_docs, clippy::unwrap_used, reason = "only tests use this library")]

mod hashed;
pub mod history;
mod invariants;
pub mod machine;
pub mod model;
mod network;
pub mod properties;
pub mod rooms;
pub mod state;
mod welcome;

use model::Scope;
use stateright::{Checker, HasDiscoveries, Model};

/// Follows every path through a scope.
pub fn search_all(scope: Scope) -> impl Checker<Scope> {
    scope.checker().threads(2).spawn_dfs().join()
}

/// Follows the shortest paths first, until one of them breaks an invariant.
pub fn search_for_failure(scope: Scope) -> impl Checker<Scope> {
    scope.checker().finish_when(HasDiscoveries::AnyFailures).spawn_bfs().join()
}
