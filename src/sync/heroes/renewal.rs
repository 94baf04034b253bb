//! Gives the heroes of a stored world what an update has added to the model.

use super::{
    cloning::{Cloning, Modelled},
    model::{ModelPart, Models},
};
use crate::{
    migrate::type_hashes::TypeHashes,
    realtime::Player,
    replicate::{SharedIn, commands::prediction},
    state::{Decided, Joined, Portable, Reject, RoomCommands, Shared, StateRegistry, Synced, Value},
    sync::{
        direction::Direction,
        recognition::{Pairing, Traits},
        updates,
        watch::Watchers,
    },
};
use bevy_ecs::{archetype::ArchetypeId, entity_disabling::Disabled, prelude::*};
use bevy_reflect::Reflect;
use serde::{Deserialize, Serialize};

/// The name under which worlds know [`ModelledInRoom`](super::cloning::ModelledInRoom).
const MODELLED_IN_ROOM: &str = "modelled_in_room";

/// What a hero or one of its synced children has got from the model. If it lacks any of that, the rules have removed it.
#[derive(Component, Reflect, Clone, Default, PartialEq)]
#[component(clone_behavior = Ignore)]
pub(in crate::sync) struct FromModel {
    /// The keys of the synced types.
    types: Vec<u32>,
    /// For a child, those of its part of the model.
    traits: Traits,
    /// For a hero, those of all synced parts of the model.
    parts: Vec<Traits>,
}

/// The model's values of the types that handlers use too. A player who has joined on another branch had them there.
#[derive(Resource, Reflect, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct ModelValues(Vec<ModelValue>);

#[derive(Reflect, PartialEq, Serialize, Deserialize)]
struct ModelValue {
    key: u32,
    version: u16,
    bytes: Vec<u8>,
}

impl Portable for ModelValues {
    const NAME: &'static str = "quorum:model";
}

/// What a clone was last compared with. A frame that is taken back ends the tenure.
#[derive(Component, Clone, Copy, PartialEq)]
#[component(clone_behavior = Ignore)]
pub(super) struct Compared {
    tenure: u64,
    part: ArchetypeId,
    children: usize,
}

impl FromModel {
    pub(super) fn of(world: &World, part: Entity, is_hero: bool) -> Self {
        let types = updates::synced_keys(world, part);
        if is_hero {
            let parts = synced_parts(world, part).into_iter().map(|part| Traits::of(world, part.entity));
            Self { types, traits: Traits::default(), parts: parts.collect() }
        } else {
            Self { types, traits: Traits::of(world, part), parts: Vec::new() }
        }
    }
}

/// A descendant of the model that the game has marked as `Synced`.
struct SyncedPart {
    entity: Entity,
    parent: Entity,
    /// Its position in each generation.
    path: Vec<u32>,
}

/// Returns them with parents first.
fn synced_parts(world: &World, model: Entity) -> Vec<SyncedPart> {
    let mut all = vec![SyncedPart { entity: model, parent: model, path: Vec::new() }];
    let mut next = 0;
    while let Some(SyncedPart { entity: parent, path, .. }) = all.get(next) {
        let children = (0..).zip(world.get::<Children>(*parent).into_iter().flatten());
        let child = |(position, child): (u32, &Entity)| SyncedPart {
            entity: *child,
            parent: *parent,
            path: [path, &[position][..]].concat(),
        };
        let children = Vec::from_iter(children.map(child));
        all.extend(children);
        next += 1;
    }
    all.retain(|part| part.entity != model && world.get::<ModelPart>(part.entity).is_some_and(|part| part.is_synced));
    all
}

fn type_hashes(world: &World, parts: &[SyncedPart], traits: &[Traits]) -> TypeHashes {
    TypeHashes::of(world, parts.iter().map(|part| part.entity).zip(traits.iter().copied()))
}

/// Returns the part of this build's model that a hero's synced child has come from. An update may have moved it.
pub(super) fn part_for(world: &World, model: Entity, child: Entity, path: &[u32]) -> Option<Entity> {
    let parts = synced_parts(world, model);
    let at_path = parts.iter().position(|part| part.path == path);
    let Some(FromModel { traits, .. }) = world.get(child) else {
        return at_path.map(|position| parts[position].entity);
    };
    let own = Vec::from_iter(parts.iter().map(|part| Traits::of(world, part.entity)));
    let traits = type_hashes(world, &parts, &own).translate(*traits);
    let is_same = |position: &usize| Traits { values: traits.values, ..own[*position] } == traits;
    let recognised = || {
        let recorded = [traits];
        let mut pairing = Pairing::new(&recorded, &own);
        pairing.complete(|_| false);
        (0..own.len()).find(|position| pairing.partner_of(*position).is_some())
    };
    let similar = at_path.filter(|position| own[*position].name == traits.name);
    let position = at_path.filter(is_same).or_else(recognised).or_else(|| (0..own.len()).find(is_same)).or(similar)?;
    Some(parts[position].entity)
}

