//! Finds the schema of a stored version, and decides whether this build may convert its values.

use super::{
    History,
    comparisons::Comparisons,
    conversion::{Conversion, Converted, Refusal},
    reading::Reader,
    reflected::Reflected,
};
use crate::{
    state::{
        Description, Descriptions, ValueRef, ValueType,
        schema::{Node, Schema},
    },
    sync::values::{
        codec,
        shape::{Shape, Substitute},
    },
};
use bevy_reflect::TypeInfo;
use std::{any::TypeId, cmp::Ordering, sync::Arc};

/// The number of versions of one type that are remembered, beyond those of the latest world.
const VERSIONS_MAX: usize = 64;
/// For a world without descriptions, every combination of this many of a type's migrations is tried.
const COMBINED_MIGRATIONS_MAX: usize = 6;
/// The maximum length of a stored name of a field or a variant. Each item of a list compares these names again.
pub(super) const NAME_BYTES_MAX: usize = 256;

/// What this build knows about another version of a type.
pub(super) struct StoredVersion {
    schema: Schema,
    migrated: Vec<u16>,
    has_long_name: bool,
}

impl StoredVersion {
    pub fn new(schema: Schema, migrated: Vec<u16>) -> Self {
        let has_long_name =
            schema.nodes.iter().flat_map(Node::members).any(|member| member.name.len() > NAME_BYTES_MAX);
        Self { schema, migrated, has_long_name }
    }
}

impl History {
    pub(super) fn learn(&mut self, of: &ValueType, descriptions: &Descriptions) {
        let versions = self.versions.entry(of.type_id).or_default();
        if versions.len() > VERSIONS_MAX {
            versions.clear();
        }
        let is_other = |it: &&Description| it.version != of.version && !it.is_command && it.name == of.name;
        for Description { version, schema, migrations, .. } in descriptions.iter().filter(is_other) {
            if versions.get(version).is_none_or(|known| known.schema != *schema || known.migrated != *migrations) {
                versions.insert(*version, Arc::new(StoredVersion::new(schema.clone(), migrations.clone())));
            }
        }
    }

    pub(super) fn check(
        &mut self,
        of: &ValueType,
        value: ValueRef,
        descriptions: &Descriptions,
    ) -> Result<(), Refusal> {
        let stored = descriptions.get(of.name, false, value.version);
        let position = |version| descriptions.position(of.name, false, version);
        let was_here_first =
            position(of.version).zip(position(value.version)).is_some_and(|(own, stored)| own < stored);
        let may_be_older = match stored.map(|stored| self.edition.cmp(&stored.edition)) {
            Some(Ordering::Less) => return Err(Refusal::LaterEdition),
            Some(Ordering::Equal) => true,
            Some(Ordering::Greater) | None => false,
        };
        // A migration may have changed what a value means, and only a build that has it knows how.
        if let Some(stored) = stored.filter(|stored| may_be_older && !stored.migrations.is_empty()) {
            let own_migrations = self.migrated_versions(of.type_id);
            let mut unknown = stored.migrations.iter().filter(|version| !own_migrations.contains(version));
            if unknown.any(|version| was_here_first || *version == of.version) {
                return Err(Refusal::LaterEdition);
            }
        }

        let converted = self.convert(of.type_id, of.is_resource, value)?;
        if let Some(gone) = converted.gone.first().filter(|_| may_be_older && was_here_first) {
            return Err(Refusal::LaterField { owner: gone.owner, field: gone.name.clone() });
        }
        let is_removed = of.is_resource && converted.bytes.is_empty();
        let is_valid = is_removed || codec::decode_reflected(&self.world, of.type_id, &converted.bytes).is_some();
        is_valid.then_some(()).ok_or(Refusal::Damaged)
    }

    pub(super) fn convert(
        &mut self,
        type_id: TypeId,
        is_resource: bool,
        value: ValueRef,
    ) -> Result<Converted, Refusal> {
        // No bytes stand for a resource that has been removed, so one that would encode to nothing takes one byte.
        if is_resource && value.bytes.is_empty() {
            return Ok(Converted { bytes: Vec::new(), gone: Vec::new() });
        }
        let stored = self.stored_version(type_id, value.version).ok_or(Refusal::Undescribed)?;
        if stored.has_long_name {
            return Err(Refusal::LongName);
        }
        let own = self.schema_of(type_id);
        let mut comparisons = Comparisons::new();
        let mut reader = Reader::new(value.bytes);
        let mut converted =
            Conversion::run(self, &mut comparisons, &own, stored.schema.root(), &stored.migrated, &mut reader)?;
        if !(reader.rest.is_empty() || (is_resource && value.bytes == [0])) {
            return Err(Refusal::Damaged);
        }
        if is_resource && converted.bytes.is_empty() {
            converted.bytes.push(0);
        }
        Ok(converted)
    }

    fn stored_version(&mut self, type_id: TypeId, version: u16) -> Option<Arc<StoredVersion>> {
        if let Some(known) = self.versions.get(&type_id).and_then(|versions| versions.get(&version)) {
            return Some(known.clone());
        }
        let schema = self.schema_from_former_types(type_id, version)?;
        let stored = Arc::new(StoredVersion::new(schema, Vec::new()));
        self.versions.entry(type_id).or_default().insert(version, stored.clone());
        Some(stored)
    }

    /// The worlds of release 5 have only a hash of each type's fields. This looks for the former types that give that hash.
    fn schema_from_former_types(&mut self, type_id: TypeId, version: u16) -> Option<Schema> {
        let all = self.substitutes(type_id);
        let combination = |mask: usize| {
            let chosen = all.iter().take(COMBINED_MIGRATIONS_MAX).enumerate().filter(|(bit, _)| mask & (1 << bit) != 0);
            Vec::from_iter(chosen.map(|(_, substitute)| *substitute))
        };
        let combinations = (1..1 << all.len().min(COMBINED_MIGRATIONS_MAX)).map(combination);
        let mut candidates = all.iter().map(|one| vec![*one]).chain(combinations).chain([all.clone()]);

        let types = self.types();
        let types = types.read();
        let info = types.get_type_info(type_id)?;
        let found =
            candidates.find(|substitutes| Shape::substituting(info, &types, substitutes).version() == version)?;
        Some(Reflected::of(type_id, &types, &found).schema)
    }

    /// Returns the migrations of a type and of its parts, and those of their former types in turn.
    fn substitutes(&mut self, type_id: TypeId) -> Vec<Substitute> {
        let mut all: Vec<Substitute> = Vec::new();
        let mut open = vec![type_id];
        while let Some(whole) = open.pop() {
            for now in self.schema_of(whole).types() {
                for migration in self.changes.get(&now).into_iter().flat_map(|changes| &changes.migrations) {
                    let substitute = Substitute { now, former: migration.former.type_id() };
                    if !all.contains(&substitute) {
                        all.push(substitute);
                        open.push(substitute.former);
                    }
                }
            }
        }
        all
    }

    /// Returns the versions of all former types from which a type or one of its parts is migrated.
    pub(super) fn migrated_versions(&mut self, type_id: TypeId) -> Vec<u16> {
        let substitutes = self.substitutes(type_id);
        let types = self.types();
        let types = types.read();
        let former = substitutes.iter().filter_map(|substitute| types.get_type_info(substitute.former));
        former.map(|info| Shape::of(info, &types).version()).collect()
    }

    pub(super) fn version_of(&self, info: &TypeInfo) -> u16 {
        Shape::of(info, &self.types().read()).version()
    }
}
