//! Cuts a sheet into the tiles that a view needs. They have exactly the screen's pixels, so small print stays sharp.

use crate::{
    board::{Area, ElementId, Record},
    platform::pdf_worker::messages::Drawing,
    transfer::document_files::SourcePage,
};
use bevy::prelude::*;

/// The maximum width and height of a tile, in pixels.
const TILE_PX: u32 = 1_536;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tile {
    pub sheet: ElementId,
    pub source: SourcePage,
    /// In pixels.
    page_size: [u32; 2],
    corner: [u32; 2],
}

impl Tile {
    pub fn size(&self) -> UVec2 {
        (UVec2::from(self.page_size) - UVec2::from(self.corner)).min(UVec2::splat(TILE_PX))
    }

    pub fn pixels(&self) -> u32 {
        self.size().element_product()
    }

    /// Returns which part of its page this is, as shares of the width and height.
    pub fn shares(&self) -> Rect {
        let corner = UVec2::from(self.corner);
        let page = UVec2::from(self.page_size).as_vec2();
        Rect { min: corner.as_vec2() / page, max: (corner + self.size()).as_vec2() / page }
    }

    pub fn drawing(&self) -> Drawing {
        let Self { source, page_size, corner, .. } = *self;
        Drawing { page: source.page, page_size, corner, size: self.size().as_u16vec2().into(), ..default() }
    }
}

/// A sheet whose edges are moved to the nearest pixels of the screen.
pub struct SheetOnScreen<'a> {
    pub id: ElementId,
    pub record: &'a Record,
    page_size: UVec2,
    /// In board pixels.
    middle: Vec2,
    size: Vec2,
}

impl<'a> SheetOnScreen<'a> {
    /// `scale` is the number of the screen's pixels for each of the board's.
    pub fn new(id: ElementId, record: &'a Record, scale: f32) -> Self {
        let area = record.drawn.area;
        let pixels = (area.px().size() * scale).round().max(Vec2::ONE);
        let middle = ((area.bounds().min * scale).round() + (area.bounds().size() * scale).round() / 2.0) / scale;
        Self { id, record, page_size: pixels.as_uvec2(), middle, size: pixels / scale }
    }

    /// Returns the tiles in a part of the board.
    pub fn tiles(&self, part: Rect) -> Vec<Tile> {
        let Some(source) = SourcePage::of(self.record) else { return Vec::new() };
        let area = self.record.drawn.area;
        let corners =
            Area::default().turn_corners(part).map(|corner| (area.turn_back(corner) - area.px().min) / self.size);
        let shares = corners.into_iter().fold(Rect::EMPTY, |all, corner| all.union_point(corner));
        let index = |share: Vec2| (share * self.page_size.as_vec2()).as_uvec2().min(self.page_size - 1) / TILE_PX;
        let first = index(shares.min);
        let last = index(shares.max);
        let corners =
            (first.y..=last.y).flat_map(|row| (first.x..=last.x).map(move |column| [column * TILE_PX, row * TILE_PX]));
        corners.map(|corner| Tile { sheet: self.id, source, page_size: self.page_size.into(), corner }).collect()
    }

    /// Returns the shares of the whole page with one more pixel at each side.
    pub fn with_edge(&self) -> Rect {
        let pixel = self.page_size.as_vec2().recip();
        Rect { min: -pixel, max: Vec2::ONE + pixel }
    }

    /// Returns what a part of the page covers on the board.
    pub fn bounds_of(&self, shares: Rect) -> Rect {
        self.record.drawn.area.part(shares).unwrap_or(self.record.drawn.area).bounds()
    }

    /// Returns the transform that stretches a square of one pixel over a part of the page.
    pub fn place(&self, shares: Rect, depth: f32) -> Transform {
        let angle = self.record.drawn.area.angle();
        let middle = self.middle + Rot2::radians(angle) * ((shares.center() - 0.5) * self.size);
        Transform::from_xyz(middle.x, -middle.y, depth)
            .with_rotation(Quat::from_rotation_z(-angle))
            .with_scale((shares.size() * self.size).extend(1.0))
    }
}
