//! Draws the picture of the board alone on a separate image, so that it doesn't depend on the window's size and scale.

use super::{BoardComplete, Picture, finish, is_time, pixels};
use crate::{app::window::SIZE_PX, canvas::projection};
use bevy::{
    camera::{RenderTarget, ScalingMode},
    core_pipeline::tonemapping::Tonemapping,
    prelude::*,
    render::{
        render_resource::TextureFormat,
        view::screenshot::{Screenshot, ScreenshotCaptured},
    },
};
use image::{GenericImage, RgbImage, imageops};
use std::error::Error;

/// How many times larger the board is drawn in each direction before it is scaled down.
///
/// A window blends the colours of an edge in linear light, from four samples per pixel. The pictures are compared with
/// those of other rasterisers, which blend encoded colours in proportion to the covered area.
const OVERSAMPLING: u32 = 6;
/// The part of the picture that is drawn in one frame. A page without a graphics card would need minutes for the whole
/// picture, if it could draw it at all.
const TILE_PX: UVec2 = UVec2::new(320, 200);
/// The number of tiles in a row and in a column.
const TILES: UVec2 = UVec2::new(SIZE_PX.0 / TILE_PX.x, SIZE_PX.1 / TILE_PX.y);
const _: () = assert!(TILES.x * TILE_PX.x == SIZE_PX.0 && TILES.y * TILE_PX.y == SIZE_PX.1, "tiles fill the picture");

pub struct BoardPicturePlugin;

impl Plugin for BoardPicturePlugin {
    fn build(&self, app: &mut App) {
        app.add_systems(Startup, spawn_tile_camera).add_systems(
            Update,
            (activate_camera.run_if(resource_exists::<BoardComplete>), capture_tile.run_if(is_time)).chain(),
        );
    }
}

/// The camera that draws the tiles, and the picture that they are copied to.
#[derive(Component)]
struct TileCamera {
    target: Handle<Image>,
    captured_tiles: u32,
    copied_tiles: u32,
    picture: RgbImage,
}

fn spawn_tile_camera(mut commands: Commands, mut images: ResMut<Assets<Image>>) {
    let size = TILE_PX * OVERSAMPLING;
    let target = images.add(Image::new_target_texture(size.x, size.y, TextureFormat::Rgba8UnormSrgb, None));
    let picture = RgbImage::new(SIZE_PX.0, SIZE_PX.1);
    let tiles = TileCamera { target: target.clone(), captured_tiles: 0, copied_tiles: 0, picture };
    let camera = Camera { is_active: false, ..default() };
    let projection = projection(ScalingMode::Fixed { width: TILE_PX.x as f32, height: TILE_PX.y as f32 });
    commands.spawn((
        tiles,
        Camera2d,
        Tonemapping::None,
        camera,
        RenderTarget::Image(target.into()),
        Msaa::Off,
        projection,
    ));
}

/// Starts drawing before the first capture, so that meshes and shaders are ready by then.
fn activate_camera(camera: Single<&mut Camera, With<TileCamera>>) {
    camera.into_inner().is_active = true;
}

/// Captures one tile per frame.
fn capture_tile(tiles: Single<(&mut TileCamera, &mut Transform)>, mut commands: Commands) {
    let (mut tiles, mut camera) = tiles.into_inner();
    if tiles.captured_tiles == TILES.element_product() {
        return;
    }
    let corner = UVec2::new(tiles.captured_tiles % TILES.x, tiles.captured_tiles / TILES.x) * TILE_PX;
    tiles.captured_tiles += 1;
    camera.translation = Vec3::new(corner.x as f32, -(corner.y as f32), camera.translation.z);
    let copy = move |captured: On<ScreenshotCaptured>,
                     tiles: Option<Single<(Entity, &mut TileCamera)>>,
                     picture: Option<Res<Picture>>,
                     mut commands: Commands| {
        // Both are gone after a tile has failed.
        let (Some(tiles), Some(picture)) = (tiles, picture) else { return };
        let (entity, mut tiles) = tiles.into_inner();
        let copied = tiles.copy(&captured.image, corner);
        if copied.is_ok() && tiles.copied_tiles < TILES.element_product() {
            return;
        }
        // A page stays open, and must not keep drawing large tiles.
        commands.entity(entity).despawn();
        finish(copied.map(|()| std::mem::take(&mut tiles.picture)), &picture, &mut commands);
    };
    commands.spawn(Screenshot::image(tiles.target.clone())).observe(copy);
}

impl TileCamera {
    fn copy(&mut self, tile: &Image, corner: UVec2) -> Result<(), Box<dyn Error>> {
        let tile = imageops::thumbnail(&pixels(tile)?, TILE_PX.x, TILE_PX.y);
        self.picture.copy_from(&tile, corner.x, corner.y)?;
        self.copied_tiles += 1;
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use bevy::{
        asset::RenderAssetUsages,
        render::render_resource::{Extent3d, TextureDimension},
    };

    #[test]
    fn a_tile_is_averaged_and_copied_to_its_position() {
        let size = TILE_PX * OVERSAMPLING;
        // Each pixel is half dark and half light. The average is rounded up in the upper left corner.
        let gray = |x: u32, y: u32| {
            let is_corner = x < OVERSAMPLING && y < OVERSAMPLING;
            let (upper, lower) = if is_corner { (254, 255) } else { (40, 60) };
            if y % OVERSAMPLING < OVERSAMPLING / 2 { upper } else { lower }
        };
        let data = (0..size.y).flat_map(|y| (0..size.x).flat_map(move |x| [gray(x, y), 7, 9, 255])).collect();
        let size = Extent3d { width: size.x, height: size.y, depth_or_array_layers: 1 };
        let format = TextureFormat::Rgba8UnormSrgb;
        let tile = Image::new(size, TextureDimension::D2, data, format, RenderAssetUsages::default());
        let picture = RgbImage::new(SIZE_PX.0, SIZE_PX.1);
        let mut tiles = TileCamera { target: Handle::default(), captured_tiles: 0, copied_tiles: 0, picture };
        let corner = TILE_PX * UVec2::new(1, 2);
        tiles.copy(&tile, corner).unwrap();
        let pixel = |x, y| tiles.picture.get_pixel(corner.x + x, corner.y + y).0;
        assert_eq!((pixel(0, 0), pixel(1, 0), pixel(0, 1)), ([255, 7, 9], [50, 7, 9], [50, 7, 9]));
        assert_eq!(pixel(TILE_PX.x - 1, TILE_PX.y - 1), [50, 7, 9]);
        assert_eq!((pixel(TILE_PX.x, 0), tiles.picture.get_pixel(corner.x - 1, corner.y).0), ([0; 3], [0; 3]));
    }
}
