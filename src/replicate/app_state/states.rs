//! Lets shared resources drive Bevy's states.

use super::{revival, shared_state::PrimaryRoom};
use crate::{
    replicate::{QuorumSystems, Room, commands::prediction, entering::progress::Progress},
    state::{SharedId, StateRegistry},
};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use bevy_state::{
    app::StatesPlugin,
    prelude::*,
    state::{FreelyMutableState, StateTransitionSystems},
};
use std::any::{TypeId, type_name};

/// Keeps the state `S` equal to a part of the resource `R`.
pub(in crate::replicate) fn drive<R: Resource + Default, S: FreelyMutableState>(app: &mut App, part: fn(&R) -> S) {
    if !app.is_plugin_added::<StatesPlugin>() {
        app.add_plugins(StatesPlugin);
    }
    if !app.world().contains_resource::<State<S>>() {
        app.insert_state(part(&R::default()));
    }
    app.init_resource::<R>();
    let mut entered = None;
    let follow = move |resource: Res<R>,
                       state: Res<State<S>>,
                       mut next: ResMut<NextState<S>>,
                       primary: Res<PrimaryRoom>,
                       mut commands: Commands| {
        let shared = part(&resource);
        let is_new_room = std::mem::replace(&mut entered, primary.0) != primary.0;
        if shared != *state.get() {
            next.set(shared);
            if let Some(room) = primary.0 {
                commands.queue(move |world: &mut World| revival::revive_all(world, room));
            }
        } else if let Some(room) = primary.0.filter(|_| is_new_room) {
            commands.queue(move |world: &mut World| enter_again(world, room, shared));
        }
    };
    app.add_systems(StateTransition, undo_exit.in_set(StateTransitionSystems::TransitionSchedules));
    let systems = (ignore_local_transition::<S>, follow).chain();
    app.add_systems(PreUpdate, systems.run_if(is_complete).after(QuorumSystems::Apply));
}

/// This app has entered the state before it had the room. The others may have entered it again since then, with other values.
/// Only a state that is a resource of its own tells that.
fn enter_again<S: FreelyMutableState>(world: &mut World, room: Entity, state: S) {
    let registry = world.resource::<StateRegistry>();
    let Some(name) = registry.by_type(TypeId::of::<S>()).map(|kind| registry.get(kind).name) else { return };
    if prediction::with_shown(world, room, |store| store.has_any(SharedId::ROOM, name)) == Some(true) {
        world.resource_mut::<NextState<S>>().set(state);
        world.insert_resource(EnteringAgain(room));
    }
}

#[derive(Resource)]
struct EnteringAgain(Entity);

/// `DespawnOnExit` may have removed what has only just arrived or been loaded.
fn undo_exit(world: &mut World) {
    if let Some(EnteringAgain(room)) = world.remove_resource() {
        revival::revive_all(world, room);
        revival::load_level_again(world, room);
    }
}

/// The state would change back in the next frame, and its setup would run twice.
fn ignore_local_transition<S: FreelyMutableState>(mut next: ResMut<NextState<S>>, mut has_warned: Local<bool>) {
    if matches!(*next, NextState::Unchanged) {
        return;
    }
    next.reset();
    if !std::mem::replace(&mut *has_warned, true) {
        tracing::warn!(
            "`NextState` has no effect on the shared `{}`; change it in a handler, or use `sync_state`",
            type_name::<S>()
        );
    }
}

/// Returns `false` while the app is entering its room, or a large state appears over several frames. So `OnEnter` doesn't
/// run for a state that is over, and finds all entities.
fn is_complete(primary: Res<PrimaryRoom>, rooms: Query<(&Room, &Progress)>) -> bool {
    let room = primary.0.and_then(|room| rooms.get(room).ok());
    room.is_none_or(|(room, progress)| room.is_caught_up() && progress.showing.is_none())
}
