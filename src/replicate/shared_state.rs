//! Connects a room's shared state with the app: commands change the state first, and then the app's copy of it.

#[cfg(feature = "playtest")]
use super::{Provocation, RecentCommands};
use super::{
    Room, RoomState, archive,
    command_handlers::{CommandContext, CommandEvents},
};
use crate::{
    compat,
    lifecycle::{OnDiscard, OnInsert, OnRemove},
    raft::{LogIndex, NodeId, Serial, Term},
    room::StateError,
    state::{
        Accepted, Archived, Change, CommandInfo, Conflict, Effects, Envelope, Reject, SharedChildOf, SharedId,
        StateRegistry, StateWorld, Store,
    },
};
use bevy_ecs::{entity::EntityHash, prelude::*};
use std::collections::HashMap;

/// A room's shared state, on the room's entity.
#[derive(Component)]
pub(super) struct SharedState(StateWorld);

/// The app's copies of a room's shared entities, on the room's entity.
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
pub struct SharedEntities(HashMap<SharedId, Entity, EntityHash>);

impl SharedEntities {
    /// Returns the app's copy of a shared entity, or `None` if it doesn't exist.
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

/// The room of a shared entity, on the app's copy of it.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq)]
#[component(immutable)]
pub struct SharedIn(pub Entity);

/// The room whose shared resources the app's world shows. An app can be in several rooms, but it has only one resource
/// of each type.
#[derive(Resource, Default)]
pub(super) struct PrimaryRoom(pub Option<Entity>);

/// Gives a room the state that every room starts with.
///
/// # Errors
/// Returns an error if the app's handlers use types that aren't registered.
pub(crate) fn begin(world: &mut World, room: Entity) -> Result<(), StateError> {
    let registry = world.resource::<StateRegistry>().clone();
    let start = Store::default().complete(&compat::starting_resources(world), &registry);
    let state = StateWorld::restored(registry, start)?;
    world.entity_mut(room).insert((SharedState(state), SharedEntities::default()));
    archive::begin(world, room);
    Ok(())
}

/// Carries out a command. Triggers its event, and those of the room's own inputs before it. Returns why the command is
/// rejected, in which case it changes nothing.
///
/// # Errors
/// Returns an error if this build can't carry out a command that all others can.
pub(crate) fn carry_out(
    world: &mut World,
    body: &[u8],
    context: CommandContext,
) -> Result<Result<(), Reject>, StateError> {
    let CommandContext { room, term, index, author, serial, time, .. } = context;
    if compat::has_room_handlers_too(world) {
        adopt_resources(world, room);
    }
    let Some(mut state) = world.get_mut::<SharedState>(room) else {
        return Ok(Err(Reject::because("the room has no state")));
    };
    let effects = state.0.carry_out(body, CommandInfo { term, index, author, serial, time });
    let Effects { inputs, command, is_unknown } = effects;
    if context.own.is_some()
        && let Some(Envelope { name, .. }) = state.0.unhandled(body)
    {
        tracing::error!("this app has no handler for the command `{name}`; register one with `add_command`");
    }
    if is_unknown {
        let name = Envelope::read(body).map_or("", |envelope| envelope.name);
        return Err(StateError::Outdated { command: name.into() });
    }
    #[cfg(feature = "playtest")]
    provoke(world, room);
    for input in inputs {
        // Nobody waits for the answer to an input.
        let _ = show_accepted(world, input, CommandContext { own: None, ..context });
    }
    let result = command.and_then(|accepted| show_accepted(world, accepted, context));
    #[cfg(feature = "playtest")]
    if let Some(mut commands) = world.get_resource_mut::<RecentCommands>() {
        commands.record(body, &context, &result);
    }
    Ok(result)
}

/// Tells the game where its old commands are.
pub(crate) fn report_archived(world: &mut World, room: Entity, archived: Archived, index: LogIndex, replayed: bool) {
    let Some(mut state) = world.get_mut::<SharedState>(room) else { return };
    let Some(accepted) = state.0.report_archived(&archived, index) else { return };
    let time = state.0.store().time;
    let (term, author, serial, own) = (Term(0), NodeId(0), Serial(0), None);
    let _ = show_accepted(world, accepted, CommandContext { room, term, index, author, serial, time, replayed, own });
}

/// Restores the state from its bytes if a test wants that.
#[cfg(feature = "playtest")]
fn provoke(world: &mut World, room: Entity) {
    if world.get_resource::<Provocation>().is_some_and(|provocation| provocation.restores_always)
        && let Some(mut state) = world.get_mut::<SharedState>(room)
    {
        state.0 = state.0.twin();
    }
}

/// Returns why this build can't play with the connected members, if they were here first.
pub(super) fn conflict(world: &World, room: Entity) -> Option<StateError> {
    let status = world.get::<Room>(room)?.status();
    let Conflict { name, own, other } = world.get::<SharedState>(room)?.0.conflict(status.node?, &status.peers)?;
    Some(StateError::Incompatible { name, own, other })
}

fn show_accepted(world: &mut World, accepted: Accepted, context: CommandContext) -> Result<(), Reject> {
    show(world, context.room, &accepted.changes);
    world.resource_scope(|world, events: Mut<CommandEvents>| {
        events.trigger(world, accepted.name, accepted.value, context)
    })
}

/// Returns a copy of a room's state. It shares the values, so this is cheap.
pub(crate) fn store(world: &World, room: Entity) -> Store {
    let Some(mut store) = world.get::<SharedState>(room).map(|state| state.0.store().clone()) else {
        return Store::default();
    };
    compat::current_resources(world).iter().for_each(|change| store.apply(change, world.resource()));
    store
}

/// Gives the room's world what handlers in the app's frame have changed.
fn adopt_resources(world: &mut World, room: Entity) {
    let resources = compat::current_resources(world);
    if let Some(mut state) = world.get_mut::<SharedState>(room) {
        state.0.adopt(resources);
    }
}

/// Returns a second world with the same state, restored from its bytes in an unusual order.
#[cfg(feature = "playtest")]
pub(crate) fn twin(world: &World, room: Entity) -> StateWorld {
    world.get::<SharedState>(room).expect("the room has started").0.twin()
}

/// Replaces a room's state. Returns the changes that the app's copies need, for [`show`].
///
/// # Errors
/// Returns an error if this build doesn't know one of the state's types.
pub(super) fn replace(world: &mut World, room: Entity, state: StateWorld) -> Result<Vec<Change>, StateError> {
    adopt_resources(world, room);
    let registry = world.resource::<StateRegistry>().clone();
    let Some(mut current) = world.get_mut::<SharedState>(room) else { return Ok(Vec::new()) };
    let changes = state.store().changes_since(current.0.store(), &registry)?;
    current.0 = state;
    Ok(changes)
}

/// Moves the state of a room to the one that continues it, and despawns the old room.
pub(super) fn hand_over(world: &mut World, old: Entity, new: Entity) {
    adopt_resources(world, old);
    let state = world.entity_mut(old).take::<SharedState>();
    if world.resource::<PrimaryRoom>().0 == Some(old) {
        world.resource_mut::<PrimaryRoom>().0 = Some(new);
    }
    world.despawn(old);
    let Some(SharedState(state)) = state else { return };
    match replace(world, new, state) {
        Ok(changes) => show(world, new, &changes),
        Err(error) => tracing::error!("the state of the old room can't be shown in the new one: {error}"),
    }
}

/// Makes the same changes in the app's world.
pub(super) fn show(world: &mut World, room: Entity, changes: &[Change]) {
    for changes in changes.chunk_by(|one, next| one.is_set() && next.is_set()) {
        match changes {
            [change] => show_change(world, room, change),
            values => show_values(world, room, values),
        }
    }
    world.flush();
}

/// Writes new values to the app's copies.
fn show_values(world: &mut World, room: Entity, changes: &[Change]) {
    let Some((entities, state)) = world.get::<SharedEntities>(room).zip(world.get::<SharedState>(room)) else { return };
    let is_primary = is_primary(world, room);
    let values = changes.iter().filter_map(|change| {
        let Change::Set { id, kind, value } = change else { return None };
        let copy = if *id == SharedId::ROOM { Some(room).filter(|_| is_primary) } else { entities.get(*id) };
        Some((copy?, *kind, value, state.0.unwanted(*id, *kind)))
    });
    let mut values: Vec<_> = values.collect();
    // New components are inserted in the order in which the app registers their types.
    for values in values.chunk_by_mut(|(one, ..), (next, ..)| one == next) {
        values.sort_by_key(|(_, kind, ..)| *kind);
    }
    let types = world.resource::<StateRegistry>().shared_types();
    for (copy, kind, value, unwanted) in values {
        // The room's own world has decoded the same value before. The app may have despawned its copy.
        let _ = types[kind].access.set(world, copy, value.as_ref());
        unwanted.into_iter().for_each(|kind| types[kind].access.remove(world, copy));
    }
}

fn show_change(world: &mut World, room: Entity, change: &Change) {
    let id = change.id();
    // An observer may have despawned the room.
    let Some(entities) = world.get::<SharedEntities>(room) else { return };
    let copy = match id {
        SharedId::ROOM => Some(room).filter(|_| is_primary(world, room)),
        id => entities.get(id),
    };
    match (change, copy) {
        (Change::Spawn(_), _) => {
            let copy = world.spawn_empty().id();
            if let Some(mut entities) = world.get_mut::<SharedEntities>(room) {
                entities.0.insert(id, copy);
            }
            // Observers of the id can already look it up.
            world.entity_mut(copy).insert((id, SharedIn(room)));
        }
        (Change::Despawn(_), Some(copy)) => {
            if let Some(mut entities) = world.get_mut::<SharedEntities>(room) {
                entities.0.remove(&id);
            }
            // The app may have despawned its copy itself.
            let _ = world.try_despawn(copy);
        }
        (Change::Remove { kind, .. }, Some(copy)) => {
            let types = world.resource::<StateRegistry>().shared_types();
            types[*kind].access.remove(world, copy);
        }
        (Change::Set { .. }, _) => show_values(world, room, std::slice::from_ref(change)),
        (Change::Remove { .. } | Change::Despawn(_), None) => {}
    }
}

fn is_primary(world: &World, room: Entity) -> bool {
    world.resource::<PrimaryRoom>().0 == Some(room)
}

/// Makes sure that the app's resources show a room that hasn't ended, if there is one.
pub(crate) fn choose_primary(world: &mut World) {
    let is_over = |state: &RoomState| matches!(state, RoomState::Failed(_) | RoomState::Closed);
    let primary = world.resource::<PrimaryRoom>().0;
    if primary.and_then(|primary| world.get::<RoomState>(primary)).is_some_and(|state| !is_over(state)) {
        return;
    }
    let mut rooms = world.query_filtered::<(Entity, &RoomState), With<SharedState>>();
    let next = rooms.iter(world).find(|(_, state)| !is_over(state)).map(|(room, _)| room);
    if let Some(next) = next {
        world.resource_mut::<PrimaryRoom>().0 = Some(next);
        show_resources(world, next);
    }
}

/// Shows all of a room's resources.
fn show_resources(world: &mut World, room: Entity) {
    let Some(store) = world.get::<SharedState>(room).map(|state| state.0.store().clone()) else { return };
    let registry = world.resource::<StateRegistry>().clone();
    for (_, kind) in registry.types().filter(|(_, kind)| kind.is_resource) {
        match store.get(SharedId::ROOM, kind.name) {
            Some(value) => drop(kind.access.set(world, room, value.as_ref())),
            None => kind.access.remove(world, room),
        }
    }
}

/// Connects the app's copy of a child with that of its parent.
pub(super) fn attach_to_parent(
    attached: OnInsert<SharedChildOf>,
    children: Query<(&SharedChildOf, &SharedIn)>,
    rooms: Query<&SharedEntities>,
    mut commands: Commands,
) {
    let Ok((parent, room)) = children.get(attached.entity) else { return };
    if let Some(parent) = rooms.get(room.0).ok().and_then(|entities| entities.get(parent.0)) {
        commands.entity(attached.entity).try_insert(ChildOf(parent));
    }
}

pub(super) fn detach_from_parent(detached: OnRemove<SharedChildOf>, mut commands: Commands) {
    commands.entity(detached.entity).try_remove::<ChildOf>();
}

/// Despawns the app's copies of a room's entities when the room goes away, and shows another room's resources.
pub(super) fn clean_up(removed: OnDiscard<SharedEntities>, entities: Query<&SharedEntities>, mut commands: Commands) {
    let copies = entities.get(removed.entity).map(|entities| entities.0.values().copied().collect::<Vec<_>>());
    copies.into_iter().flatten().for_each(|copy| commands.entity(copy).try_despawn());
    commands.queue(choose_primary);
}
