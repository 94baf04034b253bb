//! Despawns the replicas of a room that the app has left. Those of a very large room go over several frames.

use crate::{
    replicate::{AppWaker, ApplyBudget, Room, SharedEntities, SharedIn},
    state::{Owner, Synced},
};
use bevy_ecs::{entity_disabling::Disabled, prelude::*};
use web_time::Instant;

/// The most replicas that are despawned together with their room.
const AT_ONCE_MAX: usize = 50_000;
/// The number of despawns after which the time is checked.
const BATCH: usize = 1_000;

/// The replicas that have yet to be despawned. There are none while the app is in a room.
#[derive(Resource)]
pub(in crate::replicate) struct Leftovers(Vec<Entity>);

pub(in crate::replicate) fn begin(
    removed: On<Discard<SharedEntities>>,
    rooms: Query<&SharedEntities>,
    mut commands: Commands,
) {
    let Ok(entities) = rooms.get(removed.entity) else { return };
    let room = removed.entity;
    let replicas = Vec::from_iter(entities.0.values().copied());
    commands.queue(move |world: &mut World| {
        if replicas.len() <= AT_ONCE_MAX || world.query::<&Room>().iter(world).next().is_some() {
            return despawn(world, replicas);
        }
        // The game's systems would go on steering these.
        let mut steered =
            world.query_filtered::<(Entity, &SharedIn), (Or<(With<Owner>, With<Synced>)>, Allow<Disabled>)>();
        let steered = steered.iter(world).filter(|(_, of)| of.0 == room).map(|(replica, _)| replica).collect();
        finish(world);
        world.insert_resource(Leftovers(replicas));
        despawn(world, steered);
        world.get_resource::<AppWaker>().inspect(|waker| waker.wake());
    });
}

/// Queues the exclusive work as a command. An exclusive system would hold up every frame.
pub(in crate::replicate) fn queue_more(mut commands: Commands) {
    commands.queue(despawn_more);
}

fn despawn_more(world: &mut World) {
    let start = Instant::now();
    while let Some(Leftovers(replicas)) = world.get_resource_mut().map(Mut::into_inner) {
        let Some(rest) = replicas.len().checked_sub(BATCH) else { return finish(world) };
        let batch = replicas.split_off(rest);
        despawn(world, batch);
        if start.elapsed() >= world.resource::<ApplyBudget>().0 {
            world.get_resource::<AppWaker>().inspect(|waker| waker.wake());
            return;
        }
    }
}

/// Despawns all that are left, so that they never mix with the next room's.
pub(in crate::replicate) fn finish(world: &mut World) {
    if let Some(Leftovers(replicas)) = world.remove_resource() {
        despawn(world, replicas);
    }
}

fn despawn(world: &mut World, replicas: Vec<Entity>) {
    for replica in replicas {
        // It may have gone with its parent.
        let _ = world.try_despawn(replica);
    }
}
