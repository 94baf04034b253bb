//! Recognises the entities that another build of the game has spawned in its setup or as parts of its model.
//!
//! Such entities have no ids in the game's code. A world records some of their traits, and a later build compares its own with those.

use super::names;
use crate::{
    realtime::Placed,
    state::{StateRegistry, mix_bytes},
};
use bevy_ecs::prelude::*;
use bevy_reflect::Reflect;
use std::collections::BTreeMap;

/// Hashes of what the game has given an entity. Zero stands for a name or a place that it doesn't have.
#[derive(Reflect, Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Traits {
    pub name: u32,
    /// The game's own types of components, including the local ones.
    pub types: u32,
    pub place: u32,
    /// The shared values, apart from the streamed ones.
    pub values: u32,
}

/// The traits that count in one attempt to pair entities.
#[derive(Clone, Copy)]
struct Attempt {
    view: fn(Traits) -> Option<[u32; 3]>,
    /// Whether several entities that look the same are paired in their order, if both builds have equally many.
    pairs_groups: bool,
}

/// From the strongest evidence to the weakest.
const ATTEMPTS: [Attempt; 5] = [
    Attempt { view: |it| Some([it.types, it.place, it.values]), pairs_groups: true },
    Attempt { view: |it| (it.place != 0).then_some([it.types, it.place, 0]), pairs_groups: true },
    Attempt { view: |it| (it.place != 0).then_some([0, it.place, 0]), pairs_groups: false },
    Attempt { view: |it| Some([it.types, 0, it.values]), pairs_groups: false },
    Attempt { view: |it| Some([it.types, 0, 0]), pairs_groups: true },
];

impl Traits {
    pub fn of(world: &World, entity: Entity) -> Self {
        let Ok(entity) = world.get_entity(entity) else { return Self::default() };
        let name = entity.get::<Placed>().map(Placed::as_str).or_else(|| entity.get::<Name>().map(Name::as_str));
        let mut traits = Self { name: name.map_or(0, |name| hash(name.as_bytes())), ..Self::default() };
        #[cfg(feature = "transform")]
        if let Some(transform) = entity.get::<bevy_transform::components::Transform>() {
            traits.place = hash(transform.translation.to_array().map(f32::to_le_bytes).as_flattened());
        }
        let registry = world.resource::<StateRegistry>();
        let components = entity.archetype().components().iter().filter_map(|it| world.components().get_info(*it));
        for component in components.filter(|component| !names::is_engines(&component.name())) {
            traits.types = traits.types.wrapping_add(hash_of_type(&component.name()));
            let shared =
                component.type_id().and_then(|type_id| registry.by_type(type_id)).map(|kind| registry.get(kind));
            let mut bytes = Vec::new();
            if shared.is_some_and(|of| of.stream.is_none() && of.access.encode(world, entity.id(), &mut bytes).is_ok())
            {
                traits.values = traits.values.wrapping_add(hash(&bytes));
            }
        }
        traits
    }

    /// Entities with two different names are never the same.
    fn may_be(self, other: Self) -> bool {
        self.name == other.name || self.name == 0 || other.name == 0
    }

    pub fn resembles(self, other: Self) -> bool {
        self.may_be(other) && (self.types == other.types || (self.place != 0 && self.place == other.place))
    }
}

/// Returns what a component adds to [`Traits::types`].
pub(crate) fn hash_of_type(name: &str) -> u32 {
    hash(names::short(name).as_bytes())
}

fn hash(bytes: &[u8]) -> u32 {
    (mix_bytes(0, bytes) as u32).max(1)
}

/// Which of this build's entities is which of the recorded ones. Both are named by their positions.
pub(super) struct Pairing<'a> {
    recorded: &'a [Traits],
    own: &'a [Traits],
    /// For each own entity.
    partners: Vec<Option<usize>>,
    is_taken: Vec<bool>,
}

