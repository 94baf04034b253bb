//! A second world, in which an app tries its own commands before the room has decided them.
//!
//! Undoing them in the room's own world would save memory, but one mistake would make this peer differ from the others.

use crate::{
    room::StateError,
    state::{Change, CommandInfo, Envelope, Reject, SharedId, StateRegistry, StateWorld, Store},
};
use bevy_ecs::prelude::*;
use std::{
    collections::BTreeSet,
    sync::{Arc, atomic::AtomicBool},
};

/// Exists only in a world for predictions.
#[derive(Resource, Default)]
pub(in crate::state) struct Predicting {
    /// The last id before those of the current command's spawns.
    pub last_id: u64,
    pub has_asked_for_randomness: Arc<AtomicBool>,
}

/// The committed state with predictions on top of it.
pub(crate) struct PredictedState {
    committed: Store,
    world: StateWorld,
    /// The entities that predictions have spawned or despawned, and the values that they have written.
    entities: BTreeSet<SharedId>,
    values: BTreeSet<(SharedId, usize)>,
}

impl PredictedState {
    /// # Errors
    /// Returns an error if this build can't read the state.
    pub fn new(registry: StateRegistry, mut committed: Store) -> Result<Self, StateError> {
        let mut world = StateWorld::restored(registry, committed.clone())?;
        // Otherwise, the first command would copy both.
        committed.records.unshare();
        world.store.records.unshare();
        Ok(Self { committed, world, entities: BTreeSet::new(), values: BTreeSet::new() })
    }

    pub fn committed(&self) -> &Store {
        &self.committed
    }

    pub fn predicted(&self) -> &StateWorld {
        &self.world
    }

    /// Returns the entities that predictions have spawned or despawned, and the values that they have written.
    pub fn touched(&self) -> (&BTreeSet<SharedId>, &BTreeSet<(SharedId, usize)>) {
        (&self.entities, &self.values)
    }

    /// Runs the handler of a command, and returns its changes. `number` tells its spawns from those of other predictions.
    ///
    /// # Errors
    /// Returns the reason if the handler rejects the command, panics or uses random numbers. Nothing changes then.
    pub fn predict(&mut self, command: Envelope, info: CommandInfo, number: u64) -> Result<Vec<Change>, Reject> {
        let last_id = SharedId::provisional(number, 0).0 - 1;
        self.world.world.insert_resource(Predicting { last_id, has_asked_for_randomness: Arc::default() });
        let changes = self.world.run_command(command, info)?.changes;
        for change in &changes {
            match change.kind() {
                Some(kind) => self.values.insert((change.id(), kind)),
                None => self.entities.insert(change.id()),
            };
        }
        Ok(changes)
    }

    /// Takes all predictions back.
    pub fn undo(&mut self) {
        let (registry, entities) = (&self.world.registry, std::mem::take(&mut self.entities));
        let mut changes = Vec::new();
        for &id in &entities {
            match (self.committed.contains(id), self.world.store.contains(id)) {
                (true, false) => changes.extend(self.committed.spawning(id, registry)),
                (false, true) => changes.push(Change::Despawn(id)),
                _ => {}
            }
        }
        let values = std::mem::take(&mut self.values).into_iter().filter(|(id, _)| !entities.contains(id));
        changes.extend(values.map(|(id, kind)| Change::to(id, kind, self.committed.get(id, registry.get(kind).name))));
        if !changes.is_empty() {
            self.world.adopt(changes);
        }
    }

    /// Takes all predictions back, and makes changes that the room has decided.
    pub fn commit(&mut self, changes: &[Change]) {
        self.undo();
        changes.iter().for_each(|change| self.committed.apply(change, &self.world.registry));
        self.world.adopt(changes.to_vec());
    }
}
