//! Draws a board as a PNG picture, without a graphics card.

use super::{
    Item, fitting_scale, frame,
    picture_file::{self, PictureError},
    visible_part,
};
use crate::{
    board::{Drawn, Rgb},
    drawing::{self, Triangles, triangles},
};
use bevy::math::{Rect, UVec2, Vec2};
use bytes::Bytes;
use std::borrow::Cow;
use tiny_skia::{
    Color, ColorU8, FillRule, FilterQuality, IntSize, Paint, PathBuilder, Pattern, Pixmap, PixmapPaint, SpreadMode,
    Transform,
};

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
    let size = (frame.size() * scale).ceil().clamp(Vec2::ONE, Vec2::splat(side_max_px));
    let mut canvas = Pixmap::new(size.x as u32, size.y as u32).ok_or("the picture is too large")?;
    if let Some([red, green, blue]) = paper {
        canvas.fill(Color::from_rgba8(red, green, blue, 255));
    }
    let transform = Transform::from_translate(-frame.min.x, -frame.min.y).post_scale(scale, scale);
    // Copies of a picture often follow each other.
    let mut latest: Option<(&Bytes, Option<Pixmap>)> = None;
    for Item { drawn, picture, fields, .. } in items {
        if let Some(file) = picture {
            if latest.as_ref().is_none_or(|(known, _)| *known != file) {
                latest = Some((file, decode(file).await.map_err(|error| error.to_string())?));
            }
            if let Some((_, Some(picture))) = &latest {
                draw_picture(&mut canvas, drawn, picture, fields.as_ref().and_then(visible_part), transform);
            }
            continue;
        }
        let bounds = drawing::bounds(drawn);
        let (corner, size) = (((bounds.min - frame.min) * scale).floor() - 1.0, (bounds.size() * scale).ceil() + 3.0);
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

/// Draws the `part` of a picture that isn't cropped, as far as its frame doesn't hide it.
fn draw_picture(canvas: &mut Pixmap, drawn: &Drawn, picture: &Pixmap, part: Option<Rect>, transform: Transform) {
    let Drawn { area, look, clip, .. } = drawn;
    let ((corner, size), middle) = (area.uncropped(part), area.px().center());
    // The filter reads only four pixels, and would skip thin lines.
    let mut picture = Cow::Borrowed(picture);
    while (size.abs() * transform.sx * 1.5).cmplt(UVec2::new(picture.width(), picture.height()).as_vec2()).all()
        && let Some(smaller) = half_of(&picture)
    {
        picture = Cow::Owned(smaller);
    }
    let place = Transform::from_scale(size.x / picture.width() as f32, size.y / picture.height() as f32)
        .post_translate(corner.x, corner.y)
        .post_concat(Transform::from_rotate_at(area.angle().to_degrees(), middle.x, middle.y));
    let mut outline = area.turn_corners(area.px()).to_vec();
    if let Some(Rect { min, max }) = clip.map(|frame| frame.px()) {
        for (edge, inwards) in [(min, Vec2::X), (min, Vec2::Y), (max, Vec2::NEG_X), (max, Vec2::NEG_Y)] {
            outline = cut(&outline, |at| (at - edge).dot(inwards));
        }
    }
    let mut path = PathBuilder::new();
    outline.iter().take(1).for_each(|at| path.move_to(at.x, at.y));
    outline.iter().skip(1).for_each(|at| path.line_to(at.x, at.y));
    let shader = Pattern::new((*picture).as_ref(), SpreadMode::Pad, FilterQuality::Bilinear, look.opacity(), place);
    if let Some(path) = path.finish() {
        canvas.fill_path(&path, &Paint { shader, ..Paint::default() }, FillRule::Winding, transform, None);
    }
}

fn half_of(picture: &Pixmap) -> Option<Pixmap> {
    let mut half = Pixmap::new(picture.width() / 2, picture.height() / 2)?;
    let scale = Transform::from_scale(
        half.width() as f32 / picture.width() as f32,
        half.height() as f32 / picture.height() as f32,
    );
    let paint = PixmapPaint { quality: FilterQuality::Bilinear, ..PixmapPaint::default() };
    half.draw_pixmap(0, 0, picture.as_ref(), &paint, scale, None);
    Some(half)
}

/// Returns the part of a convex polygon in which `depth` isn't negative.
fn cut(corners: &[Vec2], depth: impl Fn(Vec2) -> f32) -> Vec<Vec2> {
    let sides = corners.iter().zip(corners.iter().cycle().skip(1));
    let kept = sides.flat_map(|(&from, &to)| {
        let (before, after) = (depth(from), depth(to));
        [(before >= 0.0).then_some(from), (before * after < 0.0).then(|| from.lerp(to, before / (before - after)))]
    });
    kept.flatten().collect()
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
        let ([red, green, blue], mut paint) = (layer.color(), Paint::default());
        paint.set_color_rgba8(red, green, blue, (layer.opacity() * 255.0).round() as u8);
        if let Some(path) = path.finish() {
            canvas.fill_path(&path, &paint, FillRule::Winding, transform, None);
        }
    }
}

/// Returns the corners of all triangles, always in the same direction. So, together they are one area without gaps.
fn oriented(triangles: &Triangles) -> impl Iterator<Item = [[f32; 2]; 3]> + '_ {
    triangles.indices.as_chunks::<3>().0.iter().map(|corners| {
        let [a, b, c] = [corners[0], corners[1], corners[2]].map(|index| triangles.vertices[index as usize]);
        let area = (b[0] - a[0]) * (c[1] - a[1]) - (c[0] - a[0]) * (b[1] - a[1]);
        if area < 0.0 { [a, c, b] } else { [a, b, c] }
    })
}

/// Returns the pixels of a picture at half its size, a quarter, and so on until one side is a single pixel.
#[cfg(not(target_arch = "wasm32"))]
pub fn mipmaps(picture: image::RgbaImage) -> Vec<Vec<u8>> {
    let levels = std::iter::successors(premultiplied(picture), half_of).skip(1);
    levels.map(Pixmap::take_demultiplied).collect()
}

async fn decode(file: &[u8]) -> Result<Option<Pixmap>, PictureError> {
    Ok(picture_file::decode_if_intact(file).await?.and_then(premultiplied))
}

fn premultiplied(mut picture: image::RgbaImage) -> Option<Pixmap> {
    for [red, green, blue, alpha] in picture.as_chunks_mut().0 {
        if *alpha == u8::MAX {
            continue;
        }
        let color = ColorU8::from_rgba(*red, *green, *blue, *alpha).premultiply();
        (*red, *green, *blue) = (color.red(), color.green(), color.blue());
    }
    IntSize::from_wh(picture.width(), picture.height()).and_then(|size| Pixmap::from_vec(picture.into_raw(), size))
}
