//! Loads the board's pictures. Bevy's own loader would decode them on a page's only thread.

use bevy::{
    asset::{AssetLoader, LoadContext, io::Reader},
    prelude::*,
};
use bevy_quorum::prelude::Blob;

const EXTENSION: &str = "picture";

#[derive(TypePath)]
pub struct PictureLoader;

impl PictureLoader {
    /// Returns a path that selects this loader, whatever kind of file the blob claims to be.
    pub fn path(file: &Blob) -> String {
        format!("blob://{}.{EXTENSION}", file.id())
    }
}

impl AssetLoader for PictureLoader {
    type Asset = Image;
    type Settings = ();
    type Error = BevyError;

    async fn load(&self, reader: &mut dyn Reader, (): &(), _context: &mut LoadContext<'_>) -> Result<Image> {
        let mut file = Vec::new();
        reader.read_to_end(&mut file).await?;
        #[cfg(not(target_arch = "wasm32"))]
        let image = with_mipmaps(crate::formats::picture_file::decode(&file).await?);
        #[cfg(target_arch = "wasm32")]
        let image = super::bitmaps::load(&file, _context.path().clone()).await?;
        Ok(image)
    }

    fn extensions(&self) -> &[&str] {
        &[EXTENSION]
    }
}

/// Without smaller copies, thin lines would vanish from a picture that is shown small.
#[cfg(not(target_arch = "wasm32"))]
fn with_mipmaps(picture: image::RgbaImage) -> Image {
    let smaller = crate::formats::mipmaps(picture.clone());
    let mut image = Image::from_dynamic(picture.into(), true, default());
    image.texture_descriptor.mip_level_count += smaller.len() as u32;
    image.data.get_or_insert_default().append(&mut smaller.concat());
    image
}
