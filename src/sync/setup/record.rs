//! The record that a world keeps of its setup's entities, and the keys that this build's get from it.

use crate::{
    migrate::type_hashes::TypeHashes,
    state::mix_bytes,
    sync::recognition::{Doubt, Pairing, Traits},
};
use bevy_ecs::prelude::*;
use bevy_reflect::Reflect;
use std::collections::{BTreeMap, BTreeSet};

/// What the setups of all builds have spawned in one round of the level. The director writes it.
#[derive(Resource, Reflect, Default)]
pub(super) struct SetupRecord {
    /// `None` in a world of release 5, and before the first director's first frame.
    pub round: Option<u32>,
    /// The last build's [`signature`].
    pub signature: u64,
    /// That build's entities in their order, and then those that only earlier builds had.
    pub things: Vec<Thing>,
}

/// One shared entity of a setup.
#[derive(Reflect, Clone)]
pub(super) struct Thing {
    /// Its [`Placed`](crate::realtime::Placed) key in this world. Unless the game has chosen that, it is the entity's position in
    /// the build that has placed the level, or a hash if it came later.
    pub key: String,
    pub traits: Traits,
    /// The keys of the synced types that it has been given. If it lacks one of them, the rules have removed that.
    pub given: Vec<u32>,
}

/// An entity that this build's setup has just spawned.
pub(super) struct Spawned {
    pub entity: Entity,
    pub traits: Traits,
    /// The key that the game has given it.
    pub key: Option<String>,
    pub given: Vec<u32>,
}

/// Which of the world's entities a spawned one is.
pub(super) struct Identity {
    pub key: String,
    /// Whether an update has added it, so that the world may not have it yet.
    pub is_new: bool,
}

impl Spawned {
    fn has_word_as_key(&self) -> bool {
        self.key.as_ref().is_some_and(|key| key.parse::<u64>().is_err())
    }
}

/// Hashes what stays the same in every run of a build, even if its setup chooses places and values at random.
pub(super) fn signature(spawned: &[Spawned], edition: u32) -> u64 {
    signature_with(spawned, spawned.iter().map(|it| it.traits.types), edition)
}

fn signature_with(spawned: &[Spawned], types: impl Iterator<Item = u32>, edition: u32) -> u64 {
    let entities = spawned.iter().zip(types);
    let numbers = entities.flat_map(|(it, types)| [it.traits.name, types].into_iter().chain(it.given.clone()));
    numbers.fold(edition.into(), |hash, number| mix_bytes(hash, &number.to_le_bytes()))
}

/// Numbers the entities without a key by their order.
pub(super) fn in_order(spawned: &[Spawned]) -> Vec<Identity> {
    let chosen = BTreeSet::from_iter(spawned.iter().filter_map(|it| it.key.as_ref()));
    let mut free = (0_u64..).map(|number| number.to_string()).filter(|key| !chosen.contains(key));
    let keys = spawned.iter().filter_map(|it| it.key.clone().or_else(|| free.next()));
    keys.map(|key| Identity { key, is_new: false }).collect()
}

impl SetupRecord {
    /// An entity that isn't recorded gets a new key, which every app of this build agrees on.
    pub fn identify(&self, spawned: &[Spawned], edition: u32, hashes: &TypeHashes) -> Result<Vec<Identity>, Doubt> {
        let known = |thing: &Thing| Identity { key: thing.key.clone(), is_new: false };
        let recorded = Vec::from_iter(self.things.iter().map(|thing| hashes.translate(thing.traits)));
        let own = Vec::from_iter(spawned.iter().map(|it| it.traits));
        let has_same_types =
            own.len() <= recorded.len() && own.iter().zip(&recorded).all(|(own, recorded)| own.types == recorded.types);
        // The stored signature was made from the hashes as they are stored.
        let stored_types = self.things.iter().map(|thing| thing.traits.types);
        if has_same_types && signature_with(spawned, stored_types, edition) == self.signature {
            return Ok(self.things.iter().take(spawned.len()).map(known).collect());
        }
        let mut pairing = Pairing::new(&recorded, &own);
        let positions = BTreeMap::from_iter(self.things.iter().map(|thing| &thing.key).zip(0..));
        for (position, it) in spawned.iter().enumerate() {
            if let Some(recorded) = it.key.as_ref().and_then(|key| positions.get(key)) {
                pairing.pair(position, *recorded);
            }
        }
        let has_key = |position: usize| spawned[position].key.is_some();
        pairing.complete(has_key);
        if let Some(doubt) = pairing.doubt(has_key) {
            return Err(doubt);
        }

        // For each kind of entity, the next number that may be free.
        let mut next_numbers: BTreeMap<[u32; 2], u64> = BTreeMap::new();
        let mut new_key = |Traits { name, types, .. }: Traits| loop {
            let number =
                next_numbers.entry([name, types]).or_insert_with(|| mix_bytes(name.into(), &types.to_le_bytes()));
            *number = number.wrapping_add(1);
            let key = number.to_string();
            if !positions.contains_key(&key) {
                break key;
            }
        };
        let identity = |(position, it): (usize, &Spawned)| match pairing.partner_of(position) {
            Some(recorded) => known(&self.things[recorded]),
            None => Identity { key: it.key.clone().unwrap_or_else(|| new_key(it.traits)), is_new: true },
        };
        Ok(spawned.iter().enumerate().map(identity).collect())
    }

    /// Makes this build's entities the latest ones.
    pub fn update(&mut self, round: u32, signature: u64, mut things: Vec<Thing>) {
        let mut former = std::mem::take(&mut self.things);
        former.retain(|_| self.round == Some(round));
        let mut former = BTreeMap::from_iter(former.into_iter().map(|thing| (thing.key.clone(), thing)));
        for thing in &mut things {
            thing.given.extend(former.remove(&thing.key).into_iter().flat_map(|former| former.given));
            thing.given.sort_unstable();
            thing.given.dedup();
        }
        things.extend(former.into_values());
        *self = Self { round: Some(round), signature, things };
    }
}

/// Identifies the entities of a changed setup for a world of release 5, which knows only that it has placed `count` of them.
/// Returns `None` unless the game's keys say which are the former ones.
pub(super) fn identify_without_record(
    spawned: &[Spawned],
    count: u32,
    is_placed: impl Fn(&str) -> bool,
) -> Option<Vec<Identity>> {
    let mut identities = in_order(spawned);
    for (identity, it) in identities.iter_mut().zip(spawned) {
        identity.is_new = it.has_word_as_key() && !is_placed(&identity.key);
    }
    if identities.iter().filter(|identity| !identity.is_new).count() == count as usize {
        return Some(identities);
    }
    if spawned.iter().all(Spawned::has_word_as_key) {
        tracing::warn!(
            "this world doesn't get the new entities of `sync_setup`, because it can't tell them from despawned ones"
        );
        return Some(in_order(spawned));
    }
    spawned.iter().all(|it| it.key.is_some()).then_some(identities)
}
