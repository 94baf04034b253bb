//! Finds shared entities by the value of a component.

use crate::state::{SharedId, execution::lasting_ids::Ages};
use bevy_ecs::{prelude::*, system::SystemParam};
use std::collections::{BTreeMap, BTreeSet};

/// Finds shared entities by the value of their component `K`, for example a player's entity by the player's id. Only
/// the handlers of commands can use this system parameter.
///
/// `Lookup` uses an index, so it stays fast in a room with many entities. `K` must have `#[component(immutable)]`, so
/// that its value changes only when the component is inserted again.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize)]
/// # struct Strike { damage: u32 }
/// # impl Portable for Strike { const NAME: &'static str = "strike"; }
/// # #[derive(Component, Serialize, Deserialize)]
/// # struct Health(u32);
///
/// #[derive(Component, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
/// #[component(immutable)]
/// struct Player(NodeId);
///
/// fn strike_myself(
///     strike: In<Decided<Strike>>,
///     players: Lookup<Player>,
///     mut healths: Shared<&mut Health>,
/// ) -> Result<(), Reject> {
///     let player = players.get(&Player(strike.author)).or_reject("you aren't in the game")?;
///     healths.get_mut(player).or_reject("you are invincible")?.0 -= strike.damage;
///     Ok(())
/// }
/// ```
#[derive(SystemParam)]
pub struct Lookup<'w, K: Component + Ord> {
    index: Res<'w, Index<K>>,
    ages: Res<'w, Ages>,
}

impl<K: Component + Ord> Lookup<'_, K> {
    /// Returns the entity whose component has this value. If there are several, returns the one that was spawned first.
    pub fn get(&self, key: &K) -> Option<SharedId> {
        self.all(key).next()
    }

    /// Returns all entities whose component has this value, in the order in which they were spawned.
    pub fn all(&self, key: &K) -> impl Iterator<Item = SharedId> {
        let (mut by_id, mut by_age) = (self.index.all(key), Vec::new());
        if !self.ages.is_empty() {
            by_age.extend(&mut by_id);
            self.ages.sort(&mut by_age, |id| *id);
        }
        by_age.into_iter().chain(by_id)
    }

    /// Returns the number of different values that the component `K` has among the shared entities.
    pub fn len(&self) -> usize {
        self.index.0.len()
    }

    /// Returns whether no entity has this component.
    pub fn is_empty(&self) -> bool {
        self.index.0.is_empty()
    }
}

/// The entities with each value.
#[derive(Resource)]
pub(in crate::state) struct Index<K: Component + Ord>(BTreeMap<K, BTreeSet<SharedId>>);

impl<K: Component + Ord> Index<K> {
    pub fn all(&self, key: &K) -> impl Iterator<Item = SharedId> {
        self.0.get(key).into_iter().flatten().copied()
    }
}

/// Keeps an index of a component from now on. The world must not have any entities with it yet.
pub(in crate::state) fn add_index<K: Component + Ord + Clone>(world: &mut World) {
    if world.contains_resource::<Index<K>>() {
        return;
    }
    world.insert_resource(Index::<K>(BTreeMap::new()));
    world.add_observer(|added: On<Insert<K>>, shared: Query<(&SharedId, &K)>, mut index: ResMut<Index<K>>| {
        if let Ok((id, key)) = shared.get(added.entity) {
            index.0.entry(key.clone()).or_default().insert(*id);
        }
    });
    world.add_observer(|removed: On<Discard<K>>, shared: Query<(&SharedId, &K)>, mut index: ResMut<Index<K>>| {
        if let Ok((id, key)) = shared.get(removed.entity)
            && let Some(ids) = index.0.get_mut(key)
        {
            ids.remove(id);
            if ids.is_empty() {
                index.0.remove(key);
            }
        }
    });
}
