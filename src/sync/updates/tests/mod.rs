//! Converts values whose schemas and bytes a peer or a file has chosen.

mod damage;
mod limits;

use super::{conversion::Refusal, *};
use crate::{
    state::schema::{
        Leaf, Node, NodeIndex, Schema,
        tests::{members, schema},
    },
    sync::{SyncedValue, values::codec},
    wire,
};
use bevy_reflect::Reflect;
use std::sync::MutexGuard;

/// The version that a world has of each type in these tests.
const STORED: u16 = 1;

/// A build that meets stored values.
struct Build(App);

impl Build {
    fn new() -> Self {
        let mut app = App::new();
        app.init_resource::<AppTypeRegistry>().init_resource::<StateRegistry>().add_plugins(plugin);
        Self(app)
    }

    fn history(&self) -> MutexGuard<'_, History> {
        lock(&self.0.world().resource::<Updates>().0)
    }

    fn migrating<Former: SyncedValue, T: SyncedValue>(mut self, migrate: fn(Former) -> T) -> Self {
        self.0.register_type::<Former>().register_type::<T>();
        self.history().add_migration(migrate);
        self
    }

    fn schema_of<T: SyncedValue>(&mut self) -> Schema {
        self.0.register_type::<T>();
        self.history().schema_of(TypeId::of::<T>()).schema.clone()
    }

    fn encode<T: SyncedValue>(&mut self, value: &T) -> Vec<u8> {
        self.0.register_type::<T>();
        let mut bytes = Vec::new();
        codec::encode(&self.history().world, value, &mut bytes).unwrap();
        bytes
    }

    fn rewrite<T: SyncedValue>(&mut self, stored: &Schema, bytes: &[u8]) -> Result<Vec<u8>, Refusal> {
        self.0.register_type::<T>();
        let mut history = self.history();
        let version = Arc::new(StoredVersion::new(stored.clone(), Vec::new()));
        history.versions.entry(TypeId::of::<T>()).or_default().insert(STORED, version);
        history.convert(TypeId::of::<T>(), false, ValueRef { version: STORED, bytes }).map(|converted| converted.bytes)
    }

    fn convert<T: SyncedValue>(&mut self, stored: &Schema, bytes: &[u8]) -> Result<T, Refusal> {
        let converted = self.rewrite::<T>(stored, bytes)?;
        codec::decode(&self.history().world, &converted).ok_or(Refusal::Damaged)
    }
}

#[derive(Reflect, Debug, PartialEq)]
struct Empty {}

#[derive(Reflect, Debug, Default, PartialEq)]
#[reflect(no_field_bounds)]
struct Tree {
    branches: Vec<Tree>,
}

fn nothing() -> Node {
    Node::Fields(Vec::new())
}

fn is_too_large<T>(result: &Result<T, Refusal>) -> bool {
    matches!(result, Err(Refusal::TooLarge))
}
