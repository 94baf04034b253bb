//! Ids that an entity keeps when its command is carried to another branch.
//!
//! They follow from the command's author and serial instead of a counter, so they don't tell which entity is older. Such
//! an entity stores the counter's value as its [`Age`].

use crate::{
    raft::{NodeId, Serial},
    state::{Portable, SharedId},
};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Lasting ids are above all counted ones, and below those of predictions.
pub(in crate::state) const LASTING_IDS: std::ops::Range<u64> = 1 << 60..1 << 61;
/// The range of one run's ids. A command can't spawn more: the room would be full.
const RUN_SPAN: u64 = Serial::RUN_LENGTH << 24;

/// The id that an entity would have got from the counter.
#[derive(Component, Clone, Copy, Debug, Serialize, Deserialize)]
#[component(immutable, clone_behavior = Ignore)]
pub(crate) struct Age(pub u64);

impl Portable for Age {
    const NAME: &'static str = "room:age";
}

impl SharedId {
    /// Returns the id of a command's first spawn. Those of a run ascend, which keeps neighbours together in memory.
    pub(in crate::state) fn first_lasting(author: NodeId, serial: Serial) -> Self {
        // Only run zero can be longer than the others.
        let run = if serial.run() == 0 { serial.0 / Serial::RUN_LENGTH } else { serial.run() };
        Self::derived([author.0, run], serial.number())
    }

    /// Returns the id of the first spawn by a handler of `Joined`, after this many earlier ones have spawned for the player.
    pub(in crate::state) fn of_greeting(player: NodeId, earlier: u32) -> Self {
        Self::derived([player.0, u64::MAX - u64::from(earlier)], 0)
    }

    pub(in crate::state) fn of_placing(level: [u64; 3], number: u32) -> Self {
        Self::derived(level, number.into())
    }

    /// Returns the id of a director's first spawn, or of a player's first post. The later ones count on from there.
    pub(crate) fn of_tenure(key: [u64; 5]) -> Self {
        Self::derived(key, 0)
    }

    /// Returns the entity that keeps a part of a delta.
    pub(in crate::state) fn of_delta_part(number: u16) -> Self {
        Self(LASTING_IDS.start + u64::from(number))
    }

    fn derived<const N: usize>(key: [u64; N], offset: u64) -> Self {
        let hash = blake3::hash(key.map(u64::to_le_bytes).as_flattened());
        let hash = u64::from_le_bytes(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"));
        Self(LASTING_IDS.start + hash % (LASTING_IDS.start - RUN_SPAN) + offset)
    }

    /// Returns the id of the same command's next spawn.
    pub(in crate::state) fn next_lasting(self) -> Self {
        Self(self.0 + Serial::RUN_LENGTH)
    }

    /// Returns whether an id is lasting, and not that of a delta's part.
    pub(in crate::state) fn is_derived(self) -> bool {
        self.is_lasting() && self > Self::of_delta_part(u16::MAX)
    }

    pub(crate) fn is_lasting(self) -> bool {
        LASTING_IDS.contains(&self.0)
    }
}

/// The ages in a room's world.
#[derive(Resource, Default)]
pub(in crate::state) struct Ages(BTreeMap<SharedId, u64>);

impl Ages {
    pub fn follow(world: &mut World) {
        world.init_resource::<Self>();
        world.add_observer(|added: On<Insert<Age>>, shared: Query<(&SharedId, &Age)>, mut ages: ResMut<Self>| {
            ages.0.extend(shared.get(added.entity).map(|(id, age)| (*id, age.0)));
        });
        world.add_observer(|removed: On<Discard<Age>>, shared: Query<&SharedId>, mut ages: ResMut<Self>| {
            if let Ok(id) = shared.get(removed.entity) {
                ages.0.remove(id);
            }
        });
    }

    /// Returns whether all ids are counted, and therefore ordered by age.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Puts entities into the order in which they were spawned.
    pub fn sort<T>(&self, items: &mut [T], id: impl Fn(&T) -> SharedId) {
        if self.is_empty() {
            return items.sort_unstable_by_key(id);
        }
        items.sort_by_cached_key(|item| (self.0.get(&id(item)).map_or(id(item).0, |age| *age), id(item)));
    }
}
