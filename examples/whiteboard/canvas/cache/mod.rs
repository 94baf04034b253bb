//! Keeps the board's pixels between frames, so that a frame draws only what has changed or has come into sight.
//!
//! Only entities that touch those parts of the window are visible. The renderer stores the parts in the cache, and
//! fills the rest of the window from it. A new zoom changes every pixel, so a crowded board is stretched until the zoom
//! rests.
//!
//! The camera needn't look at what the window shows, because the cache covers whatever it has drawn. So it runs ahead
//! while people pan, and they usually arrive at pixels that are ready.

mod copies;
mod tiles;

pub use copies::{Copies, copy_in_renderer};

use super::{
    View,
    camera::Sight,
    footprint::{Damage, Footprint},
};
use crate::theme::Theme;
use bevy::{
    asset::RenderAssetUsages,
    image::{ImageAddressMode, ImageSampler, ImageSamplerDescriptor, ToExtents},
    prelude::*,
    render::render_resource::{TextureDimension, TextureFormat, TextureUsages},
    window::{PrimaryWindow, RequestRedraw},
};
use copies::Missed;
use std::{sync::atomic::Ordering, time::Duration};
use tiles::Tiles;

/// How long the zoom has to rest before a stretched board is drawn again.
const ZOOM_REST: Duration = Duration::from_millis(120);
/// How much the cached pixels may be enlarged.
const STRETCH_MAX: f32 = 2.0;
/// How much of the window they have to cover. The rest stays empty while they are stretched.
const COVERAGE_MIN: f32 = 0.6;

/// When the cache is worth using. Without this resource, each frame draws everything in sight.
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
    theme: Theme,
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
    stretched: Option<(Sprite, Transform)>,
}

/// Decides which parts of the window are drawn, and which come from the cache.
pub fn plan_frame(
    (view, window): (Res<View>, Single<&Window, With<PrimaryWindow>>),
    (theme, time): (Res<Theme>, Res<Time<Real>>),
    (policy, missed): (Option<Res<Policy>>, Res<Missed>),
    footprints: Query<&Footprint>,
    (mut damage, mut images): (ResMut<Damage>, ResMut<Assets<Image>>),
    (mut plan, mut copies): (ResMut<Plan>, ResMut<Copies>),
    mut kept: Local<Option<Cache>>,
) {
    let (sight, damage) = (Sight::of(*view, &window), std::mem::take(&mut damage.0));
    let (area, size) = (sight.area(), Tiles::texture_size(sight.window));
    let triangles: usize = footprints.iter().filter(|one| one.overlaps(area)).map(|one| one.triangles).sum();
    (*plan, *copies) = (Plan { corner: area.min, ..default() }, default());
    let policy = policy.filter(|policy| triangles >= policy.keep_from && size.max_element() <= policy.texture_px_max);
    kept.take_if(|cache| policy.is_none() || cache.tiles.size() != size.as_ivec2() || cache.theme != *theme);
    let Some(policy) = policy else { return plan.areas.push(area) };

    let cache = kept.get_or_insert_with(|| Cache {
        texture: images.add(texture(size)),
        tiles: Tiles::new(size),
        sight,
        heading: IVec2::ZERO,
        theme: *theme,
        zoomed: (sight.scale, time.elapsed()),
    });
    damage.into_iter().for_each(|area| cache.tiles.forget(cache.sight.pixels_around(area)));
    if missed.0.swap(false, Ordering::Relaxed) {
        cache.tiles.forget_all();
    }
    if cache.is_zooming(sight, time.elapsed()) && triangles >= policy.stretch_from && cache.can_stretch_to(sight) {
        plan.stretched = Some(cache.sprite());
    } else {
        (*plan, *copies) = cache.update(sight);
    }
}

/// Hides the entities that this frame doesn't need.
pub fn cull(plan: Res<Plan>, mut entities: Query<(&Footprint, &mut Visibility)>) {
    for (footprint, mut visibility) in &mut entities {
        let is_needed = plan.areas.iter().any(|area| footprint.overlaps(*area));
        visibility.set_if_neq(if is_needed { Visibility::Inherited } else { Visibility::Hidden });
    }
}

/// Shows the stretched pixels, and keeps the window awake until they are replaced.
pub fn show_stretched(
    plan: Res<Plan>,
    mut shown: Local<Option<Entity>>,
    mut commands: Commands,
    mut redraw: MessageWriter<RequestRedraw>,
) {
    if let Some(sprite) = &plan.stretched {
        shown.get_or_insert_with(|| commands.spawn(sprite.clone()).id());
        redraw.write(RequestRedraw);
    } else if let Some(entity) = shown.take() {
        commands.entity(entity).despawn();
    }
}

impl Cache {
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

    /// Returns the pixels that were last drawn, at their place on the board.
    fn sprite(&self) -> (Sprite, Transform) {
        let (window, area) = (self.sight.window, self.sight.area());
        let min = window.min.rem_euclid(self.tiles.size());
        let rect = Some(IRect { min, max: min + window.size() }.as_rect());
        let sprite = Sprite { image: self.texture.clone(), rect, custom_size: Some(area.size()), ..default() };
        (sprite, Transform::from_xyz(area.center().x, -area.center().y, 0.5))
    }

    /// Returns what has to be drawn, and what to copy afterwards.
    fn update(&mut self, sight: Sight) -> (Plan, Copies) {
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
        let copies = Copies {
            texture: self.texture.id(),
            window: window.size().as_uvec2(),
            store: missing.iter().flat_map(|part| self.tiles.blocks(*part, camera)).collect(),
            restore: self.tiles.blocks(window, window).collect(),
        };
        let areas = missing.into_iter().map(|part| sight.area_of(part)).collect();
        (Plan { corner: sight.area_of(camera).min, areas, stretched: None }, copies)
    }
}

fn texture(size: UVec2) -> Image {
    let format = TextureFormat::Rgba8UnormSrgb;
    let mut image = Image::new_uninit(size.to_extents(), TextureDimension::D2, format, RenderAssetUsages::default());
    // WebGL copies only from textures that it can draw on.
    image.texture_descriptor.usage |= TextureUsages::COPY_SRC | TextureUsages::RENDER_ATTACHMENT;
    let mut sampler = ImageSamplerDescriptor::nearest();
    sampler.set_address_mode(ImageAddressMode::Repeat);
    Image { sampler: ImageSampler::Descriptor(sampler), ..image }
}

#[cfg(test)]
mod tests;
