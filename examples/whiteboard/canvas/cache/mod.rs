//! Keeps the board's pixels between frames, so that a frame draws only what has changed or has come into sight.
//!
//! Only entities that touch those parts of the window are visible. The renderer stores the parts in the cache, and
//! fills the window from it. A new zoom changes every pixel, so a crowded board is stretched until the zoom
//! rests.
//!
//! The camera needn't look at what the window shows, because the cache covers whatever it has drawn. So it runs ahead
//! while people pan, and they usually arrive at pixels that are ready.

mod tiles;

pub use tiles::Block;

use super::{
    camera::Sight,
    footprint::{Damage, Footprint},
    layers::{Cached, Layers, Missed},
};
use crate::{drawing::paper::Paper, editor::View};
use bevy::{
    asset::RenderAssetUsages,
    image::ToExtents,
    prelude::*,
    render::render_resource::{TextureDimension, TextureFormat, TextureUsages},
    window::{PrimaryWindow, RequestRedraw},
};
use std::{sync::atomic::Ordering, time::Duration};
use tiles::Tiles;

/// How long the zoom has to rest before a stretched board is drawn again.
const ZOOM_REST: Duration = Duration::from_millis(120);
/// How much the cached pixels may be enlarged.
const STRETCH_MAX: f32 = 2.0;
/// How much of the window they have to cover. The rest stays empty while they are stretched.
const COVERAGE_MIN: f32 = 0.6;

/// When the cache is worth using. Without this resource, each change draws everything in sight.
#[derive(Resource, Clone, Copy)]
pub struct Policy {
    /// The number of triangles in sight from which pixels are cached.
    keep_from: usize,
    /// The number from which zooming stretches them.
    stretch_from: usize,
    texture_px_max: u32,
}

impl Policy {
    pub fn new(has_graphics_card: bool, texture_px_max: u32) -> Self {
        let (keep_from, stretch_from) = if has_graphics_card { (300_000, 2_000_000) } else { (0, 150_000) };
        Self { keep_from, stretch_from, texture_px_max }
    }
}

/// The pixels of earlier frames.
pub struct Cache {
    texture: Handle<Image>,
    tiles: Tiles,
    /// What the window showed when it was last drawn.
    sight: Sight,
    /// The direction of the last pan, until the pixels there have been drawn.
    heading: IVec2,
    /// The latest scale, and when it was chosen.
    zoomed: (f32, Duration),
}

/// What this frame shows.
#[derive(Resource, Default)]
pub struct Plan {
    /// The top left corner of what the camera sees, in board pixels.
    pub corner: Vec2,
    /// The areas to draw, in board pixels.
    areas: Vec<Rect>,
    is_stretched: bool,
}

/// Decides which parts of the window are drawn, and which come from the cache.
pub fn plan_frame(
    (view, window): (Res<View>, Single<&Window, With<PrimaryWindow>>),
    (paper, time): (Res<Paper>, Res<Time<Real>>),
    (policy, missed): (Option<Res<Policy>>, Res<Missed>),
    footprints: Query<&Footprint>,
    (mut damage, mut images): (ResMut<Damage>, ResMut<Assets<Image>>),
    (mut plan, mut layers): (ResMut<Plan>, ResMut<Layers>),
    (mut kept, mut last): (Local<Option<Cache>>, Local<Option<(Sight, Paper)>>),
) {
    let (sight, damage) = (Sight::of(*view, &window), std::mem::take(&mut damage.0));
    let (area, size) = (sight.area(), Tiles::texture_size(sight.window));
    let triangles: usize = footprints.iter().filter(|one| one.overlaps(area)).map(|one| one.triangles).sum();
    let policy = policy.filter(|policy| triangles >= policy.keep_from && size.max_element() <= policy.texture_px_max);
    kept.take_if(|cache| policy.is_none() || cache.tiles.size() != size.as_ivec2());
    // What the last frame showed, if its pixels are of any use.
    let was_missed = missed.0.swap(false, Ordering::Relaxed);
    let last = last.replace((sight, *paper)).filter(|last| !was_missed && last.1 == *paper).map(|last| last.0);

    let store;
    (*plan, store) = if let Some(policy) = policy {
        let cache = kept.get_or_insert_with(|| Cache::new(images.add(texture(size)), sight, time.elapsed()));
        damage.iter().for_each(|area| cache.tiles.forget(cache.sight.pixels_around(*area)));
        if last.is_none() {
            cache.tiles.forget_all();
        }
        let may_stretch = cache.is_zooming(sight, time.elapsed()) && last.is_some();
        if may_stretch && triangles >= policy.stretch_from && cache.can_stretch_to(sight) {
            (Plan { corner: area.min, areas: Vec::new(), is_stretched: true }, Vec::new())
        } else {
            cache.update(sight)
        }
    } else {
        (Plan { corner: area.min, areas: vec![area], is_stretched: false }, Vec::new())
    };

    let cached = kept.as_ref().map(|cache| cache.show(sight));
    let is_damaged = damage.iter().any(|area| !sight.pixels_around(*area).intersect(sight.window).is_empty());
    let is_changed = is_damaged || last != Some(sight) || cached != layers.cached;
    let draws_board = if cached.is_some() { !store.is_empty() } else { is_changed };
    let draws_panels = last.is_none_or(|last| last.window.size() != sight.window.size());
    *layers =
        Layers { window: window.physical_size(), draws_board, draws_panels, is_changed, store, cached, ..*layers };
}

