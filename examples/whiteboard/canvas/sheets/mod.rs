//! Draws the pages of documents, beneath everything else. The reader draws one tile at a time, and no frame waits for it:
//! a page shows the tiles of an earlier zoom, or blank paper.

mod tiles;

use super::{
    depth::Depth,
    footprint::Footprint,
    sprite::{Sprite, WHOLE},
};
use crate::{
    board::{ElementId, sheets::SHEETS_MAX},
    drawing::hit,
    editor::{Notice, SeenBoard, Shown, View},
    formats::pdf::{PagePicture, Reader, page_warning},
    platform::{
        job::Job,
        pdf_worker::{PdfError, messages::Note},
    },
    transfer::document_files::{DocumentFiles, RETRY_AFTER, SourcePage},
};
use bevy::{
    asset::RenderAssetUsages,
    image::ToExtents,
    prelude::*,
    window::{PrimaryWindow, RequestRedraw},
};
use bevy_quorum::prelude::*;
use std::collections::{BTreeMap, BTreeSet};
use tiles::{SheetOnScreen, Tile};
use web_time::Instant;
use wgpu_types::{TextureDimension, TextureFormat};

/// The maximum number of pixels in the tiles for the present zoom, and in the earlier ones. Each takes four bytes.
const PIXELS_MAX: u32 = 40_000_000;
const EARLIER_PIXELS_MAX: u32 = 20_000_000;
/// How far around the window tiles are drawn, as a share of its size.
const MARGIN: f32 = 0.25;
const EDGE_COLOR: Color = Color::srgb(0.7, 0.7, 0.7);

#[derive(Resource, Default)]
pub struct Sheets {
    /// The oldest comes first.
    drawn: Vec<(Tile, Handle<Image>)>,
    reader: Reader,
    job: Job<Drawn>,
    /// What the pages lack, as far as they have been drawn.
    warnings: BTreeMap<SourcePage, String>,
    /// The comments and links of the pages that have tiles.
    notes: BTreeMap<SourcePage, Vec<Note>>,
    /// The pages that the reader has failed to draw, and when to try them again.
    failed: BTreeMap<SourcePage, Option<Instant>>,
}

struct Drawn {
    reader: Reader,
    tile: Tile,
    warning: Option<String>,
    picture: Result<PagePicture, PdfError>,
}

/// What a sprite shows.
#[derive(Component, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Piece {
    /// The frame's own line can fall between two pixels.
    Edge(ElementId),
    Paper(ElementId),
    Tile(Tile),
}

impl Sheets {
    pub fn is_drawing(&self) -> bool {
        !self.job.is_idle()
    }

    /// Returns whether a part of this sheet has been drawn.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn shows(&self, sheet: ElementId) -> bool {
        self.drawn.iter().any(|(tile, _)| tile.sheet == sheet)
    }

    /// Returns the warning of a page that the reader has failed to draw.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn failure(&self) -> Option<&str> {
        self.failed.keys().find_map(|page| self.warning(*page))
    }

    pub fn warning(&self, page: SourcePage) -> Option<&str> {
        self.warnings.get(&page).map(String::as_str)
    }

    pub fn notes(&self, page: SourcePage) -> &[Note] {
        self.notes.get(&page).map_or(&[], Vec::as_slice)
    }

    fn receive(&mut self, images: &mut Assets<Image>, notice: &mut ResMut<Notice>) {
        let Some(Drawn { reader, tile, warning, picture }) = self.job.take() else { return };
        self.reader = reader;
        // After a failure, the page's warning is outdated as soon as it has been drawn.
        if self.failed.remove(&tile.source).is_some() && picture.is_ok() {
            self.warnings.remove(&tile.source);
        }
        if let Some(warning) = warning.filter(|_| !self.warnings.contains_key(&tile.source)) {
            notice.show(&warning);
            self.warnings.insert(tile.source, warning);
        }
        match picture {
            Ok(picture) => {
                let size = tile.size().to_extents();
                let usage = RenderAssetUsages::RENDER_WORLD;
                let image =
                    Image::new(size, TextureDimension::D2, picture.bytes.into(), TextureFormat::Rgba8UnormSrgb, usage);
                self.drawn.push((tile, images.add(image)));
                self.notes.retain(|page, _| self.drawn.iter().any(|(tile, _)| tile.source == *page));
                self.notes.extend((!picture.notes.is_empty()).then_some((tile.source, picture.notes)));
            }
            Err(error) => {
                let retry = matches!(error, PdfError::Unavailable(_)).then(|| Instant::now() + RETRY_AFTER);
                self.failed.insert(tile.source, retry);
            }
        }
    }

    /// Drops the tiles that aren't wanted, unless their sheet still needs something to show. Returns those that are missing.
    fn sort_out(&mut self, wanted: &[Tile]) -> Vec<Tile> {
        let present: BTreeSet<_> = self.drawn.iter().map(|(tile, _)| *tile).collect();
        let missing: Vec<_> = wanted.iter().copied().filter(|tile| !present.contains(tile)).collect();
        let unfinished: BTreeSet<_> = missing.iter().map(|tile| (tile.sheet, tile.source)).collect();
        let wanted: BTreeSet<_> = wanted.iter().collect();
        let mut earlier_pixels = 0;
        self.drawn.retain(|(tile, _)| {
            let stands_in = !wanted.contains(tile) && unfinished.contains(&(tile.sheet, tile.source));
            earlier_pixels += if stands_in { tile.pixels() } else { 0 };
            wanted.contains(tile) || stands_in && earlier_pixels <= EARLIER_PIXELS_MAX
        });
        let is_due = |tile: &Tile| {
            self.failed.get(&tile.source).is_none_or(|retry| retry.is_some_and(|at| at <= Instant::now()))
        };
        missing.into_iter().filter(is_due).collect()
    }
}

