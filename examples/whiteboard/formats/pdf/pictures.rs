//! Embeds each picture once, and draws it.

use super::file::{File, compressed};
use crate::{
    board::Area,
    formats::picture_file::{PictureError, decode_if_intact, packed_pixels},
};
use bevy::math::{Rect, UVec2};
use bytes::Bytes;
use pdf_writer::{Content, Filter, Name, Ref, writers::ImageXObject};

/// Says that the rows have PNG's filters.
const PNG_PREDICTOR: i32 = 15;

/// The files, with the names of those that aren't damaged.
#[derive(Default)]
pub struct Pictures(Vec<(Bytes, Option<String>)>);

impl Pictures {
    pub async fn embed(&mut self, file: &mut File, picture: Bytes) -> Result<(), PictureError> {
        if self.find(&picture).is_none() {
            let name = match embed_packed(file, &picture) {
                None => decode_if_intact(&picture).await?.map(|pixels| embed_pixels(file, &pixels)),
                name => name,
            };
            self.0.push((picture, name));
        }
        Ok(())
    }

    /// Draws the visible part of a picture, which is mirrored if its area has negative lengths.
    pub fn draw(&self, content: &mut Content, picture: &Bytes, area: Area, part: Option<Rect>) {
        let Some(Some(name)) = self.find(picture) else { return };
        let ((from, to), (corner, size)) = (area.corners(), area.uncropped(part));
        content.rect(from.x, from.y, to.x - from.x, to.y - from.y).clip_nonzero().end_path();
        content.transform([size.x, 0.0, 0.0, -size.y, corner.x, corner.y + size.y]).x_object(Name(name.as_bytes()));
    }

    fn find(&self, picture: &Bytes) -> Option<&Option<String>> {
        self.0.iter().find(|(known, _)| known.as_ptr() == picture.as_ptr() || known == picture).map(|(_, name)| name)
    }
}

fn embed_packed(file: &mut File, picture: &[u8]) -> Option<String> {
    let ((header, pixels), (id, name)) = (packed_pixels(picture)?, file.drawable());
    let mut image =
        begin(file, id, &pixels, header.size, if header.is_photo { Filter::DctDecode } else { Filter::FlateDecode });
    image.color_space().device_rgb();
    if !header.is_photo {
        let rows = [("Predictor", PNG_PREDICTOR), ("Colors", 3), ("Columns", header.size.x as i32)];
        image.insert(Name(b"DecodeParms")).dict().pairs(rows.map(|(name, value)| (Name(name.as_bytes()), value)));
    }
    Some(name)
}

fn embed_pixels(file: &mut File, picture: &image::RgbaImage) -> String {
    let (colors, opacities): (Vec<_>, Vec<_>) = picture.pixels().map(|it| ([it[0], it[1], it[2]], it[3])).unzip();
    let (mask, (id, name), size) = (file.next(), file.drawable(), picture.dimensions().into());
    begin(file, mask, &compressed(&opacities), size, Filter::FlateDecode).color_space().device_gray();
    begin(file, id, &compressed(colors.as_flattened()), size, Filter::FlateDecode)
        .s_mask(mask)
        .color_space()
        .device_rgb();
    name
}

fn begin<'a>(file: &'a mut File, id: Ref, pixels: &'a [u8], size: UVec2, filter: Filter) -> ImageXObject<'a> {
    let mut image = file.pdf.image_xobject(id, pixels);
    image.width(size.x as i32).height(size.y as i32).bits_per_component(8).filter(filter);
    image
}
