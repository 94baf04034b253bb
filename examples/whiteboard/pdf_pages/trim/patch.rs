//! Makes a picture of what could be seen of the removed paintings, such as the tops of covered letters.

use crate::{
    draw,
    open::{self, Refusal},
    picture::{NewPicture, Samples},
};
use bytes::Bytes;
use hayro::{
    hayro_interpret::{InterpreterSettings, RenderContent},
    hayro_syntax::page::Page,
    kurbo::{Affine, Rect},
};

/// The pixels for each point, which makes 216 to an inch, unless the picture would exceed the limits.
const SCALE: f64 = 3.0;
const SIDE_MAX_PX: f64 = 8_000.0;
const PIXELS_MAX: f64 = 16e6;
/// A smaller difference in a colour's channel can't be seen.
const VISIBLE_DIFFERENCE: u8 = 8;
const TRANSPARENT: [u8; 4] = [u8::MAX, u8::MAX, u8::MAX, 0];

/// Goes on top of the trimmed page, and is transparent where that looks as it did.
pub struct Patch {
    pub picture: NewPicture,
    /// Leads from the picture's unit square to the page.
    pub place: Affine,
}

impl Patch {
    /// Compares the `original` with the only page of the `trimmed` document, within the `removed` areas.
    pub fn new(
        original: &Page,
        removed: &[Rect],
        trimmed: impl FnOnce() -> Result<Bytes, Refusal>,
    ) -> Result<Option<Self>, Refusal> {
        let Some(area) = removed.iter().copied().reduce(|all, one| all.union(one)) else { return Ok(None) };
        let area = area.inflate(1.0, 1.0).expand().intersect(crate::shown_area(original));
        let scale = SCALE.min(SIDE_MAX_PX / area.size().max_side()).min((PIXELS_MAX / area.area()).sqrt());
        let size = [area.width(), area.height()].map(|side| (side * scale).ceil().max(1.0) as u16);
        let to_pixels = Affine::scale_non_uniform(scale, -scale) * Affine::translate((-area.x0, -area.y1));
        let settings = InterpreterSettings { render_content: RenderContent::PAGE, ..Default::default() };
        let before = draw::render(original, size, to_pixels, &settings);
        let after = draw::render(crate::page(&open::open(trimmed()?, "")?, 0)?, size, to_pixels, &settings);

        let [width, height] = size.map(usize::from);
        let mut pixels = vec![TRANSPARENT; width * height];
        let mut used: Option<Rect> = None;
        for part in removed.iter().map(|part| to_pixels.transform_rect_bbox(*part).inflate(2.0, 2.0).expand()) {
            for y in part.y0 as usize..(part.y1 as usize).min(height) {
                for x in part.x0 as usize..(part.x1 as usize).min(width) {
                    let [before, after] = [&before, &after].map(|picture| picture.data()[y * width + x].to_u8_array());
                    let differs =
                        before.iter().zip(after).any(|(before, after)| before.abs_diff(after) >= VISIBLE_DIFFERENCE);
                    // Readers mix a transparent pixel's colour into its neighbours.
                    pixels[y * width + x] = [before[0], before[1], before[2], if differs { before[3] } else { 0 }];
                    if differs {
                        let pixel = Rect::from_origin_size((x as f64, y as f64), (1.0, 1.0));
                        used = Some(used.map_or(pixel, |all| all.union(pixel)));
                    }
                }
            }
        }
        Ok(used.map(|used| {
            let rows = pixels.chunks(width).take(used.y1 as usize).skip(used.y0 as usize);
            let part: Vec<[u8; 4]> = rows.flat_map(|row| &row[used.x0 as usize..used.x1 as usize]).copied().collect();
            let Rect { x0, y0, x1, y1 } = to_pixels.inverse().transform_rect_bbox(used);
            Self {
                picture: NewPicture::new(&part, used.width() as usize, Samples::Exact),
                place: Affine::new([x1 - x0, 0.0, 0.0, y1 - y0, x0, y0]),
            }
        }))
    }
}
