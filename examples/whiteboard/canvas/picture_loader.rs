//! Loads the board's pictures. Bevy's own loader would decode them on a page's only thread.

use bevy::{
    asset::{AssetLoader, LoadContext, io::Reader},
    prelude::*,
};
use bevy_quorum::prelude::Blob;

/// The sizes at which a picture can be loaded: the limit for its longer side, in pixels. Each has an extension of its own.
const SIDES_PX: [u32; 4] = [64, 256, 1_024, WHOLE_PX];
const EXTENSIONS: [&str; 4] = ["picture64", "picture256", "picture1024", "picture"];
/// No picture on the board is larger.
pub const WHOLE_PX: u32 = 4_096;

#[derive(TypePath)]
pub struct PictureLoader;

impl PictureLoader {
    /// Returns a path that selects this loader, whatever kind of file the blob claims to be. The loaded picture's longer side has at
    /// least `side_px` pixels, if the file does.
    pub fn path(file: &Blob, side_px: u32) -> String {
        format!("blob://{}.{}", file.id(), EXTENSIONS[Self::size_for(side_px)])
    }

    /// Returns the same number for all sides that load the same pixels.
    pub fn size_for(side_px: u32) -> usize {
        SIDES_PX.partition_point(|side| *side < side_px.min(WHOLE_PX))
    }
}

impl AssetLoader for PictureLoader {
    type Asset = Image;
    type Settings = ();
    type Error = BevyError;

    async fn load(&self, reader: &mut dyn Reader, (): &(), context: &mut LoadContext<'_>) -> Result<Image> {
        let mut file = Vec::new();
        reader.read_to_end(&mut file).await?;
        let extension = context.path().path().extension().unwrap_or_default();
        let side_px = EXTENSIONS.iter().position(|known| extension == *known).map_or(WHOLE_PX, |size| SIDES_PX[size]);
        #[cfg(not(target_arch = "wasm32"))]
        let image = with_mipmaps(crate::formats::picture_file::decode(&file).await?, side_px);
        #[cfg(target_arch = "wasm32")]
        let image = super::bitmaps::load(&file, side_px, context.path().clone()).await?;
        Ok(image)
    }

    fn extensions(&self) -> &[&str] {
        &EXTENSIONS
    }
}

/// Without smaller copies, thin lines would vanish from a picture that is shown small.
#[cfg(not(target_arch = "wasm32"))]
fn with_mipmaps(mut picture: image::RgbaImage, side_px: u32) -> Image {
    let longer = picture.width().max(picture.height());
    if longer > side_px {
        let [width, height] = [picture.width(), picture.height()].map(|side| (side * side_px).div_ceil(longer));
        picture = image::imageops::thumbnail(&picture, width, height);
    }
    let smaller = crate::formats::mipmaps(picture.clone());
    let mut image = Image::from_dynamic(picture.into(), true, default());
    image.texture_descriptor.mip_level_count += smaller.len() as u32;
    image.data.get_or_insert_default().append(&mut smaller.concat());
    image
}
