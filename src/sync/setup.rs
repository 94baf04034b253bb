//! Makes a game's own start-up systems its level.

use super::{
    SyncAppExt, SyncSystems,
    watch::{self, Noticed},
};
use crate::{
    realtime::{LoadLevel, Placed, RealtimeAppExt, Scenery, SharedLevel, is_director},
    state::{StateRegistry, ValueRef},
};
use bevy_app::prelude::*;
use bevy_ecs::{
    entity::EntityHashSet,
    entity_disabling::Disabled,
    prelude::*,
    resource::IsResource,
    system::{SystemId, SystemIdMarker},
};
use bevy_reflect::Reflect;
use std::collections::BTreeMap;

#[derive(Resource, Default)]
struct Setups {
    systems: Vec<SystemId>,
    /// The synced resources that they have changed in this app. Nobody directs while a level loads, so that is taken back.
    written: EncodedResources,
}

/// By their types' numbers.
type EncodedResources = BTreeMap<usize, Vec<u8>>;

/// The round of the level for which a director has repeated those changes. The first delta has those of round zero.
#[derive(Resource, Reflect, Default)]
struct SetUpRound(u32);

pub(super) fn register(app: &mut App, setup: SystemId) {
    if !app.world().contains_resource::<Setups>() {
        let is_due = |level: Res<SharedLevel>, done: Res<SetUpRound>| level.round != done.0;
        app.share_levels().init_resource::<Setups>().init_resource::<SetUpRound>().sync_resource::<SetUpRound>();
        app.add_systems(
            PreUpdate,
            repeat_writes
                .run_if(is_director)
                .run_if(is_due)
                .in_set(SyncSystems::Begin)
                .before(super::direction::begin_frame),
        );
        app.add_observer(|load: On<LoadLevel>, mut commands: Commands| {
            commands.queue(run_setups);
            commands.queue(load.finish(""));
        });
    }
    app.world_mut().resource_mut::<Setups>().systems.push(setup);
}

fn run_setups(world: &mut World) -> Result {
    let mut entities =
        world.query_filtered::<Entity, (Without<IsResource>, Without<SystemIdMarker>, Allow<Disabled>)>();
    let before: EntityHashSet = entities.iter(world).collect();
    let resources = encode_resources(world);
    let earlier = std::mem::take(&mut world.resource_mut::<Noticed>().spawned);
    for setup in world.resource::<Setups>().systems.clone() {
        world.run_system(setup)?;
    }
    for (number, entity) in watch::take_spawned(world).into_iter().enumerate() {
        world.entity_mut(entity).insert(Placed::key(number.to_string()));
    }
    world.resource_mut::<Noticed>().spawned = earlier;
    let new: Vec<_> = entities.iter(world).filter(|entity| !before.contains(entity)).map(|it| (it, Scenery)).collect();
    world.insert_batch(new);

    let mut written = encode_resources(world);
    written.retain(|kind, bytes| resources.get(kind) != Some(bytes));
    world.resource_mut::<Setups>().written = written;
    Ok(())
}

fn encode_resources(world: &World) -> EncodedResources {
    let synced = world.resource::<StateRegistry>().types().filter(|(_, of)| of.is_synced && of.is_resource);
    let encoded = synced.filter_map(|(kind, of)| {
        let mut bytes = Vec::new();
        of.access.encode(world, Entity::PLACEHOLDER, &mut bytes).ok()?.then_some((kind, bytes))
    });
    encoded.collect()
}

fn repeat_writes(world: &mut World) {
    let types = world.resource::<StateRegistry>().shared_types();
    for (kind, bytes) in world.resource::<Setups>().written.clone() {
        types[kind].access.set(world, Entity::PLACEHOLDER, ValueRef { version: types[kind].version, bytes: &bytes });
    }
    world.resource_mut::<SetUpRound>().0 = world.resource::<SharedLevel>().round;
}
