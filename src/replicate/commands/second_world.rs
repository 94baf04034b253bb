//! Builds the world in which predictions run. For a large state, another thread does that.

use super::prediction::PredictedCommands;
use crate::{
    replicate::{Room, app_state::shared_state::SharedState, entering::progress::with, machine::Task},
    state::{Change, LARGE_COUNT, PredictedState},
};
use bevy_ecs::prelude::*;

/// On the room's entity while that thread works. Nothing is predicted in the meantime.
#[derive(Component)]
pub(in crate::replicate) struct Building {
    task: Task<Option<PredictedState>>,
    /// What the app has shown since the task began.
    missed: Vec<Change>,
}

/// Notes committed changes.
pub(in crate::replicate) fn note(world: &mut World, room: Entity, changes: &[Change]) {
    with(world, room, |building: &mut Building| building.missed.extend_from_slice(changes));
}

/// Begins once the app has caught up. Returns the world when it is ready.
pub(in crate::replicate) fn build(world: &mut World, room: Entity) -> Option<PredictedState> {
    if let Some(building) = world.get::<Building>(room) {
        let result = building.task.result()?;
        let building = world.entity_mut(room).take::<Building>()?;
        let mut state = result.ok()??;
        state.commit(&building.missed);
        return Some(state);
    }
    world.get::<Room>(room).filter(|room| room.is_caught_up() && !room.is_witness())?;
    let shared = world.get::<SharedState>(room)?.clone();
    let machine = shared.lock();
    if !machine.can_skip() {
        tracing::warn!("nothing is predicted: that needs shared state");
        world.remove_resource::<PredictedCommands>();
        return None;
    }
    let registry = machine.state().registry().clone();
    let shown = machine.shown().clone();
    let workplace = machine.workplace().filter(|_| shown.count() >= LARGE_COUNT);
    drop(machine);

    let create = || PredictedState::new(registry, shown).ok();
    let Some(workplace) = workplace else { return create() };
    world.entity_mut(room).insert(Building { task: Task::begin(workplace, create), missed: Vec::new() });
    world.get::<Room>(room)?.shared()?.wake_app();
    None
}
