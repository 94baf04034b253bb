//! Finds the synced resources that change whatever players do, such as the weather or the time of day.
//!
//! A resource is *clockwork* if every system that can write it reads only the time, shared states and shared resources. A delta that
//! changes nothing else is no sign of play.

use super::{GameSystem, GameSystems};
use crate::{
    replicate::RoomPhase,
    state::{StateRegistry, ValueType},
    sync::{SyncAppExt, SyncedValue, directing::activity, direction::Direction, names},
};
use bevy_app::App;
use bevy_ecs::{
    change_detection::Tick,
    component::{ComponentId, Mutable},
    prelude::*,
};
use bevy_state::prelude::{NextState, State};
use std::any::{TypeId, type_name};

#[derive(Resource, Default)]
pub(super) struct Clockwork {
    /// The number of systems that were listed when `resources` were found.
    systems: usize,
    resources: Vec<Watched>,
    /// The library's own synced resources, which no player changes.
    bookkeeping: Vec<TypeId>,
}

struct Watched {
    id: ComponentId,
    /// Its last change that has been looked at.
    changed: Option<Tick>,
    /// Whether something else has written it since the last delta. Observers and commands have no access to look at.
    is_disturbed: bool,
}

/// Syncs a resource in which the library keeps notes about the rules.
pub(in crate::sync) fn sync_bookkeeping<T: Resource<Mutability = Mutable> + SyncedValue + Default>(app: &mut App) {
    app.init_resource::<T>().sync_resource::<T>();
    app.world_mut().get_resource_or_init::<Clockwork>().bookkeeping.push(TypeId::of::<T>());
}

/// Looks who has last written each resource. Call this before the game's `Update`, and at the end of the frame.
pub(in crate::sync) fn watch(world: &mut World) {
    // Only a room that carries work tells play from clockwork.
    if !world.resource::<Direction>().tenure.as_ref().is_some_and(|tenure| activity::carries_work(world, tenure.room)) {
        return;
    }
    world.resource_scope(|world, mut clockwork: Mut<Clockwork>| {
        let systems = world.resource::<GameSystems>();
        let count = systems.schedules.values().map(|schedule| schedule.systems.len()).sum();
        if std::mem::replace(&mut clockwork.systems, count) != count {
            clockwork.resources = find(world, systems);
        }
        for resource in &mut clockwork.resources {
            let changed = world.get_resource_change_ticks_by_id(resource.id).map(|ticks| ticks.changed);
            if std::mem::replace(&mut resource.changed, changed) != changed {
                resource.is_disturbed |= writers(systems, resource.id).all(|writer| writer.last_run != changed);
            }
        }
    });
}

/// Returns whether a type is clockwork, or the library's own bookkeeping.
pub(in crate::sync) fn includes(world: &World, of: &ValueType) -> bool {
    let Some(id) = world.components().get_id(of.type_id).filter(|_| of.is_resource) else { return false };
    let clockwork = world.resource::<Clockwork>();
    clockwork.bookkeeping.contains(&of.type_id)
        || clockwork.resources.iter().any(|resource| resource.id == id && !resource.is_disturbed)
}

pub(in crate::sync) fn begin_delta(world: &mut World) {
    world.resource_mut::<Clockwork>().resources.iter_mut().for_each(|resource| resource.is_disturbed = false);
}

fn find(world: &World, systems: &GameSystems) -> Vec<Watched> {
    let types = world.resource::<StateRegistry>().types().filter(|(_, of)| of.is_resource);
    let shared = Vec::from_iter(types.filter_map(|(_, of)| world.components().get_id(of.type_id)));
    let shared_names = Vec::from_iter(shared.iter().map(|id| names::of_component(world, *id)));
    let is_blind = |id: ComponentId| {
        let name = names::of_component(world, id);
        shared.contains(&id) || names::crate_of(&name) == "bevy_time" || is_shared_state(&name, &shared_names)
    };
    let is_closed = |system: &GameSystem| !system.reads_any(|id| !is_blind(id));
    let is_clockwork = |id: &ComponentId| writers(systems, *id).count() > 0 && writers(systems, *id).all(is_closed);
    let watch = |id| {
        let changed = world.get_resource_change_ticks_by_id(id).map(|ticks| ticks.changed);
        Watched { id, changed, is_disturbed: false }
    };
    shared.iter().copied().filter(is_clockwork).map(watch).collect()
}

/// A player's input can set a local state. The room keeps a synced one in a resource whose type has it as its argument.
fn is_shared_state(name: &str, shared: &[String]) -> bool {
    let state = names::argument_of::<State<RoomPhase>>(name).or(names::argument_of::<NextState<RoomPhase>>(name));
    state.is_some_and(|state| {
        let argument = format!("<{state}>");
        state == type_name::<RoomPhase>() || shared.iter().any(|resource| resource.ends_with(&argument))
    })
}

/// An exclusive system can write anything.
fn writers(systems: &GameSystems, id: ComponentId) -> impl Iterator<Item = &GameSystem> {
    let all = systems.all().map(|(_, system)| system);
    all.filter(move |system| system.access.as_ref().is_none_or(|access| access.combined_access().has_write(id)))
}
