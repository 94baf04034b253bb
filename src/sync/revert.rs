//! Takes back what this app has changed although it isn't the director, or what the room hasn't accepted.

use super::{
    Synced,
    watch::{self, Key, Noticed, Search},
};
use crate::{
    replicate::{SharedEntities, SharedIn, copies, prediction, revival},
    state::{Change, Owner, Portable, SharedChildOf, SharedId, Stamp, StateRegistry, Store},
};
use bevy_ecs::{change_detection::Tick, prelude::*};
use std::collections::BTreeSet;

/// Gives the app the room's state again. `sent` are its own changes that may not be part of that.
pub(super) fn revert(world: &mut World, room: Entity, since: Tick, sent: &[Change]) {
    let mut noticed = world.resource_mut::<Noticed>();
    let mut keys = std::mem::take(&mut noticed.removed);
    let mut ids = std::mem::take(&mut noticed.despawned);
    for change in sent {
        match change.kind() {
            Some(kind) => keys.push(Key { id: change.id(), kind }),
            None => _ = ids.insert(change.id()),
        }
    }
    watch::find(world, room, Search::ChangedAfter(since), &mut keys);
    if *world.resource::<Stamp>() == Stamp::default() {
        return keep_first_world(world, room, &ids, keys);
    }
    if !ids.is_empty() {
        bring_back(world, room, &ids);
        watch::find(world, room, Search::References, &mut keys);
    }
    // Children get their former parents before their new ones are despawned.
    revert_values(world, room, keys);
    copies::show(world, room, &Vec::from_iter(unknown(world, room, &ids).into_iter().map(Change::Despawn)));
    discard_spawns(world);
}

/// Despawns the synced entities that this app has spawned itself.
pub(super) fn discard_spawns(world: &mut World) {
    for entity in watch::take_spawned(world) {
        // Its parent may have been despawned first.
        let _ = world.try_despawn(entity);
    }
}

/// Maps all `Entity` fields again, because the entities that they name are new.
pub(super) fn renew_references(world: &mut World, room: Entity) {
    let mut keys = Vec::new();
    watch::find(world, room, Search::References, &mut keys);
    revert_values(world, room, keys);
}

/// The room has no world yet, so this app's own still has to become that. Only what handlers know is taken back.
fn keep_first_world(world: &mut World, room: Entity, ids: &BTreeSet<SharedId>, keys: Vec<Key>) {
    for id in unknown(world, room, ids) {
        let entity = world.get_mut::<SharedEntities>(room).and_then(|mut entities| entities.0.remove(&id));
        if let Some(mut entity) = entity.and_then(|entity| world.get_entity_mut(entity).ok()) {
            let entity = entity.remove::<(SharedId, SharedIn)>().id();
            world.resource_mut::<Noticed>().spawned.push(entity);
        }
    }
    bring_back(world, room, ids);
    revert_values(world, room, keys);
}

/// Returns the entities that the room doesn't have.
fn unknown(world: &World, room: Entity, ids: &BTreeSet<SharedId>) -> Vec<SharedId> {
    if ids.is_empty() {
        return Vec::new();
    }
    let unknown = |store: &Store| ids.iter().copied().filter(|id| !store.contains(*id)).collect();
    prediction::with_shown(world, room, unknown).unwrap_or_default()
}

fn bring_back(world: &mut World, room: Entity, ids: &BTreeSet<SharedId>) {
    let missing = ids.iter().copied().filter(|id| copies::find(world, room, *id).is_none()).collect();
    revival::revive(world, room, missing);
    // The others have only lost their marker.
    let kind = world.resource::<StateRegistry>().by_name(Synced::NAME).expect("the plugin registers it");
    revert_values(world, room, ids.iter().map(|id| Key { id: *id, kind }).collect());
}

fn revert_values(world: &mut World, room: Entity, mut keys: Vec<Key>) {
    if keys.is_empty() {
        return;
    }
    keys.sort();
    keys.dedup();
    let corrections =
        |store: &Store| Vec::from_iter(keys.iter().filter_map(|key| correction(world, room, store, *key)));
    let corrections = prediction::with_shown(world, room, corrections).unwrap_or_default();
    copies::show(world, room, &corrections);

    let child_of = world.resource::<StateRegistry>().by_name(SharedChildOf::NAME);
    for change in corrections.iter().filter(|it| matches!(it, Change::Remove { .. }) && it.kind() == child_of) {
        if let Some(child) = copies::find(world, room, change.id()) {
            world.entity_mut(child).remove::<ChildOf>();
        }
    }
}

/// Returns the change that gives the app the stored value, unless it has that.
fn correction(world: &World, room: Entity, store: &Store, Key { id, kind }: Key) -> Option<Change> {
    let of = world.resource::<StateRegistry>().get(kind);
    let stored = store.get(id, of.name);
    let entity = match id {
        SharedId::ROOM if of.is_opaque && stored.is_none() => return None,
        SharedId::ROOM => room,
        _ if !store.contains(id) || (of.stream.is_some() && store.has_any(id, Owner::NAME)) => return None,
        _ => copies::find(world, room, id)?,
    };
    let mut bytes = Vec::new();
    // A value that can't be encoded is local.
    let own = watch::read(world, entity, of, &mut bytes).ok()?.then_some(&*bytes);
    (own != stored.as_ref().map(|value| &*value.bytes)).then(|| Change::to(id, kind, stored))
}
