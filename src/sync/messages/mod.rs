//! Players' messages to the director, and the director's events for everybody.

mod bubbling;
pub(super) mod effects;
pub(super) mod events;
pub(super) mod inbox;
pub(super) mod post;
pub(super) mod posting;
mod trial;

use super::{SyncedValue, values::codec};
use crate::state::{EncodedEvent, StateRegistry};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_reflect::Reflect;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The keys of all events and messages, and the lifetimes that the game has given some of them.
#[derive(Resource, Default)]
struct Kinds {
    keys: BTreeSet<u32>,
    lifetimes: BTreeMap<u32, Duration>,
    names: BTreeSet<&'static str>,
}

/// An event or a message. It is encoded once the entities that it names have ids.
pub(super) struct Outgoing {
    key: u32,
    value: Box<dyn Reflect>,
}

impl Outgoing {
    fn new<T: SyncedValue>(key: u32, value: &T) -> Option<Self> {
        Some(Self { key, value: Box::new(T::from_reflect(value)?) })
    }

    pub fn encode(&self, world: &World) -> Option<EncodedEvent> {
        let mut bytes = Vec::new();
        let encoded = codec::encode(world, self.value.as_partial_reflect(), &mut bytes);
        encoded.inspect_err(|_| codec::log_unencodable(self.value.reflect_type_path())).ok()?;
        Some(EncodedEvent { key: self.key, bytes: bytes.into() })
    }
}

pub(super) fn plugin(app: &mut App) {
    app.init_resource::<Kinds>()
        .init_resource::<bubbling::Flushes>()
        .init_resource::<events::SyncedEvents>()
        .init_resource::<posting::Outbox>()
        .init_resource::<inbox::Readers>()
        .init_resource::<inbox::Inbox>()
        .add_systems(bevy_app::First, inbox::forget_senders);
    super::rules::clockwork::sync_bookkeeping::<trial::SyncedTrial>(app);
    effects::plugin(app);
}

/// Returns whether the event or the message with this full name is sent to other apps.
#[cfg(debug_assertions)]
pub(super) fn is_registered(world: &World, name: &str) -> bool {
    world.resource::<Kinds>().names.contains(name)
}

pub(super) fn set_lifetime<T: SyncedValue>(app: &mut App, lifetime: Duration) {
    let key = super::shape_of::<T>(app).key();
    app.world_mut().resource_mut::<Kinds>().lifetimes.insert(key, lifetime);
}

fn register<T: SyncedValue>(app: &mut App) -> u32 {
    let shape = super::shape_of::<T>(app);
    let is_new = app.world_mut().resource_mut::<Kinds>().keys.insert(shape.key());
    assert!(is_new, "two events or messages have the name {:?}; register each type once", shape.name);
    app.world_mut().resource_mut::<Kinds>().names.insert(std::any::type_name::<T>());
    app.world_mut().resource_mut::<StateRegistry>().add_synced_event(shape.key());
    shape.key()
}
