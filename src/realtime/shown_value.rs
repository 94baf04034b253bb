//! The streamed values that an app shows, for comparing them with those of other apps.

use super::{Mine, Owner};
use crate::state::{SharedId, StateRegistry};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};

/// What one app shows for a streamed component of an entity with an owner. Playtests compare these.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownValue {
    /// The entity.
    pub id: SharedId,
    /// The name under which the component is replicated.
    pub name: String,
    /// Whether the entity is [`Mine`] in that app.
    pub is_mine: bool,
    /// Empty if the copy lacks the component, or if its value can't be packed.
    measures: Vec<i32>,
}

impl ShownValue {
    /// Returns all of an app's, ordered by entity and name.
    pub fn all(world: &mut World) -> Vec<Self> {
        let mut all = Vec::new();
        for (copy, &id) in world.query_filtered::<(EntityRef, &SharedId), With<Owner>>().iter(world) {
            all.extend(world.resource::<StateRegistry>().types().filter_map(|(_, of)| {
                let measures = of.stream.as_ref()?.measure(copy).unwrap_or_default();
                Some(Self { id, name: of.name.to_owned(), is_mine: copy.contains::<Mine>(), measures })
            }));
        }
        all.sort_by(|one, other| (one.id, &one.name).cmp(&(other.id, &other.name)));
        all
    }

    /// Returns whether two values are packed alike. Positions may differ by 1/8,000 of their stream's extent, and rotations
    /// by half a degree.
    pub fn looks_like(&self, other: &Self) -> bool {
        let mut pairs = self.measures.iter().zip(&other.measures);
        self.measures.len() == other.measures.len() && pairs.all(|(one, other)| one.abs_diff(*other) <= 1)
    }
}
