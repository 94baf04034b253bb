//! Finds the elements whose boxes overlap, without comparing each with all others.

use crate::drawing::hit;
use bevy::math::{IVec2, Rect};
use std::collections::HashMap;

const CELL_SIDE_PX: f32 = 256.0;
/// A box that touches more cells is compared with all others.
const CELLS_MAX: i64 = 64;

pub struct Neighbours {
    boxes: Vec<Rect>,
    cells: HashMap<IVec2, Vec<usize>>,
    large: Vec<usize>,
}

impl Neighbours {
    pub fn new(boxes: impl Iterator<Item = Rect>) -> Self {
        let mut neighbours = Self { boxes: boxes.collect(), cells: HashMap::new(), large: Vec::new() };
        for (number, area) in neighbours.boxes.iter().enumerate() {
            match cells_of(*area) {
                Some(cells) => cells.for_each(|cell| neighbours.cells.entry(cell).or_default().push(number)),
                None => neighbours.large.push(number),
            }
        }
        neighbours
    }

    /// Returns the numbers of the others, in order.
    pub fn of(&self, number: usize) -> Vec<usize> {
        let own = self.boxes[number];
        let mut others: Vec<usize> = match cells_of(own) {
            Some(cells) => cells.flat_map(|cell| &self.cells[&cell]).chain(&self.large).copied().collect(),
            None => (0..self.boxes.len()).collect(),
        };
        others.retain(|other| *other != number && hit::overlap(own, self.boxes[*other]));
        others.sort_unstable();
        others.dedup();
        others
    }
}

fn cells_of(area: Rect) -> Option<impl Iterator<Item = IVec2>> {
    let [first, last] = [area.min, area.max].map(|corner| (corner / CELL_SIDE_PX).floor().as_ivec2());
    let cells = (first.y..=last.y).flat_map(move |y| (first.x..=last.x).map(move |x| IVec2::new(x, y)));
    ((last - first + 1).as_i64vec2().element_product() <= CELLS_MAX).then_some(cells)
}
