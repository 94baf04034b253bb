//! Gives each element a depth, so that the depth buffer draws the stack in order, however elements share meshes.
//!
//! Depths are numbers with space in between. An element keeps its depth while others are added around it, so their
//! meshes can stay.

use crate::board::{ElementId, Level, Rank};
use bevy::prelude::Resource;
use bevy_quorum::raft::LogIndex;
use std::collections::BTreeMap;

/// The number of steps above the [`GROUND`]. An `f32` has exactly this many values from one half to one.
const STEPS: u32 = 1 << 23;
/// The steps above the stack, for elements that aren't in it yet.
const NEW_STEPS: u32 = 1 << 16;
/// The distance between two elements that were added one after the other.
const GAP: u32 = 64;
/// The first element's step. Beneath it, there is space for elements that are sent to the bottom.
const FIRST: u32 = 1 << 20;
/// Everything in the stack is closer than this depth. The grid is farther away.
const GROUND: f32 = 0.5;

/// Where something lies between the back of the depth buffer, which is zero, and its front, which is one.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub struct Depth(pub f32);

impl Depth {
    pub const GRID: Self = Self(0.25);
    /// Between the grid and the first sheet.
    pub const BEHIND_PICTURES: Self = Self(Self::GRID.0 + 64.0 / STEPS as f32);

    /// The depth of the `nth` element that isn't in the stack yet: above the stack and those before it.
    pub fn new_element(nth: usize) -> Self {
        Self::of_step(STEPS - NEW_STEPS + nth.min(NEW_STEPS as usize - 1) as u32)
    }

    /// The depth of a piece of the `nth` sheet: above the grid, and beneath the stack.
    pub fn sheet(nth: usize, layer: usize) -> Self {
        const LAYERS: usize = 256;
        Self(Self::GRID.0 + ((nth + 1) * LAYERS + layer.min(LAYERS - 1)) as f32 / STEPS as f32)
    }

    fn of_step(step: u32) -> Self {
        Self(GROUND + step as f32 / STEPS as f32 * GROUND)
    }
}

/// The depth of every element that has been drawn.
#[derive(Resource, Default)]
pub struct Depths {
    steps: BTreeMap<Rank, u32>,
    /// The elements whose depth has changed, and whose meshes are therefore outdated.
    pub moved: Vec<ElementId>,
}

impl Depths {
    /// Returns the depth of an element in the stack. New ones get a depth between their neighbours'.
    pub fn of(&mut self, rank: Rank) -> Depth {
        let step = match self.steps.get(&rank) {
            Some(step) => *step,
            None => self.insert(rank),
        };
        Depth::of_step(step)
    }

    fn insert(&mut self, rank: Rank) -> u32 {
        loop {
            let below = self.steps.range(..rank).next_back().map(|(_, step)| *step);
            let above = self.steps.range(rank..).next().map(|(_, step)| *step);
            let (low, high) = (below.unwrap_or(0), above.unwrap_or(STEPS - NEW_STEPS));
            let middle = low.midpoint(high);
            let step = match (below, above) {
                (None, None) => FIRST,
                (Some(_), None) => middle.min(low + GAP),
                (None, Some(_)) => middle.max(high.saturating_sub(GAP)),
                (Some(_), Some(_)) => middle,
            };
            if low < step && step < high {
                self.steps.insert(rank, step);
                return step;
            }
            self.make_space(rank);
        }
    }

    /// Spreads the elements around a place evenly, as few of them as possible.
    fn make_space(&mut self, place: Rank) {
        let mut count = 8;
        loop {
            let below = self.steps.range(..place).rev().map(|(rank, step)| (*rank, *step));
            let above = self.steps.range(place..).map(|(rank, step)| (*rank, *step));
            let (mut near, above): (Vec<_>, Vec<_>) = (below.take(count).collect(), above.take(count).collect());
            // Beyond the last element on a side, there is space up to the end.
            let low = if near.len() < count { 0 } else { near.last().map_or(0, |(_, step)| *step) };
            let high = if above.len() < count { STEPS - NEW_STEPS } else { above.last().map_or(0, |(_, step)| *step) };
            near.reverse();
            near.extend(above);
            let step = (high - low) / (near.len() as u32 + 1);
            let is_everything = near.len() == self.steps.len();
            assert!(step > 0 || !is_everything, "the board has fewer elements than there are depths");
            if step >= GAP / 4 || is_everything {
                self.moved.extend(near.iter().map(|((_, id), _)| *id));
                self.steps.extend(near.into_iter().zip(1..).map(|((rank, _), nth)| (rank, low + nth * step)));
                return;
            }
            count *= 2;
        }
    }

    /// Forgets all elements but these.
    pub fn retain(&mut self, keep: impl Fn(&Rank) -> bool) {
        self.steps.retain(|rank, _| keep(rank));
    }

    pub fn len(&self) -> usize {
        self.steps.len()
    }
}

/// Returns whether an element waits to be added on top of the stack. The levels of drafts are beyond those of the log.
pub fn is_new(level: Level) -> bool {
    level >= Level::new(LogIndex(u64::MAX / 4))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rank(index: u64) -> Rank {
        (Level::new(LogIndex(index)), ElementId(index))
    }

    fn assert_in_order(depths: &mut Depths) {
        let ranks: Vec<_> = depths.steps.keys().copied().collect();
        let all: Vec<_> = ranks.into_iter().map(|rank| depths.of(rank)).collect();
        assert!(all.is_sorted_by(|a, b| a < b), "{all:?}");
        assert!(all.iter().all(|depth| depth.0 >= GROUND && *depth < Depth::new_element(0)));
    }

    #[test]
    fn every_depth_is_exact() {
        let depths = [0, 1, 2, STEPS / 2, STEPS - 2, STEPS - 1].map(Depth::of_step);
        assert!(depths.is_sorted_by(|a, b| a < b) && depths[5].0 < 1.0);
        assert_eq!(depths.map(|depth| ((depth.0 - GROUND) / GROUND * STEPS as f32) as u32)[..3], [0, 1, 2]);
        // Browsers convert depths to another range and back.
        assert!(depths.iter().all(|depth| (depth.0 * 2.0 - 1.0) / 2.0 + 0.5 == depth.0));
    }

    #[test]
    fn new_elements_on_top_leave_the_others_in_place() {
        let mut depths = Depths::default();
        (0..1_000).for_each(|index| _ = depths.of(rank(index)));
        assert!(depths.moved.is_empty());
        assert_in_order(&mut depths);
    }

    #[test]
    fn there_is_always_space_between_two_elements() {
        let mut depths = Depths::default();
        (0..1_000).for_each(|index| _ = depths.of(rank(index * 1_000)));
        // Each goes directly beneath the one before it.
        (0..400).for_each(|nth| _ = depths.of(rank(500_999 - nth)));
        assert_in_order(&mut depths);
        assert!(depths.moved.len() < 20_000, "{}", depths.moved.len());
    }

    #[test]
    fn the_stack_can_grow_at_both_ends() {
        let mut depths = Depths::default();
        (0..200_000).for_each(|index| _ = depths.of(rank(index)));
        (1..20_000).for_each(|index| _ = depths.of((Level::bottom(LogIndex(index), 0), ElementId(index))));
        assert_in_order(&mut depths);
    }

    #[test]
    fn only_drafts_are_new() {
        assert!(is_new(Level::new(LogIndex(u64::MAX / 4))) && is_new(Level::top(LogIndex(u64::MAX / 4 + 7), 3)));
        assert!(!is_new(Level::new(LogIndex(1 << 40))) && !is_new(Level::bottom(LogIndex(u64::MAX / 4), 0)));
    }
}
