//! Removes the pixels of a picture that are cropped or covered, and makes pictures of parts of other elements.

use super::{Canvas, Item, Sight};
use crate::{
    board::{Area, Drawn, Look},
    formats::{
        excalidraw::without_crop,
        picture_file::{self, PictureError},
        visible_part,
    },
};
use bevy::math::{Rect, URect, UVec2, Vec2};
use bytes::Bytes;
use image::{Rgba, RgbaImage, imageops};

/// Covered pixels this close to a shown one stay, because readers smooth the picture. In board pixels.
const MARGIN_PX: f32 = 1.0;
/// A picture stays as it is unless something lies deeper than this beneath a cover. So writing on a photo doesn't count.
const DEPTH_MIN_PX: f32 = 3.0;
/// Hidden pixels say nothing if their colours differ by less.
const DETAIL_MIN: u8 = 12;

pub async fn cut(item: &Item, file: &Bytes, sight: &Sight) -> Result<Option<Item>, PictureError> {
    let Some(mut picture) = picture_file::decode_if_intact(file).await? else { return Ok(None) };
    let area = item.drawn.area;
    let crop = item.fields.as_ref().and_then(visible_part);
    let (corner, size) = area.uncropped(crop);
    let pixels = UVec2::from(picture.dimensions()).as_vec2();
    let unturned = |at: Vec2| corner + at / pixels * size;
    let reach = (size / pixels).abs().length() / 2.0;
    let crop = crop.unwrap_or(Rect::new(0.0, 0.0, 1.0, 1.0));
    let [first, end] = [crop.min, crop.max].map(|share| (share * pixels).round().as_uvec2());
    let first = first.min(pixels.as_uvec2() - 1);
    let crop = URect { min: first, max: end.max(first + 1) };
    let is_hidden = |x: u32, y: u32, margin: f32| {
        let at = UVec2::new(x, y);
        let middle = || area.turn_point(unturned(at.as_vec2() + 0.5));
        at.cmplt(crop.min).any()
            || at.cmpge(crop.max).any()
            || sight.hides(Rect::from_center_half_size(middle(), Vec2::splat(reach + margin)))
    };

    let mut hidden =
        picture.enumerate_pixels().filter(|(x, y, _)| is_hidden(*x, *y, DEPTH_MIN_PX)).map(|(.., color)| color.0);
    let first_hidden = hidden.next().unwrap_or_default();
    let has_details =
        hidden.any(|color| color.iter().zip(first_hidden).any(|(own, first)| own.abs_diff(first) >= DETAIL_MIN));
    if !has_details && crop.size() == pixels.as_uvec2() {
        return Ok(Some(item.clone()));
    }

    // An opaque picture stays opaque, so that a photo can stay a JPEG file.
    let blank = Rgba(if picture.pixels().all(|color| color[3] == u8::MAX) { [u8::MAX; 4] } else { [0; 4] });
    let Some(part) = keep_only(&mut picture, blank, |x, y| !is_hidden(x, y, MARGIN_PX)) else { return Ok(None) };
    let [from, to] = [part.min, part.max].map(|at| unturned(at.as_vec2()));
    let middle = area.turn_point(from.midpoint(to));
    let place = Area::between(middle - (to - from) / 2.0, middle + (to - from) / 2.0);
    let Some(drawn) = place.and_then(|place| item.drawn.placed(Area { turn: area.turn, ..place }).ok()) else {
        return Ok(None);
    };
    let picture = picture_file::encode_like(&picture, file).await?;
    Ok(Some(Item {
        drawn,
        picture: Some(picture.into()),
        fields: item.fields.as_ref().and_then(without_crop),
        ..item.clone()
    }))
}

/// Returns a picture of the chosen pixels of a canvas, unless they are all transparent.
pub fn picture_of(canvas: &Canvas, is_chosen: impl Fn(usize) -> bool) -> Option<Item> {
    let width = canvas.pixels.width();
    let is_kept = |x: u32, y: u32| {
        let index = (y * width + x) as usize;
        is_chosen(index) && canvas.pixels.pixels()[index].alpha() > 0
    };
    (0..canvas.pixels.pixels().len()).find(|index| is_chosen(*index))?;
    let mut picture = RgbaImage::from_raw(width, canvas.pixels.height(), canvas.pixels.clone().take_demultiplied())?;
    let part = keep_only(&mut picture, Rgba([0; 4]), is_kept)?;
    let [from, to] = [part.min, part.max].map(|at| canvas.corner + at.as_vec2() / canvas.scale);
    let drawn = Drawn::picture(Area::between(from, to)?, Look::PICTURE).ok()?;
    Some(Item { picture: Some(picture_file::encode_png(&picture).ok()?.into()), ..drawn.into() })
}

/// Replaces the other pixels with `blank`, and crops the picture to those that are kept. Returns where they were.
fn keep_only(picture: &mut RgbaImage, blank: Rgba<u8>, is_kept: impl Fn(u32, u32) -> bool) -> Option<URect> {
    let mut part: Option<URect> = None;
    for (x, y, color) in picture.enumerate_pixels_mut() {
        if is_kept(x, y) {
            let own = URect::new(x, y, x + 1, y + 1);
            part = Some(part.map_or(own, |all| all.union(own)));
        } else {
            *color = blank;
        }
    }
    let part = part?;
    *picture = imageops::crop_imm(picture, part.min.x, part.min.y, part.width(), part.height()).to_image();
    Some(part)
}
