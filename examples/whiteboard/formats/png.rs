//! Draws a board as a PNG picture, without a graphics card.

use super::{
    Item, fitting_scale, frame,
    painter::{Canvas, Fill, PicturePainter},
};
use crate::board::Rgb;
use bevy::math::Vec2;
use tiny_skia::Color;

/// The usual number of pixels per board pixel.
pub const SCALE: f32 = 2.0;
/// Below this scale, ordinary texts can't be read.
const LEGIBLE_SCALE: f32 = 0.4;
/// The largest width or height of a picture. Larger boards are drawn smaller. Pages have less memory.
pub const SIDE_MAX_PX: f32 = if cfg!(target_arch = "wasm32") { 4096.0 } else { 8192.0 };

/// Returns a warning without a full stop if a picture of these elements is scaled far down, or below the chosen scale.
pub fn shrinkage(items: &[Item], chosen_scale: Option<f32>) -> Option<String> {
    let side = frame(items).size().max_element();
    let percent = 100.0 * SIDE_MAX_PX / side;
    (percent < 100.0 * chosen_scale.unwrap_or(LEGIBLE_SCALE)).then(|| {
        format!(
            "The drawing spans {side:.0} pixels, so the picture is scaled down to {percent:.1} %. \
             For the details, save a selection, or save as SVG"
        )
    })
}

/// Returns a PNG picture of these elements, which are ordered from bottom to top. Without paper, it is transparent.
pub async fn write(items: &[Item], paper: Option<Rgb>, scale: f32, side_max_px: f32) -> Result<Vec<u8>, String> {
    let frame = frame(items);
    let scale = fitting_scale(items, scale, side_max_px);
    let size = (frame.size() * scale).min(Vec2::splat(side_max_px));
    let mut canvas = Canvas::new(frame.min, size, scale).ok_or("the picture is too large")?;
    if let Some([red, green, blue]) = paper {
        canvas.pixels.fill(Color::from_rgba8(red, green, blue, 255));
    }
    let mut pictures = PicturePainter::default();
    for item in items {
        match &item.picture {
            Some(file) => pictures.paint(&mut canvas, item, file).await.map_err(|error| error.to_string())?,
            None => canvas.paint(&Fill::all_of(&item.drawn), &item.drawn),
        }
    }
    canvas.pixels.encode_png().map_err(|error| error.to_string())
}