/// Hides the entities that this frame doesn't need.
pub fn cull(plan: Res<Plan>, mut entities: Query<(&Footprint, &mut Visibility)>) {
    for (footprint, mut visibility) in &mut entities {
        let is_needed = plan.areas.iter().any(|area| footprint.overlaps(*area));
        visibility.set_if_neq(if is_needed { Visibility::Inherited } else { Visibility::Hidden });
    }
}

/// Keeps the window awake until stretched pixels are replaced.
pub fn redraw_while_stretched(plan: Res<Plan>, mut redraw: MessageWriter<RequestRedraw>) {
    if plan.is_stretched {
        redraw.write(RequestRedraw);
    }
}

impl Cache {
    fn new(texture: Handle<Image>, sight: Sight, now: Duration) -> Self {
        let tiles = Tiles::new(Tiles::texture_size(sight.window));
        Self { texture, tiles, sight, heading: IVec2::ZERO, zoomed: (sight.scale, now) }
    }

    fn is_zooming(&mut self, sight: Sight, now: Duration) -> bool {
        if self.zoomed.0 != sight.scale {
            self.zoomed = (sight.scale, now);
        }
        self.sight.scale != sight.scale && now - self.zoomed.1 < ZOOM_REST
    }

    fn can_stretch_to(&self, sight: Sight) -> bool {
        let covered = self.sight.area().intersect(sight.area()).size() / sight.area().size();
        sight.scale <= STRETCH_MAX * self.sight.scale && covered.element_product() >= COVERAGE_MIN
    }

    /// Returns where the texture has the pixels for a window. They are stretched if they were drawn at another scale.
    fn show(&self, sight: Sight) -> Cached {
        let size = self.tiles.size();
        let origin = (self.sight.window.min.div_euclid(size) * size).as_dvec2();
        let [shown, valid] = [sight, self.sight].map(|Sight { window, scale }| {
            // An `f32` can't tell pixels apart that are far from the board's origin.
            let stretch = f64::from(scale) / f64::from(self.sight.scale);
            let place = |pixel: IVec2| (pixel.as_dvec2() / stretch - origin).as_vec2() / size.as_vec2();
            Rect { min: place(window.min), max: place(window.max) }
        });
        Cached { texture: self.texture.id(), shown, valid }
    }

    /// Returns what has to be drawn, and what to store afterwards.
    fn update(&mut self, sight: Sight) -> (Plan, Vec<Block>) {
        let (before, window) = (std::mem::replace(&mut self.sight, sight), sight.window);
        let is_moving = window != before.window;
        if before.scale != sight.scale {
            self.tiles.forget_all();
            self.heading = IVec2::ZERO;
        } else if is_moving {
            self.heading = window.min - before.window.min;
        }
        let camera = self.tiles.ahead(window, self.heading, is_moving);
        let missing = self.tiles.fill(camera);
        if missing.is_empty() && !is_moving {
            self.heading = IVec2::ZERO;
        }
        let store = missing.iter().flat_map(|part| self.tiles.blocks(*part, camera)).collect();
        let areas = missing.into_iter().map(|part| sight.area_of(part)).collect();
        (Plan { corner: sight.area_of(camera).min, areas, is_stretched: false }, store)
    }
}

fn texture(size: UVec2) -> Image {
    let format = TextureFormat::Rgba8UnormSrgb;
    let mut image = Image::new_uninit(size.to_extents(), TextureDimension::D2, format, RenderAssetUsages::default());
    // Otherwise, wgpu would clear it by uploading zeros.
    image.texture_descriptor.usage |= TextureUsages::RENDER_ATTACHMENT;
    image
}

#[cfg(test)]
mod tests;
