//! Takes back what this app has changed although it isn't the director, or what the room hasn't accepted.

use super::{
    Synced,
    ahead::Touched,
    direction::Direction,
    watch::{self, Key, Noticed, Search, Watchers},
};
use crate::{
    replicate::{
        SharedEntities, SharedIn,
        app_state::{replicas, revival, shared_state::PrimaryRoom},
    },
    state::{Change, Owner, Portable, SharedChildOf, SharedId, Stamp, StateRegistry, Store},
};
use bevy_ecs::prelude::*;
use std::collections::BTreeSet;

/// What becomes of the synced components that only this app has given an entity.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Additions {
    Remove,
    /// Observers complete what a handler spawns in every app, and no director may have committed that yet.
    KeepOnHandlersEntities,
}

/// Gives the app this state again, where its own systems have changed something, and in what is `touched`.
pub(super) fn revert(world: &mut World, room: Entity, store: &Store, touched: Touched, additions: Additions) {
    let mut noticed = world.resource_mut::<Noticed>();
    let mut keys = std::mem::take(&mut noticed.removed);
    let mut ids = touched.ids;
    ids.append(&mut noticed.despawned);
    watch::find(world, room, Search::ChangedAfter(world.resource::<Direction>().since), &mut keys);
    let registry = world.resource::<StateRegistry>();
    if additions == Additions::KeepOnHandlersEntities {
        keys.retain(|key| store.has_any(key.id, registry.get(key.kind).name) || store.is_directors_spawn(key.id));
    }
    let rests = rests(store, &touched.keys, registry);
    keys.extend(touched.keys);
    if *world.resource::<Stamp>() == Stamp::default() {
        return keep_first_world(world, room, store, &ids, keys);
    }
    if !ids.is_empty() {
        bring_back(world, room, store, &ids);
        keys.extend(references(world, store));
    }
    // Children get their former parents before their new ones are despawned.
    revert_values(world, room, store, keys);
    replicas::show(world, room, &rests);
    let unknown = ids.into_iter().filter(|id| !store.contains(*id));
    replicas::show(world, room, &Vec::from_iter(unknown.map(Change::Despawn)));
    discard_spawns(world);
}

/// Returns the stored values of streams with an owner. A delta can only have changed the parts that samples leave out.
fn rests(store: &Store, keys: &[Key], registry: &StateRegistry) -> Vec<Change> {
    let streamed =
        keys.iter().filter(|key| registry.get(key.kind).stream.is_some() && store.has_any(key.id, Owner::NAME));
    let stored =
        |&Key { id, kind }: &Key| Some(Change::Set { id, kind, value: store.get(id, registry.get(kind).name)? });
    BTreeSet::from_iter(streamed).into_iter().filter_map(stored).collect()
}

/// Despawns the synced entities that this app has spawned itself.
pub(super) fn discard_spawns(world: &mut World) {
    let spawned = watch::take_spawned(world);
    super::heroes::rescue_from(world, &spawned);
    for entity in spawned {
        // Its parent may have been despawned first.
        let _ = world.try_despawn(entity);
    }
}

/// The spawns that aren't shared yet belong to the match that this app leaves, unless that has never begun.
pub(super) fn discard_on_leaving(
    left: On<Discard<SharedEntities>>,
    primary: Res<PrimaryRoom>,
    stamp: Res<Stamp>,
    mut commands: Commands,
) {
    if primary.0 == Some(left.entity) && *stamp != Stamp::default() {
        commands.queue(discard_spawns);
    }
}

/// Maps all `Entity` fields again, because the entities that they name are new.
pub(super) fn renew_references(world: &mut World, room: Entity, store: &Store) {
    revert_values(world, room, store, references(world, store));
}

/// Returns the room's values that may contain an `Entity`.
fn references(world: &World, store: &Store) -> Vec<Key> {
    let registry = world.resource::<StateRegistry>();
    let kinds = &world.resource::<Watchers>().with_entities;
    let all = kinds.iter().flat_map(|&kind| store.ids().map(move |id| Key { id, kind }));
    all.filter(|key| store.has_any(key.id, registry.get(key.kind).name)).collect()
}

/// The room has no world yet, so this app's own still has to become that. Only what handlers know is taken back.
fn keep_first_world(world: &mut World, room: Entity, store: &Store, ids: &BTreeSet<SharedId>, keys: Vec<Key>) {
    for id in ids.iter().filter(|id| !store.contains(**id)) {
        let entity = world.get_mut::<SharedEntities>(room).and_then(|mut entities| entities.0.remove(id));
        if let Some(mut entity) = entity.and_then(|entity| world.get_entity_mut(entity).ok()) {
            let entity = entity.remove::<(SharedId, SharedIn)>().id();
            world.resource_mut::<Noticed>().spawned.push(entity);
        }
    }
    bring_back(world, room, store, ids);
    revert_values(world, room, store, keys);
}

fn bring_back(world: &mut World, room: Entity, store: &Store, ids: &BTreeSet<SharedId>) {
    let missing = ids.iter().copied().filter(|id| store.contains(*id) && replicas::find(world, room, *id).is_none());
    revival::revive(world, room, store, missing.collect());
    // The others have only lost their marker.
    let kind = world.resource::<StateRegistry>().by_name(Synced::NAME).expect("the plugin registers it");
    revert_values(world, room, store, ids.iter().map(|id| Key { id: *id, kind }).collect());
}

fn revert_values(world: &mut World, room: Entity, store: &Store, mut keys: Vec<Key>) {
    if keys.is_empty() {
        return;
    }
    keys.sort();
    keys.dedup();
    let mut bytes = Vec::new();
    let corrections = Vec::from_iter(keys.iter().filter_map(|key| correction(world, room, store, *key, &mut bytes)));
    replicas::show(world, room, &corrections);

    let child_of = world.resource::<StateRegistry>().by_name(SharedChildOf::NAME);
    for change in corrections.iter().filter(|it| matches!(it, Change::Remove { .. }) && it.kind() == child_of) {
        if let Some(child) = replicas::find(world, room, change.id()) {
            world.entity_mut(child).remove::<ChildOf>();
        }
    }
}

/// Returns the change that gives the app the stored value, unless it has that.
fn correction(
    world: &World,
    room: Entity,
    store: &Store,
    Key { id, kind }: Key,
    bytes: &mut Vec<u8>,
) -> Option<Change> {
    let of = world.resource::<StateRegistry>().get(kind);
    let stored = store.get_ref(id, of.name);
    let entity = match id {
        SharedId::ROOM if of.is_opaque && stored.is_none() => return None,
        SharedId::ROOM => room,
        _ if (stored.is_none() && !store.contains(id)) || (of.stream.is_some() && store.has_any(id, Owner::NAME)) => {
            return None;
        }
        _ => replicas::find(world, room, id)?,
    };
    bytes.clear();
    // A value that can't be encoded is local.
    let own = watch::read(world, entity, of, bytes).ok()?.then_some(bytes.as_slice());
    (own != stored.map(|value| value.bytes)).then(|| Change::to(id, kind, store.get(id, of.name)))
}