/// Only the director runs this.
pub(super) fn renew_all(
    models: Models,
    clones: Query<(Entity, &Modelled, Option<&Compared>), (With<Synced>, Allow<Disabled>)>,
    parts: Query<(&bevy_ecs::archetype::Archetype, Option<&Children>), (With<ModelPart>, Allow<Disabled>)>,
    direction: Res<Direction>,
    mut commands: Commands,
) {
    for (clone, &Modelled { part }, compared) in &clones {
        let Ok((archetype, children)) = parts.get(part) else { continue };
        let children = children.map_or(0, |children| children.len());
        let now = Compared { tenure: direction.tenures, part: archetype.id(), children };
        if compared != Some(&now) {
            let is_hero = models.contains(part);
            commands.entity(clone).try_insert(now);
            commands.queue(move |world: &mut World| renew(world, part, clone, is_hero));
        }
    }
}

fn renew(world: &mut World, part: Entity, clone: Entity, is_hero: bool) {
    let Ok(entity) = world.get_entity(clone) else { return };
    let own = FromModel::of(world, part, is_hero);
    let former = entity.get::<FromModel>().cloned();
    let mut record = former.clone().unwrap_or_else(|| assumed(world, clone, &own));

    let registry = world.resource::<StateRegistry>();
    let new = Vec::from_iter(own.types.iter().copied().filter(|key| !record.types.contains(key)));
    let components =
        new.iter().filter_map(|key| world.components().get_id(registry.get(registry.by_key(*key)?).type_id));
    let components = Vec::from_iter(components);
    record.types.extend(new);
    Cloning::new(world, false).add_components(part, clone, components);

    if is_hero {
        let added = add_parts(world, part, clone, &record.parts, &own.parts);
        record.parts.extend(added);
        share_values(world, part);
    }
    if let Some(mut clone) = world.get_entity_mut(clone).ok().filter(|_| former.as_ref() != Some(&record)) {
        clone.insert(record);
    }
}

/// The heroes of release 5 have no record. Only a type that their world has never had is certainly new.
fn assumed(world: &World, clone: Entity, own: &FromModel) -> FromModel {
    let registry = world.resource::<StateRegistry>();
    let has_had = |key: &u32| {
        let name = registry.get(registry.by_key(*key)?).name;
        prediction::with_shown(world, world.get::<SharedIn>(clone)?.0, |store| store.has_ever_had(name))
    };
    let mut record = own.clone();
    record.types.retain(|key| has_had(key).unwrap_or(true));
    record
}

/// Spawns the synced parts that a hero has never had, and returns their traits.
fn add_parts(world: &mut World, model: Entity, hero: Entity, recorded: &[Traits], own: &[Traits]) -> Vec<Traits> {
    let parts = synced_parts(world, model);
    let hashes = type_hashes(world, &parts, own);
    let recorded = Vec::from_iter(recorded.iter().map(|traits| hashes.translate(*traits)));
    let mut pairing = Pairing::new(&recorded, own);
    pairing.complete(|_| false);
    // Parts that look the same are interchangeable, so only their number matters.
    let mut spare = Vec::from_iter(pairing.missing().map(|position| recorded[position]));
    let mut added = Vec::new();
    for position in pairing.added() {
        if let Some(twin) = spare.iter().position(|other| other.resembles(own[position])) {
            spare.remove(twin);
            continue;
        }
        let SyncedPart { entity, parent, path } = &parts[position];
        // A new part brings its own children along.
        if let Some(parent) = clone_of(world, hero, *parent).filter(|_| clone_of(world, hero, *entity).is_none()) {
            Cloning::new(world, false).add_child(*entity, parent, path);
        }
        added.push(own[position]);
    }
    added
}

/// Looks for the clone of a part among an entity and its descendants.
fn clone_of(world: &World, entity: Entity, part: Entity) -> Option<Entity> {
    if world.get::<Modelled>(entity).is_some_and(|modelled| modelled.part == part) {
        return Some(entity);
    }
    world.get::<Children>(entity)?.iter().find_map(|child| clone_of(world, child, part))
}

fn share_values(world: &mut World, model: Entity) {
    let with_entities = &world.resource::<Watchers>().with_entities;
    let types = world.resource::<StateRegistry>().types();
    let contested =
        types.filter(|(kind, of)| of.is_contested() && of.is_games_component() && !with_entities.contains(kind));
    let values = contested.filter_map(|(_, of)| {
        let mut bytes = Vec::new();
        of.access.encode(world, model, &mut bytes).ok()?.then(|| ModelValue {
            key: of.key(),
            version: of.version,
            bytes,
        })
    });
    let values = ModelValues(values.collect());
    world.resource_mut::<ModelValues>().set_if_neq(values);
}

/// Equips a player whose commands may arrive from another branch. They are decided before any director could do that.
pub(super) fn equip_guest(
    joined: In<Decided<Joined>>,
    players: Shared<&Player>,
    values: Res<ModelValues>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    for (id, _) in players.iter().filter(|(_, player)| player.node == joined.node) {
        for ModelValue { key, version, bytes } in &values.0 {
            room.offer_encoded(id, *key, Value { version: *version, bytes: bytes.clone().into() }, MODELLED_IN_ROOM);
        }
    }
    Ok(())
}
