//! Gives the entities of this build's setup the keys that they have in the world, and gives the world what is new in them.

use super::record::{self, Identity, SetupRecord, Spawned, Thing};
use crate::{
    migrate::type_hashes::TypeHashes,
    realtime::{LoadLevel, Placed, SharedLevel, extension, tokens},
    replicate::{app_state::shared_state::PrimaryRoom, commands::prediction},
    room::StateError,
    state::{StateRegistry, Value, ValueType},
    sync::{names, recognition::Traits, updates},
};
use bevy_ecs::prelude::*;
use std::collections::BTreeMap;

/// What this app's setup has spawned in the present round.
#[derive(Resource, Default)]
pub(super) struct OwnSetup {
    /// `None` unless the world's entities are these.
    round: Option<u32>,
    /// Set while another app may still place another file.
    file: Option<u64>,
    signature: u64,
    things: Vec<Thing>,
    /// The components that an update has added to the world's entities.
    additions: Vec<Addition>,
}

#[derive(Clone)]
struct Addition {
    entity: Entity,
    kind: usize,
    value: Value,
}

/// Places the entities that the setup has just spawned, and finishes loading the level.
///
/// # Errors
/// Returns an error if it isn't clear which of them is which of the world's.
pub(super) fn place(world: &mut World, load: LoadLevel, entities: &[Entity]) -> Result<(), StateError> {
    let spawned = Vec::from_iter(entities.iter().map(|entity| describe(world, *entity)));
    let signature = record::signature(&spawned, updates::edition(world));
    let level = world.resource::<SharedLevel>().clone();
    let is_recorded = world.resource::<SetupRecord>().round == Some(level.round);
    let mut identities = if is_recorded { recognise(world, &spawned)? } else { record::in_order(&spawned) };
    give_keys(world, &spawned, &identities);

    let mut file = (!is_recorded).then(|| extension::file_of(world, ""));
    if let Some(count) = level.started_with().filter(|_| file.is_some_and(|file| file != level.file())) {
        let found = record::identify_without_record(&spawned, count, |key| exists(world, load, key));
        identities = found.ok_or_else(|| unrecorded(count, spawned.len()))?;
        file = None;
    }

    let recorded = world.resource::<SetupRecord>().things.iter().filter(|_| is_recorded);
    let mut recorded = BTreeMap::from_iter(recorded.map(|thing| (&thing.key, thing)));
    let mut new = Vec::new();
    let mut additions = Vec::new();
    for (it, identity) in spawned.iter().zip(&identities) {
        match recorded.remove(&identity.key) {
            Some(thing) => additions.extend(additions_to(world, it, |of| thing.given.contains(&of.key()))),
            None if identity.is_new => new.push(it.entity),
            // Without a record, only a type that the world has never had is certainly new.
            None if level.started_with().is_some() => {
                additions.extend(additions_to(world, it, |of| has_had(world, of)))
            }
            None => {}
        }
    }
    if recorded.into_keys().any(|key| exists(world, load, key)) {
        tracing::warn!(
            "this world has entities that `sync_setup` no longer spawns; they keep their synced components, but have no \
             local ones, until a rule despawns them"
        );
    }

    let thing = |(it, identity): (Spawned, Identity)| Thing { key: identity.key, traits: it.traits, given: it.given };
    let things = spawned.into_iter().zip(identities).map(thing).collect();
    world.insert_resource(OwnSetup { round: Some(level.round), file, signature, things, additions });
    match file {
        Some(_) => load.finish("")(world),
        None => extension::finish_with_additions(world, load, new),
    }
    Ok(())
}

/// Returns whether the room has the entity with this key, and no rule has despawned it.
fn exists(world: &World, load: LoadLevel, key: &str) -> bool {
    extension::has_placed(world, load, &Placed::key(key.to_owned()))
}

