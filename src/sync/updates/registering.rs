//! Records what a game says about its former types.

use super::{History, Migration, Rename, Updates};
use crate::{
    mutex::lock,
    state::{StateRegistry, intern},
    sync::{
        SyncedValue, add_plugins,
        values::{codec, shape},
    },
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_reflect::{TypeInfo, enums::VariantInfo};
use std::{any::TypeId, sync::Arc};

fn change(app: &mut App, change: impl FnOnce(&mut History)) {
    add_plugins(app);
    change(&mut lock(&app.world().resource::<Updates>().0));
    app.world_mut().resource_mut::<StateRegistry>().forget_summaries();
}

pub(in crate::sync) fn set_edition(app: &mut App, edition: u32) {
    change(app, |history| history.edition = edition);
}

pub(in crate::sync) fn rename_type<T: SyncedValue>(app: &mut App, former: &'static str) {
    let now = T::type_ident().unwrap_or(T::short_type_path());
    change(app, |history| _ = history.former_names.insert(now, former));

    // A generic type has the name of its argument in its own.
    let types = app.world().resource::<AppTypeRegistry>().clone();
    let synced = app.world().resource::<StateRegistry>().shared_types();
    for (kind, of) in synced.iter().enumerate().filter(|(_, of)| of.is_opaque) {
        let Some(info) = types.read().get_type_info(of.type_id) else { continue };
        let name = name_for(app.world(), info);
        app.world_mut().resource_mut::<StateRegistry>().rename(kind, name);
    }
}

/// Returns the name under which peers and stores know a synced type.
pub(in crate::sync) fn name_for(world: &World, info: &TypeInfo) -> &'static str {
    let history = lock(&world.resource::<Updates>().0);
    let is_separator = |letter: char| !(letter.is_alphanumeric() || letter == '_');
    let mut short_path = String::new();
    for piece in info.type_path_table().short_path().split_inclusive(is_separator) {
        let word = piece.trim_end_matches(is_separator);
        short_path.push_str(history.former_names.get(word).copied().unwrap_or(word));
        short_path.push_str(&piece[word.len()..]);
    }
    intern(shape::snake_case(&short_path))
}

pub(in crate::sync) fn rename_field<T: SyncedValue>(app: &mut App, former: &'static str, now: &'static str) {
    assert!(has_member(T::type_info(), now), "`{}` has no field or variant `{now}`", T::short_type_path());
    change(app, |history| history.changes.entry(TypeId::of::<T>()).or_default().renames.push(Rename { former, now }));
}

pub(in crate::sync) fn retire_field<T: SyncedValue>(app: &mut App, former: &'static str) {
    change(app, |history| history.changes.entry(TypeId::of::<T>()).or_default().retired_fields.push(former));
}

fn has_member(info: &TypeInfo, name: &str) -> bool {
    let is_in = |variant: &VariantInfo| match variant {
        VariantInfo::Struct(fields) if fields.field(name).is_some() => true,
        _ => variant.name() == name,
    };
    match info {
        TypeInfo::Struct(fields) => fields.field(name).is_some(),
        TypeInfo::TupleStruct(fields) => name.parse().is_ok_and(|position: usize| position < fields.field_len()),
        TypeInfo::Enum(variants) => variants.iter().any(is_in),
        _ => false,
    }
}

pub(in crate::sync) fn add_migration<Former: SyncedValue, T: SyncedValue>(
    app: &mut App,
    migrate: impl Fn(Former) -> T + Send + Sync + 'static,
) {
    app.register_type::<Former>().register_type::<T>();
    change(app, |history| history.add_migration(migrate));
}

impl History {
    pub(super) fn add_migration<Former: SyncedValue, T: SyncedValue>(
        &mut self,
        migrate: impl Fn(Former) -> T + Send + Sync + 'static,
    ) {
        let run = move |world: &World, bytes: &[u8]| {
            let value = migrate(codec::decode(world, bytes)?);
            let mut bytes = Vec::new();
            codec::encode(world, &value, &mut bytes).ok().map(|()| bytes)
        };
        assert!(
            self.version_of(Former::type_info()) != self.version_of(T::type_info()),
            "`{}` has the same fields as `{}`, so a stored value could be either; rename one of the new fields",
            T::short_type_path(),
            Former::short_type_path(),
        );
        let migration = Migration { former: Former::type_info(), run: Arc::new(run) };
        self.changes.entry(TypeId::of::<T>()).or_default().migrations.push(migration);
    }
}
