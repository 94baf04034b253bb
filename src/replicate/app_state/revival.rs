//! Brings back the entities that an app has despawned although they still exist in its room.

use super::{
    placing::{PlacedKey, Respawned},
    replicas,
};
use crate::{
    replicate::{
        SharedEntities, SharedIn,
        commands::prediction,
        entering::progress::{is_settled, with},
    },
    state::{Change, Portable, SharedId, StateRegistry, Store, Synced},
};
use bevy_ecs::{entity_disabling::Disabled, prelude::*};
use std::collections::BTreeSet;

/// The shared entities that the app has despawned itself, each with its room.
#[derive(Resource, Default)]
pub(in crate::replicate) struct Despawned {
    all: BTreeSet<(Entity, SharedId)>,
    /// Those that the room has changed since then.
    changed: BTreeSet<(Entity, SharedId)>,
    is_logged: bool,
}

impl Despawned {
    /// Warns once. That waits for the next frame, because an app may despawn everything at once, including the room.
    pub fn log(&mut self, rooms: &Query<&SharedEntities>) {
        self.all.retain(|(room, id)| rooms.get(*room).is_ok_and(|entities| entities.get(*id).is_some()));
        if let Some((_, id)) = self.all.first().filter(|_| !self.is_logged) {
            self.is_logged = true;
            tracing::warn!(
                "this app has despawned its replica of the shared entity {id}, which still exists for everybody else and \
                 returns when it changes; propose a command whose handler despawns it"
            );
        }
    }
}

pub(in crate::replicate) fn notice_despawn(
    removed: On<Remove<SharedIn>>,
    shared: Query<(&SharedId, &SharedIn), (Without<Synced>, Allow<Disabled>)>,
    rooms: Query<&SharedEntities>,
    mut despawned: ResMut<Despawned>,
) {
    if let Ok((&id, &SharedIn(room))) = shared.get(removed.entity)
        && rooms.get(room).is_ok_and(|entities| entities.get(id) == Some(removed.entity))
    {
        despawned.all.insert((room, id));
    }
}

pub(in crate::replicate) fn notice_changes(world: &mut World, room: Entity, changes: &[Change]) {
    let Some(Despawned { all, changed, .. }) = world.get_resource_mut().map(Mut::into_inner) else { return };
    if !all.is_empty() {
        changed.extend(changes.iter().map(|change| (room, change.id())).filter(|key| all.contains(key)));
    }
}

/// Brings them all back before a shared state changes, because `DespawnOnExit` has probably removed them.
pub(in crate::replicate) fn revive_all(world: &mut World, room: Entity) {
    let Despawned { all, changed, .. } = world.resource_mut::<Despawned>().into_inner();
    changed.extend(all.iter().filter(|(of, _)| *of == room));
    revive_changed(world, room);
}

pub(in crate::replicate) fn revive_changed(world: &mut World, room: Entity) {
    if world.resource::<Despawned>().changed.is_empty() || !is_settled(world, room) {
        return;
    }
    let Despawned { all, changed, .. } = world.resource_mut::<Despawned>().into_inner();
    let changed = changed.extract_if(.., |(of, _)| *of == room);
    let ids = changed.filter(|key| all.remove(key)).map(|(_, id)| id).collect();
    if let Some(store) = prediction::with_shown(world, room, Store::clone) {
        revive(world, room, &store, ids);
    }
}

/// Spawns those of these entities that a state has and the app lacks.
pub(crate) fn revive(world: &mut World, room: Entity, store: &Store, ids: BTreeSet<SharedId>) {
    // Only loading the level gives a placed entity its local components.
    if ids.iter().any(|id| store.has_any(*id, PlacedKey::NAME)) {
        load_level_again(world, room);
    }
    spawn_again(world, room, store, ids);
}

pub(in crate::replicate) fn load_level_again(world: &mut World, room: Entity) {
    let store = prediction::with_shown(world, room, Store::clone).unwrap_or_default();
    let placed = BTreeSet::from_iter(store.ids().filter(|id| store.has_any(*id, PlacedKey::NAME)));
    replicas::show(world, room, &Vec::from_iter(placed.iter().copied().map(Change::Despawn)));
    spawn_again(world, room, &store, placed);
    world.trigger(Respawned { room });
}

fn spawn_again(world: &mut World, room: Entity, store: &Store, mut ids: BTreeSet<SharedId>) {
    ids.retain(|id| replicas::find(world, room, *id).is_none());
    with(world, room, |entities: &mut SharedEntities| ids.iter().for_each(|id| _ = entities.0.remove(id)));
    let registry = world.resource::<StateRegistry>();
    let existing = ids.iter().filter(|id| store.contains(**id));
    let changes = Vec::from_iter(existing.flat_map(|id| store.spawning(*id, registry)));
    replicas::show(world, room, &changes);
    #[cfg(debug_assertions)]
    super::local_changes::excuse(world);
}
