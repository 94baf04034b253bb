//! Reads the hashes of entities' types in worlds of store version 8, which took some of Bevy's crates for a game's own.
//!
//! On Bevy 0.20, the renderer adds components of one of those crates to every sprite and mesh. Without a translation, a
//! stored world wouldn't recognise such entities of a setup or a model, and would get them twice.

use crate::sync::{
    names,
    recognition::{Traits, hash_of_type},
};
use bevy_ecs::prelude::*;
use std::collections::BTreeMap;

/// The crates whose components those hashes include, apart from the renderer's.
const COUNTED_CRATES: [&str; 7] = [
    "bevy_camera_controller",
    "bevy_clipboard",
    "bevy_curve",
    "bevy_feathers",
    "bevy_remote",
    "bevy_shape",
    "bevy_solari",
];
/// An entity has the first from the start, and the second once it has been rendered. The build that opens a world may have
/// no renderer, so these can't be read from its entities.
const RENDERERS_TYPES: [&str; 2] = ["SyncToSubWorld<RenderApp>", "SubEntity<RenderApp>"];

/// Today's hash for each one that a stored world may have for some of this build's entities.
pub(crate) struct TypeHashes(BTreeMap<u32, u32>);

impl TypeHashes {
    pub fn of(world: &World, entities: impl IntoIterator<Item = (Entity, Traits)>) -> Self {
        let [required, rendered] = RENDERERS_TYPES.map(hash_of_type);
        let mut hashes = BTreeMap::new();
        for (entity, Traits { types, .. }) in entities {
            let former = counted_types(world, entity).fold(types, u32::wrapping_add);
            for renderers in [0, required, required.wrapping_add(rendered)] {
                hashes.insert(former.wrapping_add(renderers), types);
            }
        }
        Self(hashes)
    }

    /// Returns stored traits as this build would have recorded them.
    pub fn translate(&self, stored: Traits) -> Traits {
        Traits { types: self.0.get(&stored.types).copied().unwrap_or(stored.types), ..stored }
    }
}

fn counted_types(world: &World, entity: Entity) -> impl Iterator<Item = u32> {
    let components = world.inspect_entity(entity).into_iter().flatten();
    let names = components.map(|(_, component)| component.name());
    names.filter(|name| COUNTED_CRATES.contains(&names::crate_of(name))).map(|name| hash_of_type(&name))
}
