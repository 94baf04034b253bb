//! Converts the values that another build of the game has stored of a synced type.
//!
//! A world keeps such values as they are. Each app converts them when it gets them, and the director's first delta replaces them.

mod comparisons;
mod conversion;
mod defaults;
mod guesses;
mod reading;
mod reflected;
mod registering;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
mod versions;

pub(super) use registering::{add_migration, name_for, rename_field, rename_type, retire_field, set_edition};

use super::values::codec::Codec;
use crate::{
    mutex::lock,
    state::{Description, Descriptions, StateRegistry, ValueRef, ValueType, schema::Converter},
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_reflect::TypeInfo;
use reflected::Reflected;
use std::{
    any::TypeId,
    borrow::Cow,
    collections::{BTreeMap, HashMap},
    sync::{Arc, Mutex},
};
use versions::StoredVersion;

/// What the game has said about its former types, and what its worlds say about them. The app shares this with its rooms.
#[derive(Resource, Clone)]
pub(super) struct Updates(Arc<Mutex<History>>);

struct History {
    /// Has only what the codec needs. In it, an `Entity` stands for its token.
    world: World,
    edition: u32,
    /// The names under which worlds know the renamed types, by their present names.
    former_names: BTreeMap<&'static str, &'static str>,
    changes: HashMap<TypeId, TypeChanges>,
    schemas: HashMap<TypeId, Arc<Reflected>>,
    /// The other versions of each synced type.
    versions: HashMap<TypeId, BTreeMap<u16, Arc<StoredVersion>>>,
}

/// How one type differs from its former selves.
#[derive(Clone, Default)]
struct TypeChanges {
    renames: Vec<Rename>,
    retired_fields: Vec<&'static str>,
    migrations: Vec<Migration>,
}

/// A field or a variant.
#[derive(Clone, Copy)]
struct Rename {
    former: &'static str,
    now: &'static str,
}

#[derive(Clone)]
struct Migration {
    former: &'static TypeInfo,
    run: Arc<Migrate>,
}

/// Turns an encoded value of a former type into one of the present type.
type Migrate = dyn Fn(&World, &[u8]) -> Option<Vec<u8>> + Send + Sync;

pub(super) fn plugin(app: &mut App) {
    let mut world = World::new();
    world.insert_resource(app.world().resource::<AppTypeRegistry>().clone());
    world.insert_resource(Codec::for_tokens());
    let history = History {
        world,
        edition: 0,
        former_names: BTreeMap::new(),
        changes: HashMap::new(),
        schemas: HashMap::new(),
        versions: HashMap::new(),
    };
    let updates = Updates(Arc::new(Mutex::new(history)));
    app.world_mut().resource_mut::<StateRegistry>().converter = Some(Arc::new(updates.clone()));
    app.insert_resource(updates);
    #[cfg(feature = "assets")]
    app.add_observer(share_asset_server);
}

/// A `Handle` can't be decoded without the asset server, which the game may add after its types.
#[cfg(feature = "assets")]
fn share_asset_server(
    _: On<Insert<crate::replicate::Room>>,
    server: Option<Res<bevy_asset::AssetServer>>,
    updates: Res<Updates>,
) {
    if let Some(server) = server {
        lock(&updates.0).world.insert_resource(server.clone());
    }
}

pub(super) fn edition(world: &World) -> u32 {
    lock(&world.resource::<Updates>().0).edition
}

/// Returns the sorted keys of an entity's synced types. They stay the same in every build.
pub(super) fn synced_keys(world: &World, entity: Entity) -> Vec<u32> {
    let Ok(entity) = world.get_entity(entity) else { return Vec::new() };
    let types = world.resource::<StateRegistry>().types().map(|(_, of)| of);
    let synced = types.filter(|of| of.is_synced && of.is_games_component() && entity.contains_type_id(of.type_id));
    let mut keys = Vec::from_iter(synced.map(ValueType::key));
    keys.sort_unstable();
    keys
}

/// Returns a value's bytes as this build would have written them, or `None` if it can't be converted. The room then fails.
pub(super) fn converted<'a, T: 'static>(world: &World, own: OwnVersion, value: ValueRef<'a>) -> Option<Cow<'a, [u8]>> {
    if value.version == own.version {
        return Some(Cow::Borrowed(value.bytes));
    }
    let mut history = lock(&world.resource::<Updates>().0);
    let converted = history.convert(TypeId::of::<T>(), own.is_resource, value).ok()?;
    Some(Cow::Owned(converted.bytes))
}

/// How this build stores a synced type.
#[derive(Clone, Copy)]
pub(super) struct OwnVersion {
    pub version: u16,
    pub is_resource: bool,
}

impl History {
    fn types(&self) -> AppTypeRegistry {
        self.world.resource::<AppTypeRegistry>().clone()
    }

    /// The schema is built when it is first needed, because the game may register its parts after the type itself.
    fn schema_of(&mut self, type_id: TypeId) -> Arc<Reflected> {
        if let Some(known) = self.schemas.get(&type_id) {
            return known.clone();
        }
        let reflected = Arc::new(Reflected::of(type_id, &self.types().read(), &[]));
        self.schemas.insert(type_id, reflected.clone());
        reflected
    }
}

impl Converter for Updates {
    fn describe(&self, of: &ValueType) -> Description {
        let mut history = lock(&self.0);
        Description {
            name: of.name.into(),
            is_command: false,
            version: of.version,
            schema: history.schema_of(of.type_id).schema.clone(),
            edition: history.edition,
            migrations: history.migrated_versions(of.type_id),
        }
    }

    fn learn(&self, of: &ValueType, descriptions: &Descriptions) {
        lock(&self.0).learn(of, descriptions);
    }

    fn check(&self, of: &ValueType, value: ValueRef, descriptions: &Descriptions) -> Result<(), String> {
        lock(&self.0).check(of, value, descriptions).map_err(|refusal| refusal.to_string())
    }
}
