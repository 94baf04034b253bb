//! Paints elements on a picture in memory, without a graphics card.

use super::{
    Item,
    picture_file::{self, PictureError},
    visible_part,
};
use crate::{
    board::Drawn,
    drawing::{self, Layer, Triangles, triangles},
};
use bevy::math::{Rect, UVec2, Vec2};
use bytes::Bytes;
use std::collections::VecDeque;
use tiny_skia::{
    ColorU8, FillRule, FilterQuality, IntSize, Paint, Path, PathBuilder, Pattern, Pixmap, PixmapPaint, SpreadMode,
    Transform,
};

/// The decoded pictures that a painter keeps have at most this many pixels, apart from the latest one.
const KEPT_PIXELS_MAX: u32 = if cfg!(target_arch = "wasm32") { 8_000_000 } else { 48_000_000 };

/// A picture of a part of the board.
#[derive(Clone)]
pub struct Canvas {
    pub pixels: Pixmap,
    /// The top left corner, in board pixels.
    pub corner: Vec2,
    /// The number of pixels for each of the board's.
    pub scale: f32,
}

impl Canvas {
    /// Returns a transparent one, or `None` if it would be too large.
    pub fn new(corner: Vec2, size_px: Vec2, scale: f32) -> Option<Self> {
        let size = size_px.ceil().max(Vec2::ONE);
        Some(Self { pixels: Pixmap::new(size.x as u32, size.y as u32)?, corner, scale })
    }

    fn transform(&self) -> Transform {
        Transform::from_translate(-self.corner.x, -self.corner.y).post_scale(self.scale, self.scale)
    }

    /// Returns the part of the board that it shows.
    pub fn area(&self) -> Rect {
        let size = UVec2::new(self.pixels.width(), self.pixels.height()).as_vec2();
        Rect::from_corners(self.corner, self.corner + size / self.scale)
    }

    /// Paints parts of an element, which don't shine through each other.
    pub fn paint(&mut self, fills: &[Fill], drawn: &Drawn) {
        self.with_opacity_of(drawn, |canvas| canvas.fill(fills));
    }

    fn with_opacity_of(&mut self, drawn: &Drawn, paint: impl FnOnce(&mut Self)) {
        if drawn.look.opacity() == 1.0 {
            return paint(self);
        }
        let bounds = drawing::bounds(drawn).intersect(self.area());
        let offset = ((bounds.min - self.corner) * self.scale).floor() - 1.0;
        let size = bounds.size() * self.scale + 3.0;
        let Some(mut layer) = Self::new(self.corner + offset / self.scale, size, self.scale) else { return };
        paint(&mut layer);
        let paint = PixmapPaint { opacity: drawn.look.opacity(), ..PixmapPaint::default() };
        self.pixels.draw_pixmap(
            offset.x as i32,
            offset.y as i32,
            layer.pixels.as_ref(),
            &paint,
            Transform::identity(),
            None,
        );
    }

    fn fill(&mut self, fills: &[Fill]) {
        let transform = self.transform();
        for Fill { path, layer } in fills {
            let Some(path) = path else { continue };
            let [red, green, blue] = layer.color();
            let mut paint = Paint::default();
            paint.set_color_rgba8(red, green, blue, (layer.opacity() * 255.0).round() as u8);
            self.pixels.fill_path(path, &paint, FillRule::Winding, transform, None);
        }
    }
}

/// One of an element's layers as an area.
pub struct Fill {
    path: Option<Path>,
    layer: Layer,
}

impl Fill {
    /// Returns them from bottom to top. If the element has letters, they come last.
    pub fn all_of(drawn: &Drawn) -> Vec<Self> {
        triangles(drawn).into_iter().map(|(triangles, layer)| Self { path: path_of(&triangles), layer }).collect()
    }
}