fn describe(world: &World, entity: Entity) -> Spawned {
    let key = world.get::<Placed>(entity).map(|placed| placed.as_str().to_owned());
    Spawned { entity, traits: Traits::of(world, entity), key, given: updates::synced_keys(world, entity) }
}

fn give_keys(world: &mut World, spawned: &[Spawned], identities: &[Identity]) {
    let keys = identities.iter().map(|identity| Placed::key(identity.key.clone()));
    world.insert_batch(Vec::from_iter(spawned.iter().map(|it| it.entity).zip(keys)));
}

fn recognise(world: &World, spawned: &[Spawned]) -> Result<Vec<Identity>, StateError> {
    let record = world.resource::<SetupRecord>();
    let hashes = TypeHashes::of(world, spawned.iter().map(|it| (it.entity, it.traits)));
    record.identify(spawned, updates::edition(world), &hashes).map_err(|doubt| {
        let components = world.entity(spawned[doubt.own].entity).archetype().components().to_vec();
        let names = components.into_iter().map(|component| names::of_component(world, component));
        let own = Vec::from_iter(names.filter(|name| !names::is_engines(name)).map(|name| names::short(&name)));
        refusal(format!(
            "`sync_setup` has changed, and it isn't clear whether its entity at position {position}, with {components}, is the \
             world's entity {key:?}; as the developer, give it `Placed::key({key:?})` if it is, or give each new entity \
             a `Placed::key` with a word",
            position = doubt.own,
            components = own.join(" and "),
            key = record.things[doubt.recorded].key,
        ))
    })
}

fn unrecorded(former: u32, now: usize) -> StateError {
    refusal(format!(
        "`sync_setup` spawned {former} entities then, and spawns {now} now; as the developer, give each new entity a \
         `Placed::key` with a word, or give each former one a `Placed::key` with its former position, such as \"0\""
    ))
}

fn refusal(reason: String) -> StateError {
    StateError::NotConverted { name: "setup".into(), reason: reason.into() }
}

fn has_had(world: &World, of: &ValueType) -> bool {
    let room = world.resource::<PrimaryRoom>().0;
    room.and_then(|room| prediction::with_shown(world, room, |store| store.has_ever_had(of.name))).unwrap_or(true)
}

/// Returns an entity's synced components that aren't `known`. Loading is about to remove them, because the world lacks them.
fn additions_to(world: &World, spawned: &Spawned, known: impl Fn(&ValueType) -> bool) -> Vec<Addition> {
    let registry = world.resource::<StateRegistry>();
    let kinds = spawned.given.iter().filter_map(|key| registry.by_key(*key)).filter(|kind| !known(registry.get(*kind)));
    let addition = |kind: usize| {
        let of = registry.get(kind);
        let mut bytes = Vec::new();
        tokens::encode(world, spawned.entity, of, &mut bytes).ok()?;
        Some(Addition { entity: spawned.entity, kind, value: Value { version: of.version, bytes: bytes.into() } })
    };
    kinds.filter_map(addition).collect()
}

/// Returns whether the world's record is of another round or build.
pub(super) fn is_record_due(own: Res<OwnSetup>, record: Res<SetupRecord>, level: Res<SharedLevel>) -> bool {
    let is_own_level = own.round == Some(level.round) && own.file.is_none_or(|file| file == level.file());
    is_own_level && (record.round != own.round || record.signature != own.signature)
}

/// The director does both in one frame, so that an entity gets each new component once.
pub(super) fn record_and_add(world: &mut World) {
    let own = world.resource::<OwnSetup>();
    let Some(round) = own.round else { return };
    let signature = own.signature;
    let things = own.things.clone();
    let additions = own.additions.clone();

    let types = world.resource::<StateRegistry>().shared_types();
    for Addition { entity, kind, value } in additions {
        if world.get_entity(entity).is_ok_and(|entity| !entity.contains_type_id(types[kind].type_id)) {
            types[kind].access.set(world, entity, value.as_ref());
        }
    }
    world.resource_mut::<SetupRecord>().update(round, signature, things);
}
