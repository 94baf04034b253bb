//! Lays out the items of a library. Each was saved where its author drew it, so they often lie on top of each other.

use crate::formats::{Item, bounds};
use bevy::math::{Rect, Vec2};
use std::ops::Range;

/// The space between two items, in board pixels.
const GAP_PX: f32 = 40.0;

/// Puts the parts into rows that fill about a square.
pub fn arrange(items: &mut [Item], parts: &[Range<usize>]) {
    let boxes: Vec<Rect> = parts.iter().map(|part| bounds(&items[part.clone()]).unwrap_or_default()).collect();
    let width = boxes.iter().map(|it| (it.size() + GAP_PX).element_product()).sum::<f32>().sqrt() * 1.5;
    let (mut at, mut bottom) = (Vec2::ZERO, 0.0_f32);
    for (part, area) in parts.iter().zip(&boxes) {
        if at.x > 0.0 && at.x + area.width() > width {
            at = Vec2::new(0.0, bottom + GAP_PX);
        }
        let by = (boxes[0].min + at - area.min).round();
        for item in &mut items[part.clone()] {
            item.shift(by);
        }
        (at.x, bottom) = (at.x + area.width() + GAP_PX, bottom.max(at.y + area.height()));
    }
}