/// Returns the outline of the triangles. A side that two of them share is left out, because rounding would leave a seam there.
fn path_of(triangles: &Triangles) -> Option<Path> {
    let place = |index: u32| Vec2::from(triangles.vertices[index as usize]);
    // The corners that each corner has a side to.
    let mut sides: Vec<Vec<u32>> = vec![Vec::new(); triangles.vertices.len()];
    for &[a, mut b, mut c] in triangles.indices.as_chunks().0 {
        // All go round in the same direction, so that overlaps don't cancel out.
        if (place(b) - place(a)).perp_dot(place(c) - place(a)) < 0.0 {
            std::mem::swap(&mut b, &mut c);
        }
        for (from, to) in [(a, b), (b, c), (c, a)] {
            match sides[to as usize].iter().rposition(|end| *end == from) {
                Some(opposite) => _ = sides[to as usize].swap_remove(opposite),
                None => sides[from as usize].push(to),
            }
        }
    }
    // As many sides arrive at each corner as leave it, so every walk ends where it began.
    let mut path = PathBuilder::new();
    for start in 0..sides.len() as u32 {
        let mut corner = start;
        if !sides[start as usize].is_empty() {
            path.move_to(place(start).x, place(start).y);
        }
        while let Some(next) = sides[corner as usize].pop() {
            path.line_to(place(next).x, place(next).y);
            corner = next;
        }
    }
    path.finish()
}

/// Keeps the latest pictures, because copies of a picture often follow each other.
#[derive(Default)]
pub struct PicturePainter {
    /// Each file with its pixels, followed by the halved copies that have been needed. A damaged file has none.
    decoded: VecDeque<(Bytes, Vec<Pixmap>)>,
}

impl PicturePainter {
    /// Paints the part of a picture that isn't cropped, as far as its frame doesn't hide it.
    pub async fn paint(&mut self, canvas: &mut Canvas, item: &Item, file: &Bytes) -> Result<(), PictureError> {
        let Drawn { area, clip, .. } = &item.drawn;
        let (corner, size) = area.uncropped(item.fields.as_ref().and_then(visible_part));
        let Some(picture) = level_for(self.levels(file).await?, size.abs() * canvas.scale) else { return Ok(()) };
        let middle = area.px().center();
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
        // A pattern's own opacity wouldn't apply to its smoothed edges.
        let shader = Pattern::new(picture.as_ref(), SpreadMode::Pad, FilterQuality::Bilinear, 1.0, place);
        let Some(path) = path.finish() else { return Ok(()) };
        canvas.with_opacity_of(&item.drawn, |canvas| {
            let transform = canvas.transform();
            canvas.pixels.fill_path(&path, &Paint { shader, ..Paint::default() }, FillRule::Winding, transform, None);
        });
        Ok(())
    }

    async fn levels(&mut self, file: &Bytes) -> Result<&mut Vec<Pixmap>, PictureError> {
        let known = self.decoded.iter().position(|(known, _)| known.as_ptr() == file.as_ptr() || known == file);
        let entry = match known.and_then(|place| self.decoded.remove(place)) {
            Some(entry) => entry,
            None => (file.clone(), Vec::from_iter(picture_file::decode_if_intact(file).await?.and_then(premultiplied))),
        };
        let pixels = |(_, levels): &(Bytes, Vec<Pixmap>)| levels.first().map_or(0, |it| it.width() * it.height());
        while self.decoded.iter().map(pixels).sum::<u32>() > KEPT_PIXELS_MAX {
            self.decoded.pop_front();
        }
        Ok(&mut self.decoded.push_back_mut(entry).1)
    }
}

/// The filter reads only four pixels, and would skip thin lines in a picture that is much larger than `size_px`.
fn level_for(levels: &mut Vec<Pixmap>, size_px: Vec2) -> Option<&Pixmap> {
    let is_too_large =
        |picture: &Pixmap| (size_px * 1.5).cmplt(UVec2::new(picture.width(), picture.height()).as_vec2()).all();
    while let Some(smaller) = levels.last().filter(|last| is_too_large(last)).and_then(half_of) {
        levels.push(smaller);
    }
    levels.iter().find(|picture| !is_too_large(picture)).or(levels.last())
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

/// Returns the pixels of a picture at half its size, a quarter, and so on until one side is a single pixel.
#[cfg(not(target_arch = "wasm32"))]
pub fn mipmaps(picture: image::RgbaImage) -> Vec<Vec<u8>> {
    let levels = std::iter::successors(premultiplied(picture), half_of).skip(1);
    levels.map(Pixmap::take_demultiplied).collect()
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
