//! Short stories that run with and without a mistake. A story returns whether it ends as it should.

// Each test binary uses only some of the stories.
#![allow(dead_code)]

pub mod install;
mod manual_cluster;
pub mod published;
pub mod reads;
pub mod rooms;
pub mod rules;
pub mod sessions;

use crate::lab::{A, B, ME, Setup};
use bevy_quorum::raft::{Config, Mutant, NodeId};

/// Sets up one of three voters, which may make a mistake.
fn three_voters(mutant: Option<Mutant>) -> Setup {
    with_members(&[ME, A, B], &[], mutant)
}

/// Sets up one of these members, which may make a mistake.
fn with_members(voters: &[NodeId], learners: &[NodeId], mutant: Option<Mutant>) -> Setup {
    let config = Config { makes_snapshots: true, mutant, ..Config::default() };
    Setup::with_members(voters, learners).config(config)
}
