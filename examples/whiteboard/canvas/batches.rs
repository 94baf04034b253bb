//! Groups the elements that share a mesh: those in the same part of the board.

use super::{depth::Depth, ink::Blending};
use crate::board::{ElementId, Rank};
use bevy::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// The side of a cell, in board pixels.
const CELL_PX: f32 = 1024.0;
/// The maximum number of elements in a batch. Changing one of them rebuilds the batch.
const ELEMENTS_MAX: usize = 128;
/// The maximum cost of a batch, unless a single element is more expensive.
const COST_MAX: u64 = 240_000;
/// The number of log entries whose translucent elements share a mesh.
const ENTRIES_PER_RUN: i64 = 64;

/// What the elements of a batch have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Region {
    /// The opaque elements with their centre in a square of the board.
    Cell(i32, i32),
    /// The translucent elements on neighbouring levels. They blend with what lies beneath, so their order counts. Each
    /// picture or highlight on these levels starts another run.
    Run(i64, Option<Rank>),
    /// One stroke of the highlighter.
    Highlight(Rank),
}

/// A batch's region, and its number there. Crowded cells have several batches.
pub type BatchKey = (Region, u32);

/// An element as its batch sees it.
#[derive(Clone, Copy, Debug)]
pub struct Member {
    pub rank: Rank,
    /// The area that the element covers, in board pixels.
    pub area: Rect,
    pub cost: u64,
    pub blending: Blending,
}

/// Elements that share a mesh.
#[derive(Debug, Default)]
pub struct Batch {
    /// The cost of each element, from bottom to top.
    pub elements: BTreeMap<Rank, u64>,
    cost: u64,
    /// The area that the elements cover.
    pub area: Option<Rect>,
    /// When the mesh became outdated, if it is.
    pub outdated_since: Option<u64>,
    /// The last frame that had to show a change of the batch immediately.
    pub urgent_in: Option<u64>,
    pub mesh: Option<BatchMesh>,
}

/// What the renderer shows of a batch.
#[derive(Debug)]
pub struct BatchMesh {
    /// Absent if there is nothing to draw.
    pub entity: Option<Entity>,
    pub detail: crate::drawing::detail::Detail,
    pub corners: usize,
    /// The last frame in which the mesh was in sight.
    pub seen: u64,
}

/// All batches, and where to find each element.
#[derive(Default)]
pub struct Batches {
    pub all: BTreeMap<BatchKey, Batch>,
    homes: BTreeMap<ElementId, (BatchKey, Rank)>,
    dividers: BTreeSet<Rank>,
}

fn run((level, _): Rank) -> i64 {
    level.entries().div_euclid(ENTRIES_PER_RUN)
}

impl Member {
    fn region(&self, dividers: &BTreeSet<Rank>) -> Region {
        if self.blending == Blending::Highlight {
            return Region::Highlight(self.rank);
        }
        if self.blending == Blending::Translucent {
            let beneath = dividers.range(..self.rank).next_back().filter(|divider| run(**divider) == run(self.rank));
            return Region::Run(run(self.rank), beneath.copied());
        }
        let cell = (self.area.center() / CELL_PX).floor().as_ivec2();
        Region::Cell(cell.x, cell.y)
    }
}

impl Region {
    /// Returns the point that the mesh's corners are relative to.
    pub fn origin(self) -> Vec2 {
        match self {
            Self::Cell(x, y) => IVec2::new(x, y).as_vec2() * CELL_PX,
            Self::Run(..) | Self::Highlight(_) => Vec2::ZERO,
        }
    }

    pub fn blending(self) -> Blending {
        match self {
            Self::Cell(..) => Blending::Opaque,
            Self::Run(..) => Blending::Translucent,
            Self::Highlight(_) => Blending::Highlight,
        }
    }

    pub fn is_translucent(self) -> bool {
        self.blending() != Blending::Opaque
    }
}

impl Batch {
    fn has_space(&self, cost: u64) -> bool {
        self.elements.len() < ELEMENTS_MAX && self.cost + cost <= COST_MAX || self.elements.is_empty()
    }

    pub fn outdate(&mut self, frame: u64, is_urgent: bool) {
        self.outdated_since.get_or_insert(frame);
        if is_urgent {
            self.urgent_in = Some(frame);
        }
    }

    /// Returns the depth by which translucent meshes are sorted.
    pub fn bottom(&self, depth: impl FnOnce(Rank) -> Depth) -> Depth {
        self.elements.first_key_value().map_or(Depth::GRID, |(rank, _)| depth(*rank))
    }
}

impl Batches {
    /// Adds an element, or updates it. Its batch is outdated then.
    pub fn put(&mut self, member: Member, frame: u64, is_urgent: bool) {
        let (id, region) = (member.rank.1, member.region(&self.dividers));
        let home = self.homes.get(&id).filter(|((old, _), rank)| *old == region && *rank == member.rank);
        let key = match home {
            Some((key, _)) => *key,
            None => {
                self.remove(id, frame, is_urgent);
                self.with_space(region, member.cost)
            }
        };
        let batch = self.all.entry(key).or_default();
        let before = batch.elements.insert(member.rank, member.cost).unwrap_or(0);
        batch.cost = batch.cost + member.cost - before;
        batch.area = Some(batch.area.map_or(member.area, |area| area.union(member.area)));
        batch.outdate(frame, is_urgent);
        self.homes.insert(id, (key, member.rank));
    }

