//! Copies the pictures that a browser has decoded straight into their textures.
//!
//! Reading their pixels from a canvas would take the page's memory, and some browsers scramble what is read.

use crate::formats::picture_file::{self, PictureError};
use bevy::{
    asset::{AssetPath, RenderAssetUsages},
    image::ToExtents,
    prelude::*,
    render::{
        Render, RenderApp, RenderSystems,
        render_asset::RenderAssets,
        renderer::{RenderDevice, RenderQueue},
        texture::GpuImage,
    },
};
use std::cell::{Cell, RefCell};
use web_sys::ImageBitmap;
use wgpu_types::{
    CopyExternalImageSourceInfo, ExternalImageSource, Origin2d, PredefinedColorSpace, TextureDimension, TextureFormat,
    TextureUsages,
};

thread_local! {
    /// The maximum width and height of a texture. Some browsers allow only WebGL's minimum, to prevent fingerprinting.
    static SIDE_MAX: Cell<u32> = const { Cell::new(2_048) };
    /// The bitmaps whose textures don't exist yet.
    static WAITING: RefCell<Vec<(AssetPath<'static>, Vec<ImageBitmap>)>> = const { RefCell::new(Vec::new()) };
}

pub fn upload_in_renderer(app: &mut App) {
    app.add_systems(Startup, |device: Res<RenderDevice>| SIDE_MAX.set(device.limits().max_texture_dimension_2d));
    app.sub_app_mut(RenderApp).add_systems(Render, upload.in_set(RenderSystems::PrepareResources));
}

/// Returns the image for the asset at `path`. It receives its pixels before it is first drawn.
pub async fn load(file: &[u8], side_px: u32, path: AssetPath<'static>) -> Result<Image, PictureError> {
    let levels = picture_file::bitmaps(file, SIDE_MAX.get().min(side_px)).await?;
    let (size, format) = (dimensions(&levels[0]).to_extents(), TextureFormat::Rgba8UnormSrgb);
    let mut image = Image::new_uninit(size, TextureDimension::D2, format, RenderAssetUsages::default());
    image.texture_descriptor.mip_level_count = levels.len() as u32;
    image.texture_descriptor.usage |= TextureUsages::RENDER_ATTACHMENT;
    WAITING.with_borrow_mut(|waiting| waiting.push((path, levels)));
    Ok(image)
}

fn upload(assets: Res<AssetServer>, images: Res<RenderAssets<GpuImage>>, queue: Res<RenderQueue>) {
    for (path, levels) in WAITING.take() {
        match assets.get_handle::<Image>(&path).map(|handle| images.get(&handle)) {
            // The picture has left the window in the meantime.
            None => levels.iter().for_each(ImageBitmap::close),
            Some(None) => WAITING.with_borrow_mut(|waiting| waiting.push((path, levels))),
            Some(Some(image)) => {
                for (mip_level, bitmap) in (0..).zip(&levels) {
                    let source = ExternalImageSource::ImageBitmap(bitmap.clone());
                    let from = CopyExternalImageSourceInfo { source, origin: Origin2d::ZERO, flip_y: false };
                    let mut to = image.texture.as_image_copy().to_tagged(PredefinedColorSpace::Srgb, false);
                    to.mip_level = mip_level;
                    queue.copy_external_image_to_texture(&from, to, dimensions(bitmap).to_extents());
                }
                // The copy is only queued, and needs an open bitmap.
                queue.submit([]);
                levels.iter().for_each(ImageBitmap::close);
            }
        }
    }
}

fn dimensions(bitmap: &ImageBitmap) -> UVec2 {
    UVec2::new(bitmap.width(), bitmap.height())
}
