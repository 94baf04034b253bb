//! Crops a picture with the handles of its box. Until its file is trimmed, they can also bring parts back.

use super::Handle;
use crate::{
    board::{Area, Crop, Record},
    formats::shown_part,
};
use bevy::math::{Rect, Vec2};

/// The smallest share of its width and height that a picture keeps.
const SHARE_MIN: f32 = 0.01;

/// Returns where the corners of the whole picture lie on the board.
pub fn whole_outline(picture: &Record) -> [Vec2; 4] {
    let (corner, size) = whole(picture);
    picture.drawn.area.turn_corners(Rect::from_corners(corner, corner + size))
}

/// Returns the picture's area and crop after a handle has been dragged by a distance. What stays visible doesn't move.
pub fn cropped(picture: &Record, Handle(side): Handle, by: Vec2) -> Option<(Area, Crop)> {
    let (area, (corner, size)) = (picture.drawn.area, whole(picture));
    let (Rect { min, max }, limits, least) =
        (area.px(), Rect::from_corners(corner, corner + size), size.abs() * SHARE_MIN);
    let by = Vec2::from_angle(-area.angle()).rotate(by);
    let kept = Rect {
        min: Vec2::select(side.cmplt(Vec2::ZERO), (min + by).min(max - least).max(limits.min), min),
        max: Vec2::select(side.cmpgt(Vec2::ZERO), (max + by).max(min + least).min(limits.max), max),
    };
    let (middle, half) = (area.turn_point(kept.center()), kept.half_size() * size.signum());
    let crop = Crop::of(Rect::from_corners((kept.min - corner) / size, (kept.max - corner) / size));
    Some((Area { turn: area.turn, ..Area::between(middle - half, middle + half)? }, crop))
}

fn whole(picture: &Record) -> (Vec2, Vec2) {
    picture.drawn.area.uncropped(Some(shown_part(picture)))
}