    /// Sets the places of all pictures and highlights. Returns the elements that may belong to another run now.
    pub fn split_at(&mut self, dividers: BTreeSet<Rank>) -> Vec<Rank> {
        let runs: BTreeSet<_> = self.dividers.symmetric_difference(&dividers).copied().map(run).collect();
        self.dividers = dividers;
        let first = |run| (Region::Run(run, None), 0);
        let batches = runs.into_iter().flat_map(|run| self.all.range(first(run)..first(run + 1)));
        batches.flat_map(|(_, batch)| batch.elements.keys().copied()).collect()
    }

    /// Returns the first batch of a region that has space. A run has only one.
    fn with_space(&self, region: Region, cost: u64) -> BatchKey {
        let all = self.all.range((region, 0)..=(region, u32::MAX));
        let mut next = 0;
        for ((_, number), batch) in all {
            if *number > next || region.is_translucent() || batch.has_space(cost) {
                break;
            }
            next = number + 1;
        }
        (region, next)
    }

    pub fn remove(&mut self, id: ElementId, frame: u64, is_urgent: bool) {
        let Some((key, rank)) = self.homes.remove(&id) else { return };
        if let Some(batch) = self.all.get_mut(&key) {
            batch.cost -= batch.elements.remove(&rank).unwrap_or(0);
            batch.outdate(frame, is_urgent);
        }
    }

    /// Marks the batch of an element as outdated.
    pub fn outdate(&mut self, id: ElementId, frame: u64) {
        if let Some(batch) = self.homes.get(&id).and_then(|(key, _)| self.all.get_mut(key)) {
            batch.outdate(frame, false);
        }
    }

    /// Returns the places of all elements in the stack.
    pub fn ranks(&self) -> impl Iterator<Item = Rank> {
        self.homes.values().map(|(_, rank)| *rank)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::board::Level;
    use bevy_quorum::raft::LogIndex;

    fn member(index: u64, x: f32) -> Member {
        let rank = (Level::new(LogIndex(index)), ElementId(index));
        Member { rank, area: Rect::new(x, 0.0, x + 10.0, 10.0), cost: 300, blending: Blending::Opaque }
    }

    #[test]
    fn an_element_belongs_to_the_cell_of_its_centre() {
        let regions = [-7.0, -3.0, 1018.0, 1020.0].map(|x| member(1, x).region(&default()));
        assert_eq!(regions, [-1, 0, 0, 1].map(|x| Region::Cell(x, 0)));
        let translucent = Member { blending: Blending::Translucent, ..member(130, 5_000.0) };
        assert_eq!(translucent.region(&default()), Region::Run(2, None));
    }

    #[test]
    fn crowded_cells_have_several_batches_without_gaps() {
        let mut batches = Batches::default();
        (0..300).for_each(|index| batches.put(member(index, 0.0), 0, false));
        assert_eq!(batches.all.values().map(|batch| batch.elements.len()).collect::<Vec<_>>(), [128, 128, 44]);
        (0..10).for_each(|index| batches.remove(ElementId(index), 1, false));
        (300..310).for_each(|index| batches.put(member(index, 0.0), 1, false));
        assert_eq!(batches.all.values().map(|batch| batch.elements.len()).collect::<Vec<_>>(), [128, 128, 44]);
    }

    #[test]
    fn an_element_that_moves_leaves_its_old_batch() {
        let mut batches = Batches::default();
        (0..4).for_each(|index| batches.put(member(index, 0.0), 0, false));
        batches.all.values_mut().for_each(|batch| batch.outdated_since = None);
        batches.put(member(2, 3_000.0), 7, true);
        let sizes = batches.all.values().map(|batch| (batch.elements.len(), batch.cost, batch.outdated_since));
        assert_eq!(sizes.collect::<Vec<_>>(), [(3, 900, Some(7)), (1, 300, Some(7))]);
        assert!(batches.all.values().all(|batch| batch.urgent_in == Some(7)));
        assert_eq!(batches.ranks().count(), 4);
    }

    #[test]
    fn translucent_elements_above_and_beneath_a_picture_have_separate_meshes() {
        let mut batches = Batches::default();
        let translucent = |index| Member { blending: Blending::Translucent, ..member(index, 0.0) };
        [1, 3, 4, 100].into_iter().for_each(|index| batches.put(translucent(index), 0, false));
        for (_, id) in batches.split_at([member(2, 0.0).rank].into()) {
            batches.put(translucent(id.0), 1, false);
        }
        assert_eq!(batches.all.values().map(|batch| batch.elements.len()).collect::<Vec<_>>(), [1, 2, 1]);
    }

    #[test]
    fn expensive_elements_get_their_own_batch() {
        let mut batches = Batches::default();
        for index in 0..3 {
            batches.put(Member { cost: COST_MAX, ..member(index, 0.0) }, 0, false);
        }
        assert_eq!(batches.all.len(), 3);
    }
}
