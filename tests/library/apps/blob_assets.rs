//! Bevy's asset server loads blobs.

use bevy::{
    asset::LoadState,
    image::{CompressedImageFormats, ImageLoader},
    prelude::*,
};
use bevy_quorum::{playtest::Party, prelude::*};
use std::{io::Cursor, thread, time::Duration};

fn game(app: &mut App) {
    app.add_plugins((BlobAssetPlugin, TaskPoolPlugin::default(), AssetPlugin::default()))
        .init_asset::<Image>()
        .register_asset_loader(ImageLoader::new(CompressedImageFormats::NONE));
}

fn png(width: u32, height: u32) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    image::GrayImage::new(width, height).write_to(&mut file, image::ImageFormat::Png).unwrap();
    file.into_inner()
}

/// Shares a picture and lets the asset server load it. Returns its size, or why it can't be loaded.
fn load(picture: Vec<u8>) -> Result<UVec2, String> {
    let mut party = Party::new(1, game);
    let host = party.open();
    party.run_for(Duration::from_secs(1));
    let picture = party.room(host).add_blob(picture, "png").unwrap();
    let assets = party.app(host).world().resource::<AssetServer>().clone();
    let image: Handle<Image> = assets.load(picture.to_string());
    loop {
        party.run_for(Duration::from_millis(16));
        match assets.load_state(&image) {
            LoadState::Loaded => {
                return Ok(party.app(host).world().resource::<Assets<Image>>().get(&image).unwrap().size());
            }
            LoadState::Failed(error) => return Err(error.to_string()),
            // The asset server works on threads of its own.
            _ => thread::yield_now(),
        }
    }
}

#[test]
fn pictures_are_loaded_unless_they_are_too_large() {
    assert_eq!(load(png(300, 200)), Ok(UVec2::new(300, 200)));
    assert!(load(png(40_000, 1)).unwrap_err().contains("40000 pixels"));
}
