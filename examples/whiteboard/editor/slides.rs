//! The frames as slides.

use super::Shown;
use crate::{
    board::{Board, ElementId},
    drawing::in_reading_order,
};
use bevy::prelude::*;

/// The slide that this person is presenting, if any.
#[derive(Resource, Default)]
pub struct Slideshow(pub Option<Slide>);

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Slide {
    pub frame: ElementId,
    /// Its place among the slides, from zero, and their number.
    pub index: usize,
    pub count: usize,
    /// The frame with a margin for the panels, in board pixels.
    pub sight: Rect,
}

/// The size of that margin at both sides together, as a share of the frame's.
const MARGIN: Vec2 = Vec2::new(0.06, 0.26);

/// Returns all slides, in the order of the pages of a PDF document.
pub fn slides(board: &Board, shown: &Shown) -> Vec<Slide> {
    let frames = shown.unsorted(board).filter(|(_, record)| record.drawn.is_frame());
    let frames = in_reading_order(frames.map(|(id, record)| (id, record.drawn.area.px())));
    let slide = |(index, &(frame, area)): (usize, &(ElementId, Rect))| Slide {
        frame,
        index,
        count: frames.len(),
        sight: Rect::from_center_size(area.center(), area.size() * (1.0 + MARGIN)),
    };
    frames.iter().enumerate().map(slide).collect()
}
