//! Connects a room's state machine with the app, and chooses the room whose resources the app shows.

use crate::raft::NodeId;
use crate::{
    migrate::starting_values::InsertedResources,
    mutex::lock,
    replicate::{Archive, RoomState, SharedEntities, entering::progress::Progress, machine::Machine},
    room::StateError,
    state::{SharedId, StateRegistry, Store},
};
use bevy_ecs::prelude::*;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard};

/// A room's state machine, on the room's entity.
#[derive(Component, Clone)]
pub(crate) struct SharedState(pub(in crate::replicate) Arc<Mutex<Machine>>);

impl SharedState {
    /// Waits for at most one step of the machine's runner.
    pub fn lock(&self) -> MutexGuard<'_, Machine> {
        lock(&self.0)
    }

    /// Returns whether `room` still has this machine. An observer may have despawned the room, or replaced it.
    pub(in crate::replicate) fn belongs_to(&self, world: &World, room: Entity) -> bool {
        world.get::<Self>(room).is_some_and(|current| Arc::ptr_eq(&current.0, &self.0))
    }
}

/// The room whose shared resources the app's world shows. An app can be in several rooms, but it has only one resource
/// of each type.
#[derive(Resource, Default)]
pub(crate) struct PrimaryRoom(pub Option<Entity>);

/// Returns the players who are in a room. A prediction's copy of the state doesn't follow that.
pub(crate) fn present_players(world: &World, room: Entity) -> BTreeSet<NodeId> {
    world.get::<SharedState>(room).map(|state| state.lock().shown().present.clone()).unwrap_or_default()
}

/// Exists once the game's types have been checked.
#[derive(Resource)]
struct CheckedTypes;

/// Gives a room the state that every room starts with. A witness doesn't play, so its machine has nothing to do.
///
/// # Errors
/// Returns an error if the app's handlers use types that aren't registered.
pub(crate) fn begin(world: &mut World, room: Entity, is_witness: bool) -> Result<SharedState, StateError> {
    let machine = if is_witness { Machine::new(StateRegistry::default())? } else { machine(world)? };
    let state = SharedState(Arc::new(Mutex::new(machine)));
    let archive = Archive::for_game(world.resource()).filter(|_| !is_witness);
    let mut entity = world.entity_mut(room);
    entity.insert(state.clone());
    if !is_witness {
        entity.insert(SharedEntities::default());
    }
    archive.into_iter().for_each(|archive| _ = world.entity_mut(room).insert(archive));
    Ok(state)
}

fn machine(world: &mut World) -> Result<Machine, StateError> {
    let registry = world.resource::<StateRegistry>().clone();
    let is_first = !world.contains_resource::<CheckedTypes>();
    if is_first {
        world.insert_resource(CheckedTypes);
        registry.log_mistakes();
    }
    #[cfg_attr(not(feature = "playtest"), expect(unused_mut))]
    let mut machine = Machine::new(registry)?;
    if is_first {
        machine.state().log_missing_requirements(world);
    }
    if world.resource::<PrimaryRoom>().0.is_none() {
        let differing = machine.state().resources_differing_in(world);
        for name in &differing {
            tracing::warn!(
                "the room replaces this app's value of `{name}`, because every room starts with the default; implement \
                 `Default` with that value, or set it with a command"
            );
        }
        if is_first {
            world.insert_resource(InsertedResources(differing));
        }
    }
    #[cfg(feature = "playtest")]
    if let Some(provocation) = world.get_resource::<crate::replicate::Provocation>() {
        machine.restores_always = provocation.restores_always;
    }
    Ok(machine)
}

/// Returns a copy of the state that the app shows. It shares the values, so this is cheap.
pub(crate) fn store(world: &World, room: Entity) -> Store {
    world.get::<SharedState>(room).map(|state| state.lock().shown().clone()).unwrap_or_default()
}

pub(in crate::replicate) fn is_primary(world: &World, room: Entity) -> bool {
    world.resource::<PrimaryRoom>().0 == Some(room)
}

/// Makes the app's resources show a room that hasn't ended, if there is one. If not, they show an ended room as long as it
/// exists, and then their defaults.
pub(crate) fn choose_primary(world: &mut World) {
    let is_running = |state: &RoomState| !matches!(state, RoomState::Failed(_) | RoomState::Closed);
    let mut rooms = world.query_filtered::<(Entity, &RoomState), With<SharedEntities>>();
    let former = world.resource::<PrimaryRoom>().0;
    let current = former.and_then(|primary| rooms.get(world, primary).ok());
    if current.is_some_and(|(_, state)| is_running(state)) {
        return;
    }
    // A room that continues another one takes its place once it is open.
    let has_begun = |room: Entity| world.get::<Progress>(room).is_none_or(|progress| progress.continues.is_none());
    match rooms.iter(world).find(|(room, state)| is_running(state) && has_begun(*room)) {
        Some((next, _)) => show_resources(world, next),
        None if former.is_some() && current.is_none() => {
            world.resource_mut::<PrimaryRoom>().0 = None;
            write_resources(world, &Store::default());
        }
        None => {}
    }
}

/// Makes a room the primary one, and shows all of its resources.
pub(in crate::replicate) fn show_resources(world: &mut World, room: Entity) {
    let Some(resources) = world.get::<SharedState>(room).map(|state| state.lock().shown().without_entities()) else {
        return;
    };
    crate::replicate::commands::prediction::take_back(world, room);
    world.resource_mut::<PrimaryRoom>().0 = Some(room);
    write_resources(world, &resources);
}

fn write_resources(world: &mut World, store: &Store) {
    let registry = world.resource::<StateRegistry>().clone();
    for (_, kind) in registry.types().filter(|(_, kind)| kind.is_resource) {
        match store.get(SharedId::ROOM, kind.name) {
            Some(value) => drop(kind.access.set(world, Entity::PLACEHOLDER, value.as_ref())),
            None => kind.access.remove(world, Entity::PLACEHOLDER),
        }
    }
    #[cfg(debug_assertions)]
    super::local_changes::excuse(world);
}
