//! Tracks which pixels of the cache are up to date.
//!
//! Positions are in screen pixels from the board's origin. The cache's texture wraps around in both directions, so
//! panning moves no pixels within it.

use bevy::prelude::*;

/// The side of a tile.
const TILE_PX: i32 = 32;
/// How much wider and higher than the window the cache is. People can pan back this far without drawing anything.
const SPARE_PX: i32 = 512;

/// A grid over the cache's texture.
pub struct Tiles {
    count: IVec2,
    /// The pixels that each tile holds. A tile at the window's edge is only partly filled.
    held: Vec<Option<IRect>>,
}

impl Tiles {
    /// Creates an empty grid for a texture from [`Self::texture_size`].
    pub fn new(texture: UVec2) -> Self {
        let count = texture.as_ivec2() / TILE_PX;
        Self { count, held: vec![None; count.element_product() as usize] }
    }

    pub fn texture_size(window: IRect) -> UVec2 {
        ((window.size() + SPARE_PX) / TILE_PX * TILE_PX).as_uvec2()
    }

    pub fn size(&self) -> IVec2 {
        self.count * TILE_PX
    }

    pub fn forget(&mut self, area: IRect) {
        for held in &mut self.held {
            held.take_if(|held| !held.intersect(area).is_empty());
        }
    }

    pub fn forget_all(&mut self) {
        self.held.fill(None);
    }

    /// Returns the parts of the window that the cache lacks. The caller has to draw and store them.
    pub fn fill(&mut self, window: IRect) -> Vec<IRect> {
        let [first, last] = [window.min, window.max - 1].map(|pixel| pixel.div_euclid(IVec2::splat(TILE_PX)));
        let mut missing = Vec::new();
        for y in first.y..=last.y {
            let mut row = Vec::new();
            let parts = (first.x..=last.x).filter_map(|x| self.fill_tile(IVec2::new(x, y), window));
            parts.for_each(|part| join(&mut row, part));
            row.into_iter().for_each(|part| join(&mut missing, part));
        }
        missing
    }

    fn fill_tile(&mut self, tile: IVec2, window: IRect) -> Option<IRect> {
        let needed = IRect { min: tile * TILE_PX, max: (tile + 1) * TILE_PX }.intersect(window);
        let slot = tile.rem_euclid(self.count);
        let held = &mut self.held[(slot.y * self.count.x + slot.x) as usize];
        held.is_none_or(|held| held.union(needed) != held).then(|| *held.insert(needed))
    }

    /// Returns where a part of the window lies in the texture. It is split where the texture wraps around.
    pub fn blocks(&self, part: IRect, window: IRect) -> impl Iterator<Item = Block> {
        let size = self.size();
        let first = part.min.div_euclid(size);
        [IVec2::ZERO, IVec2::X, IVec2::Y, IVec2::ONE].into_iter().filter_map(move |step| {
            let origin = (first + step) * size;
            let block = part.intersect(IRect { min: origin, max: origin + size });
            (!block.is_empty()).then(|| Block {
                in_window: (block.min - window.min).as_uvec2(),
                in_cache: (block.min - origin).as_uvec2(),
                size: block.size().as_uvec2(),
            })
        })
    }
}

/// A rectangle of pixels that is copied between the window and the cache.
#[derive(Clone, Copy, Debug)]
pub struct Block {
    pub in_window: UVec2,
    pub in_cache: UVec2,
    pub size: UVec2,
}

/// Adds a rectangle to others that it doesn't overlap. Extends one of them if the two share a whole side.
fn join(all: &mut Vec<IRect>, new: IRect) {
    let pixels = |rect: IRect| rect.size().element_product();
    match all.iter_mut().rfind(|old| pixels(old.union(new)) == pixels(**old) + pixels(new)) {
        Some(old) => *old = old.union(new),
        None => all.push(new),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::HashMap;

    fn window(x: i32, y: i32) -> IRect {
        IRect::new(x, y, x + 100, y + 64)
    }

    fn pixels(size: UVec2) -> impl Iterator<Item = UVec2> {
        (0..size.y).flat_map(move |y| (0..size.x).map(move |x| UVec2::new(x, y)))
    }

    #[test]
    fn only_new_and_changed_parts_are_missing() {
        let mut tiles = Tiles::new(Tiles::texture_size(window(0, 0)));
        assert_eq!(tiles.fill(window(0, 0)), [window(0, 0)]);
        assert_eq!(tiles.fill(window(0, 0)), []);
        assert_eq!(tiles.fill(window(0, -10)), [IRect::new(0, -10, 100, 0)]);
        assert_eq!(tiles.fill(window(0, 0)), []);
        tiles.forget(IRect::new(40, 40, 70, 41));
        assert_eq!(tiles.fill(window(0, 0)), [IRect::new(32, 32, 96, 64)]);
    }

    #[test]
    fn the_window_shows_the_current_board_after_any_pans_and_changes() {
        arbtest::arbtest(|random| {
            let mut window = window(0, 0);
            let mut tiles = Tiles::new(UVec2::new(160, 96));
            let (mut texture, mut changes) = (HashMap::new(), Vec::new());
            for _ in 0..12 {
                let [x, y, left, top] = random.arbitrary::<[i8; 4]>()?.map(i32::from);
                window = self::window(window.min.x + x / 2, window.min.y + y / 2);
                let change = IRect::from_center_half_size(window.center() + IVec2::new(left, top), IVec2::splat(9));
                tiles.forget(change.inflate(1));
                changes.push(change);
                let board = |in_window: UVec2| {
                    let at = window.min + in_window.as_ivec2();
                    (at, changes.iter().rposition(|change| change.contains(at)))
                };
                for block in tiles.fill(window).into_iter().flat_map(|part| tiles.blocks(part, window)) {
                    texture.extend(pixels(block.size).map(|at| (block.in_cache + at, board(block.in_window + at))));
                }
                let shown =
                    tiles.blocks(window, window).flat_map(|block| pixels(block.size).map(move |at| (block, at)));
                let right = shown.filter(|(block, at)| texture[&(block.in_cache + at)] == board(block.in_window + at));
                assert_eq!(right.count(), 100 * 64);
            }
            Ok(())
        });
    }
}
