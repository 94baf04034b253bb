//! The frames as slides.

use super::Shown;
use crate::{
    board::{Board, ElementId},
    drawing::{hit::encloses, in_reading_order},
};
use bevy::prelude::*;

/// The slide that this person is presenting, if any.
#[derive(Resource, Default)]
pub struct Slideshow(pub Option<Slide>);

/// The slide that this person presents or follows, in board pixels. Everything else is covered.
#[derive(Resource, Default, PartialEq)]
pub struct Curtain(pub Option<Rect>);

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Slide {
    pub frame: ElementId,
    /// Its place among the slides, from zero, and their number.
    pub index: usize,
    pub count: usize,
    /// The frame, and the same with a margin for the panels of those who follow, in board pixels.
    pub area: Rect,
    pub sight: Rect,
}

/// The size of that margin at both sides together, as a share of the frame's.
const MARGIN: Vec2 = Vec2::new(0.06, 0.26);

/// Returns all slides, in the order of the pages of a PDF document.
pub fn slides(board: &Board, shown: &Shown) -> Vec<Slide> {
    let frames = shown.unsorted(board).filter(|(_, record)| record.drawn.is_frame());
    let frames = in_reading_order(frames.map(|(id, record)| (id, record.drawn.area.bounds())));
    let slide = |(index, &(frame, area)): (usize, &(ElementId, Rect))| Slide {
        frame,
        index,
        count: frames.len(),
        area,
        sight: Rect::from_center_size(area.center(), area.size() * (1.0 + MARGIN)),
    };
    frames.iter().enumerate().map(slide).collect()
}

/// Returns the slide that this person is looking at: the nearest to the middle, or the first in an overview.
pub fn in_sight(slides: &[Slide], sight: Rect) -> Option<&Slide> {
    let distance = |slide: &&Slide| sight.center().clamp(slide.area.min, slide.area.max).distance(sight.center());
    let nearest = slides.iter().min_by(|one, other| distance(one).total_cmp(&distance(other)))?;
    let is_large = (nearest.area.size() / sight.size()).max_element() > 0.5;
    slides.iter().find(|slide| !is_large && encloses(sight, slide.area)).or(Some(nearest))
}

/// Returns a whole page, or the beginning of one that is too long to be read at once.
pub fn readable_part(page: Rect) -> Rect {
    Rect { max: page.max.with_y(page.max.y.min(page.min.y + 2.0 * page.width())), ..page }
}
