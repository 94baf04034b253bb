//! Arranges changes for the app's copies, so that the app can make them later, without looking at the room's world.

use super::{Change, StateRegistry, StateWorld, Store};

/// What it takes to compute changes for the app on another thread.
pub(crate) struct Requirements {
    registry: StateRegistry,
    required: Vec<Vec<usize>>,
}

impl Requirements {
    /// Returns the arranged changes between two states that a world has had.
    pub fn difference(&self, from: &Store, to: &Store) -> Vec<Change> {
        let mut changes =
            to.changes_since(from, &self.registry).expect("a world contains only types that its build knows");
        arrange(&mut changes, to, &self.registry, &self.required);
        changes
    }
}

impl StateWorld {
    /// Orders changes by entity, with all despawns last: Bevy despawns an entity's children too, and they may have
    /// another parent by now. Call this while the state is as the changes have left it.
    pub fn arrange_for_app(&self, changes: &mut Vec<Change>) {
        arrange(changes, &self.store, &self.registry, &self.required);
    }

    pub fn requirements(&self) -> Requirements {
        Requirements { registry: self.registry.clone(), required: self.required.clone() }
    }
}

fn arrange(changes: &mut Vec<Change>, store: &Store, registry: &StateRegistry, required: &[Vec<usize>]) {
    if required.iter().any(|required| !required.is_empty()) {
        let mut unwanted = Vec::new();
        for change in changes.iter() {
            if let &Change::Set { id, kind, .. } = change {
                let removed = required[kind].iter().filter(|kind| !store.has_any(id, registry.get(**kind).name));
                unwanted.extend(removed.map(|&kind| Change::Remove { id, kind }));
            }
        }
        changes.append(&mut unwanted);
    }
    let order = |change: &Change| (matches!(change, Change::Despawn(_)), change.id());
    if !changes.is_sorted_by_key(order) {
        // Children are despawned before their parents.
        changes.sort_by_key(|change| Some(order(change)).filter(|(is_last, _)| !is_last).ok_or(()));
    }
}
