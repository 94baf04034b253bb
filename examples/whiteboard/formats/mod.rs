//! Boards as files: Excalidraw's format, SVG, PNG and PDF.

mod colors;
pub mod draw_file;
pub mod embedded;
mod excalidraw;
mod image_options;
mod json;
pub mod library;
mod open;
mod painter;
pub mod pdf;
pub mod picture_file;
mod png;
mod scene;
mod svg;
mod visible;

pub use colors::typed_color;
pub use excalidraw::{
    Difference, Link, Loss, check_space_for_extras, drop_transparency, fields_of, had_id, is_transparent, lacks_pages,
    shown_part, visible_part, write_clipboard,
};
pub use image_options::ImageOptions;
pub use open::{Contents, OpenError, open};
#[cfg(not(target_arch = "wasm32"))]
pub use open::{FILE_BYTES_MAX, read_file};
#[cfg(not(target_arch = "wasm32"))]
pub use painter::mipmaps;
pub use scene::{Item, Scene, counted, renumber};

use crate::{board::Rgb, drawing};
use bevy::math::Rect;
use pdf::PagePictures;

/// The empty space around exported elements, in board pixels.
const MARGIN_PX: f32 = 10.0;
const PREVIEW_PAGES_MAX: usize = 30;

/// Reads a drawing in Excalidraw's format.
pub fn read(file: &[u8]) -> Result<Scene, OpenError> {
    excalidraw::read(&open::decode(file).map_err(|line| OpenError::Encoding { line })?)
}

/// A saved board.
pub struct Written {
    pub file: Vec<u8>,
    /// What people should know about the file, without a full stop.
    pub remark: Option<String>,
}

impl From<Vec<u8>> for Written {
    fn from(file: Vec<u8>) -> Self {
        Self { file, remark: None }
    }
}

/// The formats in which boards can be saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Excalidraw,
    Svg,
    Png,
    Pdf,
}

impl Format {
    /// Returns the format of a file with this ending.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn of_ending(ending: &str) -> Option<Self> {
        [Self::Excalidraw, Self::Svg, Self::Png, Self::Pdf]
            .into_iter()
            .find(|format| format.ending().eq_ignore_ascii_case(ending))
    }

    pub fn ending(self) -> &'static str {
        match self {
            Self::Excalidraw => "excalidraw",
            Self::Svg => "svg",
            Self::Png => "png",
            Self::Pdf => "pdf",
        }
    }

    pub fn media_type(self) -> &'static str {
        match self {
            Self::Excalidraw => excalidraw::MEDIA_TYPE,
            Self::Svg => "image/svg+xml",
            Self::Png => "image/png",
            Self::Pdf => "application/pdf",
        }
    }

    /// Returns a file with these elements, which are ordered from bottom to top.
    pub async fn write_on(
        self,
        items: &[Item],
        background: Option<Rgb>,
        options: ImageOptions,
    ) -> Result<Written, String> {
        if self == Self::Pdf {
            return write_pdf(items, background, options).await;
        }
        let drawing = if self == Self::Excalidraw || options.includes_drawing {
            Some(excalidraw::write(&PagePictures::default().replace_sheets(items).await?, background))
        } else {
            None
        };
        if self == Self::Excalidraw {
            return Ok(drawing.unwrap_or_default().into_bytes().into());
        }
        let scale =
            (self == Self::Png).then(|| fitting_scale(items, options.scale.unwrap_or(png::SCALE), png::SIDE_MAX_PX));
        let items = PagePictures { scale }.replace_sheets(items).await?;
        let (items, paper) = options.apply(&items, background);
        if self == Self::Svg {
            let view = frame(&items);
            let shown = visible::visible(&Vec::from_iter(&items), view, paper).await?;
            return Ok(svg::write(&shown, view, paper, options.scale.unwrap_or(1.0), drawing.as_deref())
                .into_bytes()
                .into());
        }
        let image = png::write(&items, paper, options.scale.unwrap_or(png::SCALE), png::SIDE_MAX_PX).await?;
        let file = match drawing {
            Some(drawing) => embedded::add_to_png(image, &drawing),
            None => image,
        };
        Ok(Written { file, remark: png::shrinkage(&items, options.scale) })
    }

    #[cfg(test)]
    pub async fn write(self, items: &[Item]) -> Result<Vec<u8>, String> {
        self.write_on(items, None, ImageOptions::default()).await.map(|written| written.file)
    }
}

async fn write_pdf(items: &[Item], background: Option<Rgb>, options: ImageOptions) -> Result<Written, String> {
    let scale = options.scale.unwrap_or(1.0);
    // Original pages have their own size.
    let (shown, paper) = if scale != 1.0 {
        options.apply(&PagePictures::default().replace_sheets(items).await?, background)
    } else {
        options.apply(items, background)
    };
    let mut file = pdf::write(&shown, paper, scale).await?;
    if options.is_flat {
        file = pdf::flatten(file).await?;
    }
    Ok(Written { file, remark: pdf::omissions(items) })
}

/// Returns a small PNG picture of these elements, without the drawing inside.
pub async fn preview(
    items: &[Item],
    background: Option<Rgb>,
    options: ImageOptions,
    side_px: f32,
) -> Result<Vec<u8>, String> {
    let scale = Some(fitting_scale(items, png::SCALE, side_px));
    // Nobody can recognise the pages in a picture of very many, and drawing them would take long.
    let is_crowded = items.iter().filter(|item| item.document.is_some()).count() > PREVIEW_PAGES_MAX;
    let (mut items, paper) = options.apply(items, background);
    if !is_crowded {
        items = PagePictures { scale }.replace_sheets(&items).await?;
    }
    png::write(&items, paper, png::SCALE, side_px).await
}

fn fitting_scale(items: &[Item], wanted: f32, side_max_px: f32) -> f32 {
    wanted.min(side_max_px / frame(items).size().max_element())
}

fn bounds(items: &[Item]) -> Option<Rect> {
    items.iter().map(|item| drawing::bounds(&item.drawn)).reduce(|all, one| all.union(one))
}

/// Returns the rectangle that an exported image shows, in board pixels.
fn frame(items: &[Item]) -> Rect {
    bounds(items).unwrap_or_default().inflate(MARGIN_PX)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::{Area, Drawn, Look};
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
        let items = [Item { picture: Some(photo().into()), ..Item::from(drawn) }];

        let [scene, svg, png] =
            [Format::Excalidraw, Format::Svg, Format::Png].map(|it| block_on(it.write(&items)).unwrap());
        let opened = &read(&scene).unwrap().items[0];
        assert_eq!((&opened.drawn, &opened.picture), (&items[0].drawn, &items[0].picture));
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
        let svg = String::from_utf8(svg).unwrap();
        let (_, embedded) = svg.split_once("data:image/jpeg;base64,").unwrap();
        let embedded = STANDARD.decode(embedded.split('"').next().unwrap()).unwrap();
        let embedded = block_on(picture_file::decode(&embedded)).unwrap();
        assert!(embedded.dimensions() == (16, 32) && embedded.pixels().all(|color| color[2] > color[0]));
        let png = image::load_from_memory(&png).unwrap().into_rgb8();
        for x in [30, png.width() - 30] {
            let [red, _, blue] = png.get_pixel(x, png.height() / 2).0;
            assert!(red < 60 && blue > 200, "the red half is hidden");
        }
    }
}
