//! Writes several components to an app's entity at once, so that its observers see all of them.
//!
//! Bevy can insert a set of components that is known only at run time, but not through a safe function. This file has
//! the crate's only unsafe code.
#![expect(unsafe_code, reason = "Bevy has no safe way to insert a dynamic bundle")]

use bevy_ecs::{
    bundle::{BundleScratch, BundleWriter},
    prelude::*,
};

/// The components that are about to be inserted into one entity.
///
/// Invariant: everything in `writer` was registered with `world`, which stays borrowed until it is written.
pub(crate) struct Arrival<'a> {
    world: &'a mut World,
    entity: Entity,
    writer: BundleWriter<'a>,
}

impl<'a> Arrival<'a> {
    pub fn new(world: &'a mut World, entity: Entity, scratch: &'a mut BundleScratch) -> Self {
        Self { world, entity, writer: scratch.writer() }
    }

    pub fn world(&self) -> &World {
        self.world
    }

    /// Returns the entity as it is before the new components. Components that are missing or observed must be
    /// [added](Self::add) instead.
    pub fn entity(&mut self) -> Option<EntityWorldMut<'_>> {
        self.world.get_entity_mut(self.entity).ok()
    }

    /// Adds a component. Bevy panics in [`finish`](Self::finish) if the same type is added twice.
    pub fn add<C: Component>(&mut self, component: C) {
        if self.world.get_entity(self.entity).is_ok() {
            // SAFETY: The registrator belongs to `self.world`, as it does in every call.
            unsafe { self.writer.push_component(&mut self.world.components_registrator(), component) };
        }
    }

    /// Inserts the components, and runs their hooks and observers.
    pub fn finish(self) {
        if !self.writer.is_empty()
            && let Ok(mut entity) = self.world.get_entity_mut(self.entity)
        {
            // SAFETY: The entity belongs to `self.world`, with which all components were registered.
            unsafe { self.writer.write(&mut entity) };
        }
    }
}
