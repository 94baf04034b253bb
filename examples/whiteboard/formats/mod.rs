//! Boards as files: Excalidraw's format, SVG, and PNG.

pub mod draw_file;
pub mod embedded;
mod excalidraw;
pub mod picture_file;
mod png;
mod svg;

#[cfg(not(target_arch = "wasm32"))]
use draw_file::FILE_BYTES_MAX;
#[cfg(not(target_arch = "wasm32"))]
pub use excalidraw::SceneError;
pub use excalidraw::{Difference, is_scene, read, visible_part, write_clipboard};

use crate::{
    board::{Drawn, FileFields, Record, Stroke, Ties},
    drawing::Triangles,
};
use bevy::math::Rect;
use std::collections::BTreeSet;

/// The elements of a file, from bottom to top.
#[derive(Clone, Debug, Default)]
pub struct Scene {
    pub items: Vec<Item>,
    /// The number of elements that were left out.
    pub unknown: usize,
    /// The number of elements with more data than the board can keep for the file.
    pub shortened: usize,
    /// What looks different on the board.
    pub differences: BTreeSet<Difference>,
}

impl Scene {
    /// Returns the smallest rectangle around everything, or `None` if the board can't show any of it.
    pub fn bounds(&self) -> Option<Rect> {
        bounds(&self.items)
    }

    /// Says what looks different on the board and what is lost. Returns `None` if there is nothing to say.
    pub fn warning(&self) -> Option<String> {
        let names: Vec<_> = self.differences.iter().map(|difference| difference.name()).collect();
        let list = names.split_last().map(|(last, others)| match others {
            [] => (*last).to_owned(),
            others => format!("{} or {last}", others.join(", ")),
        });
        let sentences = [
            list.map(|list| format!("The board can't show {list}.")),
            (self.unknown > 0).then(|| format!("{} had to be left out.", counted(self.unknown))),
            (self.shortened > 0).then(|| format!("Some data of {} is too large to keep.", counted(self.shortened))),
        ];
        sentences.into_iter().flatten().reduce(|text, sentence| format!("{text} {sentence}"))
    }
}

/// Returns a number of elements in words.
pub fn counted(elements: usize) -> String {
    if elements == 1 { "1 element".to_owned() } else { format!("{elements} elements") }
}

/// An element in a file, with what it is tied to.
#[derive(Clone, Debug, PartialEq)]
pub struct Item {
    pub drawn: Drawn,
    pub ties: Ties,
    /// What only the file needs.
    pub fields: Option<FileFields>,
    /// The file of a picture.
    pub picture: Option<Vec<u8>>,
}

impl Item {
    /// Keeps the file of a picture.
    #[allow(dead_code)]
    pub fn keep_picture(&mut self, file: &bytes::Bytes) {
        self.picture = Some(file.to_vec());
    }
}

impl From<Drawn> for Item {
    fn from(drawn: Drawn) -> Self {
        Self { drawn, ties: Ties::default(), fields: None, picture: None }
    }
}

impl From<&Record> for Item {
    fn from(record: &Record) -> Self {
        Self { drawn: record.drawn.clone(), ties: record.ties, fields: record.fields.clone(), picture: None }
    }
}

impl From<Stroke> for Item {
    fn from(stroke: Stroke) -> Self {
        Drawn::stroke(stroke).into()
    }
}

/// Reads an Excalidraw file, or an image with a scene inside.
#[cfg(not(target_arch = "wasm32"))]
pub fn read_from(path: &std::path::Path) -> Result<Scene, SceneError> {
    let bytes = std::fs::metadata(path)?.len();
    if bytes > FILE_BYTES_MAX {
        return Err(SceneError::TooLarge { bytes });
    }
    let file = std::fs::read(path)?;
    read(embedded::find(&file).as_deref().unwrap_or(&file))
}

/// The formats in which boards can be saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Excalidraw,
    Svg,
    Png,
}

impl Format {
    /// Returns the format of a file with this ending.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn of_ending(ending: &str) -> Option<Self> {
        [Self::Excalidraw, Self::Svg, Self::Png].into_iter().find(|format| format.ending().eq_ignore_ascii_case(ending))
    }

    pub fn ending(self) -> &'static str {
        match self {
            Self::Excalidraw => "excalidraw",
            Self::Svg => "svg",
            Self::Png => "png",
        }
    }

    pub fn media_type(self) -> &'static str {
        match self {
            Self::Excalidraw => excalidraw::MEDIA_TYPE,
            Self::Svg => "image/svg+xml",
            Self::Png => "image/png",
        }
    }

    /// Returns a file with these elements, which are ordered from bottom to top.
    pub async fn write(self, items: &[Item]) -> Result<Vec<u8>, String> {
        match self {
            Self::Excalidraw => Ok(excalidraw::write(items).into_bytes()),
            Self::Svg => Ok(svg::write(items).into_bytes()),
            Self::Png => {
                let image = png::write(items, png::SIDE_MAX_PX).await?;
                Ok(embedded::add_to_png(image, &excalidraw::write(items)))
            }
        }
    }
}

