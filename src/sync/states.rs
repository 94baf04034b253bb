//! Lets every app's state follow the director's.

use super::{Direction, SyncAppExt, SyncSystems, SyncedValue, resources::Singleton, watch};
use crate::{
    replicate::{Room, shared_state::PrimaryRoom},
    state::StateRegistry,
};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use bevy_state::{prelude::*, state::FreelyMutableState};
use std::any::TypeId;

/// The room's state, until this app has begun its transition.
#[derive(Resource)]
struct Arrived<S: FreelyMutableState>(Option<S>);

pub(super) fn register<S: FreelyMutableState + SyncedValue>(app: &mut App) {
    // The next director needs these too.
    app.sync::<DespawnOnExit<S>>().sync::<DespawnOnEnter<S>>();
    let registry = app.world().resource::<StateRegistry>();
    let is_replicated = registry.by_type(TypeId::of::<S>()).is_some_and(|kind| !registry.get(kind).is_opaque);
    assert!(!is_replicated, "`{}` can't have both `sync_state` and `replicate_state`", S::type_path());
    let access = Singleton::<S> { get: current, put: |world, state| world.insert_resource(Arrived(state)) };
    let Some(kind) = super::register::<S>(app, true, access) else { return };
    watch::resource::<State<S>>(app, kind);
    app.insert_resource(Arrived::<S>(None))
        .add_systems(PreUpdate, follow::<S>.after(SyncSystems::Begin))
        .add_systems(Last, await_transition::<S>.before(SyncSystems::End));
}

fn current<S: FreelyMutableState>(world: &World) -> Option<&S> {
    world.resource::<Arrived<S>>().0.as_ref().or_else(|| world.get_resource().map(State::get))
}

fn follow<S: FreelyMutableState>(
    mut arrived: ResMut<Arrived<S>>,
    mut next: ResMut<NextState<S>>,
    state: Option<Res<State<S>>>,
    primary: Res<PrimaryRoom>,
    rooms: Query<&Room>,
    mut direction: ResMut<Direction>,
) {
    match primary.0.and_then(|room| rooms.get(room).ok()) {
        // `OnEnter` should find the room's entities.
        Some(room) if !room.is_caught_up() => return,
        Some(_) if direction.is_following => next.reset(),
        _ => {}
    }
    let other = arrived.0.take().filter(|arrived| state.is_none_or(|state| state.get() != arrived));
    // A player who leaves may have chosen a state already.
    if let Some(other) = other.filter(|_| matches!(*next, NextState::Unchanged)) {
        next.set(other);
        direction.is_in_transition = true;
    }
}

/// A transition happens in the frame after its cause. A successor must get both or neither.
fn await_transition<S: FreelyMutableState>(next: Res<NextState<S>>, mut direction: ResMut<Direction>) {
    direction.is_in_transition |= !matches!(*next, NextState::Unchanged);
}
