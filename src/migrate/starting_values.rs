//! Refuses a stored world that may have begun with other resources than this build's defaults.
//!
//! In a game whose handlers took `In<Committed<T>>`, a room began with the values that the app had inserted. No store
//! records those values, and such a store has no state but its snapshot.

use super::former_room::FormerRoom;
use crate::{
    raft::Stretch,
    room::StateError,
    state::{Envelope, Joined, Portable, StateRegistry, UPGRADE, is_games_command},
    wire::bare,
};
use bevy_ecs::prelude::*;

/// The replicated resources that didn't have their defaults when the app entered its first room.
#[derive(Resource, Clone, Default)]
pub(crate) struct InsertedResources(pub Vec<&'static str>);

/// Checks the log of a store that has no state after its snapshot. `has_notes` is as for `check_old_store`.
///
/// # Errors
/// Returns an error if its commands would run again from a default that the game replaces with another value.
pub(crate) fn check(
    registry: &StateRegistry,
    inserted: &InsertedResources,
    log: &Stretch,
    has_notes: bool,
) -> Result<(), StateError> {
    // A store that has begun with the defaults has notes from its first moment, even if it crashes before its first patch.
    // The others got notes only from branches.
    let began_with_defaults = has_notes && log.entries.iter().all(|entry| !entry.term.is_branching());
    match inserted.0.first() {
        Some(name) if !began_with_defaults && runs_from_start(registry, log) => Err(StateError::OtherStart { name }),
        _ => Ok(()),
    }
}

fn runs_from_start(registry: &StateRegistry, log: &Stretch) -> bool {
    let Some(snapshot) = &log.snapshot else {
        let is_games = |body: &[u8]| Envelope::read(bare(body)).is_some_and(|it| is_games_command(it.name));
        return log.commands().any(|applied| registry.handles(Joined::NAME) || is_games(&applied.command.body));
    };
    // A handler for upgrades builds the state by itself.
    let Some(Ok(former)) = FormerRoom::open(&snapshot.state) else { return false };
    former.snapshot.is_none() && !registry.handles(UPGRADE)
}