impl<'a> Pairing<'a> {
    pub fn new(recorded: &'a [Traits], own: &'a [Traits]) -> Self {
        Self { recorded, own, partners: vec![None; own.len()], is_taken: vec![false; recorded.len()] }
    }

    pub fn pair(&mut self, own: usize, recorded: usize) {
        if self.partners[own].is_none() && !self.is_taken[recorded] {
            self.partners[own] = Some(recorded);
            self.is_taken[recorded] = true;
        }
    }

    pub fn partner_of(&self, own: usize) -> Option<usize> {
        self.partners[own]
    }

    /// Returns the recorded entities that this build doesn't have.
    pub fn missing(&self) -> impl Iterator<Item = usize> {
        (0..self.recorded.len()).filter(|recorded| !self.is_taken[*recorded])
    }

    /// Returns this build's entities that aren't recorded.
    pub fn added(&self) -> impl Iterator<Item = usize> {
        (0..self.own.len()).filter(|own| self.partners[*own].is_none())
    }

    /// Pairs all that it can. The own entities that `comes_last` only get a partner with their name, or one that no other needs.
    pub fn complete(&mut self, comes_last: impl Fn(usize) -> bool) {
        let by_name_alone = Attempt { view: |it| (it.name != 0).then_some([0; 3]), pairs_groups: true };
        let own_traits = self.own;
        for attempt in ATTEMPTS.into_iter().chain([by_name_alone]) {
            self.attempt(attempt, |traits| traits.name, |own| own_traits[own].name != 0);
        }
        // The rest have no names, or an update has given them some.
        for takes_last in [false, true] {
            for attempt in ATTEMPTS {
                self.attempt(attempt, |_| 0, |own| takes_last || !comes_last(own));
            }
        }
        // Both an entity's types and its place may have changed.
        if self.added().eq(self.missing()) {
            for position in Vec::from_iter(self.added()) {
                let [recorded, own] = [self.recorded[position], self.own[position]];
                if recorded.may_be(own) && (recorded.place == own.place || recorded.values == own.values) {
                    self.pair(position, position);
                }
            }
        }
    }

    fn attempt(&mut self, attempt: Attempt, name: fn(Traits) -> u32, takes_part: impl Fn(usize) -> bool) {
        let mut groups: BTreeMap<_, Group> = BTreeMap::new();
        let view = |traits: Traits| Some((name(traits), (attempt.view)(traits)?));
        for recorded in self.missing() {
            view(self.recorded[recorded])
                .into_iter()
                .for_each(|view| groups.entry(view).or_default().recorded.push(recorded));
        }
        for own in self.added().filter(|own| takes_part(*own)) {
            view(self.own[own]).into_iter().for_each(|view| groups.entry(view).or_default().own.push(own));
        }
        for Group { recorded, own } in groups.into_values() {
            let pairs = || own.iter().copied().zip(recorded.iter().copied());
            let is_clear = recorded.len() == own.len() && (own.len() == 1 || attempt.pairs_groups);
            if is_clear && pairs().all(|(own, recorded)| self.own[own].may_be(self.recorded[recorded])) {
                pairs().for_each(|(own, recorded)| self.pair(own, recorded));
            }
        }
    }

    /// Returns an own entity without a partner, and a recorded one without a partner that it might be. If the game has said that
    /// the own one `is_new`, the other has to look exactly like it.
    pub fn doubt(&self, is_new: impl Fn(usize) -> bool) -> Option<Doubt> {
        let missing = Vec::from_iter(self.missing());
        self.added().find_map(|own| {
            let traits = self.own[own];
            let might_be = |other: Traits| {
                other.resembles(traits)
                    && (!is_new(own) || (other.types == traits.types && other.place == traits.place))
            };
            let recorded = *missing.iter().find(|recorded| might_be(self.recorded[**recorded]))?;
            Some(Doubt { own, recorded })
        })
    }
}

#[derive(Default)]
struct Group {
    recorded: Vec<usize>,
    own: Vec<usize>,
}

pub(super) struct Doubt {
    pub own: usize,
    pub recorded: usize,
}