/// Returns a small PNG picture of these elements, without the drawing inside.
pub async fn preview(items: &[Item]) -> Result<Vec<u8>, String> {
    png::write(items, png::PREVIEW_SIDE_MAX_PX).await
}

/// Returns the corners of all triangles, always in the same direction. So, together they are one area without gaps.
fn oriented(triangles: &Triangles) -> impl Iterator<Item = [[f32; 2]; 3]> + '_ {
    triangles.indices.chunks_exact(3).map(|corners| {
        let [a, b, c] = [corners[0], corners[1], corners[2]].map(|index| triangles.vertices[index as usize]);
        let area = (b[0] - a[0]) * (c[1] - a[1]) - (c[0] - a[0]) * (b[1] - a[1]);
        if area < 0.0 { [a, c, b] } else { [a, b, c] }
    })
}

/// The empty space around exported elements, in board pixels.
const MARGIN_PX: f32 = 10.0;

fn bounds(items: &[Item]) -> Option<Rect> {
    items.iter().map(|item| item.drawn.bounds()).reduce(|all, one| all.union(one))
}

/// Returns the rectangle that an exported image shows, in board pixels.
fn frame(items: &[Item]) -> Rect {
    bounds(items).unwrap_or_default().inflate(MARGIN_PX)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::{Area, Look};
    use base64::{Engine, engine::general_purpose::STANDARD};
    use bevy::{math::Vec2, tasks::block_on};
    use serde_json::json;
    use std::f32::consts::FRAC_PI_2;

    /// Returns a picture whose left half is red, and whose right half is blue.
    fn photo() -> Vec<u8> {
        let pixels: Vec<u8> =
            (0..32 * 32).flat_map(|at| if at % 32 < 16 { [255, 0, 0] } else { [0, 0, 255] }).collect();
        let mut photo = Vec::new();
        let encoder = jpeg_encoder::Encoder::new(&mut photo, 90);
        encoder.encode(&pixels, 32, 32, jpeg_encoder::ColorType::Rgb).unwrap();
        photo
    }

    #[test]
    fn saved_boards_show_photos_as_they_lie() {
        let area = Area::between(Vec2::ZERO, Vec2::new(200.0, 100.0)).unwrap().turned_to(FRAC_PI_2);
        let drawn = Drawn::picture(area, Look { opacity: 50, ..Look::PICTURE }).unwrap();
        let items = [Item { picture: Some(photo()), ..Item::from(drawn) }];

        let [scene, svg, png] =
            [Format::Excalidraw, Format::Svg, Format::Png].map(|it| block_on(it.write(&items)).unwrap());
        assert_eq!(read(&scene).unwrap().items, items);
        assert!(String::from_utf8(scene).unwrap().contains("data:image/jpeg;base64,"));
        let svg = String::from_utf8(svg).unwrap();
        assert!(
            svg.contains("data:image/jpeg;base64,") && svg.contains("rotate(90") && svg.contains("opacity=\"0.5\"")
        );
        let png = image::load_from_memory(&png).unwrap().into_rgb8();
        assert!(png.height() > png.width(), "the picture is turned");
        let [top, bottom] = [1, 3].map(|quarter| png.get_pixel(png.width() / 2, png.height() * quarter / 4).0);
        let is_pale = |color: u8, others: [u8; 2]| color > 240 && others.iter().all(|it| (112..144).contains(it));
        assert!(is_pale(top[0], [top[1], top[2]]), "{top:?}");
        assert!(is_pale(bottom[2], [bottom[0], bottom[1]]), "{bottom:?}");
    }

    #[test]
    fn only_the_visible_part_of_a_cropped_picture_is_shown() {
        let url = format!("data:image/jpeg;base64,{}", STANDARD.encode(photo()));
        let crop =
            json!({ "x": 640, "y": 0, "width": 640, "height": 1280, "naturalWidth": 1280, "naturalHeight": 1280 });
        let picture = json!({ "type": "image", "width": 50, "height": 100, "fileId": "a", "crop": crop });
        let file = json!({ "type": "excalidraw", "elements": [picture], "files": { "a": { "dataURL": url } } });
        let Scene { items, .. } = read(file.to_string().as_bytes()).unwrap();
        assert_eq!(visible_part(items[0].fields.as_ref().unwrap()), Some(Rect::new(0.5, 0.0, 1.0, 1.0)));

        let [svg, png] = [Format::Svg, Format::Png].map(|it| block_on(it.write(&items)).unwrap());
        assert!(String::from_utf8(svg).unwrap().contains("viewBox=\"0.5 0 0.5 1\""));
        let png = image::load_from_memory(&png).unwrap().into_rgb8();
        for x in [30, png.width() - 30] {
            let [red, _, blue] = png.get_pixel(x, png.height() / 2).0;
            assert!(red < 60 && blue > 200, "the red half is hidden");
        }
    }
}
