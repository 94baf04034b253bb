//! Arranges changes for the app's copies, so that the app can make them later, without looking at the room's world.

use super::{Change, StateWorld};

impl StateWorld {
    /// Orders changes by entity, with all despawns last: Bevy despawns an entity's children too, and they may have
    /// another parent by now. Call this while the state is as the changes have left it.
    pub fn arrange_for_app(&self, changes: &mut Vec<Change>) {
        if self.required.iter().any(|required| !required.is_empty()) {
            let mut unwanted = Vec::new();
            for change in changes.iter() {
                if let &Change::Set { id, kind, .. } = change {
                    unwanted.extend(self.unwanted(id, kind).into_iter().map(|kind| Change::Remove { id, kind }));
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
}
