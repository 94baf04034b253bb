//! Whether one build of a game can read what another has stored.

use super::build::Usage;
use crate::{state::StateRegistry, wire::RESERVED};
use bevy_ecs::world::World;
use serde::{Deserialize, Serialize};

/// The shared components, resources and commands of one build of a game.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SharedTypes(Vec<SharedType>);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct SharedType {
    name: String,
    is_command: bool,
    oldest: u16,
    version: u16,
    layout: Option<u32>,
}

impl SharedTypes {
    /// Returns the types that an app has registered so far.
    pub fn of(world: &World) -> Self {
        let Some(registry) = world.get_resource::<StateRegistry>() else { return Self(Vec::new()) };
        let types = registry.layouts().filter(|(_, name, ..)| !name.starts_with(RESERVED));
        let types = types.filter_map(|(usage, name, version, layout)| {
            let oldest = match usage {
                Usage::Value => registry.get(registry.by_name(name)?).oldest,
                Usage::Command => registry.commands().find(|(other, _)| *other == name)?.1.0,
                Usage::Direct => return None,
            };
            Some(SharedType {
                name: name.into(),
                is_command: usage == Usage::Command,
                oldest,
                version,
                layout: layout.hash,
            })
        });
        Self(types.collect())
    }

    /// Says why this build may be unable to resume a room in which `earlier` has played, or returns `None` if it can.
    pub fn conflict_with(&self, earlier: &Self) -> Option<String> {
        earlier.0.iter().find_map(|SharedType { name, is_command, version, layout, .. }| {
            match self.0.iter().find(|new| new.name == *name && new.is_command == *is_command) {
                None => Some(format!("{name:?} is gone")),
                Some(new) if !(new.oldest..=new.version).contains(version) => {
                    Some(format!("{name:?} has no migration from version {version}"))
                }
                Some(new) => (new.version == *version && new.layout != *layout)
                    .then(|| format!("{name:?} has other fields, but no new version with a migration")),
            }
        })
    }
}
