//! The app's copies of a room's shared entities and resources.

use super::{
    direction,
    moments::{self, Moments},
    placing, revival,
    shared_state::is_primary,
};
use crate::{
    replicate::commands::prediction::{Predicted, ProvisionalId},
    state::{
        Age, Arrival, Cause, Change, Delta, IdMap, Portable, SharedChildOf, SharedId, SiblingRank, StateRegistry,
        UNREAD, ValueType,
    },
    wire,
};
use bevy_ecs::{bundle::BundleScratch, entity::EntityHash, prelude::*};
use std::{any::TypeId, collections::HashMap, sync::Arc};

/// Finds this app's `Entity` for a [`SharedId`]. This is a component of the room's entity.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
///
/// #[derive(Component, Serialize, Deserialize)]
/// struct Follows(SharedId);
///
/// fn draw_leashes(pets: Query<(Entity, &Follows)>, room: Single<&SharedEntities>) {
///     for (pet, follows) in &pets {
///         println!("{pet} follows {:?}", room.get(follows.0));
///     }
/// }
/// ```
#[derive(Component, Default)]
pub struct SharedEntities(pub(crate) IdMap<Entity>);

impl SharedEntities {
    /// Returns this app's replica of the shared entity, or `None` if no entity has this id.
    #[inline]
    pub fn get(&self, id: SharedId) -> Option<Entity> {
        self.0.get(&id).copied()
    }

    /// Returns the number of shared entities.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns whether the room has no shared entities.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// A component of every replica that names the entity of its room. It is useful in an app that is in several rooms.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq)]
#[component(immutable, clone_behavior = Ignore)]
pub struct SharedIn(pub Entity);

/// Returns the app's entity for an id, unless the app has despawned it.
pub(crate) fn find(world: &World, room: Entity, id: SharedId) -> Option<Entity> {
    world.get::<SharedEntities>(room)?.get(id).filter(|entity| world.get_entity(*entity).is_ok())
}

/// Makes changes in the app's world. They must be ordered by entity, with all despawns last.
pub(crate) fn show(world: &mut World, room: Entity, changes: &[Change]) {
    if !changes.is_empty() {
        reserve(world, room, changes);
        show_reserved(world, room, changes);
    }
}

/// Gives each new shared entity an empty copy, so that observers can look up those that come later.
pub(crate) fn reserve(world: &mut World, room: Entity, changes: &[Change]) {
    for (position, change) in changes.iter().enumerate() {
        if let Change::Spawn(id) = change
            && world.get::<SharedEntities>(room).is_some()
            // The director has its own spawns already.
            && find(world, room, *id).is_none()
            && !is_bookkeeping(world, &changes[position..])
            && !placing::withhold(world, room, &changes[position..])
        {
            let copy = world.spawn_empty().id();
            world.get_mut::<SharedEntities>(room).into_iter().for_each(|mut copies| _ = copies.0.insert(*id, copy));
        }
    }
}

/// Returns whether the spawn with which these changes begin keeps players' messages or a part of a delta.
fn is_bookkeeping(world: &World, changes: &[Change]) -> bool {
    let registry = world.resource::<StateRegistry>();
    let mut kinds = changes.iter().take_while(|change| change.id() == changes[0].id()).filter_map(Change::kind);
    registry.has_deltas() && kinds.any(|kind| [UNREAD, Delta::NAME].contains(&registry.get(kind).name))
}

/// Makes changes whose new entities have been [reserved](reserve).
pub(crate) fn show_reserved(world: &mut World, room: Entity, changes: &[Change]) {
    direction::announce(world, room, changes);
    revival::notice_changes(world, room, changes);
    let (values, despawns) = changes.split_at(changes.partition_point(|change| !matches!(change, Change::Despawn(_))));
    let Some(copies) = world.get::<SharedEntities>(room) else { return };
    let mut entities = Vec::with_capacity(values.len());
    let by_entity = values.chunk_by(|one, next| one.id() == next.id());
    entities.extend(by_entity.map(|changes| (copies.get(changes[0].id()), changes)));
    let mut writer = CopyWriter::new(world, room);
    for (copy, changes) in entities {
        match copy {
            Some(copy) => writer.write_entity(world, copy, changes),
            None if changes[0].id() == SharedId::ROOM && is_primary(world, room) => {
                writer.write_resources(world, changes)
            }
            None => {}
        }
    }
    world.flush();
    if let Some(rank) = world.resource::<StateRegistry>().by_type(TypeId::of::<SiblingRank>()) {
        let ranked = values.iter().filter(|change| change.kind() == Some(rank));
        let parents = ranked.filter_map(|change| world.get::<ChildOf>(find(world, room, change.id())?));
        writer.parents.extend(parents.map(ChildOf::parent));
    }
    writer.parents.sort_unstable();
    writer.parents.dedup();
    writer.parents.into_iter().for_each(|parent| sort_children(world, parent));
    despawn(world, room, despawns);
}

/// Gives the copy of a predicted spawn its real id.
pub(in crate::replicate) fn confirm(world: &mut World, room: Entity, provisional: SharedId, id: SharedId) {
    direction::announce_confirmed(world, room, provisional, id);
    let Some(mut copies) = world.get_mut::<SharedEntities>(room) else { return };
    let Some(copy) = copies.0.remove(&provisional) else { return };
    copies.0.insert(id, copy);
    world.get_entity_mut(copy).into_iter().for_each(|mut copy| _ = copy.remove::<ProvisionalId>().insert(id));
    world.get::<ChildOf>(copy).map(ChildOf::parent).into_iter().for_each(|parent| sort_children(world, parent));
}

/// Writes values to the copies of one room.
struct CopyWriter {
    room: Entity,
    types: Arc<Vec<Arc<ValueType>>>,
    child_of: Option<usize>,
    cause: Cause,
    scratch: BundleScratch,
    /// The copies that have received children.
    parents: Vec<Entity>,
}

impl CopyWriter {
    fn new(world: &World, room: Entity) -> Self {
        let registry = world.resource::<StateRegistry>();
        let (types, child_of) = (registry.shared_types(), registry.by_name(SharedChildOf::NAME));
        let cause = world.get::<Moments>(room).map(|moments| moments.cause).unwrap_or_default();
        Self { room, types, child_of, cause, scratch: BundleScratch::default(), parents: Vec::new() }
    }

