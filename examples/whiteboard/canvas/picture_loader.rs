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
        let image = Image::from_dynamic(crate::formats::picture_file::decode(&file).await?.into(), true, default());
        #[cfg(target_arch = "wasm32")]
        let image = super::bitmaps::load(&file, _context.path().clone()).await?;
        Ok(image)
    }

    fn extensions(&self) -> &[&str] {
        &[EXTENSION]
    }
}