/// The sheets in and around the window.
#[derive(bevy::ecs::system::SystemParam)]
pub struct Nearby<'w, 's> {
    board: SeenBoard<'w>,
    shown: Res<'w, Shown>,
    view: Res<'w, View>,
    window: Single<'w, 's, &'static Window, With<PrimaryWindow>>,
}

impl Nearby<'_, '_> {
    fn area(&self) -> Rect {
        let sight = self.view.sight(self.window.size());
        Rect::from_center_size(sight.center(), sight.size() * (1.0 + 2.0 * MARGIN))
    }

    /// Returns them from bottom to top.
    fn sheets(&self) -> Vec<SheetOnScreen<'_>> {
        let area = self.area();
        let near = self.shown.sheets(&self.board).filter(|(_, sheet)| hit::overlap(area, sheet.drawn.area.bounds()));
        let near: BTreeMap<_, _> = near.map(|(id, sheet)| ((sheet.level, id), sheet)).collect();
        let scale = self.view.zoom * self.window.scale_factor();
        near.into_iter().take(SHEETS_MAX).map(|((_, id), sheet)| SheetOnScreen::new(id, sheet, scale)).collect()
    }

    /// Returns as many tiles as fit into memory, from the window's middle outwards.
    fn tiles(&self) -> Vec<Tile> {
        let area = self.area();
        let mut tiles = Vec::new();
        for sheet in self.sheets().iter().rev() {
            tiles.extend(sheet.tiles(area).into_iter().map(|tile| {
                let bounds = sheet.bounds_of(tile.shares());
                (
                    ((area.center().clamp(bounds.min, bounds.max) - area.center()) / area.size()).abs().max_element(),
                    tile,
                )
            }));
        }
        tiles.sort_by(|(one, _), (other, _)| one.total_cmp(other));
        let mut pixels = 0;
        let fits = |tile: &Tile| {
            pixels += tile.pixels();
            pixels <= PIXELS_MAX
        };
        tiles.into_iter().map(|(_, tile)| tile).take_while(fits).collect()
    }
}

/// Takes the tile that the reader has finished, and asks for the next.
pub fn draw_tiles(
    nearby: Nearby,
    mut sheets: ResMut<Sheets>,
    mut files: ResMut<DocumentFiles>,
    mut images: ResMut<Assets<Image>>,
    mut notice: ResMut<Notice>,
    rooms: Query<&Room>,
    waker: Option<Res<AppWaker>>,
) {
    sheets.receive(&mut images, &mut notice);
    let missing = sheets.sort_out(&nearby.tiles());
    let Some(room) = rooms.iter().next().filter(|_| sheets.job.is_idle()) else { return };
    let next = missing.into_iter().find_map(|tile| Some((tile, files.get(tile.source.document, room)?)));
    let Some((tile, file)) = next else { return };
    let name = nearby.shown.get(&nearby.board, tile.sheet).map_or("", |sheet| sheet.drawn.name()).to_owned();
    let mut reader = std::mem::take(&mut sheets.reader);
    sheets.job.start(waker.as_deref(), async move {
        let picture = reader.draw(&file, tile.drawing()).await;
        Drawn { reader, tile, warning: page_warning(&name, &picture), picture }
    });
}

pub fn place_sprites(
    nearby: Nearby,
    sheets: Res<Sheets>,
    sprites: Query<(Entity, &Piece, &Transform)>,
    mut commands: Commands,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    let mut unused: BTreeMap<_, _> = sprites.iter().map(|(entity, piece, place)| (*piece, (entity, *place))).collect();
    for (nth, sheet) in nearby.sheets().iter().enumerate() {
        let edge = (Piece::Edge(sheet.id), sheet.with_edge(), Sprite::from_color(EDGE_COLOR));
        let paper = (Piece::Paper(sheet.id), WHOLE, Sprite::from_color(Color::WHITE));
        let tiles = sheets
            .drawn
            .iter()
            .filter(|(tile, _)| tile.sheet == sheet.id)
            .map(|(tile, image)| (Piece::Tile(*tile), tile.shares(), Sprite::from_image(image.clone())));
        for (layer, (piece, shares, sprite)) in [edge, paper].into_iter().chain(tiles).enumerate() {
            let place = sheet.place(shares, Depth::sheet(nth, layer).0);
            let footprint = Footprint { area: sheet.bounds_of(shares), triangles: 2 };
            match unused.remove(&piece) {
                Some((_, old)) if old == place => continue,
                Some((entity, _)) => _ = commands.entity(entity).insert((place, footprint)),
                None => _ = commands.spawn((piece, sprite, place, footprint)),
            }
            // The renderer is a frame behind.
            redraw.write(RequestRedraw);
        }
    }
    unused.into_values().for_each(|(entity, _)| commands.entity(entity).despawn());
}