    fn write_resources(&self, world: &mut World, changes: &[Change]) {
        for change in changes {
            match change {
                // The room's own world has decoded the same value before.
                Change::Set { kind, value, .. } => _ = self.types[*kind].access.set(world, self.room, value.as_ref()),
                Change::Remove { kind, .. } => self.types[*kind].access.remove(world, self.room),
                Change::Spawn(_) | Change::Despawn(_) => {}
            }
        }
    }

    /// Gives a copy all of its new values before any observer runs.
    fn write_entity(&mut self, world: &mut World, copy: Entity, changes: &[Change]) {
        // Most changes are one new value.
        if let [Change::Set { kind, value, .. }] = changes
            && Some(*kind) != self.child_of
        {
            if !self.divert(world, copy, &changes[0]) {
                self.types[*kind].access.set(world, copy, value.as_ref());
            }
            return;
        }
        let mut sorted = last_of_each_type(changes);
        sorted.retain(|change| !self.divert(world, copy, change));
        let changes = || sorted.iter().copied();
        let parent = changes().find_map(|change| self.new_parent(world, change));
        let mut arrival = Arrival::new(world, copy, &mut self.scratch);
        for change in changes() {
            match change {
                Change::Spawn(id) => {
                    if id.is_provisional() {
                        arrival.add(ProvisionalId { id: *id, alias: None });
                        arrival.add(Predicted)
                    } else {
                        arrival.add(*id)
                    }
                    arrival.add(SharedIn(self.room));
                }
                Change::Set { kind, value, .. } => self.types[*kind].access.arrive(&mut arrival, value.as_ref()),
                Change::Remove { .. } | Change::Despawn(_) => {}
            }
        }
        if let Some(parent) = parent {
            arrival.add(ChildOf(parent));
            self.parents.push(parent);
        }
        arrival.finish();
        for change in changes() {
            if let Change::Remove { kind, .. } = change {
                self.types[*kind].access.remove(world, copy);
            }
        }
    }

    /// Passes a change to the copy's stream, if it has one. Returns `false` if the copy should show it instead.
    fn divert(&self, world: &mut World, copy: Entity, change: &Change) -> bool {
        let Some(ValueType { stream: Some(stream), access, .. }) = change.kind().map(|kind| &*self.types[kind]) else {
            return false;
        };
        let Change::Set { value, .. } = change else { return stream.divert(world, copy, self.cause, None) };
        stream.divert(world, copy, self.cause, Some(&|| access.decode(value.as_ref())))
    }

    /// Returns the copy of the parent that a change sets.
    fn new_parent(&self, world: &World, change: &Change) -> Option<Entity> {
        let Change::Set { kind, value, .. } = change else { return None };
        let bytes = (Some(*kind) == self.child_of).then_some(&value.bytes)?;
        let SharedChildOf(parent) = wire::decode(bytes, bytes.len()).ok()?;
        world.get::<SharedEntities>(self.room)?.get(parent).filter(|parent| world.get_entity(*parent).is_ok())
    }
}

/// Returns the changes of one entity that count, in the order in which the app registers their types.
fn last_of_each_type(changes: &[Change]) -> Vec<&Change> {
    let mut changes: Vec<_> = changes.iter().rev().collect();
    changes.sort_by_key(|change| change.kind());
    changes.dedup_by_key(|change| change.kind());
    changes
}

/// Where a child stands among its siblings. The app's own children come first, and predicted ones last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SiblingOrder {
    is_predicted: bool,
    pub rank: u64,
    /// `None` unless the child is shared.
    pub age: Option<u64>,
}

impl SiblingOrder {
    pub fn of(world: &World, child: Entity) -> Self {
        let id = world.get::<SharedId>(child);
        Self {
            is_predicted: world.get::<SharedIn>(child).is_some() && id.is_none(),
            rank: world.get::<SiblingRank>(child).map_or(0, |rank| rank.0),
            age: world.get::<Age>(child).map(|age| age.0).or(id.map(|id| id.0)),
        }
    }
}

/// Puts shared children into the director's order, or else into that of their spawns. Both are the same on every peer.
fn sort_children(world: &mut World, parent: Entity) {
    let Some(children) = world.get::<Children>(parent) else { return };
    let orders: HashMap<_, _, EntityHash> =
        children.iter().map(|child| (child, SiblingOrder::of(world, child))).collect();
    if let Some(mut children) = world.get_mut::<Children>(parent) {
        children.sort_by_key(|child| orders[child]);
    }
}

fn despawn(world: &mut World, room: Entity, despawns: &[Change]) {
    if despawns.is_empty() {
        return;
    }
    let Some(mut copies) = world.get_mut::<SharedEntities>(room) else { return };
    // Bevy despawns children with their parent, so all of them are forgotten first.
    let copies: Vec<_> = despawns.iter().filter_map(|change| copies.0.remove_entry(&change.id())).collect();
    copies.into_iter().for_each(|(id, copy)| moments::despawn(world, room, id, copy));
    world.flush();
}

pub(in crate::replicate) fn detach_from_parent(detached: On<Remove<SharedChildOf>>, mut commands: Commands) {
    commands.entity(detached.entity).try_remove::<ChildOf>();
}
