//! Moves synced resources and states between an app and bytes, and resets them after a match.

use super::{codec, fields};
use crate::{
    replicate::{Room, app_state::shared_state::PrimaryRoom},
    state::{Access, StateRegistry, ValueRef},
    sync::{
        SyncedValue,
        updates::{self, OwnVersion},
        watch,
    },
    wire::WireError,
};
use bevy_app::App;
use bevy_ecs::{component::Mutable, prelude::*};
use std::{any::TypeId, collections::HashMap};

/// What the app's resources were when it entered its room. They have these values until the director commits others.
#[derive(Resource, Default)]
pub(in crate::sync) struct StartingValues(HashMap<TypeId, Vec<u8>>);

/// Where an app has its one value of a type. No bytes stand for a value that it has removed, so one that would encode to
/// nothing takes one byte.
pub(in crate::sync) struct Singleton<T> {
    pub own: OwnVersion,
    pub get: fn(&World) -> Option<&T>,
    pub put: fn(&mut World, Option<T>),
}

pub(in crate::sync) fn register<T: Resource<Mutability = Mutable> + SyncedValue>(app: &mut App) {
    let access = |own| Singleton::<T> { own, get: World::get_resource, put: put::<T> };
    if let Some(kind) = crate::sync::register::<T, _>(app, true, access) {
        watch::resource::<T>(app, kind);
    }
    #[cfg(debug_assertions)]
    crate::sync::checks::values::register::<T>(app);
}

fn put<T: Resource<Mutability = Mutable> + SyncedValue>(world: &mut World, new: Option<T>) {
    let Some(new) = new else { return drop(world.remove_resource::<T>()) };
    let overwrite = |mut old: Mut<T>| fields::overwrite(&mut *old, &mut T::from_reflect(&new)?);
    if world.get_resource_mut::<T>().and_then(overwrite).is_none() {
        world.insert_resource(new);
    }
}

impl<T: SyncedValue> Singleton<T> {
    fn put_encoded(&self, world: &mut World, bytes: &[u8]) {
        if bytes.is_empty() {
            (self.put)(world, None);
        } else if let Some(new) = codec::decode_or_log(world, bytes) {
            (self.put)(world, Some(new));
        }
    }
}

impl<T: SyncedValue> Access for Singleton<T> {
    fn encode(&self, world: &World, _: Entity, bytes: &mut Vec<u8>) -> Result<bool, WireError> {
        if let Some(value) = (self.get)(world) {
            let start = bytes.len();
            codec::encode(world, value, bytes)?;
            bytes.resize(bytes.len().max(start + 1), 0);
        }
        Ok(true)
    }

    fn set(&self, world: &mut World, _: Entity, value: ValueRef) -> bool {
        if let Some(bytes) = updates::converted::<T>(world, self.own, value) {
            self.put_encoded(world, &bytes);
        }
        true
    }

    fn can_decode(&self, world: &World, bytes: &[u8]) -> bool {
        bytes.is_empty() || codec::decode::<T>(world, bytes).is_some()
    }

    fn remove(&self, world: &mut World, room: Entity) {
        let Some(start) = world.resource::<StartingValues>().0.get(&TypeId::of::<T>()).cloned() else { return };
        let mut current = Vec::new();
        if self.encode(world, room, &mut current).is_err() || current != start {
            self.put_encoded(world, &start);
        }
    }
}

/// Runs before the room starts. So what a menu has chosen counts, and what an earlier match has changed doesn't.
pub(in crate::sync) fn remember_start(entered: On<Insert<Room>>, mut world: bevy_ecs::world::DeferredWorld) {
    if world.resource::<PrimaryRoom>().0.is_some() {
        return;
    }
    for of in world.resource::<StateRegistry>().shared_types().iter().filter(|of| of.is_opaque && of.is_resource) {
        let mut bytes = Vec::new();
        if of.access.encode(&world, entered.entity, &mut bytes).is_ok() {
            world.resource_mut::<StartingValues>().0.insert(of.type_id, bytes);
        }
    }
}
