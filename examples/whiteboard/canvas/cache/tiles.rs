//! Tracks which pixels of the cache are up to date.
//!
//! Positions are in screen pixels from the board's origin. The cache's texture wraps around in both directions, so
//! panning moves no pixels within it.

use bevy::prelude::*;

/// The side of a tile.
const TILE_PX: i32 = 32;
/// How much wider and higher than the window the cache is. People can pan back this far without drawing anything.
const SPARE_PX: i32 = 512;
/// The board is drawn ahead in bands of this width. At the smallest zoom, a mesh is about as wide.
const BAND_PX: i32 = 128;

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

    /// Returns the parts of the window that the cache lacks.
    pub fn missing(&self, window: IRect) -> Vec<IRect> {
        let mut missing = Vec::new();
        for parts in rows(window) {
            let mut row = Vec::new();
            parts.filter(|part| !self.holds(*part)).for_each(|part| join(&mut row, part));
            row.into_iter().for_each(|part| join(&mut missing, part));
        }
        missing
    }

    /// Returns the same as [`Self::missing`]. The caller has to draw and store these parts.
    pub fn fill(&mut self, window: IRect) -> Vec<IRect> {
        let missing = self.missing(window);
        for part in missing.iter().copied().flat_map(rows).flatten() {
            let slot = self.slot(part);
            self.held[slot] = Some(part);
        }
        missing
    }

    /// Returns where to draw, so that the cache holds the window afterwards, and if possible what panning will show
    /// next. A frame in which the window moves draws only if it has to.
    pub fn ahead(&self, window: IRect, heading: IVec2, is_moving: bool) -> IRect {
        let missing = self.missing(window);
        let to_band =
            IVec2::select(heading.cmpgt(IVec2::ZERO), -window.max, window.min).rem_euclid(IVec2::splat(BAND_PX));
        let distance = match (missing.is_empty(), is_moving) {
            (true, false) => to_band + BAND_PX,
            (false, true) => to_band,
            _ => return window,
        };
        let shifts = IVec2::AXES.map(|axis| axis * heading.signum() * distance);
        let places = shifts.into_iter().filter(|by| *by != IVec2::ZERO);
        places
            .map(|by| IRect { min: window.min + by, max: window.max + by })
            .find(|ahead| missing.iter().all(|part| covers(*ahead, *part)) && !self.missing(*ahead).is_empty())
            .unwrap_or(window)
    }

    /// Returns whether the cache has these pixels of a single tile.
    fn holds(&self, part: IRect) -> bool {
        self.held[self.slot(part)].is_some_and(|held| covers(held, part))
    }

    fn slot(&self, part: IRect) -> usize {
        let slot = tile_of(part.min).rem_euclid(self.count);
        (slot.y * self.count.x + slot.x) as usize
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

/// A rectangle of pixels that is copied from the window to the cache.
#[derive(Clone, Copy, Debug)]
pub struct Block {
    pub in_window: UVec2,
    pub in_cache: UVec2,
    pub size: UVec2,
}

fn tile_of(pixel: IVec2) -> IVec2 {
    pixel.div_euclid(IVec2::splat(TILE_PX))
}

/// Splits an area at the edges of the tiles.
fn rows(area: IRect) -> impl Iterator<Item = impl Iterator<Item = IRect>> {
    let [first, last] = [area.min, area.max - 1].map(tile_of);
    let part = move |tile: IVec2| IRect { min: tile * TILE_PX, max: (tile + 1) * TILE_PX }.intersect(area);
    (first.y..=last.y).map(move |y| (first.x..=last.x).map(move |x| part(IVec2::new(x, y))))
}

fn covers(outer: IRect, inner: IRect) -> bool {
    outer.union(inner) == outer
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
    fn slow_panning_draws_once_for_each_band() {
        for heading in [IVec2::X, IVec2::NEG_X, IVec2::Y, IVec2::NEG_Y] {
            let window = |step: i32| IRect::from_center_half_size(heading * 4 * step, IVec2::splat(256));
            let mut tiles = Tiles::new(Tiles::texture_size(window(0)));
            tiles.fill(window(0));
            let drawn = (1..=320).filter(|step| !tiles.fill(tiles.ahead(window(*step), heading, true)).is_empty());
            assert_eq!(drawn.count(), 10);
        }
    }

    #[test]
    fn the_window_shows_the_current_board_after_any_pans_and_changes() {
        arbtest::arbtest(|random| {
            let mut window = window(0, 0);
            let mut tiles = Tiles::new(Tiles::texture_size(window));
            let (mut texture, mut changes) = (HashMap::new(), Vec::new());
            for _ in 0..12 {
                let [x, y, left, top] = random.arbitrary::<[i8; 4]>()?.map(i32::from);
                let (heading, speed) =
                    (IVec2::new(x, y), IVec2::from(*random.choose(&[[0, 0], [1, 0], [0, 1], [6, 6]])?));
                window = self::window(window.min.x + x * speed.x / 2, window.min.y + y * speed.y / 2);
                let change = IRect::from_center_half_size(window.center() + IVec2::new(left, top), IVec2::splat(9));
                tiles.forget(change.inflate(1));
                changes.push(change);
                let board = |camera: IRect, in_window: UVec2| {
                    let at = camera.min + in_window.as_ivec2();
                    (at, changes.iter().rposition(|change| change.contains(at)))
                };
                let ahead = tiles.ahead(window, heading, speed != IVec2::ZERO);
                for block in tiles.fill(ahead).into_iter().flat_map(|part| tiles.blocks(part, ahead)) {
                    texture
                        .extend(pixels(block.size).map(|at| (block.in_cache + at, board(ahead, block.in_window + at))));
                }
                let shown =
                    tiles.blocks(window, window).flat_map(|block| pixels(block.size).map(move |at| (block, at)));
                let right =
                    shown.filter(|(block, at)| texture[&(block.in_cache + at)] == board(window, block.in_window + at));
                assert_eq!(right.count(), 100 * 64);
            }
            Ok(())
        });
    }
}
