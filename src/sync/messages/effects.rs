//! Sounds and effects that the director spawns once for everybody, and that each app then plays by itself.

use crate::{
    realtime::watch::Unsynced,
    state::{Arrival, StateRegistry, ValueRef},
    sync::{SyncAppExt, directing::journal::Journal, values::codec, watch},
};
use bevy_app::App;
use bevy_ecs::{bundle::BundleScratch, prelude::*, world::DeferredWorld};
use bevy_reflect::Reflect;

/// Marks a sound or a visual effect that the [director](crate::sync) spawns, and that every app then plays by itself.
///
/// When the director spawns an entity with this marker, every other app spawns an entity with the same
/// [synced](SyncAppExt::sync) components and the same parent. The spawn keeps its order among the synced events of that
/// frame. Spawn the entity with all of its components at once.
///
/// Later changes aren't shared, so each app's own systems have to animate and despawn the entity. A player who joins
/// later doesn't get the entity.
///
/// ```
/// # use bevy::prelude::*;
/// # use bevy_quorum::game::*;
/// #[derive(Component, Reflect)]
/// struct Sparks(Timer);
///
/// fn explode(mut commands: Commands) {
///     commands.spawn((Sparks(Timer::from_seconds(0.3, TimerMode::Once)), Transform::default(), SyncedOnce));
/// }
///
/// // For sounds, sync `AudioPlayer` and `PlaybackSettings`.
/// App::new().add_plugins(QuorumPlugins).sync::<Sparks>().sync::<Transform>();
/// ```
#[derive(Component, Clone, Copy, Debug, Default)]
pub struct SyncedOnce;

/// Marks such an entity in the other apps.
#[derive(Component)]
pub(in crate::sync) struct ReceivedEffect;

#[derive(Event, Reflect)]
struct SyncedEffect {
    /// The components, each with its type's key.
    values: Vec<(u32, Vec<u8>)>,
    parent: Entity,
    #[reflect(ignore)]
    is_own: bool,
}

pub(super) fn plugin(app: &mut App) {
    app.sync_event::<SyncedEffect>().add_observer(note_spawn).add_observer(note_arrival);
}

fn note_spawn(added: On<Add<SyncedOnce>>, mut world: DeferredWorld) {
    let entity = added.entity;
    #[cfg(debug_assertions)]
    let components = world.entity(entity).archetype().components().to_vec();
    world.commands().queue(move |world: &mut World| {
        #[cfg(debug_assertions)]
        crate::sync::checks::values::review_effect(world, entity, &components);
        // In a guest, the event only keeps it from getting the director's too, as it would from the same `OnEnter` system.
        let values = if world.resource::<Journal>().is_recording() { encode(world, entity) } else { Vec::new() };
        let parent = world.get::<ChildOf>(entity).map_or(Entity::PLACEHOLDER, ChildOf::parent);
        world.trigger(SyncedEffect { values, parent, is_own: true });
    });
}

fn encode(world: &World, entity: Entity) -> Vec<(u32, Vec<u8>)> {
    let unsynced = world.get::<Unsynced>(entity);
    let types = world.resource::<StateRegistry>().types().map(|(_, of)| of);
    let synced = types.filter(|of| of.is_synced && !of.is_resource && unsynced.is_none_or(|it| !it.has(of.type_id)));
    let encoded = synced.filter_map(|of| {
        let mut bytes = Vec::new();
        let exists = watch::read(world, entity, of, &mut bytes);
        let exists = exists.inspect_err(|_| codec::log_unencodable(of.layout.type_name)).ok()?;
        exists.then_some((of.key(), bytes))
    });
    encoded.collect()
}

fn note_arrival(effect: On<SyncedEffect>, mut commands: Commands) {
    if !effect.is_own {
        let values = effect.values.clone();
        let parent = effect.parent;
        commands.queue(move |world: &mut World| spawn(world, &values, parent));
    }
}

fn spawn(world: &mut World, values: &[(u32, Vec<u8>)], parent: Entity) {
    let types = world.resource::<StateRegistry>().shared_types();
    let has_parent = world.get_entity(parent).is_ok();
    let entity = world.spawn(ReceivedEffect).id();
    let mut scratch = BundleScratch::default();
    let mut arrival = Arrival::new(world, entity, &mut scratch);
    for of in types.iter().filter(|of| of.is_synced && !of.is_resource) {
        if let Some((_, bytes)) = values.iter().find(|(key, _)| *key == of.key()) {
            of.access.arrive(&mut arrival, ValueRef { version: of.version, bytes });
        }
    }
    if has_parent {
        arrival.add(ChildOf(parent));
    }
    arrival.finish();
}
