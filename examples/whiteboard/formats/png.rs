//! Draws a board as a PNG picture, without a graphics card.

use super::{
    Item, frame, oriented,
    picture_file::{self, PictureError},
    visible_part,
};
use crate::{
    board::{Drawn, FileFields},
    drawing::triangles,
};
use bevy::math::Vec2;
use tiny_skia::{
    Color, ColorU8, FillRule, FilterQuality, IntRect, IntSize, Paint, PathBuilder, Pixmap, PixmapPaint, Transform,
};

/// The number of pixels per board pixel.
const SCALE: f32 = 2.0;
/// The largest width or height of a picture. Larger boards are drawn smaller. Pages have less memory.
pub const SIDE_MAX_PX: f32 = if cfg!(target_arch = "wasm32") { 4096.0 } else { 8192.0 };
pub const PREVIEW_SIDE_MAX_PX: f32 = 640.0;

/// Returns a PNG picture of these elements, which are ordered from bottom to top.
pub async fn write(items: &[Item], side_max_px: f32) -> Result<Vec<u8>, String> {
    let frame = frame(items);
    let scale = SCALE.min(side_max_px / frame.size().max_element());
    let size = (frame.size() * scale).ceil().max(Vec2::ONE);
    let mut canvas = Pixmap::new(size.x as u32, size.y as u32).ok_or("the picture is too large")?;
    canvas.fill(Color::WHITE);
    let transform = Transform::from_translate(-frame.min.x, -frame.min.y).post_scale(scale, scale);
    for Item { drawn, picture, fields, .. } in items {
        if let Some(file) = picture {
            if let Some(picture) = decode(file).await.map_err(|error| error.to_string())? {
                draw_picture(&mut canvas, drawn, &cropped(picture, fields.as_ref()), transform);
            }
            continue;
        }
        let corner = ((drawn.bounds().min - frame.min) * scale).floor() - 1.0;
        let size = (drawn.bounds().size() * scale).ceil() + 3.0;
        if drawn.look.opacity() == 1.0 {
            draw(&mut canvas, drawn, transform);
        } else if let Some(mut layer) = Pixmap::new(size.x as u32, size.y as u32) {
            // Parts of the same element don't shine through each other.
            draw(&mut layer, drawn, transform.post_translate(-corner.x, -corner.y));
            let paint = PixmapPaint { opacity: drawn.look.opacity(), ..PixmapPaint::default() };
            canvas.draw_pixmap(corner.x as i32, corner.y as i32, layer.as_ref(), &paint, Transform::identity(), None);
        }
    }
    canvas.encode_png().map_err(|error| error.to_string())
}

fn draw_picture(canvas: &mut Pixmap, Drawn { area, look, .. }: &Drawn, picture: &Pixmap, transform: Transform) {
    let ((from, to), middle) = (area.corners(), area.px().center());
    let stretch = (to - from) / Vec2::new(picture.width() as f32, picture.height() as f32);
    let place = Transform::from_scale(stretch.x, stretch.y)
        .post_translate(from.x, from.y)
        .post_concat(Transform::from_rotate_at(area.angle().to_degrees(), middle.x, middle.y))
        .post_concat(transform);
    let paint = PixmapPaint { quality: FilterQuality::Bilinear, opacity: look.opacity(), ..PixmapPaint::default() };
    canvas.draw_pixmap(0, 0, picture.as_ref(), &paint, place, None);
}

fn draw(canvas: &mut Pixmap, drawn: &Drawn, transform: Transform) {
    for (triangles, layer) in triangles(drawn) {
        let mut path = PathBuilder::new();
        for [[ax, ay], [bx, by], [cx, cy]] in oriented(&triangles) {
            path.move_to(ax, ay);
            path.line_to(bx, by);
            path.line_to(cx, cy);
            path.close();
        }
        let [red, green, blue] = layer.color();
        let mut paint = Paint::default();
        paint.set_color_rgba8(red, green, blue, (layer.opacity() * 255.0).round() as u8);
        if let Some(path) = path.finish() {
            canvas.fill_path(&path, &paint, FillRule::Winding, transform, None);
        }
    }
}

/// Returns the part of a picture that is visible.
fn cropped(picture: Pixmap, fields: Option<&FileFields>) -> Pixmap {
    let part = || {
        let (part, size) = (fields.and_then(visible_part)?, Vec2::new(picture.width() as f32, picture.height() as f32));
        let (corner, size) = ((part.min * size).round(), (part.size() * size).round().max(Vec2::ONE));
        picture.clone_rect(IntRect::from_xywh(corner.x as i32, corner.y as i32, size.x as u32, size.y as u32)?)
    };
    part().unwrap_or(picture)
}

/// Returns `None` if the picture is damaged. Then the board doesn't show it, either.
async fn decode(file: &[u8]) -> Result<Option<Pixmap>, PictureError> {
    let mut picture = match picture_file::decode(file).await {
        Err(PictureError::Damaged(_) | PictureError::UnknownFormat) => return Ok(None),
        decoded => decoded?,
    };
    for image::Rgba([red, green, blue, alpha]) in picture.pixels_mut() {
        let color = ColorU8::from_rgba(*red, *green, *blue, *alpha).premultiply();
        (*red, *green, *blue) = (color.red(), color.green(), color.blue());
    }
    Ok(IntSize::from_wh(picture.width(), picture.height()).and_then(|size| Pixmap::from_vec(picture.into_raw(), size)))
}
