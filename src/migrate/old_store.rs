//! Checks a store of release 2, 3 or 4 before anything is written to it. Such a store has no state after its snapshot, so
//! its commands have to run as they did.

use crate::{
    raft::{NodeId, Stretch},
    replicate::persistence::game_state::GameState,
    room::StateError,
    state::{Build, Envelope, Portable, StateRegistry, Store, is_games_command},
    wire::bare,
};

/// # Errors
/// Returns an error if this build can't read the snapshot, or differs from the one that ran the commands after it in a way
/// that shows. A handler that has changed under the same version doesn't.
pub(crate) fn check(registry: &StateRegistry, own: NodeId, log: &Stretch) -> Result<(), StateError> {
    let state = log.snapshot.as_ref().and_then(|snapshot| GameState::decode(&snapshot.state)).unwrap_or_default();
    state.shared.changes_since(&Store::default(), registry)?;

    let mut former = state.shared.builds.get(&own).map(|member| member.build.clone());
    let mut used = std::collections::BTreeSet::new();
    for applied in log.commands().filter(|applied| applied.rejection.is_none()) {
        match Envelope::read(bare(&applied.command.body)) {
            Some(it) if it.name == Build::NAME && applied.command.author == own => former = it.open(),
            Some(it) if is_games_command(it.name) => _ = used.insert((it.name.to_owned(), it.version)),
            _ => {}
        }
    }
    let Some(former) = former.filter(|_| !used.is_empty()) else { return Ok(()) };
    let build = registry.build();
    let unknown =
        used.iter().find(|(name, version)| former.understands(name, *version) && !build.understands(name, *version));
    match unknown.map(|(name, _)| name.as_str()).or(build.other_input(&former)) {
        Some(name) => Err(StateError::OtherRules { name: name.into() }),
        None => Ok(()),
    }
}
