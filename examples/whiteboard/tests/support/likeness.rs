//! Compares a window with the picture that its board saves, which another rasteriser draws from scratch.
//! `tests/browser/likeness.mjs` does the same for pages.

use image::{RgbImage, imageops};

/// The part of the window that no panel covers: left, top, width and height.
const FREE: [u32; 4] = [260, 80, 1010, 590];
/// The largest difference in a colour channel. It allows for the grid, and for translucent ink, which windows blend
/// differently.
const TOLERANCE: u8 = 56;
/// How far away the same colour may be, in pixels.
const REACH_PX: i64 = 2;

/// A picture whose origin is the top left corner of what is drawn in it.
struct Drawing {
    picture: RgbImage,
    origin: (i64, i64),
}

/// Returns the number of pixels that have no counterpart in the other picture. The window's zoom must be 100 %.
pub fn differences(window: &RgbImage, saved: &RgbImage) -> usize {
    let [left, top, width, height] = FREE;
    let window = Drawing::new(imageops::crop_imm(window, left, top, width, height).to_image());
    let saved = RgbImage::from_fn(saved.width() / 2, saved.height() / 2, |x, y| *saved.get_pixel(2 * x, 2 * y));
    let saved = Drawing::new(saved);
    window.missing_in(&saved) + saved.missing_in(&window)
}

impl Drawing {
    fn new(picture: RgbImage) -> Self {
        let ink = picture.enumerate_pixels().filter(|(.., color)| color.0.iter().any(|part| *part < 255 - TOLERANCE));
        let (left, top) = ink.fold(picture.dimensions(), |(left, top), (x, y, _)| (left.min(x), top.min(y)));
        Self { picture, origin: (left.into(), top.into()) }
    }

    fn missing_in(&self, other: &Self) -> usize {
        let missing = self.picture.enumerate_pixels().filter(|(x, y, color)| {
            let (x, y) = (i64::from(*x) - self.origin.0, i64::from(*y) - self.origin.1);
            !(0..3).all(|channel| other.has_near(x, y, channel, color[channel]))
        });
        missing.count()
    }

    /// Returns whether a value lies between those near a point, as it does on a smooth edge.
    fn has_near(&self, x: i64, y: i64, channel: usize, value: u8) -> bool {
        let at = |dx: i64, dy: i64| {
            let (x, y) = (self.origin.0 + x + dx, self.origin.1 + y + dy);
            self.picture.get_pixel_checked(x as u32, y as u32).map_or(255, |color| color[channel])
        };
        let near = || (-REACH_PX..=REACH_PX).flat_map(|dx| (-REACH_PX..=REACH_PX).map(move |dy| at(dx, dy)));
        near().any(|near| near <= value.saturating_add(TOLERANCE))
            && near().any(|near| near >= value.saturating_sub(TOLERANCE))
    }
}
