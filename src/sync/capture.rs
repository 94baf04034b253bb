//! Turns what the director's systems have done into changes of the shared state.

use super::{
    Synced,
    tenure::Tenure,
    watch::{self, Key, Noticed, Search},
};
use crate::{
    realtime::{Directed, Takeable},
    replicate::{SharedEntities, SharedIn, app_state::replicas},
    state::{Cause, Change, Owner, Portable, SharedChildOf, SharedId, StateRegistry, Value, ValueType},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;

impl Tenure {
    /// Returns the spawns, the changed values and the despawns, each ordered by entity.
    pub fn capture(&mut self, world: &mut World, search: Search) -> Vec<Change> {
        let search = widened(world, search);
        let mut keys = Vec::new();
        let mut changes = self.share_spawns(world, &mut keys);
        let despawns = self.forget_despawns(world);
        keys.append(&mut world.resource_mut::<Noticed>().removed);
        watch::find(world, self.room, search, &mut keys);
        let mut values = self.encode(world, keys);

        let mut ownerships = Vec::new();
        let types = world.resource::<StateRegistry>().shared_types();
        for change in &values {
            let of = change.kind().map(|kind| &*types[kind]).filter(|of| !of.is_opaque);
            if let Some(of) = of
                && let Some(entity) = replicas::find(world, self.room, change.id())
            {
                self.follow_value(world, entity, of, change, &mut ownerships);
            }
        }
        if !ownerships.is_empty() {
            values.extend(self.encode(world, ownerships));
            values.sort_by_key(|change| (change.id(), change.kind()));
            values.dedup_by_key(|change| (change.id(), change.kind()));
        }
        changes.extend(values);
        changes.extend(despawns);
        changes
    }

    /// Gives the new entities their ids. All of their registered components are shared, also those that only handlers change.
    fn share_spawns(&mut self, world: &mut World, keys: &mut Vec<Key>) -> Vec<Change> {
        let mut spawns = Vec::new();
        for entity in watch::take_spawned(world) {
            let Some(mut entities) = world.get_mut::<SharedEntities>(self.room) else { break };
            let id = self.next_id;
            self.next_id = SharedId(id.0 + 1);
            entities.0.insert(id, entity);
            spawns.push(Change::Spawn(id));
            let Ok(mut new) = world.get_entity_mut(entity) else { continue };
            let directed = new.contains::<Directed>().then(|| Owner::adoptable(self.node));
            let shared = (id, SharedIn(self.room));
            match new.get::<Owner>().cloned().or(directed) {
                Some(owner) => new.insert((shared, owner.predicted())),
                None => new.insert(shared),
            };
            let registry = world.resource::<StateRegistry>();
            let Ok(new) = world.get_entity(entity) else { continue };
            let types =
                new.archetype().components().iter().filter_map(|it| world.components().get_info(*it)?.type_id());
            let kinds =
                types.filter_map(|type_id| registry.by_type(type_id)).chain(registry.by_name(SharedChildOf::NAME));
            keys.extend(kinds.filter(|kind| registry.get(*kind).suits_deltas(id)).map(|kind| Key { id, kind }));
        }
        spawns
    }

    /// An entity that has only lost its marker stays in this app.
    fn forget_despawns(&self, world: &mut World) -> Vec<Change> {
        let mut despawns = Vec::new();
        for id in std::mem::take(&mut world.resource_mut::<Noticed>().despawned) {
            let entity = replicas::find(world, self.room, id);
            // A handler may have removed the marker, or a system may have put it back.
            if !self.expected.has_any(id, Synced::NAME) || entity.is_some_and(|it| world.get::<Synced>(it).is_some()) {
                continue;
            }
            if let Some(mut entities) = world.get_mut::<SharedEntities>(self.room) {
                entities.0.remove(&id);
            }
            if let Some(entity) = entity {
                world.entity_mut(entity).remove::<(SharedId, SharedIn, Owner)>();
            }
            despawns.push(Change::Despawn(id));
        }
        despawns
    }

    /// Returns the changes for those of these values that differ from the room's.
    fn encode(&mut self, world: &World, mut keys: Vec<Key>) -> Vec<Change> {
        let Some(entities) = world.get::<SharedEntities>(self.room) else { return Vec::new() };
        let registry = world.resource::<StateRegistry>();
        let mut bytes = Vec::new();
        let mut ranges = Vec::with_capacity(keys.len());
        keys.sort();
        keys.dedup();
        for key in keys {
            let of = registry.get(key.kind);
            let entity = if of.is_resource { Some(self.room) } else { entities.get(key.id) };
            let Some(entity) = entity.filter(|_| !self.is_streamed(key.id, of)) else { continue };
            let start = bytes.len();
            match watch::read(world, entity, of, &mut bytes) {
                Ok(exists) if !self.expects(key.id, of, exists.then(|| &bytes[start..])) => {
                    ranges.push((key, exists.then_some(start..bytes.len())));
                    continue;
                }
                Err(_) if self.unencodable.insert(key.kind) => super::log_unencodable(of.layout.type_name),
                _ => {}
            }
            bytes.truncate(start);
        }
        let bytes = Bytes::from(bytes);
        let changes = ranges.into_iter().map(|(Key { id, kind }, range)| {
            let version = registry.get(kind).version;
            Change::to(id, kind, range.map(|range| Value { version, bytes: bytes.slice(range) }))
        });
        changes.collect()
    }

    /// Does for this app's entity what showing a parent or a streamed value does for the others'.
    fn follow_value(&self, world: &mut World, entity: Entity, of: &ValueType, change: &Change, keys: &mut Vec<Key>) {
        if of.name == SharedChildOf::NAME {
            return follow_parent(world, entity);
        }
        let Some(stream) = &of.stream else { return };
        let Change::Set { id, value, .. } = change else {
            stream.divert(world, entity, Cause::Handler, None);
            return;
        };
        stream.divert(world, entity, Cause::Handler, Some(&|| of.access.decode(value.as_ref())));
        // It has begun to move. Until then, it costs nothing, however many of them a world has.
        if self.expected.has_any(*id, of.name) {
            let mut moving = world.entity_mut(entity);
            let owner = Owner::adoptable(self.node).predicted();
            match moving.contains::<Takeable>() {
                true => moving.insert(owner),
                false => moving.insert((owner, Directed)),
            };
            let registry = world.resource::<StateRegistry>();
            let kinds = [Owner::NAME, Directed::NAME].into_iter().filter_map(|name| registry.by_name(name));
            keys.extend(kinds.map(|kind| Key { id: *id, kind }));
        }
    }
}

/// Unchanged values may already refer to an older entity that is only now shared, and it may have shared children.
fn widened(world: &World, search: Search) -> Search {
    let Search::ChangedAfter(since) = search else { return search };
    let mut marked = world.resource::<Noticed>().spawned.iter().filter_map(|entity| world.get_entity(*entity).ok());
    if marked.all(|entity| entity.spawn_tick().is_newer_than(since, world.read_change_tick())) {
        search
    } else {
        Search::All
    }
}

fn follow_parent(world: &mut World, entity: Entity) {
    if let Some(parent) = watch::shared_parent(world, entity) {
        world.entity_mut(entity).insert(parent);
        return;
    }
    // Removing the shared parent also removes Bevy's, which may be a local entity by now.
    let local = world.get::<ChildOf>(entity).cloned();
    world.entity_mut(entity).remove::<SharedChildOf>();
    if let Some((local, mut child)) = local.zip(world.get_entity_mut(entity).ok()) {
        child.insert(local);
    }
}
