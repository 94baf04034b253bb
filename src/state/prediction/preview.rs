//! What a room will contain after a command.

use crate::state::{Reject, SharedChildOf, SharedId, StateWorld, handlers::lookup::Index};
use std::{collections::BTreeMap, iter::successors};

/// The maximum number of generations of shared entities, from the oldest ancestor to its last descendants.
pub(in crate::state) const GENERATIONS_MAX: usize = 64;

/// What a room will contain after the operations so far, where that differs from its world.
#[derive(Default)]
pub(in crate::state) struct Preview {
    /// Whether entities exist.
    entities: BTreeMap<SharedId, bool>,
    /// Whether entities have a component.
    components: BTreeMap<(SharedId, usize), bool>,
    parents: BTreeMap<SharedId, Option<SharedId>>,
}

impl Preview {
    pub fn spawn(&mut self, id: SharedId) {
        self.entities.insert(id, true);
    }

    pub fn exists(&self, state: &StateWorld, id: SharedId) -> bool {
        id != SharedId::ROOM && self.entities.get(&id).copied().unwrap_or_else(|| state.store.contains(id))
    }

    /// Returns whether the command has despawned an entity.
    pub fn is_despawned(&self, id: SharedId) -> bool {
        self.entities.get(&id) == Some(&false)
    }

    pub fn set_component(&mut self, id: SharedId, kind: usize, exists: bool) {
        self.components.insert((id, kind), exists);
    }

    pub fn has_component(&self, state: &StateWorld, id: SharedId, kind: usize) -> bool {
        let changed = self.components.get(&(id, kind)).copied();
        changed.unwrap_or_else(|| state.store.has_any(id, state.registry.get(kind).name))
    }

    /// Despawns an entity with its descendants. Returns them in the order in which to despawn them.
    pub fn despawn(&mut self, state: &StateWorld, id: SharedId) -> Vec<SharedId> {
        let mut family = self.generations(state, id).concat();
        family.reverse();
        self.entities.extend(family.iter().map(|id| (*id, false)));
        family
    }

    /// Gives an entity another parent, or none.
    pub fn set_parent(&mut self, state: &StateWorld, child: SharedId, parent: Option<SharedId>) -> Result<(), Reject> {
        if parent.is_some_and(|parent| !self.exists(state, parent)) {
            return Err(Reject::because("the parent no longer exists"));
        }
        let ancestors = successors(parent, |id| self.parent(state, *id)).take(GENERATIONS_MAX);
        let ancestors: Vec<_> = ancestors.collect();
        if ancestors.contains(&child) {
            return Err(Reject::because("an entity can't be its own parent or ancestor"));
        }
        if ancestors.len() + self.generations(state, child).len() > GENERATIONS_MAX {
            return Err(Reject::because("there are too many generations of entities"));
        }
        self.parents.insert(child, parent);
        Ok(())
    }

    fn parent(&self, state: &StateWorld, id: SharedId) -> Option<SharedId> {
        self.parents.get(&id).copied().unwrap_or_else(|| {
            let parent = state.entity(id).and_then(|entity| state.world.get::<SharedChildOf>(entity));
            parent.map(|parent| parent.0)
        })
    }

    /// Returns an entity, its children, their children, and so on.
    fn generations(&self, state: &StateWorld, id: SharedId) -> Vec<Vec<SharedId>> {
        let children = |parents: &Vec<SharedId>| {
            let children: Vec<_> = parents.iter().flat_map(|parent| self.children(state, *parent)).collect();
            (!children.is_empty()).then_some(children)
        };
        successors(Some(vec![id]), children).take(GENERATIONS_MAX).collect()
    }

    fn children(&self, state: &StateWorld, parent: SharedId) -> Vec<SharedId> {
        // Without this resource, the app hasn't registered `SharedChildOf`.
        let (index, key) = (state.world.get_resource::<Index<SharedChildOf>>(), SharedChildOf(parent));
        let former = index.into_iter().flat_map(|index| index.all(&key));
        let kept = former.filter(|child| !self.parents.contains_key(child));
        let new = self.parents.iter().filter(|(_, of)| **of == Some(parent)).map(|(child, _)| *child);
        kept.chain(new).filter(|child| !self.is_despawned(*child)).collect()
    }
}
