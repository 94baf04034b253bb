//! Records in which order the director's systems spawn, trigger and despawn, and what a despawned entity was like.

use crate::{
    realtime::{Placed, RuleWrites, Teleport, tokens, tokens::PassingTokens},
    replicate::{SharedIn, app_state::replicas},
    state::{Mine, Owner, Portable, SharedChildOf, SharedId, StateRegistry, Synced},
    sync::{
        direction::Direction,
        messages::{Outgoing, events::EVENTS_MAX},
        watch::{self, Key, Noticed, Unsynced},
    },
};
use bevy_ecs::{change_detection::Tick, entity_disabling::Disabled, prelude::*, world::DeferredWorld};
use std::collections::BTreeSet;

/// From this many entries in one step on, the entities that have come and gone within it are forgotten.
const ENTRIES_MAX: usize = 64 * 1024;

/// What has happened since the last step.
#[derive(Resource, Default)]
pub(in crate::sync) struct Journal {
    /// The id for the next spawn. `None` while this app doesn't direct.
    next_id: Option<SharedId>,
    entries: Vec<Entry>,
    /// The number of events since the last delta.
    events: usize,
    /// The number of entries that were left when some were last forgotten.
    kept: usize,
}

pub(super) enum Entry {
    Spawn {
        entity: Entity,
        id: SharedId,
    },
    /// It has the encoded values that have changed in this step. The entity may only have lost its marker.
    Despawn {
        entity: Entity,
        id: SharedId,
        values: Vec<(Key, Vec<u8>)>,
    },
    Event(Outgoing),
    /// A rule has given this entity another owner.
    Gift(Entity),
    Transition,
    Teleport(SharedId),
}

impl Journal {
    pub fn is_recording(&self) -> bool {
        self.next_id.is_some()
    }

    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn add_event(&mut self, event: impl FnOnce() -> Option<Outgoing>) {
        if self.events < EVENTS_MAX {
            self.events += 1;
            self.entries.extend(event().map(Entry::Event));
        }
    }

    pub fn add_transition(&mut self) {
        self.entries.push(Entry::Transition);
    }

    pub(super) fn take(&mut self) -> Vec<Entry> {
        self.kept = 0;
        std::mem::take(&mut self.entries)
    }

    pub(super) fn begin_delta(&mut self) {
        self.events = 0;
    }

    /// A new entity gets its id at once, so that events and the last values of others can name it.
    fn add_spawn(&mut self, entity: Entity, tokens: &mut PassingTokens) {
        if let Some(id) = self.next_id.filter(|_| !tokens.0.contains_key(&entity)) {
            self.next_id = Some(SharedId(id.0 + 1));
            self.entries.push(Entry::Spawn { entity, id });
            tokens.0.insert(entity, id.0);
        }
    }
}

/// Begins with the entities that the app has spawned before it directed.
pub(super) fn start(world: &mut World, first_id: SharedId) {
    let mut journal = Journal { next_id: Some(first_id), ..Journal::default() };
    let mut tokens = PassingTokens::default();
    world.resource::<Noticed>().spawned.iter().for_each(|entity| journal.add_spawn(*entity, &mut tokens));
    world.insert_resource(journal);
    world.insert_resource(tokens);
}

pub(in crate::sync) fn stop(world: &mut World) {
    world.insert_resource(Journal::default());
    world.insert_resource(PassingTokens::default());
    world.insert_resource(RuleWrites::default());
}

pub(in crate::sync) fn note_spawn(
    added: On<Add<Synced>>,
    local: Query<(), (Without<SharedIn>, Allow<Disabled>)>,
    mut journal: ResMut<Journal>,
    mut tokens: ResMut<PassingTokens>,
) {
    if local.contains(added.entity) {
        journal.add_spawn(added.entity, &mut tokens);
    }
}

