//! Says where an element can be seen through what lies above it.

use super::Canvas;
use crate::board::Area;
use bevy::math::{Rect, UVec2, Vec2};

/// Nothing can be made out through a pixel that lets at most this share of 255 through.
const CLOSED: u8 = 6;
/// A smaller difference in a colour's channel can't be seen.
const VISIBLE_DIFFERENCE: u16 = 3;

/// A value for each pixel of a canvas, row by row.
pub struct Plane<T> {
    pub values: Vec<T>,
    size: UVec2,
    corner: Vec2,
    scale: f32,
}

impl<T: Copy + Default> Plane<T> {
    fn with<U>(&self, values: impl Iterator<Item = U>) -> Plane<U> {
        Plane { values: values.collect(), size: self.size, corner: self.corner, scale: self.scale }
    }

    /// Returns the middle of a pixel on the board.
    pub fn place(&self, index: usize) -> Vec2 {
        let width = self.size.x as usize;
        self.corner + (Vec2::new((index % width) as f32, (index / width) as f32) + 0.5) / self.scale
    }

    /// Returns the indices of the pixels that an area of the board touches.
    pub fn indices_in(&self, area: Rect) -> impl Iterator<Item = usize> + use<T> {
        let first = ((area.min - self.corner) * self.scale).as_uvec2().min(self.size);
        let end = ((area.max - self.corner) * self.scale).ceil().as_uvec2().min(self.size);
        let width = self.size.x as usize;
        (first.y..end.y).flat_map(move |y| (first.x..end.x).map(move |x| y as usize * width + x as usize))
    }
}

/// How much the elements above let through at each pixel, as a share of 255.
pub struct Sight(pub Plane<u8>);

impl Sight {
    /// Nothing can be seen outside the view and the element's frame.
    pub fn new(above: &Canvas, view: Rect, frame: Option<Area>) -> Self {
        let values = above.pixels.pixels().iter().map(|cover| u8::MAX - cover.alpha()).collect();
        let size = UVec2::new(above.pixels.width(), above.pixels.height());
        let mut plane = Plane { values, size, corner: above.corner, scale: above.scale };
        if frame.is_some() || above.area().union(view) != view {
            for index in 0..plane.values.len() {
                let at = plane.place(index);
                if !view.contains(at) || frame.is_some_and(|frame| !frame.px().contains(frame.turn_back(at))) {
                    plane.values[index] = 0;
                }
            }
        }
        Self(plane)
    }

    pub fn is_open(&self, index: usize) -> bool {
        self.0.values[index] > CLOSED
    }

    /// Returns whether nothing can be seen in an area of the board.
    pub fn hides(&self, area: Rect) -> bool {
        !self.0.indices_in(area).any(|index| self.is_open(index))
    }

    /// Returns where the finished picture would show a difference between two canvases.
    pub fn changes(&self, before: &Canvas, after: &Canvas) -> Plane<bool> {
        let [before, after] = [before, after].map(|canvas| canvas.pixels.data().as_chunks::<4>().0);
        let differences = before.iter().zip(after).zip(&self.0.values).map(|((before, after), passage)| {
            let is_visible = |channel: usize| {
                u16::from(before[channel].abs_diff(after[channel])) * u16::from(*passage) >= VISIBLE_DIFFERENCE * 255
            };
            before != after && *passage > CLOSED && (0..4).any(is_visible)
        });
        self.0.with(differences)
    }
}
