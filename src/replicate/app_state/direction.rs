//! Tells a director what the room does to its app, whose own entities are ahead of the log.

use super::replicas;
use crate::{
    replicate::commands::prediction,
    state::{Accepted, Change, Delta, DeltaOutcome, Portable, SharedId},
};
use bevy_ecs::prelude::*;

/// Exists in a game that [syncs](crate::sync) anything. Both functions get the room's entity.
#[derive(Resource, Clone, Copy)]
pub(crate) struct DirectionHooks {
    /// Runs before the app's entities and resources get changes.
    pub before_changes: fn(&mut World, Entity, &[Change]),
    /// Also learns whether the delta is replayed. Returns `true` if the app has its changes already.
    pub after_delta: fn(&mut World, Entity, &DeltaOutcome, bool) -> bool,
}

pub(in crate::replicate) fn announce(world: &mut World, room: Entity, changes: &[Change]) {
    if let Some(hooks) = world.get_resource::<DirectionHooks>() {
        (hooks.before_changes)(world, room, changes);
    }
}

/// Announces that a predicted spawn gets its real id. The app has its values already.
pub(in crate::replicate) fn announce_confirmed(world: &mut World, room: Entity, provisional: SharedId, id: SharedId) {
    if world.contains_resource::<DirectionHooks>() {
        let spawning = prediction::with_shown(world, room, |store| store.spawning(id, world.resource()));
        announce(world, room, &[Change::Despawn(provisional)]);
        announce(world, room, &spawning.unwrap_or_default());
    }
}

/// Returns `true` if an entry is this app's own delta, of which nothing more has to be shown.
pub(in crate::replicate) fn confirm(
    world: &mut World,
    room: Entity,
    accepted: &mut Accepted,
    is_replayed: bool,
) -> bool {
    let value = accepted.value.as_ref().filter(|_| accepted.name == Delta::NAME);
    let Some(outcome) = value.and_then(|value| value.downcast_ref::<DeltaOutcome>()) else { return false };
    let is_own = (world.resource::<DirectionHooks>().after_delta)(world, room, outcome, is_replayed);
    if is_own {
        prediction::absorb(world, room, &mut accepted.changes);
        replicas::show(world, room, &outcome.additions);
    }
    is_own
}