pub(in crate::sync) fn note_owner(
    inserted: On<Insert<Owner>>,
    shared: Query<&Owner, (With<Synced>, With<SharedId>, Allow<Disabled>)>,
    mut journal: ResMut<Journal>,
) {
    if journal.is_recording() && shared.get(inserted.entity).is_ok_and(Owner::is_new) {
        journal.entries.push(Entry::Gift(inserted.entity));
    }
}

/// Runs while the entity still has all of its components.
pub(in crate::sync) fn note_despawn(removed: On<Remove<Synced>>, mut world: DeferredWorld) {
    let entity = removed.entity;
    let Direction { tenure: Some(tenure), since, .. } = world.resource() else { return };
    let (id, since) = match world.get::<SharedId>(entity) {
        Some(&id) if replicas::find(&world, tenure.room, id) == Some(entity) => (id, Some(*since)),
        None if world.get::<Placed>(entity).is_none() => {
            let Some(&token) = world.resource::<PassingTokens>().0.get(&entity) else { return };
            (SharedId(token), None)
        }
        // The room itself despawns it.
        _ => return,
    };
    let values = last_values(&world, entity, id, since);
    let token = tokens::of(&world, entity);
    world.resource_mut::<PassingTokens>().0.insert(entity, token);
    let mut journal = world.resource_mut::<Journal>();
    journal.entries.push(Entry::Despawn { entity, id, values });
    if journal.entries.len() >= ENTRIES_MAX.max(2 * journal.kept) {
        forget_passing_entities(&mut world);
    }
}

/// Encodes an entity's values that have changed after a tick, or all of a new one's.
fn last_values(world: &World, entity: Entity, id: SharedId, since: Option<Tick>) -> Vec<(Key, Vec<u8>)> {
    let registry = world.resource::<StateRegistry>();
    let Ok(entity) = world.get_entity(entity) else { return Vec::new() };
    let is_others = entity.contains::<Owner>() && !entity.contains::<Mine>();
    let changed = entity.archetype().components().iter().filter_map(|component| {
        let kind = registry.by_type(world.components().get_info(*component)?.type_id()?)?;
        let of = Some(registry.get(kind)).filter(|of| entity.get::<Unsynced>().is_none_or(|it| !it.has(of.type_id)))?;
        let Some(since) = since else { return (of.suits_deltas(id) && of.name != Owner::NAME).then_some(kind) };
        let has_changed = entity.get_change_ticks_by_id(*component)?.is_changed(since, world.read_change_tick());
        (of.is_synced && has_changed && !(is_others && of.stream.is_some())).then_some(kind)
    });
    let parent = registry.by_name(SharedChildOf::NAME).filter(|_| since.is_none());
    let encode = |kind: usize| {
        let mut bytes = Vec::new();
        watch::read(world, entity.id(), registry.get(kind), &mut bytes).ok()?.then_some((Key { id, kind }, bytes))
    };
    BTreeSet::from_iter(changed.chain(parent)).into_iter().filter_map(encode).collect()
}

fn forget_passing_entities(world: &mut DeferredWorld) {
    let mut entries = std::mem::take(&mut world.resource_mut::<Journal>().entries);
    let spawned =
        entries.iter().filter_map(|it| if let Entry::Spawn { entity, .. } = it { Some(*entity) } else { None });
    let gone = BTreeSet::from_iter(spawned.filter(|entity| world.get_entity(*entity).is_err()));
    entries.retain(
        |it| !matches!(it, Entry::Spawn { entity, .. } | Entry::Despawn { entity, .. } if gone.contains(entity)),
    );
    world.resource_mut::<PassingTokens>().0.retain(|entity, _| !gone.contains(entity));
    let mut journal = world.resource_mut::<Journal>();
    journal.kept = entries.len();
    journal.entries = entries;
}

/// A stream reports the jumps of an entity with an owner.
pub(super) fn note_teleports(world: &mut World) {
    let note = |jumped: Query<&SharedId, (With<Teleport>, With<Synced>, Without<Owner>)>,
                mut journal: ResMut<Journal>| {
        journal.entries.extend(jumped.iter().copied().map(Entry::Teleport));
    };
    _ = world.run_system_cached(note);
}
